//! Why a request to etcd has no result, with its sentence and its HTTP status.

use std::fmt;

use kvorum_script::CurlAnswer;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::etcd) enum ClientError {
    /// No member could take the request in time, so it was never sent.
    NoMajority,
    /// The request did not reach this member, so another one may get it.
    NotSent(String),
    /// A read got no answer.
    Unanswered(String),
    /// A write got no answer. It must not be repeated.
    UnknownFate(String),
    /// The member does not have the revision of a listing.
    MissingRevision,
    /// The database has reached its quota.
    Full(String),
    TooLarge,
    Denied(String),
    Refused(String),
    /// Etcd contains data that an answer can't carry.
    Unreadable(String),
}

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoMajority => write!(
                f,
                "no leader with a majority can be reached, so nothing was changed; see /cluster \
                 for each member's status"
            ),
            Self::NotSent(why) => write!(f, "{why}; nothing was changed"),
            Self::Unanswered(why) => write!(f, "{why}; check /cluster to see if a majority is up"),
            Self::UnknownFate(why) => write!(
                f,
                "{why}: the write may or may not have happened, so read the key before you retry"
            ),
            Self::MissingRevision => {
                write!(f, "etcd compacted its history while the keys were being read; try again")
            }
            Self::Full(why) => {
                write!(f, "{why}. If this write filled the database, it may have been stored")
            }
            Self::TooLarge => write!(
                f,
                "this request exceeds etcd's size limit (--max-request-bytes), so nothing was \
                 changed"
            ),
            Self::Denied(why) | Self::Refused(why) | Self::Unreadable(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for ClientError {}

impl From<ClientError> for CurlAnswer {
    fn from(error: ClientError) -> Self {
        let status = match error {
            ClientError::Denied(_) => 403,
            ClientError::TooLarge => 413,
            ClientError::Unreadable(_) => 422,
            ClientError::Full(_) => 507,
            _ => 503,
        };
        Self { status, body: error.to_string() }
    }
}
