//! One worker's share of a search for a counterexample. The worker tries its seeds until a run
//! violates the property, shrinks that run, and reports it as a link.
//!
//! Workers don't share memory with the app, so the two exchange lines of text. This module formats
//! and parses the messages in both directions.

use std::fmt;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::formats::{Archive, Bookmark};
use kvorum_playground::projection::rules::RuleView;
use kvorum_playground::view::Speed;
use kvorum_raft::Rule;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Action, FaultKind};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::module::{ModuleRef, Numbering};

use crate::confirmation::is_log_misread;
use crate::faults::BackgroundFaults;
use crate::shrink::{Effort, ShrunkRun, Size, shrink};
use crate::trial::stalls::is_chance_stall;
use crate::trial::{Finding, Report, Search, run_trial};

/// The number of events between two progress reports.
const EVENTS_PER_REPORT: u64 = 100_000;

/// The number of events to spend on shrinking, which takes a few seconds in a browser.
const SHRINK_EFFORT: Effort = Effort(3_000_000);

/// A run with more events than this makes a poor example of a race between requests. It also
/// shrinks badly, because removing any action disturbs the race.
const MAX_EXAMPLE_EVENTS: u64 = 1_000;

/// How many more seeds a worker tries in the hope of finding a shorter example.
const MAX_EXTRA_SEEDS: u64 = 250;

/// How long a counterexample should take to play, as far as the range of speeds allows.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(15);

/// A worker's share of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    pub search: Search,
    /// The shard's seeds are `first`, `first + stride`, and so on, up to but not including `end`.
    pub first: u64,
    pub stride: u64,
    pub end: u64,
}

/// A message from a worker to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkerReport {
    /// The number of runs and events that the worker has completed since it last reported them.
    Ran { runs: u64, events: u64 },
    /// This seed's run violates the property, and the worker is now shrinking it.
    Found { seed: u64 },
    /// The size of the smallest run that shrinking has produced so far.
    Smaller(Size),
    /// Shrinking has finished, and this is the result.
    Small(Box<SearchHit>),
    /// The worker has tried all of its seeds without finding a counterexample.
    Over,
}

/// A counterexample that a search has found and shrunk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchHit {
    pub seed: u64,
    pub property: Property,
    /// The time of the violation.
    pub at: Time,
    /// The size of the run before shrinking.
    pub before: Size,
    /// The size of the run after shrinking.
    pub after: Size,
    /// The URL fragment of a link to the moment of the violation.
    pub link: String,
}

/// The settings that differ between testing the built-in Raft and testing a program.
pub(super) struct ShardOptions<'a> {
    /// The actions that every run starts with.
    pub(super) setup: &'a [Action],
    /// The background faults that a run can have in addition to those that the search selects.
    pub(super) background: BackgroundFaults,
    /// The minimum number of events between two routine progress reports.
    pub(super) events_per_report: u64,
    pub(super) shrink_effort: Effort,
}

/// A run that violates a property but hasn't been shrunk yet.
struct Candidate {
    seed: u64,
    recording: Recording,
    property: Property,
    /// The seed at which the worker stops looking for a shorter run and settles for this one.
    deadline_seed: u64,
}

impl Shard {
    /// Searches this shard's seeds for a counterexample in the built-in Raft, passing each report
    /// to `send`.
    pub fn run(self, send: &mut dyn FnMut(&WorkerReport)) {
        let options = ShardOptions {
            setup: &[],
            background: BackgroundFaults::ALL,
            events_per_report: EVENTS_PER_REPORT,
            shrink_effort: SHRINK_EFFORT,
        };
        self.run_with(&options, send);
    }

