//! Reduces a run that violates a property to a counterexample that's small enough to read.
//!
//! A run is fully determined by its configuration and its timed actions. The shrinker can therefore
//! remove actions, simplify them, or move them earlier, and then replay the run to see whether it
//! still violates the property (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
//! Input", 2002). It minimizes the number of nodes first, then the number of actions, and finally
//! the sum of the script's length and the number of events.
//!
//! A recording stores both the time of each action and the number of events before it. Removing an
//! action changes those counts, so the shrinker normally schedules actions by time alone. If the
//! failure depends on an action falling between two simultaneous events, each action also keeps its
//! position among the events that share its timestamp.
//!
//! The entry point is [`shrink()`]. Its budget, [`Effort`], is measured in simulated events, so the
//! shrinker doesn't need a clock. `case.rs` replays a candidate, `shrinker.rs` decides which
//! candidates to try, and `simplify.rs` rewrites individual actions.

mod case;
mod shrinker;
mod simplify;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::{Property, Violation, WrongStep};

use self::case::{Case, Failure};
use self::shrinker::Shrinker;

/// How much later than the smallest run so far a candidate may fail.
const GRACE_PERIOD: Duration = Duration::from_millis(500);

/// The budget for shrinking, as the total number of events in all the runs that are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effort(pub u64);

impl Effort {
    /// A budget of a few seconds when the nodes run programs, whose events take much longer.
    pub const FOR_PROGRAMS: Self = Self(60_000);
}

impl Default for Effort {
    /// A budget of a few seconds for the built-in Raft in a native build.
    fn default() -> Self {
        Self(8_000_000)
    }
}

/// The size of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size {
    pub nodes: u32,
    pub actions: usize,
    pub events: u64,
}

/// A shrunk run and its violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShrunkRun {
    pub recording: Recording,
    /// The instant at which the property is violated.
    pub shown: Instant,
    /// The cluster's digest at that instant.
    pub digest: Digest,
    pub violation: Violation,
    /// The first wrong step, if the nodes run a program.
    pub wrong_step: Option<WrongStep>,
    /// The sizes of the original run and of this one.
    pub before: Size,
    pub after: Size,
    /// The number of runs that were tried.
    pub tries: u32,
}

impl ShrunkRun {
    /// Returns a script that reproduces the run and ends with an expectation that fails at the
    /// violation.
    pub fn script(&self) -> String {
        // Leave out the header that marks a recording, because those can't contain expectations.
        let mut commands = String::new();
        // Writing to a string can't fail.
        let _ = self.recording.write_lines(&mut commands, SimulationVersion::NEWEST.named());

        let last_action_at = self.recording.actions.last().map_or(Time::ZERO, |last| last.when.at);
        let time_to_violation = self.shown.at.since(last_action_at);
        format!("{commands}wait {time_to_violation}\nexpect holds\n")
    }
}

/// Shrinks a run that violates `property`, until it can't be made smaller or `effort` is used up.
///
/// Calls `on_progress` with the original size, and again whenever it finds a smaller run. If
/// replaying `recording` doesn't violate the property, it returns `None` without calling it.
pub fn shrink(
    recording: &Recording,
    property: Property,
    effort: Effort,
    on_progress: impl FnMut(Size),
) -> Option<ShrunkRun> {
    shrink_until(recording, property, effort, &|| false, on_progress)
}

/// Like [`shrink`], but returns the smallest run so far as soon as `is_stopped` returns true.
pub fn shrink_until(
    recording: &Recording,
    property: Property,
    effort: Effort,
    is_stopped: &dyn Fn() -> bool,
    mut on_progress: impl FnMut(Size),
) -> Option<ShrunkRun> {
    let cluster_config = recording.cluster_config;
    let original = Failure::from_recording(recording, property)?;
    let original_size = original.size(cluster_config.nodes);
    on_progress(original_size);

    // A failure that depends on the exact event counts can't be shrunk, so it's returned as it is.
    let Some((case, failure)) = initial_case(recording, &original, property) else {
        let tries = 1;
        return Some(original.into_shrunk_run(cluster_config, original_size, tries));
    };

    let shrinker = Shrinker::new(case, failure, property, effort, is_stopped, &mut on_progress);
    Some(shrinker.run(original_size))
}

/// Finds a way to reproduce the `original` failure without the recording's event counts. It tries
/// the actions' times alone first, and then also their positions among simultaneous events.
fn initial_case(
    recording: &Recording,
    original: &Failure,
    property: Property,
) -> Option<(Case, Failure)> {
    let with_positions = Case::from_failure(recording.cluster_config, original);
    let limits = original.limits(GRACE_PERIOD, original.failed_at.events * 2);

    for case in [with_positions.without_tie_positions(), with_positions] {
        if let Ok(failure) = case.replay(property, limits) {
            return Some((case, failure));
        }
    }
    None
}
