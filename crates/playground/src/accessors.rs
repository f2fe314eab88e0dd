//! The playground's read accessors for the page: plain data, as of the instant that is shown.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::check::{Judgments, WrongStep};
use kvorum_sim::cluster::{Action, ClusterConfig, Hold};
use kvorum_sim::program::Source;

use super::history::Introduction;
use super::history::charts::Charts;
use super::history::event_log::LogLine;
use super::history::message_trace::Spacetime;
use super::history::operation_history::{Operations, Version};
use super::jobs::Job;
use super::projection::difference::{Pin, of_clusters, of_nodes};
use super::projection::keys::CardKeys;
use super::projection::rules::{self, RuleView};
use super::projection::{DiffBase, cluster, inspection, motion, program};
use super::view::{
    ClockView, ConsoleLine, Contradiction, Explanation, FailedCheck, MessageDetail, Motion,
    NodeDifference, Parts, PinView, Remark, RequestFacts, ScriptProgress, Sentence, TimeScale,
    Timeline, Traffic, TurningPoint, Verdict, View,
};
use super::{Permission, Playground, Problem, Program, ProgramChange};

/// The most keys of one node that the console offers.
const MAX_COMPLETED_KEYS: usize = 1_000;

/// The keys for the cards. It is no method, since the library offers all of those.
pub fn card_keys(playground: &Playground) -> Option<CardKeys> {
    let playback = &playground.shown.run.playback;
    playback.recent_keys.latest().map(|_| CardKeys::of(playback))
}

/// The AppendEntries that followers have rejected without accepting any entries since.
pub fn failed_checks(playground: &Playground) -> Vec<FailedCheck> {
    playground.shown.run.playback.failed_checks.current(playground.run().cluster())
}

/// The branch that the app offers for comparison along with the latest remark. It offers none after
/// an undo, because a newcomer who undoes an action has never heard of branches.
pub fn branch_to_compare(playground: &Playground) -> Option<usize> {
    playground.remark()?.kept_in.filter(|_| !playground.remarks.is_undo)
}

/// The typed form of [`Playground::other_motion`].
pub fn other_traffic(playground: &Playground) -> Option<Traffic> {
    let comparison = playground.shown.comparison.as_ref()?;
    Some(motion::traffic(&comparison.playback, playground.passing()))
}

/// The latest manual requests on the other branch of the comparison.
pub fn other_requests(playground: &Playground) -> Vec<RequestFacts> {
    let comparison = playground.shown.comparison.as_ref();
    comparison.map(|comparison| cluster::requests(&comparison.playback)).unwrap_or_default()
}

impl Playground {
    /// The title and the note that are shared with the run.
    pub fn introduction(&self) -> &Introduction {
        &self.shown.run.introduction
    }

    /// The title of the run: the one that it was given, or else its size and seed.
    pub fn title(&self) -> String {
        let given = self.introduction().title();
        if !given.is_empty() {
            return given.to_string();
        }
        let ClusterConfig { nodes, seed } = self.recording().cluster_config;
        format!("{nodes} {}, seed {seed}", if nodes == 1 { "node" } else { "nodes" })
    }

    /// Everything that a page shows, except messages in flight and timers ([`Playground::motion`]).
    pub fn view(&self) -> View {
        let cluster = self.run().cluster();
        let run = &self.shown.run;
        View {
            branches: self.branch_views(),
            comparison: self.shown.comparison.as_ref().map(|comparison| comparison.view(run)),
            progress: self.progress(),
            script: self.script_progress(),
            clock: ClockView {
                now: self.now(),
                playing: self.playing,
                speed: self.speed,
                events: cluster.events(),
                end: self.end(),
                past: self.is_past(),
            },
            ..cluster::of_playback(&run.playback)
        }
    }

    /// Whether any node runs a program at this instant.
    pub fn has_programs(&self) -> bool {
        self.run().cluster().has_programs()
    }

    /// Whether the nodes run Raft as in the paper at this instant.
    pub fn is_paper(&self) -> bool {
        self.run().cluster().is_paper()
    }

    /// The parts of Raft's state that any node has at this instant.
    pub fn parts(&self) -> Parts {
        program::parts(self.run().cluster())
    }

    /// The timeline of this branch.
    pub fn timeline(&self) -> &Timeline {
        self.history().event_index.timeline()
    }

    /// Each property at this instant: it holds with its evidence, is broken, or is not judged.
    #[inline(never)]
    pub fn judgments(&self) -> Judgments {
        self.run().judgments()
    }

    /// The properties that the judges check at this instant, with their texts and violations.
    pub fn verdicts(&self) -> Vec<Verdict> {
        cluster::verdicts(self.run())
    }

    /// The first wrong step of the nodes' program, once a property has broken.
    pub fn wrong_step(&self) -> Option<WrongStep> {
        let run = self.run();
        run.violation().and_then(|_| run.wrong_step())
    }

