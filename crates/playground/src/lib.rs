//! The playground: the one reducer behind every button, key and console line.
//!
//! [`Playground::apply`] takes an [`Input`] and either follows it or returns a sentence why not,
//! with nothing changed. [`view`] holds plain data for a page to draw. A run that breaks a property
//! stops playing.

mod exportable;
pub mod formats;
pub mod history;
mod input;
pub mod jobs;
mod looking;
mod permission;
pub mod projection;
mod reducer;
pub mod search;
pub mod view;
mod view_source;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::Behavior;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, RequestId, RequestTrace};

use history::branch::BranchHistory;
use history::run::ShownRun;
use jobs::Job;
use reducer::automatic_speed::AutomaticSpeed;
use reducer::console::Console;
use reducer::mirror::Target;
use reducer::outside::Outside;
use reducer::runs::Shown;
use reducer::script_run::ScriptRun;
use view::Remark;

pub use exportable::Exportable;
pub use formats::{
    Archive, ArchivedBranch, BadLink, Bookmark, Format, LinkStart, MARK, MOST_BYTES,
};
pub use history::{Introduction, Limit, LogLine, Program, tidy};
pub use input::{Input, Problem};
pub use jobs::export::Export;
pub use jobs::film::Film;
pub use jobs::storyboard::Sketch;
pub use permission::Permission;
pub use projection::With;
pub use reducer::mirror::Mirror;
pub use reducer::outside::{OutsideAnswer, Ticket};
pub use reducer::programs::Change;
pub use view::{Landmark, RunId, Speed, Spot, TimeScale};
pub use view_source::ViewSource;

/// The maximum number of events that one `Advance` handles, so that a frame stays short. The rest
/// is not made up later; time just passes more slowly.
const EVENTS_PER_ADVANCE: u32 = 1_000;

/// The maximum number of events of one `Advance` in a playground that plays in small pieces.
const EVENTS_PER_SMALL_ADVANCE: u32 = 50;

/// The longest real time that one `Advance` counts: a page that was suspended goes
/// on where it was.
const LONGEST_ADVANCE: RealTime = RealTime::from_millis(100);

/// A simulated cluster under a user's control.
#[derive(Debug)]
pub struct Playground {
    /// The run that is shown.
    shown: Shown,
    /// The running job.
    job: Option<Job>,
    /// The id of the run that was created last.
    last_id: RunId,
    /// The offset of sentence numbers, so that they only grow for a reader.
    numbers: u64,
    /// The jump counter: how often another instant was shown than the one that follows by itself.
    jumps: u64,
    playing: bool,
    speed: Speed,
    automatic_speed: AutomaticSpeed,
    /// The cluster time that is less than a microsecond so far, in thousandths of one.
    leftover: u64,
    revision: u64,
    console: Console,
    outside: Outside,
    /// The position to be shown, where this playground shows what another does.
    mirrored: Option<Target>,
    remark: Option<Remark>,
    /// How many remarks there were.
    remarks: u64,
    /// The script that is being run in the console.
    script: Option<ScriptRun>,
    /// At most [`EVENTS_PER_ADVANCE`].
    events_per_advance: u32,
}

impl Playground {
    /// A cluster of `nodes` servers, playing at the default speed.
    pub fn new(nodes: u32, seed: u64) -> Self {
        Self::with_behavior(nodes, seed, Behavior::NEWEST)
    }

    /// The same, with the behavior of runs that were recorded before.
    pub fn with_behavior(nodes: u32, seed: u64, behavior: Behavior) -> Self {
        let (id, cluster_config) = (RunId::default(), ClusterConfig { nodes, seed });
        Self {
            shown: Shown::new(ShownRun::of_new_cluster(id, cluster_config, behavior)),
            job: None,
            last_id: id,
            numbers: 0,
            jumps: 0,
            playing: true,
            speed: Speed::default(),
            automatic_speed: AutomaticSpeed::default(),
            leftover: 0,
            revision: 0,
            console: Console::default(),
            outside: Outside::default(),
            mirrored: None,
            remark: None,
            remarks: 0,
            script: None,
            events_per_advance: EVENTS_PER_ADVANCE,
        }
    }

