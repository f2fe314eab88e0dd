//! Says why a node has ended, and in which of the student's lines.
//!
//! The released [`Failure`] holds only text, so [`FailureKind::of`] recovers its kind from the
//! words that are defined here.

use std::sync::Arc;

use kvorum_determinism::time::Duration;
use kvorum_program::Failure;

use crate::machine::Trap;
use crate::module::{MAX_MEMORY_BYTES, Manifest};
use crate::wasi::Outputs;

/// The failure of a node that is run [strictly](kvorum_program::module::ModuleRef::is_strict).
pub(crate) const BUSY_LOOP: &str = "this loop spins without sleeping or blocking";

/// The beginning of the failure of a lab whose form the harness does not know. It is no mistake of
/// the program.
pub(crate) const NOT_UNDERSTOOD: &str = "Kvorum does not understand this lab";

/// The most places that a deadlock names, and the most callers of a panic.
const MAX_PLACES: usize = 4;

/// The most places that are named for the goroutines of a node that runs.
const MAX_WAITING_PLACES: usize = 8;

/// Parts of Go's errors for a system call that WebAssembly lacks, and for a host name that it can't
/// look up.
const SANDBOX_ERRORS: [&str; 2] = ["Not implemented on wasip1", " on [::1]:53"];

/// Why a Go node stopped, as far as that affects what a test should do next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureKind {
    /// Kvorum can't run this lab, which says nothing about whether its Raft is correct.
    NotUnderstood,
    /// A loop spun without sleeping or blocking while the node was running in strict mode.
    BusyLoop,
    /// Any other failure, such as a panic or a deadlock.
    Crash,
}

impl FailureKind {
    pub fn of(failure: &Failure) -> Self {
        // The simulator puts the file and line in front of a failure that has them. A busy loop
        // does, so only the end of its text is fixed.
        if failure.why.starts_with(NOT_UNDERSTOOD) {
            Self::NotUnderstood
        } else if failure.why.ends_with(BUSY_LOOP) {
            Self::BusyLoop
        } else {
            Self::Crash
        }
    }
}

/// `line` is 0 if it is unknown.
pub(crate) fn failure(line: u32, why: impl Into<Arc<str>>) -> Failure {
    Failure { place: (line > 0).then_some((line, 1)), why: why.into() }
}

pub(crate) fn explain(manifest: &Manifest, outputs: &Outputs, trap: Trap) -> Failure {
    refusal(manifest, outputs, trap).unwrap_or_else(|| blame(manifest, outputs, trap))
}

/// A lab's crash says nothing about its Raft if it comes before `Make`, or from a limit of
/// WebAssembly.
fn refusal(manifest: &Manifest, outputs: &Outputs, trap: Trap) -> Option<Failure> {
    let exit = outputs.exit_status.map(|status| match outputs.last_print.as_str() {
        "" => format!("it exited with status {status}"),
        print => format!("it printed \"{print}\" and exited with status {status}"),
    });
    let why = outputs.crash.first().cloned().or(exit);
    let has_run_no_statement = trap.line == 0 && !manifest.statements.is_empty();
    let cause = if manifest.is_for_maelstrom {
        return None;
    } else if trap.is_in_init || has_run_no_statement {
        "under WebAssembly, it stopped before Make was called"
    } else if SANDBOX_ERRORS.iter().any(|error| why.iter().any(|why| why.contains(error))) {
        "it uses a feature that WebAssembly doesn't support"
    } else {
        return None;
    };
    let why = why.unwrap_or_else(|| "its initialization didn't finish".to_owned());
    let places = match crash_places(&outputs.crash).join(", called by ").as_str() {
        "" => String::new(),
        places => format!(" (in {places})"),
    };
    Some(failure(0, format!("{NOT_UNDERSTOOD}: {cause}: {why}{places}")))
}

/// The innermost places of a crash in any package but Go's runtime, such as `util/util.go:42`.
fn crash_places(crash: &[String]) -> Vec<&str> {
    let stack = crash.iter().skip_while(|line| !line.starts_with("goroutine ")).skip(1);
    let stack = stack.take_while(|line| !line.is_empty() && !line.starts_with("created by "));
    let paths = stack.filter_map(|line| line.strip_prefix('\t')?.split(" +0x").next());
    let places =
        paths.map(|path| path.rmatch_indices('/').nth(1).map_or(path, |(at, _)| &path[at + 1..]));
    places.filter(|place| !place.starts_with("runtime/")).take(MAX_PLACES).collect()
}

