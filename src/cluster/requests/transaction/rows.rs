//! The rows of the transaction editor, and how they become a transaction.

use kvorum_raft::store::{Condition, Expected, KeyChange, Txn, Value};

use crate::cluster::requests::draft::parse_key;
use crate::cluster::requests::revisions::{parse_lifetime, parse_revision};

/// Whether a row is a condition or a change, and which one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    IfRevision,
    IfValue,
    Set,
    Delete,
}

impl Kind {
    pub(super) const ALL: [Self; 4] = [Self::IfRevision, Self::IfValue, Self::Set, Self::Delete];

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::IfRevision => "If revision",
            Self::IfValue => "If value",
            Self::Set => "Set",
            Self::Delete => "Delete",
        }
    }

    /// The fields that a row of this kind shows.
    pub(super) fn parts(self) -> &'static [Part] {
        match self {
            Self::IfRevision => &[Part::Key, Part::Revision],
            Self::IfValue => &[Part::Key, Part::Value],
            Self::Set => &[Part::Key, Part::Value, Part::Lifetime],
            Self::Delete => &[Part::Key],
        }
    }
}

/// A text field in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Key,
    Revision,
    Value,
    Lifetime,
}

impl Part {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Revision => "revision",
            Self::Value => "value",
            Self::Lifetime => "expires after",
        }
    }
}

#[derive(Clone, PartialEq, Eq)]
pub(in crate::cluster::requests) struct Row {
    pub(super) kind: Kind,
    /// The text of each [`Part`], which is kept when the row's kind changes.
    texts: [String; 4],
}

impl Row {
    pub(super) fn new(kind: Kind) -> Self {
        Self { kind, texts: Default::default() }
    }

    pub(super) fn text(&self, part: Part) -> &str {
        &self.texts[part as usize]
    }

    pub(super) fn set_text(&mut self, part: Part, text: String) {
        self.texts[part as usize] = text;
    }

    /// Adds the row to the conditions or the changes, or returns the field that's invalid.
    fn add_to(
        &self,
        conditions: &mut Vec<Condition>,
        changes: &mut Vec<KeyChange>,
    ) -> Result<(), (Part, String)> {
        let key =
            parse_key(self.text(Part::Key)).map_err(|error| (Part::Key, error.to_string()))?;
        let value =
            || Value::new(self.text(Part::Value)).map_err(|error| (Part::Value, error.to_string()));

        match self.kind {
            Kind::IfRevision => {
                let revision = parse_revision("Revision", self.text(Part::Revision))
                    .map_err(|error| (Part::Revision, error))?;
                conditions.push(Condition { key, expected: Expected::Revision(revision) });
            }
            Kind::IfValue => {
                conditions.push(Condition { key, expected: Expected::Value(value()?) })
            }
            Kind::Set => {
                let ttl = parse_lifetime(self.text(Part::Lifetime))
                    .map_err(|error| (Part::Lifetime, error))?;
                changes.push(KeyChange { key, value: Some(value()?), ttl });
            }
            Kind::Delete => changes.push(KeyChange { key, value: None, ttl: None }),
        }
        Ok(())
    }
}

/// Why the rows don't form a transaction.
#[derive(Debug)]
pub(super) struct RowsError {
    /// The index of the row and the field to correct, unless the whole transaction is at fault.
    pub(super) place: Option<(usize, Part)>,
    pub(super) message: String,
}

pub(super) fn to_txn(rows: &[Row]) -> Result<Txn, RowsError> {
    let mut conditions = Vec::new();
    let mut changes = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        row.add_to(&mut conditions, &mut changes).map_err(|(part, error)| RowsError {
            place: Some((index, part)),
            message: format!("in row {}, {error}", index + 1),
        })?;
    }
    Txn::new(conditions, changes)
        .map_err(|error| RowsError { place: None, message: error.to_string() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(kind: Kind, texts: &[&str]) -> Row {
        let mut row = Row::new(kind);
        for (part, text) in kind.parts().iter().zip(texts) {
            row.set_text(*part, text.to_string());
        }
        row
    }

    #[test]
    fn rows_in_any_order_become_one_transaction() {
        let rows = [
            row(Kind::Set, &["a", "50", "5s"]),
            row(Kind::IfRevision, &["lock", "7"]),
            row(Kind::Delete, &["c"]),
            row(Kind::IfValue, &["a", "100"]),
        ];

        let expected = "txn if lock revision 7 if a value 100 set a 50 ttl 5s delete c";
        assert_eq!(to_txn(&rows).unwrap().to_string(), expected);
    }

    #[test]
    fn keys_are_trimmed_and_a_revision_may_have_its_sign() {
        let rows = [row(Kind::IfRevision, &[" lock", "#7"]), row(Kind::Set, &["a ", "50"])];

        assert_eq!(to_txn(&rows).unwrap().to_string(), "txn if lock revision 7 set a 50");
    }

    #[test]
    fn an_error_names_its_row_or_the_limit() {
        let error = to_txn(&[row(Kind::Delete, &["a"]), row(Kind::Set, &["b", "1", "soon"])]);
        let RowsError { place, message } = error.unwrap_err();
        assert_eq!(place, Some((1, Part::Lifetime)));
        assert!(message.starts_with("in row 2, “Expires after” must be"), "{message}");

        let error = to_txn(&[row(Kind::Delete, &["a"]), row(Kind::Set, &["a", "1"])]);
        assert_eq!(error.unwrap_err().message, "this transaction changes a twice");
    }
}
