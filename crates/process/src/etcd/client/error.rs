//! Why a request to etcd has no result, with its sentence and its HTTP status.

use kvorum_script::CurlAnswer;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::etcd) enum ClientError {
    /// No member could take the request in time, so it was never sent.
    #[error(
        "no leader with a majority can be reached, so nothing was changed; see /cluster for each \
         member's status"
    )]
    NoMajority,
    /// The request did not reach this member, so another one may get it.
    #[error("{0}; nothing was changed")]
    NotSent(String),
    /// A read got no answer.
    #[error("{0}; check /cluster to see if a majority is up")]
    Unanswered(String),
    /// A write got no answer. It must not be repeated.
    #[error("{0}: the write may or may not have happened, so read the key before you retry")]
    UnknownFate(String),
    /// The member does not have the revision of a listing.
    #[error("etcd compacted its history while the keys were being read; try again")]
    MissingRevision,
    /// The database has reached its quota.
    #[error("{0}. If this write filled the database, it may have been stored")]
    Full(String),
    #[error("this request exceeds etcd's size limit (--max-request-bytes), so nothing was changed")]
    TooLarge,
    #[error("{0}")]
    Denied(String),
    #[error("{0}")]
    Refused(String),
    /// Etcd contains data that an answer can't carry.
    #[error("{0}")]
    Unreadable(String),
}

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
