//! What the user has entered in the request bar, and how it becomes a request.
//!
//! If a field exceeds the store's limits, the store's error appears below it and nothing is sent.

use kvorum_playground::{Input, Playground};
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
use kvorum_render::format::sentences::sentence;
use kvorum_script::Sender;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use yew::{Callback, TargetCast, UseStateHandle};

use super::revisions;
use super::transaction::rows::Row;
use crate::browser::focus;
use crate::model::startup::{StartupContext, StorageKey};
use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;

/// The client that sends a request unless the user chooses another.
pub(super) const YOU: Sender = Sender::Client(ClientId::YOU);

/// A text field in the request bar.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Key,
    Value,
    Expected,
    Lifetime,
    Revision,
}

impl Field {
    /// The `id` attribute of the field's input element.
    pub(super) fn id(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
            Self::Expected => "expected",
            Self::Lifetime => "lifetime",
            Self::Revision => "revision",
        }
    }

    /// The text in an empty field.
    pub(super) fn placeholder(self) -> &'static str {
        match self {
            Self::Key | Self::Value | Self::Expected => self.id(),
            Self::Lifetime => "never",
            Self::Revision => "any",
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Key => "Key",
            Self::Value => "Value",
            Self::Expected => "Expected",
            Self::Lifetime => "Expires after",
            Self::Revision => "If revision",
        }
    }
}

/// The request that the user is composing.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Draft {
    pub(super) key: String,
    pub(super) value: String,
    /// The value that the key must have for a compare-and-set to succeed.
    pub(super) expected: String,
    /// How long the key lasts, such as `5s`, or nothing if it's permanent.
    pub(super) lifetime: String,
    /// The revision that the key must have, or nothing if any will do.
    pub(super) revision: String,
    pub(super) client: Sender,
    /// The node to send the request to, or `None` for any node.
    pub(super) via: Option<NodeId>,
    pub(super) consistency: Consistency,
    /// Whether the *Expected* field is shown.
    pub(super) shows_expected: bool,
    /// Whether the fields for a lifetime and a revision are shown. They count only while they are.
    pub(super) shows_revisions: bool,
    /// The transaction's rows, which are kept here so that closing the editor doesn't discard them.
    pub(super) rows: Vec<Row>,
    pub(super) shows_transaction: bool,
    pub(super) problem: Option<Problem>,
}

/// The reason that the last request wasn't sent.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Problem {
    /// The field to correct, or `None` if the request as a whole was rejected.
    pub(super) field: Option<Field>,
    pub(super) message: String,
}

/// The kind of request to send.
#[derive(Clone, Copy)]
pub(super) enum Verb {
    Set,
    Get,
    Delete,
    Cas,
    Renew,
    Watch,
}

impl Draft {
    fn new(key: &str, value: &str) -> Self {
        Self {
            key: key.to_string(),
            value: value.to_string(),
            expected: String::new(),
            lifetime: String::new(),
            revision: String::new(),
            client: YOU,
            via: None,
            consistency: Consistency::default(),
            shows_expected: false,
            shows_revisions: false,
            rows: Vec::new(),
            shows_transaction: false,
            problem: None,
        }
    }

    /// The key and value that the bar suggests until the user types their own.
    pub(super) fn text_example() -> Self {
        Self::new("city", "Oslo")
    }

    /// The suggestion for nodes that speak Maelstrom's protocol, whose keys and values are
    /// integers.
    fn numeric_example() -> Self {
        Self::new("1", "7")
    }

    /// If the draft is still an unedited example but doesn't suit the cluster, returns one that
    /// does.
    ///
    /// `would_overwrite` says that the store already has another value for the text example's key.
    pub(super) fn better_example(
        &self,
        needs_numbers: bool,
        would_overwrite: bool,
    ) -> Option<Self> {
        let is_text_example = *self == Self::text_example();
        let example_without_key = Self { key: String::new(), ..Self::text_example() };

        // Clear the key, so that a casual click on *Set* can't destroy the user's data.
        if would_overwrite && is_text_example {
            return Some(example_without_key);
        }

        let can_restore_key = !would_overwrite && *self == example_without_key;
        let is_wrong_kind =
            if needs_numbers { is_text_example } else { *self == Self::numeric_example() };
        if !can_restore_key && !is_wrong_kind {
            return None;
        }
        Some(if needs_numbers { Self::numeric_example() } else { Self::text_example() })
    }

