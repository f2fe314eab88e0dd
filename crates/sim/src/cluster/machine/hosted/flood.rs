//! Stops a program whose timers or messages multiply. Each of its steps ends, but the cluster's
//! time would hardly advance.

use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::{EffectKind, Event, Failure};

use super::ProgramStep;

/// The most timers that run at once.
const MAX_TIMERS: usize = 1_000;

/// The period, by the node's clock, over which timer expiries and messages are counted.
const WINDOW: Duration = Duration::from_millis(100);

/// The most timers that run out within a window.
const MAX_TIMER_EXPIRIES: u64 = 1_000;

/// The most messages within a window for each node of the cluster, and how many more each request
/// of a client allows.
const MAX_MESSAGES: u64 = 400;
const MESSAGES_PER_REQUEST: u64 = 4;

/// A node's timer expiries and messages in the current window.
#[derive(Clone, Debug, Default)]
pub(super) struct FloodGuard {
    since: Time,
    /// How many requests the clients had begun by then.
    requests: u64,
    expiries: u64,
    messages: u64,
}

impl FloodGuard {
    /// Counts a step, and returns a failure if it is one too many. `requests` is how many the
    /// clients have begun so far.
    pub(super) fn count(&mut self, step: &ProgramStep, requests: u64) -> Option<Failure> {
        if step.context.now >= self.since + WINDOW {
            *self = Self { since: step.context.now, requests, ..Self::default() };
        }
        self.expiries += u64::from(matches!(step.event, Event::Timer { .. }));
        let for_clients = MESSAGES_PER_REQUEST * (requests - self.requests);
        let limit = (MAX_MESSAGES + for_clients) * step.nodes() as u64;
        step.effects.iter().find_map(|effect| {
            self.messages += u64::from(matches!(effect.does, EffectKind::Send { .. }));
            let why = match effect.does {
                EffectKind::Send { .. } if self.messages > limit => format!(
                    "it sent more than {limit} messages in {WINDOW}; check for messages that \
                     trigger each other in an endless loop"
                ),
                EffectKind::SetTimer { .. } if self.expiries > MAX_TIMER_EXPIRIES => format!(
                    "its timers fired more than {MAX_TIMER_EXPIRIES} times in {WINDOW}; use longer \
                     delays"
                ),
                _ => return None,
            };
            Some(failure(effect.line, why))
        })
    }
}

/// Returns a failure if a step adds too many timers to those that run.
pub(super) fn count_timers(
    step: &ProgramStep,
    running: &SortedMap<Arc<str>, Time>,
) -> Option<Failure> {
    if running.len() + step.effects.len() <= MAX_TIMERS {
        return None;
    }
    let mut running = running.clone();
    let last = step.effects.iter().find(|effect| {
        match &effect.does {
            EffectKind::SetTimer { name, .. } => running.insert(Arc::clone(name), Time::ZERO),
            EffectKind::StopTimer { name } => running.remove(name),
            _ => None,
        };
        running.len() > MAX_TIMERS
    })?;
    let why = format!(
        "more than {MAX_TIMERS} timers are running at once; stop the ones you don't need, or reuse \
         their names"
    );
    Some(failure(last.line, why))
}

fn failure(line: u32, why: String) -> Failure {
    Failure { place: Some((line, 1)), why: why.into() }
}
