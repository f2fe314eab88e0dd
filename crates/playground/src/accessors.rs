//! The getters that the app uses to draw a playground. They return plain data for the current
//! instant, which may be in the past if the user has rewound.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::check::WrongStep;
use kvorum_sim::cluster::{Action, ActorName, ClusterConfig, Hold};
use kvorum_sim::program::Source;

use super::history::Introduction;
use super::history::charts::Charts;
use super::history::event_log::LogLine;
use super::history::message_trace::Spacetime;
use super::history::operation_history::{Operations, Version};
use super::jobs::Job;
use super::projection::difference::{Pin, compare_clusters, compare_with_node};
use super::projection::keys::CardKeys;
use super::projection::rules::{self, RuleView};
use super::projection::{DiffBase, cluster, inspection, motion, program};
use super::view::{
    Check, ClockView, ConsoleLine, Contradiction, Explanation, FailedCheck, MessageDetail,
    MessageEnd, NodeDifference, Parts, PinView, Remark, RequestFacts, ScriptProgress, Sentence,
    TimeScale, Timeline, Traffic, TurningPoint, View,
};
use super::{Permission, Playground, Problem, Program, ProgramChange};

/// The most keys that the console suggests from each node's store.
const MAX_COMPLETED_KEYS: usize = 1_000;

impl Playground {
    /// The keys to display on the node cards, or `None` if no key has been used yet.
    pub fn card_keys(&self) -> Option<CardKeys> {
        let playback = &self.context.run.playback;
        let has_recent_keys = playback.recent_keys.latest().is_some();

        // `CardKeys::of` is downloaded after startup, so don't call it until there's a key to show.
        has_recent_keys.then(|| CardKeys::of(playback))
    }

    /// The AppendEntries requests that followers have rejected, unless they've accepted entries
    /// since.
    pub fn failed_checks(&self) -> Vec<FailedCheck> {
        self.context.run.playback.failed_checks.current(self.run().cluster())
    }

    /// Whether the latest remark is about an undo, and there has been no other input since.
    pub fn has_just_undone(&self) -> bool {
        self.remarks.is_undo && self.remark().is_some_and(|remark| remark.is_latest)
    }

    /// Replaces the text of the latest remark, for a caller that knows more about the situation.
    pub fn reword_remark(&mut self, text: &str) {
        if let Some(remark) = &mut self.remarks.latest {
            text.clone_into(&mut remark.text);
        }
    }

    /// The branch that the app offers for comparison along with the latest remark. It offers none
    /// after an undo, because a newcomer who undoes an action has never heard of branches.
    pub fn branch_to_compare(&self) -> Option<usize> {
        if self.remarks.is_undo {
            return None;
        }
        self.remark()?.kept_in
    }

    /// The messages and timers in the branch being compared.
    pub fn other_traffic(&self) -> Option<Traffic> {
        let comparison = self.context.comparison.as_ref()?;
        Some(motion::traffic(&comparison.playback, self.time_scale_if_playing()))
    }

    /// The latest manually sent requests in the branch being compared.
    pub fn other_requests(&self) -> Vec<RequestFacts> {
        let comparison = self.context.comparison.as_ref();
        comparison.map(|comparison| cluster::requests(&comparison.playback)).unwrap_or_default()
    }

    /// The title and the note that are shared with the run.
    pub fn introduction(&self) -> &Introduction {
        &self.context.run.introduction
    }

    /// The run's title. If the user hasn't given it one, describes its size and seed instead.
    pub fn title(&self) -> String {
        let custom_title = self.introduction().title();
        if !custom_title.is_empty() {
            return custom_title.to_string();
        }

        let ClusterConfig { nodes, seed } = self.recording().cluster_config;
        format!("{nodes} {}, seed {seed}", if nodes == 1 { "node" } else { "nodes" })
    }