fn blame(manifest: &Manifest, outputs: &Outputs, trap: Trap) -> Failure {
    let Some(first) = outputs.crash.first() else {
        let why = match outputs.exit_status {
            Some(status) => format!("it exited with status {status}"),
            None if trap.is_out_of_fuel => "it's stuck in an infinite loop".to_owned(),
            None if outputs.is_too_much => "it never stops sending or saving".to_owned(),
            None => "its calls are nested too deeply".to_owned(),
        };
        return failure(trap.line, why);
    };
    let all = goroutines(manifest, outputs.crash.iter().map(String::as_str));
    let mut lines = all.into_iter().next().map(|first| first.lines).unwrap_or_default();
    lines.dedup();
    let why = match first.as_str() {
        text if text.contains("out of memory") => {
            format!("it needs more than {} MB of memory", MAX_MEMORY_BYTES >> 20)
        }
        "fatal error: stack overflow" => "its calls are nested too deeply".to_owned(),
        text => text.to_owned(),
    };
    let callers =
        lines.iter().skip(1).take(MAX_PLACES).filter_map(|line| manifest.listing.place(*line));
    let why = match callers.collect::<Vec<_>>().join(", ").as_str() {
        "" => why,
        callers => format!("{why} (called by {callers})"),
    };
    failure(lines.first().copied().unwrap_or(trap.line), why)
}

/// A `function` has not returned for `waited` microseconds. `lock` is the line that has last taken
/// a lock.
pub(crate) fn deadlock(
    manifest: &Manifest,
    (function, waited, lock): (&str, u64, u32),
    stacks: &str,
) -> Failure {
    let mut all = goroutines(manifest, stacks.lines());
    all.retain(|goroutine| !goroutine.lines.is_empty());
    // The goroutine that holds the lock is in the function that took it, a little further down.
    let is_holder = |goroutine: &Goroutine<'_>| {
        goroutine.lines.iter().any(|at| (lock..lock + 100).contains(at))
    };
    all.sort_by_key(|goroutine| {
        (!is_holder(goroutine), goroutine.state.starts_with("sync.") || goroutine.state == "sleep")
    });
    let mut places: Vec<String> = Vec::new();
    for Goroutine { state, lines } in &all {
        let place = format!("{} ({state})", manifest.listing.place(lines[0]).unwrap_or_default());
        if !places.contains(&place) && places.len() < MAX_PLACES {
            places.push(place);
        }
    }
    let waited = Duration::from_secs(waited / 1_000_000);
    let mut why = format!("deadlock: {function} has been blocked for {waited}");
    if lock > 0 {
        why += ", and this line was the last to take a lock";
    }
    if !places.is_empty() {
        why += &format!("; goroutines are waiting at {}", places.join(", "));
    }
    let line = if lock > 0 { lock } else { all.first().map_or(0, |first| first.lines[0]) };
    failure(line, why)
}

/// Where the student's goroutines wait: `raft.go:55 (sleep), calls.go:40 (Call, 12 times)`.
pub(crate) fn waiting_places(manifest: &Manifest, stacks: &str) -> String {
    let mut places: Vec<((u32, &str), usize)> = Vec::new();
    for Goroutine { state, lines } in goroutines(manifest, stacks.lines()) {
        let Some(place) = lines.first().map(|line| (*line, state)) else { continue };
        match places.iter_mut().find(|(known, _)| *known == place) {
            Some((_, count)) => *count += 1,
            None => places.push((place, 1)),
        }
    }
    let words = places.iter().take(MAX_WAITING_PLACES).map(|((line, state), count)| {
        let times = if *count > 1 { format!(", {count} times") } else { String::new() };
        format!("{} ({state}{times})", manifest.listing.place(*line).unwrap_or_default())
    });
    words.collect::<Vec<_>>().join(", ")
}

struct Goroutine<'a> {
    /// Such as `Call`, `chan send` or `sync.Mutex.Lock`.
    state: &'a str,
    /// The student's lines in its stack, innermost first.
    lines: Vec<u32>,
}

/// Reads Go's stack traces.
fn goroutines<'a>(manifest: &Manifest, text: impl Iterator<Item = &'a str>) -> Vec<Goroutine<'a>> {
    let (mut all, mut is_creator) = (Vec::<Goroutine<'a>>::new(), false);
    for line in text {
        if let Some((_, state)) =
            line.strip_prefix("goroutine ").and_then(|rest| rest.split_once('['))
        {
            let state = state.split([',', ']']).next().unwrap_or_default();
            all.push(Goroutine { state, lines: Vec::new() });
            is_creator = false;
        }
        if let Some(goroutine) = all.last_mut()
            && line.contains("(*ClientEnd).Call(")
        {
            goroutine.state = "Call";
        }
        is_creator |= line.starts_with("created by ");
        // The harness writes a tab as a space.
        let place = line.strip_prefix(['\t', ' ']).and_then(|rest| rest.split(' ').next());
        if !is_creator && let (Some(goroutine), Some(place)) = (all.last_mut(), place) {
            goroutine.lines.extend(manifest.line_of(place));
        }
    }
    all
}