    /// Tries this shard's seeds in order until it has found and shrunk a counterexample or run out
    /// of seeds. Progress and the final result are reported through `send`.
    pub(super) fn run_with(self, options: &ShardOptions<'_>, send: &mut dyn FnMut(&WorkerReport)) {
        let prefers_short_runs = self.is_looking_for_race(options.setup);
        let mut setup = options.setup.to_vec();
        let stride = self.stride.max(1);
        let mut next_seed = self.first;
        let mut unreported_runs = 0;
        let mut unreported_events = 0;
        let mut best: Option<Candidate> = None;

        while next_seed < self.end {
            let seed = next_seed;
            // The user can start at any seed, and wrapping around would restart the search near 0.
            next_seed = next_seed.saturating_add(stride);
            let is_last_seed = next_seed >= self.end;

            let (trial, recording, run) = self.run_seed(seed, options.background, &mut setup);
            let is_bad_luck = is_chance_stall(&self.search, options.background, &recording, &run);
            let violated = match trial.finding {
                Some(Finding::Broken(_, violation)) if !is_bad_luck => Some(violation.property),
                Some(Finding::Broken(..) | Finding::Stuck) | None => None,
            };

            unreported_runs += 1;
            unreported_events += trial.events;
            if unreported_events >= options.events_per_report || violated.is_some() || is_last_seed
            {
                send(&WorkerReport::Ran { runs: unreported_runs, events: unreported_events });
                unreported_runs = 0;
                unreported_events = 0;
            }

            // Use a counterexample right away, unless it's too long. In that case, keep the first
            // one as a fallback while we try more seeds.
            if let Some(property) = violated {
                let is_too_long = prefers_short_runs && trial.events > MAX_EXAMPLE_EVENTS;
                if !is_too_long {
                    best = Some(Candidate { seed, recording, property, deadline_seed: seed });
                } else if best.is_none() {
                    let deadline_seed = seed.saturating_add(MAX_EXTRA_SEEDS * stride);
                    best = Some(Candidate { seed, recording, property, deadline_seed });
                }
            }

            if let Some(candidate) = best.take_if(|best| seed >= best.deadline_seed || is_last_seed)
                && let Some(hit) = candidate.shrink(options.shrink_effort, send)
            {
                send(&WorkerReport::Small(Box::new(hit)));
                return;
            }
        }
        send(&WorkerReport::Over);
    }

    /// Runs one trial. If it shows that Kvorum is misreading a lab's log, this changes `setup` to
    /// stop reading the log and repeats the trial, as `kvorum test` does.
    fn run_seed(
        &self,
        seed: u64,
        background: BackgroundFaults,
        setup: &mut [Action],
    ) -> (Report, Recording, Run) {
        let (report, recording, run) = run_trial(&self.search, background, seed, setup);
        let is_false_alarm = matches!(
            &report.finding,
            Some(Finding::Broken(_, violation)) if is_log_misread(&run, violation)
        );
        if !is_false_alarm {
            return (report, recording, run);
        }

        for action in setup.iter_mut() {
            if let Action::Program { source, .. } = action
                && let Some(module) = source.module()
            {
                *source = ModuleRef { numbering: Numbering::without_log(), ..module }.source();
            }
        }
        run_trial(&self.search, background, seed, setup)
    }

    /// Whether the search is looking for a linearizability violation in a program that has no
    /// terms. Such a violation takes a race between requests, which is hard to shrink.
    fn is_looking_for_race(&self, setup: &[Action]) -> bool {
        let loads_program_without_terms = |action: &Action| match action {
            Action::Program { source, .. } => source.layout().name_of(StateField::Term).is_none(),
            _ => false,
        };
        self.search.wanted == Some(Property::Linearizability)
            && setup.iter().any(loads_program_without_terms)
    }
}

impl Candidate {
    /// Shrinks the run, reporting progress through `send`. Returns `None` if replaying the run
    /// doesn't reproduce the violation, which happens when only the trial's final audit caught it.
    fn shrink(&self, effort: Effort, send: &mut dyn FnMut(&WorkerReport)) -> Option<SearchHit> {
        // `Found` stops the other workers, so hold it back until the violation has been reproduced.
        let mut has_sent_found = false;
        let report_size = |size| {
            if !has_sent_found {
                send(&WorkerReport::Found { seed: self.seed });
                has_sent_found = true;
            }
            send(&WorkerReport::Smaller(size));
        };

        let shrunk = shrink(&self.recording, self.property, effort, report_size)?;
        Some(SearchHit::new(self.seed, self.property, shrunk))
    }
}