    /// Everything that the app displays except messages in flight and timers, which change on every
    /// frame. For those, see [`ViewSource::traffic`](crate::ViewSource::traffic).
    pub fn view(&self) -> View {
        let cluster = self.run().cluster();
        let run = &self.context.run;

        let mut view = View {
            branches: self.branch_views(),
            comparison: self.context.comparison.as_ref().map(|comparison| comparison.view(run)),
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
            ..cluster::build_view_with(&run.playback, self.real_clients())
        };
        if !self.real_clients().shown.is_empty() {
            self.show_real_clients(&mut view);
        }
        view
    }

    /// The name on a client's card. A simulated client keeps it for a while after it's removed.
    pub fn name_on_card(&self, client: MessageEnd) -> Option<String> {
        match client {
            MessageEnd::Client(id) => {
                self.run().cluster().actor_name(ClientId(id)).map(ActorName::to_string)
            }
            MessageEnd::Named(number) => self.real_clients().name_of(ClientId::named(number)?),
            MessageEnd::Node(_) | MessageEnd::You | MessageEnd::Timer => None,
        }
    }

    /// Whether any node is running a custom program instead of the built-in Raft.
    pub fn has_programs(&self) -> bool {
        self.run().cluster().has_programs()
    }

    /// Whether the nodes are running Raft exactly as the paper describes it.
    pub fn is_paper(&self) -> bool {
        self.run().cluster().is_paper()
    }

    /// The parts of Raft's state that at least one node has.
    pub fn parts(&self) -> Parts {
        program::parts(self.run().cluster())
    }

    /// The current branch's timeline.
    pub fn timeline(&self) -> &Timeline {
        self.history().event_index.timeline()
    }

    /// The properties being checked, with their descriptions and results.
    #[inline(never)]
    pub fn checks(&self) -> Vec<Check> {
        cluster::checks(self.run())
    }

    /// The first step at which the nodes' program broke Raft's rules. Returns `None` until a
    /// property has been violated.
    pub fn wrong_step(&self) -> Option<WrongStep> {
        let run = self.run();
        if run.violation().is_some() { run.wrong_step() } else { None }
    }

    /// Like [`Playground::wrong_step`], but doesn't wait for a property to be violated.
    pub fn forbidden_step(&self) -> Option<WrongStep> {
        self.run().wrong_step()
    }

    /// How fast simulated time is passing, or `None` while paused.
    pub(super) fn time_scale_if_playing(&self) -> Option<TimeScale> {
        self.playing.then_some(self.time_scale())
    }

    /// A space-time diagram of the recent past.
    pub fn spacetime(&self) -> Spacetime {
        self.context.run.playback.message_traces.spacetime(self.run().cluster())
    }

    /// Recent client operations, along with a linearization of them.
    pub fn operations(&self) -> Operations {
        let mut operations = self.context.run.playback.operation_history.operations(self.now());
        for bar in operations.keys.iter_mut().flat_map(|key| &mut key.bars) {
            bar.name_on_card = self.name_on_card(bar.client);
        }
        operations
    }

    /// A cache key that changes whenever [`Playground::operations`] does, ignoring the current
    /// time.
    pub fn operations_version(&self) -> Version {
        (self.context.run.playback.operation_history.count(), self.jumps, self.context.run.id)
    }

    /// The event log's sentences, starting at number `from` or the oldest one that's still kept.
    /// The numbers keep increasing even after a rewind.
    pub fn sentences(&self, from: u64) -> impl DoubleEndedIterator<Item = Sentence> {
        self.lines(from).map(LogLine::sentence)
    }

