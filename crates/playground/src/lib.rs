//! The playground: a simulated cluster under a user's control, with one reducer behind every
//! button, key and console line.
//!
//! [`Playground::apply`] either applies an [`Input`], or changes nothing and returns a [`Problem`].
//! The playground records each action in its [`history`], so the user can rewind, and an action in
//! the past begins a branch. [`view`] has the plain data that a page draws, and [`projection`]
//! fills it from the cluster. Work that takes longer than a frame, such as finding the causes of an
//! event, is done in pieces by [`jobs`]. [`formats`] writes runs as files, links and exports. The
//! [`director`] chooses the caption and the automatic speed.

mod accessors;
pub mod director;
mod exportable;
pub mod formats;
pub mod history;
mod input;
pub mod jobs;
mod permission;
pub mod projection;
mod reducer;
pub mod search;
mod served;
pub mod view;
mod view_source;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::store::ClientId;
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::action_of;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, CLIENT_TIMEOUT, ClusterConfig, Operation, RequestId, RequestTrace,
};

use director::{Director, Tally};
use history::branch::{BranchHistory, Destination};
use history::run::ShownRun;
use jobs::Job;
use reducer::console::Console;
use reducer::context::RunContext;
use reducer::mirror::MirrorTarget;
use reducer::outside::OutsideRequests;
use reducer::remarks::{Remarks, describe_upcoming};

pub use exportable::Exportable;
pub use formats::{
    Archive, ArchivedBranch, BadLink, Bookmark, Format, LinkStart, MAX_ARCHIVE_BYTES,
    MAX_SAVED_RUN_BYTES, RUN_MARK, SavedRun, TRACE_SECTION,
};
pub use history::{Base, Introduction, Limit, LogLine, Program, tidy};
pub use input::{Input, MirrorUpdate, Problem, Ticket};
pub use jobs::export::Export;
pub use jobs::film::Film;
pub use jobs::storyboard::StoryboardJob;
pub use permission::Permission;
pub use projection::DiffBase;
pub use reducer::by_hand::HeldEvents;
pub use reducer::chain::Chain;
pub use reducer::outside::OutsideAnswer;
pub use reducer::programs::ProgramChange;
pub use served::ServedStore;
pub use view::{Landmark, RunId, Speed, Spot, TimeScale};
pub use view_source::ViewSource;

/// The maximum number of events that one `Advance` handles, so that a frame stays short. The rest
/// is not made up later; time just passes more slowly.
const EVENTS_PER_ADVANCE: u32 = 1_000;

/// The maximum number of events of one `Advance` in a playground that plays in small pieces.
const EVENTS_PER_SMALL_ADVANCE: u32 = 50;

/// A simulated cluster under a user's control.
#[derive(Debug)]
pub struct Playground {
    /// The current run, and the results that belong to it.
    shown: RunContext,
    /// The running job.
    job: Option<Job>,
    /// The id of the run that was created last.
    last_id: RunId,
    /// Added to the event log's sentence numbers, so that they keep growing across seeks.
    numbers: u64,
    /// The jump counter: see [`Playground::jumps`].
    jumps: u64,
    playing: bool,
    speed: Speed,
    director: Director,
    /// Real time below one tick of the automatic speed that carries over to the next `Advance`.
    unplayed: RealTime,
    /// Cluster time below one microsecond that carries over to the next `Advance`, in nanoseconds.
    leftover: u64,
    revision: u64,
    console: Console,
    outside: OutsideRequests,
    /// The position to reach, while this playground mirrors another one.
    mirrored: Option<MirrorTarget>,
    remarks: Remarks,
    /// At most [`EVENTS_PER_ADVANCE`].
    events_per_advance: u32,
}

impl Playground {
    /// A cluster of `nodes` nodes, playing at the default speed.
    pub fn new(nodes: u32, seed: u64) -> Self {
        Self::with_behavior(nodes, seed, Behavior::NEWEST)
    }

    /// Like [`Playground::new`], with the behavior of an earlier version.
    pub fn with_behavior(nodes: u32, seed: u64, behavior: Behavior) -> Self {
        let (id, cluster_config) = (RunId::default(), ClusterConfig { nodes, seed });
        Self {
            shown: RunContext::new(ShownRun::new(id, cluster_config, behavior.into())),
            job: None,
            last_id: id,
            numbers: 0,
            jumps: 0,
            playing: true,
            speed: Speed::default(),
            director: Director::default(),
            unplayed: RealTime::ZERO,
            leftover: 0,
            revision: 0,
            console: Console::default(),
            outside: OutsideRequests::default(),
            mirrored: None,
            remarks: Remarks::default(),
            events_per_advance: EVENTS_PER_ADVANCE,
        }
    }

    /// Lowers the number of events per `Advance`. This is for untrusted scripts, whose wait
    /// conditions are checked after each event and may be slow.
    #[doc(hidden)]
    pub fn in_small_pieces(mut self) -> Self {
        self.events_per_advance = EVENTS_PER_SMALL_ADVANCE;
        self
    }