/// Builds a search for a violation of `property` (or of any property, if it's `None`) in clusters
/// of up to `max_nodes` nodes that have the given rules switched. Some of its runs aim their faults
/// at the situations that those rules protect against.
pub fn search(
    switched_rules: &[RuleView],
    property: Option<&str>,
    max_nodes: u32,
    faults: Vec<FaultKind>,
) -> Search {
    let switched: Vec<Rule> = switched_rules.iter().map(RuleView::rule).collect();
    let wanted = property.and_then(Property::named);
    Search { aimed_at: switched.clone(), switched, wanted, max_nodes, faults, ..Search::default() }
}

impl SearchHit {
    /// Returns the counterexample as a run that plays from the start and pauses at the violation,
    /// or `None` if its link is invalid.
    pub fn archive(&self) -> Option<Archive> {
        let bookmark = Bookmark::parse(&self.link).ok()?;
        let mut archive = Archive::from(bookmark);

        // The link points to the violation, so rewind to the start, where its digest doesn't apply.
        for branch in &mut archive.branches {
            branch.shown = Instant::default();
            branch.digest = None;
        }
        archive.playing = true;
        Some(archive)
    }

    /// Describes a shrunk counterexample and creates a link to the moment of its violation.
    fn new(seed: u64, property: Property, shrunk: ShrunkRun) -> Self {
        let ShrunkRun { recording, shown: violation, digest, before, after, .. } = shrunk;

        let speed = Speed::passing(violation.at.since(Time::ZERO), PLAYBACK_TIME);
        let bookmark =
            Bookmark { digest: Some(digest), speed, ..Bookmark::new(recording, violation) };

        Self { seed, property, at: violation.at, before, after, link: bookmark.to_fragment() }
    }
}

impl fmt::Display for Shard {
    /// Writes the shard as alternating keys and values, for example
    /// `first 0 stride 2 end 20000 nodes 5 property any rules a,b aims a faults kill,cut`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { search, first, stride, end } = self;
        let nodes = search.max_nodes;
        let property = search.wanted.map_or("any", Property::name);
        write!(f, "first {first} stride {stride} end {end} nodes {nodes} property {property} ")?;

        let rules = join_rule_names(&search.switched);
        let aims = join_rule_names(&search.aimed_at);
        let faults = search.faults.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(",");
        write!(f, "rules {rules} aims {aims} faults {faults}")
    }
}

fn join_rule_names(rules: &[Rule]) -> String {
    rules.iter().map(|rule| rule.about().name).collect::<Vec<_>>().join(",")
}

impl Shard {
    /// Parses the output of [`Display`](fmt::Display), which consists of alternating keys and
    /// values.
    pub fn parse(line: &str) -> Option<Self> {
        // Split at every single space, because an empty list is written as an empty word.
        let words: Vec<&str> = line.split(' ').collect();
        let value_of = |key: &str| {
            let pair = words.chunks(2).find(|pair| pair[0] == key)?;
            pair.get(1).copied()
        };
        let number_of = |key: &str| value_of(key)?.parse::<u64>().ok();

        let wanted = match value_of("property")? {
            "any" => None,
            name => Some(Property::named(name)?),
        };
        let search = Search {
            has_store_workload: false,
            switched: parse_list(value_of("rules")?, Rule::named)?,
            aimed_at: parse_list(value_of("aims")?, Rule::named)?,
            wanted,
            max_nodes: u32::try_from(number_of("nodes")?).ok()?,
            faults: parse_list(value_of("faults")?, FaultKind::named)?,
        };

        Some(Self {
            search,
            first: number_of("first")?,
            stride: number_of("stride")?,
            end: number_of("end")?,
        })
    }
}

/// Parses a comma-separated list, which may be empty. Returns `None` if any item is invalid.
fn parse_list<T>(list: &str, parse_item: fn(&str) -> Option<T>) -> Option<Vec<T>> {
    list.split(',').filter(|item| !item.is_empty()).map(parse_item).collect()
}