    /// Like [`Playground::wrong_step`], but also while all properties hold.
    pub fn forbidden_step(&self) -> Option<WrongStep> {
        self.run().wrong_step()
    }

    /// The moving parts at this instant: messages and timers.
    pub fn motion(&self) -> Motion {
        motion::motion(&self.shown.run.playback, self.passing())
    }

    /// The moving parts for a still picture: each message has its label, however fast time passes.
    pub fn still_motion(&self) -> Motion {
        motion::motion(&self.shown.run.playback, None)
    }

    /// The speed at which time passes, or `None` while paused.
    pub(super) fn passing(&self) -> Option<TimeScale> {
        self.playing.then_some(self.time_scale())
    }

    /// The recent past as a space-time diagram, at this instant.
    pub fn spacetime(&self) -> Spacetime {
        self.shown.run.playback.message_traces.spacetime(self.run().cluster())
    }

    /// The clients' operations of the recent past, at this instant, with a linearization.
    pub fn operations(&self) -> Operations {
        self.shown.run.playback.operation_history.operations(self.run().cluster().now())
    }

    /// Changes whenever [`Playground::operations`] does, apart from the time.
    pub fn operations_version(&self) -> Version {
        (self.shown.run.playback.operation_history.count(), self.jumps, self.shown.run.id)
    }

    /// The retained sentences of the event log from number `from` on. Numbers only grow, even after
    /// a seek into the past.
    pub fn sentences(&self, from: u64) -> impl DoubleEndedIterator<Item = Sentence> {
        self.lines(from).map(LogLine::sentence)
    }