    /// Like [`Playground::sentences`], but without formatting the lines as text.
    pub fn lines(&self, from: u64) -> impl DoubleEndedIterator<Item = LogLine<'_>> {
        let real_clients = self.real_clients();
        let lines = self.context.run.playback.event_log.lines(from, self.line_number_offset);
        lines.map(move |line| line.naming(real_clients))
    }

    /// The console's lines, starting at number `from` or the oldest one that's still kept.
    pub fn console(&self, from: u64) -> impl DoubleEndedIterator<Item = &ConsoleLine> {
        self.console.lines(from)
    }

    /// The ID that the next node to be added will get.
    pub fn next_node(&self) -> NodeId {
        self.run().cluster().next_node_id()
    }

    /// The syntax error in a console line or a script, if any.
    pub fn mistake_in(&self, text: &str) -> Option<Problem> {
        kvorum_script::parse_script(text).err().map(Problem::Mistake)
    }

    /// Suggests completions for the last word of a console line.
    pub fn completions(&self, line: &str) -> Vec<String> {
        let cluster = self.run().cluster();
        let nodes: Vec<String> =
            cluster.machines().map(|machine| machine.id().to_string()).collect();
        let last_word = line.rsplit(' ').next().unwrap_or_default().trim_start_matches('"');

        // Stores can be large, so filter their keys before copying them.
        let mut keys = Vec::new();
        for store in cluster.machines().filter_map(program::store_of) {
            let matching = store.into_iter().filter(|(key, _)| key.contains(last_word));
            keys.extend(matching.take(MAX_COMPLETED_KEYS).map(|(key, _)| key.to_string()));
        }
        keys.sort_unstable();
        keys.dedup();

        kvorum_script::complete(line, &nodes, &keys)
    }

    /// The keys stored on the node with the highest commit index, ignoring nodes that are down.
    pub fn keys(&self) -> Vec<String> {
        program::latest_store(self.run().cluster()).iter().map(|(key, _)| key.to_string()).collect()
    }

    /// Saves a copy of the cluster so that other instants can be compared with this one.
    #[inline(never)]
    pub(super) fn set_pin(&mut self) {
        let cluster = self.run().cluster().clone();
        self.context.pin = Some(Box::new(Pin { spot: self.spot(), cluster }));
    }

    /// The pinned instant.
    pub fn pin(&self) -> Option<PinView> {
        let pin = self.context.pin.as_ref()?;
        let branch = self.context.run.branches.get(pin.spot.branch)?.name.clone();
        let is_shown = pin.spot == self.spot();
        Some(PinView { spot: pin.spot, at: pin.cluster.now(), branch, is_shown })
    }

    /// Compares one node, or every node if `node` is `None`, with `base`. Each row has the base's
    /// value first and the current value second. Nodes with no differences are left out.
    pub fn differences(&self, node: Option<NodeId>, base: DiffBase) -> Vec<NodeDifference> {
        let cluster = self.run().cluster();
        let mut differences = match base {
            DiffBase::Pin => match &self.context.pin {
                Some(pin) => compare_clusters(&pin.cluster, cluster),
                None => Vec::new(),
            },
            DiffBase::Node(other) => compare_with_node(cluster, other),
        };

        if let Some(id) = node {
            differences.retain(|difference| difference.id == id);
        }
        differences
    }

    /// An upper bound on the size of the program data in the current branch's keyframes.
    pub fn kept_program_bytes(&self) -> usize {
        self.history().program_bytes()
    }

    /// The charts for the current branch.
    pub fn charts(&self) -> Charts {
        self.history().event_index.charts(self.end())
    }

    /// The details of a message in flight, or `None` once it has arrived or been lost.
    pub fn message(&self, id: u64) -> Option<MessageDetail> {
        inspection::message(&self.context.run.playback, id)
    }

    /// Up to `max` messages in flight, oldest first, and the total number in flight.
    pub fn messages(&self, max: usize) -> (Vec<MessageDetail>, usize) {
        inspection::messages(&self.context.run.playback, max)
    }

    /// The actions that would clear every fault and slowdown in the environment.
    pub fn repairs(&self) -> Vec<Action> {
        inspection::repairs(self.run().cluster()).collect()
    }

    /// The actions that would clear every fault and reset every rule to its default.
    pub fn restorations(&self) -> Vec<Action> {
        self.repairs().into_iter().chain(self.default_rules()).collect()
    }

    /// The actions that would reset every rule to its default and release any held timers and
    /// messages. A cluster that runs the paper's version of Raft keeps doing so.
    pub fn default_rules(&self) -> Vec<Action> {
        let cluster = self.run().cluster();
        let mut actions = rules::reset_actions(cluster);
        if cluster.hold() != Hold::Off {
            actions.push(Action::Hold(Hold::Off));
        }
        actions
    }

    /// Whether the environment has any faults or slowdowns.
    pub fn is_broken(&self) -> bool {
        inspection::repairs(self.run().cluster()).next().is_some()
    }

    /// Every rule, with its current state.
    pub fn rules(&self) -> Vec<RuleView> {
        rules::rules(self.run().cluster())
    }

    /// The progress of the running script.
    pub fn script_progress(&self) -> Option<ScriptProgress> {
        self.console.script_progress()
    }

    /// The most recent feedback on the user's input, such as what an undo removed.
    pub fn remark(&self) -> Option<&Remark> {
        self.remarks.latest.as_ref()
    }

    /// The restriction on actions in this run, or `None` if all actions are allowed.
    pub fn permission(&self) -> Option<&Permission> {
        self.context.effective_permission()
    }

    /// The view of the branch being compared, at the current instant. Its clock also says how far
    /// that branch has been played.
    pub fn other_view(&self) -> Option<View> {
        let comparison = self.context.comparison.as_ref()?;
        let other_branch = self.context.run.branches.get(comparison.theirs)?;
        let other_cluster = comparison.playback.run.cluster();

        let clock = ClockView {
            now: other_cluster.now(),
            events: other_cluster.events(),
            end: other_branch.history.end().at,
            ..ClockView::default()
        };
        Some(View { clock, ..cluster::build_view(&comparison.playback) })
    }

    /// When the compared branches diverge, if known.
    pub fn parting(&self) -> Option<Time> {
        self.context.comparison.as_ref()?.divergence()?.at()
    }

    /// The result of the most recent *Why?* question.
    pub fn explanation(&self) -> Option<Rc<Explanation>> {
        self.context.cause_cache.explanation.clone()
    }

    /// For each violation in this branch that has been explained, the facts that contradict each
    /// other. This can include violations after the current instant.
    pub fn contradictions(&self) -> Vec<Contradiction> {
        self.context.cause_cache.contradictions_in(self.context.run.current).cloned().collect()
    }

    /// The result of the most recent [bisection](crate::Input::Bisect).
    pub fn turning_point(&self) -> Option<&TurningPoint> {
        self.context.turning_point.as_ref()
    }

    /// The custom program that the current branch starts with, if any.
    pub fn program(&self) -> Option<Program> {
        Program::of(self.recording())
    }

    /// The effect of the last edit to the program, if the current branch is the one it created.
    pub fn change(&self) -> Option<&ProgramChange> {
        self.context.program_change.as_ref().filter(|change| change.created_branch(self.branch()))
    }

    /// The node whose program most recently produced effects, and the source lines responsible.
    pub fn lines_that_ran(&self) -> Option<(NodeId, &[u32])> {
        self.context
            .run
            .playback
            .last_program_lines
            .as_ref()
            .map(|(node, lines)| (*node, &lines[..]))
    }

    /// The custom programs used by the run that's being opened.
    pub fn programs_to_open(&self) -> Vec<Source> {
        match &self.job {
            Some(Job::Opening(opening)) => opening.archive.programs(),
            _ => Vec::new(),
        }
    }

    /// Whether this playground is mirroring another one.
    pub fn is_mirror(&self) -> bool {
        self.mirror_target.is_some()
    }

    /// Whether no job is running and, if this is a mirror, it has caught up with its source.
    pub fn has_arrived(&self) -> bool {
        let position = self.context.run.playback.position();
        let has_caught_up = self.mirror_target.is_none_or(|target| target.position == position);
        self.progress().is_none() && has_caught_up
    }

    /// Whether the mirror's state differs from its source's at the same position. That means the
    /// two are running different versions of Kvorum.
    pub fn has_diverged(&self) -> bool {
        self.mirror_target.is_some_and(|target| target.has_diverged)
    }
}
