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
//! - [`demonstrations`] starts the classic examples that a lecturer can show with one click.
//! - [`jobs`] handles work that takes longer than a frame, such as finding the causes of an event.
//!   It splits the work into small steps to keep the app responsive.
//! - [`formats`] turns runs into files, links, and exports.
//! - [`gateway`] executes requests to the HTTP API.

// The viewer of the director's tests is also compiled into `course`, so it uses this crate's name.
#[cfg(test)]
extern crate self as kvorum_playground;

mod accessors;
pub mod demonstrations;
pub mod director;
mod exportable;
pub mod formats;
pub mod gateway;
pub mod history;
mod input;
pub mod jobs;
mod permission;
pub mod projection;
pub mod real_clients;
mod reducer;
mod served;
pub mod view;
mod view_source;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::SimulationVersion;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::ClusterConfig;

use director::{Director, Tally};
use history::branch::{BranchHistory, Destination};
use history::run::ShownRun;
use jobs::Job;
use reducer::console::Console;
use reducer::context::RunContext;
use reducer::job_control::AskedFrom;
use reducer::mirror::MirrorTarget;
use reducer::outside::OutsideRequests;
use reducer::remarks::Remarks;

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
pub use reducer::conductor::Conductor;
pub use reducer::outside::OutsideAnswer;
pub use reducer::programs::ProgramChange;
pub use view::{Landmark, RunId, Speed, Spot, TimeScale};
pub use view_source::ViewSource;

/// The most events that one `Advance` handles, which keeps frames short. If more are due, simulated
/// time slows down instead of catching up later.
const EVENTS_PER_ADVANCE: u32 = 1_000;

/// The lower limit that [`Playground::in_small_pieces`] selects.
const EVENTS_PER_SMALL_ADVANCE: u32 = 50;

/// A simulated cluster under a user's control.
#[derive(Debug)]
pub struct Playground {
    /// The current run, along with everything that's discarded when it's replaced.
    context: RunContext,
    /// The long-running job in progress. There's at most one at a time.
    job: Option<Job>,
    /// The most recently allocated run ID.
    last_run_id: RunId,
    /// Added to the event log's line numbers so that they keep increasing after a rewind.
    line_number_offset: u64,
    /// See [`Playground::jumps`].
    jumps: u64,
    playing: bool,
    speed: Speed,
    director: Director,
    /// The *Auto* speed plays whole ticks, so any remainder carries over to the next `Advance`.
    unplayed_real_time: RealTime,
    /// The simulated clock counts microseconds, so any remainder carries over to the next
    /// `Advance`.
    leftover_nanos: u64,
    revision: u64,
    console: Console,
    outside_requests: OutsideRequests,
    real_clients: real_clients::Reports,
    /// The position to catch up with, if this playground is mirroring another one.
    mirror_target: Option<MirrorTarget>,
    remarks: Remarks,
    /// Never more than [`EVENTS_PER_ADVANCE`].
    events_per_advance: u32,
}

impl Playground {
    /// Creates a cluster with the given number of nodes, playing at the default speed.
    pub fn new(nodes: u32, seed: u64) -> Self {
        Self::with_simulation_version(nodes, seed, SimulationVersion::NEWEST)
    }

    /// Like [`Playground::new`], but uses the given simulation version instead of the newest one.
    pub fn with_simulation_version(
        nodes: u32,
        seed: u64,
        simulation_version: SimulationVersion,
    ) -> Self {
        let id = RunId::default();
        let cluster_config = ClusterConfig { nodes, seed };

        Self {
            context: RunContext::new(ShownRun::new(id, cluster_config, simulation_version.into())),
            job: None,
            last_run_id: id,
            line_number_offset: 0,
            jumps: 0,
            playing: true,
            speed: Speed::default(),
            director: Director::default(),
            unplayed_real_time: RealTime::ZERO,
            leftover_nanos: 0,
            revision: 0,
            console: Console::default(),
            outside_requests: OutsideRequests::default(),
            real_clients: real_clients::Reports::default(),
            mirror_target: None,
            remarks: Remarks::default(),
            events_per_advance: EVENTS_PER_ADVANCE,
        }
    }

    /// Lowers the number of events per `Advance`. Use this for untrusted scripts, because their
    /// wait conditions are checked after every event and may be slow.
    #[doc(hidden)]
    pub fn in_small_pieces(mut self) -> Self {
        self.events_per_advance = EVENTS_PER_SMALL_ADVANCE;
        self
    }