impl fmt::Display for WorkerReport {
    /// Writes the report as a keyword followed by its fields, for example `ran 12 100000`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ran { runs, events } => write!(f, "ran {runs} {events}"),
            Self::Found { seed } => write!(f, "found {seed}"),
            Self::Smaller(size) => write!(f, "smaller {}", format_size(size)),
            Self::Small(hit) => {
                let SearchHit { seed, property, at, before, after, link } = hit.as_ref();
                let micros = at.as_micros();
                let before = format_size(before);
                let after = format_size(after);
                write!(f, "small {seed} {property} {micros} {before} {after} {link}")
            }
            Self::Over => write!(f, "over"),
        }
    }
}

impl WorkerReport {
    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.split(' ').collect();

        let report = match words.as_slice() {
            ["ran", runs, events] => {
                Self::Ran { runs: runs.parse().ok()?, events: events.parse().ok()? }
            }
            ["found", seed] => Self::Found { seed: seed.parse().ok()? },
            ["smaller", size @ ..] => Self::Smaller(parse_size(size)?),
            ["small", seed, property, micros, sizes @ .., link] => {
                let (before, after) = sizes.split_at_checked(WORDS_PER_SIZE)?;
                Self::Small(Box::new(SearchHit {
                    seed: seed.parse().ok()?,
                    property: Property::named(property)?,
                    at: Time::from_micros(micros.parse().ok()?),
                    before: parse_size(before)?,
                    after: parse_size(after)?,
                    link: (*link).to_string(),
                }))
            }
            ["over"] => Self::Over,
            _ => return None,
        };
        Some(report)
    }
}

/// The number of words that [`format_size`] writes.
const WORDS_PER_SIZE: usize = 3;

/// Formats the size of a run for a worker's report, for example `5 20 3000`.
fn format_size(Size { nodes, actions, events }: &Size) -> String {
    format!("{nodes} {actions} {events}")
}