    /// The draft to start with. It's the example, except that a reload keeps what the user typed.
    pub(super) fn initial(startup: &StartupContext) -> Self {
        let mut draft = Self::text_example();
        if startup.is_reload
            && let Some(typed) = startup.stored(StorageKey::Typed)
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
            Field::Lifetime => &self.lifetime,
            Field::Revision => &self.revision,
        }
    }

    /// Replaces a field's text and clears the last problem, which may no longer apply.
    pub(super) fn set_text(&mut self, field: Field, text: String) {
        self.problem = None;
        match field {
            Field::Key => self.key = text,
            Field::Value => self.value = text,
            Field::Expected => self.expected = text,
            Field::Lifetime => self.lifetime = text,
            Field::Revision => self.revision = text,
        }
    }

    /// Whether the user has chosen a client, a node, or a kind of read other than the default.
    pub(super) fn has_choices(&self) -> bool {
        self.client != YOU || self.via.is_some() || self.consistency != Consistency::default()
    }

    /// Serializes the key and value so that [`Self::initial`] can restore them after a reload.
    pub(super) fn to_stored(&self) -> String {
        format!("{}\n{}", self.key, self.value)
    }

    /// Builds the request for `verb`. If a field that it needs exceeds the store's limits, returns
    /// that field along with the error.
    pub(super) fn to_request(&self, verb: Verb) -> Result<Action, (Field, String)> {
        let blame = |field, error: LimitError| (field, error.to_string());
        let key = parse_key(&self.key).map_err(|error| blame(Field::Key, error))?;
        let value_in = |field| Value::new(self.text(field)).map_err(|error| blame(field, error));

        let mut operation = match verb {
            Verb::Set => Operation::Write(Command::Set { key, value: value_in(Field::Value)? }),
            Verb::Delete => Operation::Write(Command::Delete { key }),
            Verb::Get => Operation::Read { key, consistency: self.consistency },
            Verb::Cas => {
                let old = value_in(Field::Expected)?;
                let new = value_in(Field::Value)?;
                Operation::Write(Command::Cas { key, old, new })
            }
            Verb::Renew => revisions::renewal(self, key)?,
            Verb::Watch => revisions::watch(self, key)?,
        };
        if self.shows_revisions {
            operation = revisions::with_options(self, operation)?;
        }

        // Retrying a read is harmless, so reads use the normal client even if the user has chosen
        // "you, no retries".
        let is_own_read = operation.is_read() && self.client == Sender::Client(ClientId::ONCE);
        let client = if is_own_read { YOU } else { self.client.clone() };
        Ok(client.request(operation, self.via))
    }
}

/// Parses a typed key. A stray space, which a phone's keyboard adds after a word, would name another
/// key that looks the same.
pub(super) fn parse_key(text: &str) -> Result<Key, LimitError> {
    Key::new(text.trim())
}

/// Whether sending the request bar's example would overwrite a different value in the store.
#[inline(never)]
pub(crate) fn example_overwrites(playground: &Playground) -> bool {
    let example = Draft::text_example();
    let Some((_, store)) = playground.cluster().latest_store() else { return false };
    let Ok(key) = Key::new(example.key) else { return false };
    store.get(&key).is_some_and(|stored| stored.as_str() != example.value)
}

/// Creates a callback that sends the draft as a request. If the request can't be sent, the callback
/// records the reason in the draft and focuses the field that's at fault, if any.
pub(super) fn send_callback<E>(
    session: &Session,
    draft: &UseStateHandle<Draft>,
    verb: Verb,
) -> Callback<E> {
    let session = session.clone();
    let draft = draft.clone();

    Callback::from(move |_| {
        let problem = match draft.to_request(verb) {
            Ok(request) => {
                let rejection = session.apply(Input::Act(request)).err();
                rejection.map(|message| Problem { field: None, message })
            }
            Err((field, error)) => {
                focus::set(&format!("#{}", field.id()));
                Some(Problem { field: Some(field), message: sentence(&error) })
            }
        };
        draft.set(Draft { problem, ..(*draft).clone() });
    })
}

/// Creates an event handler that reads a form control's value and lets `update` apply it to the
/// draft.
pub(super) fn edit_callback<E: TargetCast + 'static>(
    draft: &UseStateHandle<Draft>,
    update: impl Fn(&mut Draft, String) + 'static,
) -> Callback<E> {
    let draft = draft.clone();
    Callback::from(move |event| {
        let mut edited = (*draft).clone();
        update(&mut edited, field_value(event));
        draft.set(edited);
    })
}

/// A sample request of the given kind, for checking whether the user is allowed to send that kind.
pub(super) fn sample_request(verb: Verb) -> Option<Action> {
    Draft::text_example().to_request(verb).ok()
}
