//! A simulated cluster that a user can control, rewind, and inspect.
//!
//! This crate sits between the simulator and the app. It doesn't depend on a browser, so the server
//! and the command-line tool use it too.
//!
//! Start reading at [`Playground::apply`], which handles the commands from buttons, keyboard
//! shortcuts, and the console. It either applies an [`Input`] or returns a [`Problem`] without
//! changing anything. The main modules are:
//!
//! - [`history`] records every action so that the user can rewind. Acting while in the past starts
//!   a new branch.
//! - [`view`] defines the plain data structures that the app draws, and [`projection`] fills them
//!   in from the cluster.
//! - [`director`] chooses the captions and controls playback at the *Auto* speed setting.
//! - [`jobs`] handles work that takes longer than a frame, such as finding the causes of an event.
//!   It splits the work into small steps to keep the app responsive.
//! - [`formats`] turns runs into files, links, and exports.

mod accessors;
pub mod demonstrations;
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
use kvorum_raft::Behavior;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::ClusterConfig;

use director::{Director, Tally};
use history::branch::{BranchHistory, Destination};
use history::run::ShownRun;
use jobs::Job;
use reducer::console::Console;
use reducer::context::RunContext;
use reducer::mirror::MirrorTarget;
use reducer::outside::OutsideRequests;
use reducer::remarks::Remarks;

pub use accessors::{branch_to_compare, card_keys, failed_checks, other_requests, other_traffic};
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
pub use reducer::following::Following;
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
        self.admit_or_refuse(&input)?;
        if let Some(remark) = &mut self.remarks.latest {
            remark.is_latest = false;
        }
        match input {
            #[expect(deprecated, reason = "programs from before have it")]
            Input::Advance(_) | Input::OpenByTime => {}
            Input::Act(action) => {
                self.act(&action)?;
                self.settle_by_hand()?;
            }
            Input::Together(actions) => {
                self.act_together(&actions)?;
                self.settle_by_hand()?;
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

    /// A refused line also gets its answer in the console.
    fn admit_or_refuse(&mut self, input: &Input) -> Result<(), Problem> {
        if let Err(problem) = self.admit_input(input) {
            if let Input::Console(line) = input {
                self.refuse_line(line, &problem);
            }
            return Err(problem);
        }
        Ok(())
    }

    fn give_up(&mut self) {
        self.end_job();
        self.shown.awaited = None;
        self.stop_script();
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