    /// The same playground, each `Advance` of which handles fewer events: for scripts from elsewhere, whose conditions may
    /// take long to look at after each.
    pub fn in_small_pieces(mut self) -> Self {
        self.events_per_advance = EVENTS_PER_SMALL_ADVANCE;
        self
    }

    /// Follows an input.
    ///
    /// # Errors
    ///
    /// Says in a sentence for the person who tried why it can't be done.
    pub fn apply(&mut self, input: Input) -> Result<(), Problem> {
        if let Input::Advance(real) = input {
            return self.advance(real);
        }
        if let Err(problem) = self.make_way_for(&input) {
            if let Input::Console(line) = &input {
                self.refuse_line(line, &problem);
            }
            return Err(problem);
        }
        if let Some(remark) = &mut self.remark {
            remark.is_latest = false;
        }
        match input {
            #[expect(deprecated, reason = "programs from before have it")]
            Input::Advance(_) | Input::OpenByTime => {}
            Input::Act(action) => drop(self.act(&action)?),
            Input::Together(actions) => self.act_together(&actions)?,
            Input::Outside { ticket, operation, via, client } => {
                self.ask_from_outside(ticket, operation, via, client)?;
            }
            Input::Follow(command) => self.follow(command)?,
            Input::Play => self.set_playing(true),
            Input::Pause => self.set_playing(false),
            Input::Step => self.step_and_say()?,
            Input::StepBack => {
                self.playing = false;
                self.step_back()?;
            }
            Input::Seek(at) => {
                self.playing = false;
                self.seek(at)?;
            }
            Input::SeekEnd => self.seek(self.history().end().at)?,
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
            Input::Branch(number) => self.go_over_to(number)?,
            Input::Rename(number, name) => self.rename(number, &name)?,
            Input::Delete(number) => self.delete_branch(number)?,
            Input::Introduce(introduction) => self.shown.run.introduction = introduction,
            Input::Compare(with) => self.compare(with)?,
            Input::Why(question) => self.ask_why(question, false),
            Input::Bisect(property) => self.bisect(property)?,
            Input::Pin(true) => self.set_pin(),
            Input::Pin(false) => self.shown.pin = None,
            Input::Open(archive) => self.begin_opening(*archive)?,
            Input::Program(program) => self.take_program(program)?,
            Input::GiveUp => self.give_up(),
            Input::Mirror(mirror) => self.mirror(mirror)?,
            Input::Speed(speed) => self.set_speed(speed),
            Input::Permit(permission) => self.shown.permission = permission,
            Input::Console(line) => {
                self.revision += 1;
                return self.type_text(&line);
            }
            Input::Restart { nodes, seed } => self.found(ClusterConfig { nodes, seed }, None),
        }
        self.revision += 1;
        Ok(())
    }

    fn give_up(&mut self) {
        self.end_job();
        self.shown.awaited = None;
        self.stop_script();
    }

    /// Performs an action now. In the past it begins a new branch, unless the recording has the
    /// same action here.
    ///
    /// # Errors
    /// The cluster's refusal, or a limit.
    fn act(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let known = self.run().violations().len();
        let request = self.act_unwatched(action)?;
        self.console.did(action);
        self.stop_at_what_breaks(known);
        Ok(request)
    }

    fn act_unwatched(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        if let Some((request, finished)) = history.act_again(playback, action) {
            self.tell_answers(&finished);
            return Ok(request);
        }
        self.check_permission(action)?;
        self.shown.run.check_room(std::slice::from_ref(action))?;
        let (history, playback) = self.shown.run.parts();
        if history.goes_on_after(playback) {
            return self.act_in_past(action);
        }
        let (request, finished) = history.act(playback, action).map_err(Problem::Refused)?;
        self.tell_answers(&finished);
        Ok(request)
    }

    /// Performs an action on a branch that it begins. A refused one begins none.
    #[inline(never)]
    fn act_in_past(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let (history, playback) = self.shown.run.parts();
        let mut playback = playback.clone();
        let mut fork = history.fork(&playback);
        let (request, _) = fork.act(&mut playback, action).map_err(Problem::Refused)?;
        self.say_branched(self.shown.run.current);
        self.begin_branch(fork, &playback);
        self.shown.run.playback = playback;
        Ok(request)
    }