    /// Applies an input, or fails with a sentence for the user.
    pub fn apply(&mut self, input: Input) -> Result<(), Problem> {
        if let Input::Advance(real) = input {
            return self.advance(real);
        }
        // A terminal or a class must not interrupt a story. The director reads requests once time
        // passes.
        if matches!(input, Input::Outside { .. }) {
            return self.reduce(input);
        }
        let is_mirrored = matches!(input, Input::Mirror(_));
        let result = self.reduce(input);
        if is_mirrored {
            self.follow_run(RealTime::ZERO);
        } else {
            self.direct(Director::follow_input);
        }
        result
    }

    fn reduce(&mut self, input: Input) -> Result<(), Problem> {
        if let Err(problem) = self.admit_input(&input) {
            if let Input::Console(line) = &input {
                self.refuse_line(line, &problem);
            }
            return Err(problem);
        }
        if let Some(remark) = &mut self.remarks.latest {
            remark.is_latest = false;
        }
        match input {
            #[expect(deprecated, reason = "programs from before have it")]
            Input::Advance(_) | Input::OpenByTime => {}
            Input::Act(action) => self.act(&action).and_then(|_| self.settle_by_hand())?,
            Input::Together(actions) => {
                self.act_together(&actions).and_then(|()| self.settle_by_hand())?
            }
            Input::Outside { ticket, operation, via, client } => {
                self.ask_from_outside(ticket, operation, via, client)?;
            }
            Input::Follow(command) => self.follow(command)?,
            Input::Play => self.set_playing(true),
            Input::Pause => self.set_playing(false),
            Input::Step => self.step_with_remark()?,
            Input::StepBack => {
                self.playing = false;
                self.step_back()?;
            }
            Input::Seek(at) => {
                self.playing = false;
                self.seek(Destination::Time(at))?;
            }
            Input::SeekEnd => self.seek(Destination::Time(self.end()))?,
            Input::Return(spot) => self.return_to(spot)?,
            Input::Next(landmark) => {
                self.playing = false;
                self.next_landmark(landmark)?;
            }
            Input::Previous(landmark) => {
                self.previous_landmark(landmark)?;
                self.playing = false;
            }
            Input::Undo => self.undo()?,
            Input::Fork => self.fork()?,
            Input::Branch(number) => self.switch_branch(number)?,
            Input::Rename(number, name) => self.rename(number, &name)?,
            Input::Delete(number) => self.delete_branch(number)?,
            Input::Introduce(introduction) => self.shown.run.introduction = introduction,
            Input::Compare(with) => self.shown.compare(with)?,
            Input::Why(question) => self.ask_why(question, false),
            Input::Bisect(property) => self.bisect(property)?,
            Input::Pin(true) => self.set_pin(),
            Input::Pin(false) => self.shown.pin = None,
            Input::Open(archive) => self.begin_opening((*archive).into())?,
            Input::Program(program) => self.take_program(program)?,
            Input::GiveUp => self.give_up(),
            Input::Mirror(mirror) => self.mirror(mirror)?,
            Input::Speed(speed) => self.set_speed(speed),
            Input::Permit(permission) => self.shown.permission = permission,
            Input::Console(line) => {
                self.revision += 1;
                return self.type_text(&line);
            }
            Input::Restart { nodes, seed } => {
                self.start_new_cluster(ClusterConfig { nodes, seed }, None)
            }
        }
        self.revision += 1;
        Ok(())
    }

    fn give_up(&mut self) {
        self.end_job();
        self.shown.awaited = None;
        self.stop_script();
    }

    /// Performs an action now. In the past it starts a new branch, unless the recording has the
    /// same action here. Fails if the cluster refuses it or a limit is reached.
    fn act(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let known = self.run().violations().len();
        let request = self.perform_action(action)?;
        self.console.did(action);
        self.pause_on_new_violation(known);
        Ok(request)
    }

    fn perform_action(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        if let Some((request, finished)) = history.act_again(playback, action) {
            self.deliver_answers(&finished);
            return Ok(request);
        }
        self.shown.check_permission(action)?;
        self.shown.run.check_room(std::slice::from_ref(action))?;
        let (history, playback) = self.shown.run.parts();
        if history.goes_on_after(playback) {
            return self.act_in_past(action);
        }
        let (request, finished) = history.act(playback, action).map_err(Problem::Refused)?;
        self.deliver_answers(&finished);
        Ok(request)
    }

    /// Forks a branch and performs the action on it. A refused action creates no branch.
    #[inline(never)]
    fn act_in_past(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        let mut playback = playback.clone();
        let mut fork = history.fork(&playback);
        let (request, _) = fork.act(&mut playback, action).map_err(Problem::Refused)?;
        self.remarks.on_fork(&self.shown.run);
        self.begin_branch(fork, &playback);
        self.shown.run.playback = playback;
        Ok(request)
    }

    /// Sends a request from outside, as `client` or as a free client. Fails with
    /// [`Problem::ShowsPast`] if it would start a branch, and with [`Problem::StandsStill`] while
    /// paused, since no answer could come.
    fn ask_from_outside(
        &mut self,
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        client: Option<ClientId>,
    ) -> Result<(), Problem> {
        self.check_serving()?;
        let client = self.outside.choose_client(client);
        if let Some(id) = self.act(&action_of(client, operation, via))? {
            self.outside.awaits(id, ticket, client);
        }
        Ok(())
    }

