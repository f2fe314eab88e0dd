//! The ways a request to etcd can fail, each with its message and HTTP status.

use kvorum_api::ApiResponse;
use kvorum_raft::store::{Key, Revision};

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::etcd) enum ClientError {
    /// No member was able to serve the request in time, and it had no effect.
    #[error(
        "no leader with a majority can be reached, so nothing was changed; see /cluster for each \
         member's status"
    )]
    NoMajority,
    /// The request didn't reach this member, so it's safe to try another one.
    #[error("{0}; nothing was changed")]
    NotSent(String),
    /// A read got no response.
    #[error("{0}; check /cluster to see if a majority is up")]
    NoResponse(String),
    /// A write got no response. It must not be repeated.
    #[error("{0}: the write may or may not have happened, so read the key before you retry")]
    UnknownOutcome(String),
    #[error("the server is still busy with the responses to other watches; try again later")]
    TooManyWatchers,
    /// The member does not have the revision of a listing.
    #[error("etcd compacted its history while the keys were being read; try again")]
    MissingRevision,
    /// A write that gets this error can be retried, because it then chooses another ID.
    #[error("the new lease's ID is already taken; nothing was changed")]
    LeaseExists,
    /// A write that gets this error can be retried, because it then gets a new lease.
    #[error("the lease ended before the request arrived; nothing was changed")]
    MissingLease,
    /// The database has reached its quota, and the write had no effect.
    #[error("{0}. Nothing was changed")]
    Full(String),
    /// etcd stores the write that fills its database, but gives it the same error as later ones.
    #[error("{0}. The write may or may not have happened, so read the key before you retry")]
    FullButMayBeStored(String),
    #[error("this request exceeds etcd's size limit (--max-request-bytes), so nothing was changed")]
    TooLarge,
    #[error(
        "this transaction has more conditions or changes than etcd allows (--max-txn-ops), so \
         nothing was changed"
    )]
    TooManyOperations,
    #[error("the key is permanent, so it has no lifetime to renew")]
    Permanent(Key, Revision),
    #[error("this member is a learner, so it serves only stale reads")]
    Learner,
    #[error("{0}")]
    Denied(String),
    #[error("{0}")]
    Rejected(String),
    /// The data isn't text, or is too large for Kvorum to return.
    #[error("{0}")]
    Unreadable(String),
}

impl ClientError {
    /// Whether a write that ended with this error certainly didn't happen.
    pub(super) fn had_no_effect(&self) -> bool {
        !matches!(self, Self::UnknownOutcome(_) | Self::FullButMayBeStored(_))
    }
}

impl From<ClientError> for ApiResponse {
    fn from(error: ClientError) -> Self {
        let status = match error {
            ClientError::Permanent(key, revision) => {
                return Self::cannot_renew_permanent(&key, revision);
            }
            ClientError::Denied(_) => 403,
            ClientError::TooLarge | ClientError::TooManyOperations => 413,
            ClientError::Unreadable(_) => 422,
            ClientError::Full(_) => 507,
            _ => 503,
        };
        Self::error(status, error.to_string())
    }
}