    /// Does the next piece of what takes time: of the running job, or else of playing and comparing.
    ///
    /// # Errors
    /// The failure of the job, or a limit.
    fn advance(&mut self, real: RealTime) -> Result<(), Problem> {
        if let Some(job) = self.job.take() {
            return self.go_on_with(job);
        }
        if self.is_mirror() {
            return self.approach_mirrored(real);
        }
        let played = self.play(real);
        if self.shown.comparison.is_some() {
            self.go_on_comparing();
        }
        played
    }

    /// Plays the cluster for as long as this real time is worth, unless it is paused.
    ///
    /// # Errors
    /// The failure of a script that goes on then, or a limit.
    fn play(&mut self, real: RealTime) -> Result<(), Problem> {
        if !self.playing {
            return Ok(());
        }
        if let Err(limit) = self.shown.run.check_time() {
            self.playing = false;
            self.revision += 1;
            return Err(limit.into());
        }
        let real = real.min(LONGEST_ADVANCE);
        let scale = self.scale_for(real).min(TimeScale::FASTEST);
        // `LONGEST_ADVANCE` is less than a second.
        let micros = u64::from(real.subsec_micros());
        let scaled = micros * u64::from(scale.get()) + self.leftover;
        let target = self.run().cluster().now() + Duration::from_micros(scaled / 1_000);
        self.leftover = scaled % 1_000;
        let until = if self.speed == Speed::UNBOUNDED { Time::END } else { target };
        // Only the steps of programs are this much work.
        let most = self.shown.run.playback.work() + 2 * u64::from(jobs::STEPS);
        for _ in 0..self.events_per_advance {
            if !self.go_on(until)? {
                // Without a bound this means that no event is left; time passes nevertheless.
                let target = target.max(self.run().cluster().now());
                let (history, playback) = self.shown.run.parts();
                history.rest(playback, target);
                return Ok(());
            }
            if !self.playing || self.shown.run.playback.work() > most {
                return Ok(());
            }
        }
        Ok(())
    }

    /// The scale for the next `real` time.
    fn scale_for(&mut self, real: RealTime) -> TimeScale {
        match self.speed {
            Speed::Automatic => {
                let is_awaited = self.shown.awaited.is_some();
                let cluster = self.shown.run.playback.run.cluster();
                self.automatic_speed.look(cluster, real, is_awaited)
            }
            Speed::Fixed(scale) => scale,
        }
    }

    /// Does the next thing up to `until`: a recorded action, an event, or the end of a script's wait.
    /// Returns whether there was one.
    ///
    /// # Errors
    /// The failure of a script that goes on then.
    fn go_on(&mut self, until: Time) -> Result<bool, Problem> {
        let end = self.script_waits_until().filter(|end| *end <= until);
        let known = self.run().violations().len();
        let (history, playback) = self.shown.run.parts();
        let Some(finished) = history.go_on(playback, end.unwrap_or(until)) else {
            let Some(end) = end else { return Ok(false) };
            history.rest(playback, end);
            return if self.run().cluster().now() < end { Ok(false) } else { self.end_wait() };
        };
        self.revision += 1;
        self.tell_answers(&finished);
        self.stop_at_what_breaks(known);
        self.look_for_awaited(&finished);
        self.look_for_script(&finished)?;
        Ok(true)
    }

    /// Pauses if more than `known` properties are broken.
    fn stop_at_what_breaks(&mut self, known: usize) {
        if self.run().violations().len() > known {
            self.playing = false;
        }
    }

    /// Handles exactly one event, after the recorded actions before it.
    ///
    /// # Errors
    /// The failure of a script that goes on then.
    fn step(&mut self) -> Result<(), Problem> {
        let events = self.run().cluster().events();
        while self.run().cluster().events() == events && self.go_on(Time::END)? {}
        Ok(())
    }

    fn tell_answers(&mut self, finished: &[RequestTrace]) {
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

    /// The playback speed, as it was chosen.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// How fast time passes now while it plays.
    pub fn time_scale(&self) -> TimeScale {
        match self.speed {
            Speed::Automatic => self.automatic_speed.time_scale(self.run().cluster()),
            Speed::Fixed(scale) => scale,
        }
    }

    /// Whether the next piece of work can be done at once, since it depends on no clock.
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

    /// How often another instant was shown than the one that follows by itself.
    pub fn jumps(&self) -> u64 {
        self.jumps
    }
}

#[cfg(test)]
mod tests;
