//! The contents of the bar for requests, and how they become a request.
//!
//! If a field exceeds the store's limits, the store's error appears below it and nothing is sent.

use kvorum_playground::{Input, Playground, ServedStore};
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use yew::{Callback, TargetCast, UseStateHandle};

use crate::browser::focus;
use crate::model::startup::{StartupContext, StorageKey};
use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;

/// A text field of the bar.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Key,
    Value,
    Expected,
}

impl Field {
    pub(super) fn id(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
            Self::Expected => "expected",
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Key => "Key",
            Self::Value => "Value",
            Self::Expected => "Expected",
        }
    }
}

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Draft {
    pub(super) key: String,
    pub(super) value: String,
    pub(super) expected: String,
    pub(super) client: ClientId,
    pub(super) via: Option<NodeId>,
    pub(super) consistency: Consistency,
    /// Whether "Expected" is shown.
    pub(super) comparing: bool,
    /// Why the last request was not sent, and the field that is wrong.
    pub(super) problem: Option<(Option<Field>, String)>,
}

#[derive(Clone, Copy)]
pub(super) enum Verb {
    Set,
    Get,
    Delete,
    Cas,
}

impl Draft {
    /// `has_numbers`: Maelstrom's protocol has only whole numbers as keys and values.
    pub(super) fn example(has_numbers: bool) -> Self {
        let (key, value) = if has_numbers { ("1", "7") } else { ("city", "Oslo") };
        Self {
            key: key.to_string(),
            value: value.to_string(),
            expected: String::new(),
            client: ClientId::YOU,
            via: None,
            consistency: Consistency::default(),
            comparing: false,
            problem: None,
        }
    }

    /// The example, or after a reload the key and the value that were typed.
    pub(super) fn first(visit: &StartupContext) -> Self {
        let mut draft = Self::example(false);
        if visit.is_reload
            && let Some(typed) = visit.stored(StorageKey::Typed)
            && let Some((key, value)) = typed.split_once('\n')
        {
            draft.key = key.into();
            draft.value = value.into();
        }
        draft
    }

    pub(super) fn text(&self, field: Field) -> &str {
        match field {
            Field::Key => &self.key,
            Field::Value => &self.value,
            Field::Expected => &self.expected,
        }
    }

    pub(super) fn set_text(&mut self, field: Field, text: String) {
        self.problem = None;
        match field {
            Field::Key => self.key = text,
            Field::Value => self.value = text,
            Field::Expected => self.expected = text,
        }
    }

    /// The text from which [`Self::first`] restores the draft.
    pub(super) fn to_stored(&self) -> String {
        format!("{}\n{}", self.key, self.value)
    }

    fn request(&self, verb: Verb) -> Result<Action, (Field, LimitError)> {
        let key = Key::new(self.key.as_str()).map_err(|error| (Field::Key, error))?;
        let value = || Value::new(self.value.as_str()).map_err(|error| (Field::Value, error));
        let operation = match verb {
            Verb::Set => Operation::Write(Command::Set { key, value: value()? }),
            Verb::Delete => Operation::Write(Command::Delete { key }),
            Verb::Get => Operation::Read { key, consistency: self.consistency },
            Verb::Cas => {
                let old =
                    Value::new(self.expected.as_str()).map_err(|error| (Field::Expected, error))?;
                Operation::Write(Command::Cas { key, old, new: value()? })
            }
        };
        // Repeating a read changes no log.
        let client = if matches!(verb, Verb::Get) && self.client.is_own() {
            ClientId::YOU
        } else {
            self.client
        };
        Ok(Action::Request { client, operation, via: self.via })
    }
}

/// Whether the example would change a key that the cluster has.
#[inline(never)]
pub(crate) fn example_overwrites(playground: &Playground) -> bool {
    let Draft { key, value, .. } = Draft::example(false);
    let stored = || playground.cluster().latest_store()?.1.get(&Key::new(key).ok()?);
    stored().is_some_and(|stored| stored.as_str() != value)
}

/// The callback that sends the draft.
pub(super) fn send<E>(session: &Session, draft: &UseStateHandle<Draft>, verb: Verb) -> Callback<E> {
    let (session, draft) = (session.clone(), draft.clone());
    Callback::from(move |_| {
        let problem = match draft.request(verb) {
            Ok(request) => session.apply(Input::Act(request)).err().map(|problem| (None, problem)),
            Err((field, limit)) => {
                focus::set(&format!("#{}", field.id()));
                Some((Some(field), sentence(&limit.to_string())))
            }
        };
        draft.set(Draft { problem, ..(*draft).clone() });
    })
}

/// A callback that changes the draft according to a control's value.
pub(super) fn edit<E: TargetCast + 'static>(
    draft: &UseStateHandle<Draft>,
    change: impl Fn(&mut Draft, String) + 'static,
) -> Callback<E> {
    let draft = draft.clone();
    Callback::from(move |event| {
        let mut next = (*draft).clone();
        change(&mut next, field_value(event));
        draft.set(next);
    })
}

/// A sample request with this verb, to check whether the verb is permitted.
pub(super) fn sample_request(verb: Verb) -> Option<Action> {
    Draft::example(false).request(verb).ok()
}