    /// The lines of the event log, not yet formatted as sentences.
    pub fn lines(&self, from: u64) -> impl DoubleEndedIterator<Item = LogLine<'_>> {
        self.shown.run.playback.event_log.lines(from, self.numbers)
    }

    /// The retained lines of the console from number `from` on.
    pub fn console(&self, from: u64) -> impl DoubleEndedIterator<Item = &ConsoleLine> {
        self.console.lines(from)
    }

    /// The name for the next new node.
    pub fn next_node(&self) -> NodeId {
        self.run().cluster().next_node_id()
    }

    /// The syntax error in a console line or a script, if any.
    pub fn mistake_in(&self, text: &str) -> Option<Problem> {
        kvorum_script::parse_script(text).err().map(Problem::Mistake)
    }

    /// The words that can complete a console line.
    pub fn completions(&self, line: &str) -> Vec<String> {
        let cluster = self.run().cluster();
        let nodes: Vec<String> = cluster.servers().map(|server| server.id().to_string()).collect();
        let stores = cluster.servers().filter_map(program::store_of);
        let typed = line.rsplit(' ').next().unwrap_or_default().trim_start_matches('"');
        let fitting = stores.flat_map(|store| {
            store.into_iter().filter(|(key, _)| key.contains(typed)).take(MAX_COMPLETED_KEYS)
        });
        let mut keys: Vec<String> = fitting.map(|(key, _)| key.to_string()).collect();
        keys.sort_unstable();
        keys.dedup();
        kvorum_script::complete(line, &nodes, &keys)
    }

    /// The keys in the store of the running node with the highest commit index.
    pub fn keys(&self) -> Vec<String> {
        program::latest_store(self.run().cluster()).iter().map(|(key, _)| key.to_string()).collect()
    }

    /// Pins the instant that is shown.
    #[inline(never)]
    pub(super) fn set_pin(&mut self) {
        let cluster = self.run().cluster().clone();
        self.shown.pin = Some(Box::new(Pin { spot: self.spot(), cluster }));
    }

    /// The pinned instant.
    pub fn pin(&self) -> Option<PinView> {
        let pin = self.shown.pin.as_ref()?;
        let branch = self.shown.run.branches.get(pin.spot.branch)?.name.clone();
        let is_shown = pin.spot == self.spot();
        Some(PinView { spot: pin.spot, at: pin.cluster.now(), branch, is_shown })
    }

    /// How one node differs from `with`, or each node if `node` is `None`. Each row has the value
    /// of `with` first and the current value second. Nodes without differences are left out.
    pub fn differences(&self, node: Option<NodeId>, with: DiffBase) -> Vec<NodeDifference> {
        let cluster = self.run().cluster();
        let is_meant = |difference: &NodeDifference| node.is_none_or(|id| difference.id == id);
        let mut differences = match with {
            DiffBase::Pin => {
                self.shown.pin.as_ref().map_or(Vec::new(), |pin| of_clusters(&pin.cluster, cluster))
            }
            DiffBase::Node(other) => of_nodes(cluster, other),
        };
        differences.retain(is_meant);
        differences
    }

    /// An upper bound on the bytes of program data in this branch's keyframes.
    pub fn kept_program_bytes(&self) -> usize {
        self.history().program_bytes()
    }

    /// Charts of this branch.
    pub fn charts(&self) -> Charts {
        self.history().event_index.charts(self.end())
    }

    /// The details of a message in flight; `None` once it has arrived or is lost.
    pub fn message(&self, id: u64) -> Option<MessageDetail> {
        inspection::message(&self.shown.run.playback, id)
    }

    /// Up to `max` messages in flight, the oldest first, and the total number in flight.
    pub fn messages(&self, max: usize) -> (Vec<MessageDetail>, usize) {
        inspection::messages(&self.shown.run.playback, max)
    }

    /// The actions that repair everything broken or slow in the environment.
    pub fn repairs(&self) -> Vec<Action> {
        inspection::repairs(self.run().cluster()).collect()
    }

    /// The actions that repair everything and reset all rules to their defaults.
    pub fn restorations(&self) -> Vec<Action> {
        self.repairs().into_iter().chain(self.default_rules()).collect()
    }

    /// The actions that reset all rules to their defaults, and end a hold. Raft as in the paper
    /// stays.
    pub fn default_rules(&self) -> Vec<Action> {
        let release = (self.run().cluster().hold() != Hold::Off).then_some(Hold::Off.action());
        rules::resets(self.run().cluster()).into_iter().chain(release).collect()
    }

    /// Whether anything in the environment is broken or slow.
    pub fn is_broken(&self) -> bool {
        inspection::repairs(self.run().cluster()).next().is_some()
    }

    /// All rules, with their state at this instant.
    pub fn rules(&self) -> Vec<RuleView> {
        rules::rules(self.run().cluster())
    }

    /// The progress of the running script.
    pub fn script_progress(&self) -> Option<ScriptProgress> {
        self.console.script_progress()
    }

    /// The latest remark.
    pub fn remark(&self) -> Option<&Remark> {
        self.remarks.latest.as_ref()
    }

    /// The restriction on actions in this run; `None` if all are allowed.
    pub fn permission(&self) -> Option<&Permission> {
        self.shown.effective_permission()
    }

    /// The other branch of the comparison at the instant that is shown: its cluster, and how far it
    /// was played.
    pub fn other_view(&self) -> Option<View> {
        let comparison = self.shown.comparison.as_ref()?;
        let of = comparison.playback.run.cluster();
        let clock = ClockView {
            now: of.now(),
            events: of.events(),
            end: self.shown.run.branches.get(comparison.with)?.history.end().at,
            ..ClockView::default()
        };
        Some(View { clock, ..cluster::of_playback(&comparison.playback) })
    }

    /// The moving parts (messages, timers) of the other branch of the comparison.
    pub fn other_motion(&self) -> Option<Motion> {
        other_traffic(self).map(Motion::from)
    }

    /// When the compared branches diverge, if known.
    pub fn parting(&self) -> Option<Time> {
        self.shown.comparison.as_ref()?.parting()?.at()
    }

    /// The latest explanation.
    pub fn explanation(&self) -> Option<Rc<Explanation>> {
        self.shown.cause_cache.explanation.clone()
    }

    /// The contradictory facts of the properties that broke on this branch, as far as explanations
    /// have found them. Some may break only after the instant that is shown.
    pub fn contradictions(&self) -> Vec<Contradiction> {
        self.shown.cause_cache.broken_in(self.shown.run.current).cloned().collect()
    }

    /// The latest turning point that was found.
    pub fn turning_point(&self) -> Option<&TurningPoint> {
        self.shown.turning_point.as_ref()
    }

    /// The program that the shown branch begins with.
    pub fn program(&self) -> Option<Program> {
        Program::of(self.recording())
    }

    /// The effect of the last change of the program, while its branch is shown.
    pub fn change(&self) -> Option<&ProgramChange> {
        self.shown.change.as_ref().filter(|change| change.is_of(self.branch()))
    }

    /// The node whose program had the latest effects, and the source lines that caused them.
    pub fn lines_that_ran(&self) -> Option<(NodeId, &[u32])> {
        self.shown.run.playback.ran.as_ref().map(|(node, lines)| (*node, &lines[..]))
    }

    /// The programs of the run that is being opened.
    pub fn programs_to_open(&self) -> Vec<Source> {
        match &self.job {
            Some(Job::Opening(opening)) => opening.archive.programs(),
            _ => Vec::new(),
        }
    }

    /// Whether this playground mirrors another one.
    pub fn is_mirror(&self) -> bool {
        self.mirrored.is_some()
    }

    /// Whether the mirror has reached the last position that it received.
    pub fn has_arrived(&self) -> bool {
        let here = self.shown.run.playback.position();
        self.progress().is_none() && self.mirrored.is_none_or(|target| target.position == here)
    }

    /// Whether the mirror's state differs from the source's at the same position, which means that
    /// their versions differ.
    pub fn has_diverged(&self) -> bool {
        self.mirrored.is_some_and(|target| target.has_diverged)
    }
}