    /// Applies an input. If it's rejected, the error is a message that can be shown to the user.
    pub fn apply(&mut self, input: Input) -> Result<(), Problem> {
        if let Input::Advance(elapsed) = input {
            return self.advance(elapsed);
        }

        // A request from an HTTP client or a class shouldn't interrupt the captions, so we don't
        // notify the director. It'll notice the request on the next `Advance`.
        if matches!(input, Input::Outside { .. }) {
            return self.reduce(input);
        }

        let is_mirror_update = matches!(input, Input::Mirror(_));
        let result = self.reduce(input);

        // Only the user's own input gets to interrupt the current caption.
        if is_mirror_update {
            self.update_director(RealTime::ZERO);
        } else {
            self.with_director(Director::follow_input);
        }
        result
    }

    /// Checks that an input is allowed right now, and dispatches it to its handler.
    fn reduce(&mut self, input: Input) -> Result<(), Problem> {
        self.begin_input(&input)?;

        match input {
            Input::Advance(_) => {}
            Input::Act(action) => {
                self.act(&action)?;
                self.settle_by_hand()?;
            }
            Input::Together(actions) => {
                self.act_together(&actions)?;
                self.settle_by_hand()?;
            }
            Input::Outside { ticket, operation, via, client } => {
                self.send_outside_request(ticket, operation, via, client)?;
            }
            Input::Follow(command) => self.run_lesson_command(command)?,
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
                self.seek_next_landmark(landmark)?;
            }
            Input::Previous(landmark) => {
                self.seek_previous_landmark(landmark)?;
                self.playing = false;
            }
            Input::Undo => self.undo()?,
            Input::Fork => self.fork()?,
            Input::Branch(number) => self.switch_branch(number)?,
            Input::Rename(number, name) => self.rename_branch(number, &name)?,
            Input::Delete(number) => self.delete_branch(number)?,
            Input::Introduce(introduction) => self.context.run.introduction = introduction,
            Input::Compare(branch) => self.context.compare(branch)?,
            Input::Why(question) => self.ask_why(question, AskedFrom::App),
            Input::Bisect(property) => self.bisect(property)?,
            Input::Pin(true) => self.set_pin(),
            Input::Pin(false) => self.context.pin = None,
            Input::Open(run) => self.begin_opening(*run)?,
            Input::Program(program) => self.switch_program(program)?,
            Input::GiveUp => self.cancel_pending_work(),
            Input::Mirror(update) => self.mirror(update)?,
            Input::Speed(speed) => self.set_speed(speed),
            Input::Permit(permission) => self.context.permission = permission,
            Input::Console(line) => {
                // Even a line that fails changes the console.
                self.revision += 1;
                return self.run_console_input(&line);
            }
            Input::Restart { nodes, seed } => {
                self.start_new_cluster(ClusterConfig { nodes, seed }, None)
            }
        }

        self.revision += 1;
        Ok(())
    }

    /// Checks that an input is allowed right now, and marks the previous one's remark as old. If a
    /// console line isn't allowed, prints the reason there.
    fn begin_input(&mut self, input: &Input) -> Result<(), Problem> {
        if let Err(problem) = self.admit_input(input) {
            if let Input::Console(line) = input {
                self.print_rejected_line(line, &problem);
            }
            return Err(problem);
        }

        if let Some(remark) = &mut self.remarks.latest {
            remark.is_latest = false;
        }
        Ok(())
    }

    fn cancel_pending_work(&mut self) {
        self.cancel_job();
        self.context.lesson_wait = None;
        self.stop_script();
    }

    /// The cluster and its checkers at the current instant.
    fn run(&self) -> &Run {
        &self.context.run.playback.run
    }

    fn history(&self) -> &BranchHistory {
        self.context.run.history()
    }

    /// Whether playback is running, as opposed to paused.
    pub fn is_playing(&self) -> bool {
        self.playing
    }

    /// The director, which chooses the current caption.
    pub fn director(&self) -> &Director {
        &self.director
    }

    /// The vote counts and replication counts in progress.
    pub fn tallies(&self) -> Vec<Tally> {
        self.director.tallies(self.run().cluster())
    }

    /// The speed setting that the user chose.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// How fast simulated time currently passes relative to real time, assuming playback is
    /// running.
    pub fn time_scale(&self) -> TimeScale {
        match self.speed {
            Speed::Automatic => self.director.time_scale(self.run().cluster()),
            Speed::Fixed(scale) => scale,
        }
    }

    /// Whether the caller should send the next `Advance` right away instead of waiting for a frame.
    pub fn is_busy(&self) -> bool {
        let is_at_full_speed = self.playing && self.speed == Speed::UNBOUNDED;
        self.progress().is_some() || is_at_full_speed
    }

    /// The simulated time being shown.
    pub fn now(&self) -> Time {
        self.run().cluster().now()
    }

    /// A counter that increases whenever anything other than the clock may have changed.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The number of times playback has jumped, whether by seeking or by switching branches or
    /// runs.
    pub fn jumps(&self) -> u64 {
        self.jumps
    }
}

#[cfg(test)]
mod tests;