    /// Fails if requests from outside are refused now.
    pub(crate) fn check_serving(&self) -> Result<(), Problem> {
        if self.is_past() {
            return Err(Problem::ShowsPast);
        }
        self.shown.run.check_time()?;
        if !self.playing {
            return Err(Problem::StandsStill);
        }
        Ok(())
    }

    /// Plays until no request from outside is pending, so that the run can be handed over without
    /// losing one. The clients' timeout bounds how long this takes. Fails if a running script
    /// fails.
    pub fn finish_outside_requests(&mut self) -> Result<(), Problem> {
        let end = self.now() + CLIENT_TIMEOUT + CLIENT_TIMEOUT;
        while self.outside.is_waiting() && self.go_on(end)? {}
        Ok(())
    }

    /// Takes the answers to requests from outside that have come since the last call.
    pub fn take_outside_answers(&mut self) -> Vec<OutsideAnswer> {
        self.outside.take_answers()
    }

    /// Handles the next recorded action, event or end of a script's wait up to `until`. Returns
    /// whether there was one. Fails if a running script fails.
    fn go_on(&mut self, until: Time) -> Result<bool, Problem> {
        if self.shown.awaited.is_some() && self.end_timed_wait(until) {
            return Ok(true);
        }
        let end = self.console.script_waits_until().filter(|end| *end <= until);
        let known = self.run().violations().len();
        let (history, playback) = self.shown.run.parts();
        let Some(finished) = history.go_on(playback, end.unwrap_or(until)) else {
            let Some(end) = end else { return Ok(false) };
            history.rest(playback, end);
            return if self.run().cluster().now() < end { Ok(false) } else { self.end_wait() };
        };
        self.revision += 1;
        self.deliver_answers(&finished);
        self.pause_on_new_violation(known);
        self.poll_wait(&finished);
        self.poll_script_wait(&finished)?;
        Ok(true)
    }

    /// Pauses if more than `known` properties are broken.
    fn pause_on_new_violation(&mut self, known: usize) {
        if self.run().violations().len() > known {
            self.playing = false;
        }
    }

    /// Pauses, handles exactly one event, and describes it in a remark. Fails at the limit of the
    /// run's length, or if a running script fails.
    fn step_with_remark(&mut self) -> Result<(), Problem> {
        self.shown.run.check_time()?;
        self.playing = false;
        let upcoming = self.shown.run.playback.run.cluster_mut().upcoming();
        let trigger = upcoming.map(|(_, upcoming)| describe_upcoming(&upcoming));
        let known = self.sentences(0).next_back().map_or(0, |last| last.id + 1);
        let events = self.run().cluster().events();
        self.step()?;
        if self.run().cluster().events() == events {
            return Ok(());
        }
        let sentences = self.sentences(known).map(|sentence| sentence.text).collect();
        self.remarks.on_step(sentences, trigger);
        Ok(())
    }

    /// Handles exactly one event, after the recorded actions before it. Fails if a running script
    /// fails.
    fn step(&mut self) -> Result<(), Problem> {
        let events = self.run().cluster().events();
        while self.run().cluster().events() == events && self.go_on(Time::END)? {}
        Ok(())
    }

    fn deliver_answers(&mut self, finished: &[RequestTrace]) {
        for request_trace in finished {
            if let Some((_, answer)) = &request_trace.answer {
                self.console.answered(request_trace, answer);
                self.outside.answered(request_trace, answer);
            }
        }
    }

    /// The run at the instant that is shown.
    fn run(&self) -> &Run {
        &self.shown.run.playback.run
    }

    fn history(&self) -> &BranchHistory {
        self.shown.run.history()
    }

    /// Whether time passes.
    pub fn is_playing(&self) -> bool {
        self.playing
    }

    /// The director, whose beat is the caption.
    pub fn director(&self) -> &Director {
        &self.director
    }

    /// The votes and copies that nodes are counting.
    pub fn tallies(&self) -> Vec<Tally> {
        self.director.tallies(self.run().cluster())
    }

    /// The playback speed, as it was chosen.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// The current ratio of cluster time to real time, while playing.
    pub fn time_scale(&self) -> TimeScale {
        match self.speed {
            Speed::Automatic => self.director.time_scale(self.run().cluster()),
            Speed::Fixed(scale) => scale,
        }
    }

    /// Whether the next `Advance` can follow at once: a job is running, or the speed is unbounded.
    pub fn is_busy(&self) -> bool {
        let runs_free = self.playing && self.speed == Speed::UNBOUNDED;
        self.progress().is_some() || runs_free
    }

    /// The instant that is shown.
    pub fn now(&self) -> Time {
        self.run().cluster().now()
    }

    /// Increases whenever anything but the clock may have changed.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// How often the shown instant has jumped: by a seek, or to another branch or run.
    pub fn jumps(&self) -> u64 {
        self.jumps
    }
}

#[cfg(test)]
mod tests;
