//! The names of the participants of a class who send requests.

use std::borrow::Cow;
use std::cell::RefCell;

use kvorum_playground::view::MessageEnd;

use crate::model::rc_by_pointer::RcByPointer;

/// The names by client number; clones share them.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct ClientNames(RcByPointer<RefCell<Vec<(u32, String)>>>);

impl ClientNames {
    pub(crate) fn set(&self, names: Vec<(u32, String)>) {
        *self.0.borrow_mut() = names;
    }

    /// `Anna (c2)` for somebody with a name, else `c2`.
    pub(crate) fn of(&self, client: MessageEnd) -> String {
        let names = self.0.borrow();
        let is_it = |(number, _): &&(u32, String)| client == MessageEnd::Named(*number);
        match names.iter().find(is_it) {
            Some((_, name)) => format!("{name} ({client})"),
            None => client.to_string(),
        }
    }

    /// Replaces the client at the start of a sentence, such as `c2`, with its name.
    pub(crate) fn in_words<'a>(&self, sentence: &'a str) -> Cow<'a, str> {
        let names = self.0.borrow();
        let named = names.iter().find_map(|(number, name)| {
            let rest = sentence.strip_prefix(&format!("c{number} "))?;
            Some(format!("{name} {rest}"))
        });
        named.map_or(Cow::Borrowed(sentence), Cow::Owned)
    }
}
