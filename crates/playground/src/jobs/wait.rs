//! Waits of scripts and lessons: for an answer, a condition, or a span of time.

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::{Condition, Wait, WaitTimeout};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Answer, RequestId, RequestTrace};

/// A wait in progress: its target, its start, and its timeout.
#[derive(Debug)]
pub(crate) struct PendingWait {
    pub(crate) what: WaitTarget,
    pub(crate) since: Time,
    /// The timeout, if the script gives one.
    pub(crate) at_most: Option<Duration>,
}

#[derive(Debug)]
pub(crate) enum WaitTarget {
    Answer(RequestId),
    Met(Condition),
    /// The end of a span of time.
    End,
}

impl PendingWait {
    /// Whether the wait is satisfied, after an event that ended the requests `finished`. `last` is the latest answer to
    /// the client that asked last. Always `false` for a span of time, which ends at its deadline.
    pub(crate) fn has_come(
        &self,
        run: &mut Run,
        finished: &[RequestTrace],
        last: Option<&Answer>,
    ) -> bool {
        match &self.what {
            WaitTarget::Answer(id) => finished.iter().any(|request_trace| request_trace.id == *id),
            WaitTarget::Met(condition) => condition.has_come(run, last),
            WaitTarget::End => false,
        }
    }

    /// The deadline of the wait.
    pub(crate) fn ends(&self) -> Time {
        self.since + self.limit()
    }

    fn limit(&self) -> Duration {
        self.at_most.unwrap_or(Wait::LIMIT)
    }

    /// Describes the unmet condition; `None` if there is none.
    pub(crate) fn what_is_missing(&self, run: &mut Run, last: Option<&Answer>) -> Option<String> {
        Some(match &self.what {
            WaitTarget::Answer(_) => "an answer".to_string(),
            WaitTarget::Met(Condition::Met(expect)) => expect.check(run, last).err()?.to_string(),
            WaitTarget::Met(condition) => condition.to_string(),
            WaitTarget::End => return None,
        })
    }

    /// The error for a wait that has reached its deadline; `None` for a span of time, which can't time out.
    pub(crate) fn timeout_error(
        &self,
        run: &mut Run,
        last: Option<&Answer>,
    ) -> Option<WaitTimeout> {
        let (what, instead) = match &self.what {
            WaitTarget::Answer(_) => ("an answer".to_string(), None),
            WaitTarget::Met(condition) => (condition.to_string(), condition.check(run, last).err()),
            WaitTarget::End => return None,
        };
        Some(WaitTimeout { limit: self.limit(), what, instead })
    }
}