/// Parses the words that [`format_size`] writes.
fn parse_size(words: &[&str]) -> Option<Size> {
    let [nodes, actions, events] = words else { return None };
    Some(Size {
        nodes: nodes.parse().ok()?,
        actions: actions.parse().ok()?,
        events: events.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::view::{MarkKind, MarkView};
    use kvorum_playground::{Input, Playground};

    use super::*;

    fn advance(playground: &mut Playground, millis: u64) {
        playground.apply(Input::Advance(RealTime::from_millis(millis))).unwrap();
    }

    fn open_in_new_playground(archive: Archive) -> Playground {
        let mut playground = Playground::new(1, 0);
        playground.apply(Input::open(archive)).unwrap();
        while playground.progress().is_some() {
            advance(&mut playground, 1);
        }
        playground
    }

    fn shard(rule: Rule, seeds: std::ops::Range<u64>) -> Shard {
        let search = Search { max_nodes: 5, ..Search::for_rule(rule) };
        Shard { search, first: seeds.start, stride: 1, end: seeds.end }
    }

    fn reports(shard: Shard) -> Vec<WorkerReport> {
        let mut all = Vec::new();
        shard.run(&mut |report| all.push(report.clone()));
        all
    }

    #[test]
    fn a_worker_finds_and_shrinks_a_run_and_links_to_where_it_breaks() {
        // Without the step-down rule, seed 2 is the first to break election safety.
        let all = reports(shard(Rule::StepDown, 0..10));
        let Some(WorkerReport::Small(find)) = all.last() else { panic!("{all:?}") };
        assert_eq!((find.seed, find.property), (2, Property::ElectionSafety));
        assert!(find.after < find.before, "{find:?}");
        assert!(all.contains(&WorkerReport::Found { seed: 2 }), "{all:?}");

        // The link and the report's text both point to the violation.
        let bookmark = Bookmark::parse(&find.link).unwrap();
        assert_eq!(bookmark.shown.at, find.at);
        let line = WorkerReport::Small(find.clone()).to_string();
        let start = format!("small 2 election-safety {} ", find.at.as_micros());
        assert!(line.starts_with(&start), "{line}");

        // It plays from its beginning and pauses where the property breaks.
        let mut playground = open_in_new_playground(find.archive().unwrap());
        assert!(playground.now() < find.at && playground.is_playing());
        playground.apply(Input::Speed(Speed::FASTEST)).unwrap();
        advance(&mut playground, 100);
        assert_eq!((playground.now(), playground.is_playing()), (find.at, false));

        // Every report round-trips through text.
        for report in &all {
            assert_eq!(WorkerReport::parse(&report.to_string()).as_ref(), Some(report));
        }
    }

    /// In this counterexample, the property is broken by a node's restart rather than by an event.
    #[test]
    fn a_violation_caused_by_an_action_is_reported_and_pauses_playback() {
        let all = reports(shard(Rule::SessionsInSnapshots, 0..1));
        let Some(WorkerReport::Small(find)) = all.last() else { panic!("{all:?}") };

        // Play the counterexample until it pauses by itself.
        let mut playground = Playground::new(1, 0);
        playground.apply(Input::open(find.archive().unwrap())).unwrap();
        playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
        while playground.progress().is_some() || playground.is_playing() {
            assert!(playground.now() <= find.at, "it has not stopped");
            advance(&mut playground, 1);
        }

        let violation = playground.view().summary.violation.unwrap().sentence;
        assert!(violation.contains("state-machine-safety"), "{violation}");

        let marks = playground.timeline().marks();
        let is_the_violation =
            |mark: &MarkView| mark.kind == MarkKind::Violation && mark.at == find.at;
        assert!(marks.iter().any(is_the_violation), "{marks:?}");
    }

    #[test]
    fn a_search_that_finds_nothing_ends_at_its_last_seed_and_counts_its_runs() {
        // With no rule switched off, there's nothing to find.
        let mut shard = shard(Rule::StepDown, 0..7);
        shard.search.switched.clear();
        shard.stride = 2;

        let all = reports(shard);

        assert_eq!(all.last(), Some(&WorkerReport::Over));
        let runs = |report: &WorkerReport| {
            if let WorkerReport::Ran { runs, .. } = report { *runs } else { 0 }
        };
        assert_eq!(all.iter().map(runs).sum::<u64>(), 4, "seeds 0, 2, 4 and 6: {all:?}");
    }

    #[test]
    fn a_search_ends_at_the_highest_seed_instead_of_wrapping_around() {
        let mut shard = shard(Rule::StepDown, u64::MAX - 1..u64::MAX);
        shard.search.switched.clear();
        shard.stride = 2;

        let mut total_runs = 0;
        let mut last_report = None;
        shard.run(&mut |report| {
            if let WorkerReport::Ran { runs, .. } = report {
                total_runs += runs;
            }
            // Check this as we go, because a search that wrapped around would never return.
            assert_eq!(total_runs, 1);
            last_report = Some(report.clone());
        });

        assert_eq!(last_report, Some(WorkerReport::Over));
    }

    #[test]
    fn a_shard_round_trips_through_text() {
        let mut custom = shard(Rule::NoOp, 3..9);
        custom.search.faults = vec![FaultKind::Kill, FaultKind::Cut];
        custom.search.aimed_at = vec![Rule::VoteOnDisk, Rule::NoOp];
        assert_eq!(Shard::parse(&custom.to_string()), Some(custom));

        let any = Shard { search: Search::default(), first: 0, stride: 2, end: 5 };
        assert_eq!(Shard::parse(&any.to_string()), Some(any));
    }

    #[test]
    fn a_malformed_line_is_neither_a_shard_nor_a_report() {
        for line in
            ["", "first 0", "ran 1", "first 0 stride 1 end 2 nodes 5 property x rules aims faults"]
        {
            assert_eq!(Shard::parse(line), None, "{line}");
            assert_eq!(WorkerReport::parse(line), None, "{line}");
        }
    }
}
