//! The contents of the bar for requests, and how they become a request.
//!
//! If a field exceeds the store's limits, the store's error appears below it and nothing is sent.

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use yew::{Callback, TargetCast, UseStateHandle};

use crate::browser::{focus, page};
use crate::state::session::Session;
use crate::widgets::events::field_value;

/// The session storage key of the typed key and value, a line each.
const TYPED_KEY: &str = "kvorum-typed";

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
    /// Why the last request was not sent, and the id of the field that is wrong.
    pub(super) problem: Option<(Option<&'static str>, String)>,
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
    pub(super) fn first(is_reload: bool) -> Self {
        let typed = page::session_get(TYPED_KEY).filter(|_| is_reload);
        let example = Self::example(false);
        match typed.as_ref().and_then(|text| text.split_once('\n')) {
            Some((key, value)) => Self { key: key.into(), value: value.into(), ..example },
            None => {
                page::session_remove(TYPED_KEY);
                example
            }
        }
    }

    fn request(&self, verb: Verb) -> Result<Action, (&'static str, LimitError)> {
        let key = Key::new(self.key.as_str()).map_err(|error| ("key", error))?;
        let value = || Value::new(self.value.as_str()).map_err(|error| ("value", error));
        let operation = match verb {
            Verb::Set => Operation::Write(Command::Set { key, value: value()? }),
            Verb::Delete => Operation::Write(Command::Delete { key }),
            Verb::Get => Operation::Read { key, consistency: self.consistency },
            Verb::Cas => {
                let old =
                    Value::new(self.expected.as_str()).map_err(|error| ("expected", error))?;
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

/// The callback that sends the draft.
pub(super) fn send(session: &Session, draft: &UseStateHandle<Draft>, verb: Verb) -> Callback<()> {
    let (session, draft) = (session.clone(), draft.clone());
    Callback::from(move |()| {
        let problem = match draft.request(verb) {
            Ok(request) => session.apply(Input::Act(request)).err().map(|problem| (None, problem)),
            Err((field, limit)) => {
                focus::set(&format!("#{field}"));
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
        page::session_set(TYPED_KEY, &format!("{}\n{}", next.key, next.value));
        draft.set(next);
    })
}

/// A sample request with this verb, to check whether the verb is permitted.
pub(super) fn any(verb: Verb) -> Option<Action> {
    Draft::example(false).request(verb).ok()
}
