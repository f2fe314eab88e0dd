//! The playground as the store of terminals: its data, and the writes that an input would take
//! back.

use kvorum_raft::Index;
use kvorum_script::recording::RunPosition;
use kvorum_script::{Command, CurlAnswer, Listing, parse_script, served_store};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Cluster;

use crate::director::no_majority;
use crate::projection::program::{latest_store, store_of};
use crate::{Chain, Input, Playground};

/// The methods of a playground that serves terminals. They are in a trait, so that the library does
/// not offer them.
pub trait ServedStore {
    /// The cluster at the instant that is shown.
    fn cluster(&self) -> &Cluster;

    /// The last entry that the served store of the built-in Raft has applied.
    fn applied(&self) -> Option<Index> {
        served_store(self.cluster()).map(|(index, _)| index)
    }

    fn list(&self, listing: &Listing) -> CurlAnswer {
        let cluster = self.cluster();
        if !cluster.has_programs() {
            return listing.of_cluster(cluster);
        }
        let needs_all_data = match listing {
            Listing::Keys { .. } => false,
            Listing::Dump => true,
        };
        if needs_all_data && cluster.servers().all(|server| store_of(server).is_none()) {
            let body = "the program on these nodes doesn't expose its store".to_string();
            return CurlAnswer { status: 501, body };
        }
        listing.of(latest_store(cluster).into_iter())
    }

    /// Fails if a request would not be served now. An election only delays one.
    fn check_health(&self) -> Result<(), CurlAnswer>;

    /// The properties that are broken, or were in an earlier run of the cluster.
    fn ever_broken(&self) -> Vec<Property>;

    /// The writes that were acknowledged to named clients, such as terminals: in this branch, and
    /// in earlier runs.
    fn writes(&self) -> u64;

    /// The number of those writes that are not in the branch to which this input leads.
    fn writes_taken_back(&self, input: &Input) -> u64;
}

impl ServedStore for Playground {
    fn check_health(&self) -> Result<(), CurlAnswer> {
        self.check_serving().map_err(|problem| CurlAnswer::unavailable(problem.to_string()))?;
        // A program need not be a Raft.
        if self.has_programs() {
            return Ok(());
        }
        no_majority(self.cluster()).map_or(Ok(()), |why| Err(CurlAnswer::unavailable(why)))
    }

    fn cluster(&self) -> &Cluster {
        self.run().cluster()
    }

    fn ever_broken(&self) -> Vec<Property> {
        let is_broken = |property: &Property| {
            self.run().violation_of(*property).is_some()
                || self.base().is_some_and(|base| base.broken.contains(property))
        };
        Property::ALL.into_iter().chain([Property::Program]).filter(is_broken).collect()
    }

    fn writes(&self) -> u64 {
        let earlier = self.base().map_or(0, |base| base.writes);
        earlier + self.history().event_index.writes_after(RunPosition::default())
    }

    fn writes_taken_back(&self, input: &Input) -> u64 {
        let here = self.spot().position;
        let fork = match input {
            Input::Act(_) | Input::Together(_) | Input::Fork => Some(here),
            Input::Console(text) if self.is_past() && may_act(text) => Some(here),
            Input::Undo => self.before_last_action().map(|spot| spot.position),
            Input::Branch(branch) => self.parting_from(*branch),
            Input::Return(spot) => self.parting_from(spot.branch),
            _ => None,
        };
        fork.map_or(0, |fork| self.history().event_index.writes_after(fork))
    }
}

impl Playground {
    /// The last position that the shown branch shares with another.
    fn parting_from(&self, branch: usize) -> Option<RunPosition> {
        let other = &self.shown.run.branches.get(branch)?.history;
        let (ours, theirs) = (&self.recording().actions, &other.recording.actions);
        let done = ours.iter().zip(theirs).take_while(|(one, other)| one == other).count();
        let next = ours.get(done).into_iter().chain(theirs.get(done)).map(|timed| timed.when);
        Some(RunPosition { instant: next.chain([other.end()]).min()?, done })
    }
}

/// Whether a console's text may do something to the shown cluster.
fn may_act(text: &str) -> bool {
    let commands = parse_script(text).unwrap_or_default().into_iter().map(|(_, command)| command);
    commands.take_while(|command| !matches!(command, Command::Cluster(..))).any(|command| {
        !matches!(command, Command::Wait(_) | Command::Expect(_) | Command::Why(_) | Command::Help)
    })
}
