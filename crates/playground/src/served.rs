//! The playground's role as a key-value store for HTTP clients.
//!
//! This covers listing the data, checking health, and counting the acknowledged writes that would
//! be lost if the user undid an action or switched branches.

use kvorum_api::{ApiResponse, ListedEntry, Listing, copy_served_store, served_store};
use kvorum_raft::Index;
use kvorum_raft::store::Revision;
use kvorum_script::recording::RunPosition;
use kvorum_script::{Command, parse_script};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Cluster;

use crate::director::explain_missing_majority;
use crate::gateway::{check_commits, unsupported_by_programs};
use crate::projection::program::{latest_store, store_of};
use crate::{Input, Playground, Spot};

#[doc(hidden)]
impl Playground {
    /// Returns an error response if the cluster can't serve requests right now. An election counts
    /// as healthy because it only delays them.
    pub fn check_health(&self) -> Result<(), ApiResponse> {
        self.check_serving().map_err(|problem| ApiResponse::unavailable(problem.to_string()))?;

        // A custom program might not implement Raft, so it might not need a majority.
        if self.has_programs() {
            return Ok(());
        }

        match explain_missing_majority(self.cluster()) {
            Some(reason) => Err(ApiResponse::unavailable(reason)),
            None => check_commits(self.cluster()),
        }
    }

    /// The cluster at the current instant.
    pub fn cluster(&self) -> &Cluster {
        self.run().cluster()
    }

    /// The properties that have been violated in this run or in an earlier run of the same cluster.
    pub fn ever_broken(&self) -> Vec<Property> {
        let was_violated = |property: &Property| {
            self.run().violation_of(*property).is_some()
                || self.base().is_some_and(|base| base.broken.contains(property))
        };

        let properties = Property::every();
        properties.filter(was_violated).collect()
    }

    /// The number of writes acknowledged to named clients, such as HTTP clients, in this branch and
    /// in earlier runs.
    pub fn writes(&self) -> u64 {
        let in_earlier_runs = self.base().map_or(0, |base| base.writes);
        let in_this_branch = self.history().event_index.writes_after(RunPosition::default());
        in_earlier_runs + in_this_branch
    }

    /// How many of those writes would be rolled back by applying `input`.
    pub fn writes_taken_back(&self, input: &Input) -> u64 {
        // Find the point at which the input would leave this branch. Any later write is lost.
        let current = self.spot().position;
        let fork_point = match input {
            Input::Act(_) | Input::Together(_) | Input::Fork => Some(current),
            Input::Console(text) if self.is_past() && may_change_cluster(text) => Some(current),
            Input::Undo => self.before_last_action().map(|spot| spot.position),
            Input::Branch(branch) => self.last_position_shared_with(*branch),
            Input::Return(spot) => self.last_position_shared_with(spot.branch),
            _ => None,
        };

        fork_point.map_or(0, |position| self.history().event_index.writes_after(position))
    }

    /// How many of those writes would be rolled back by going to `spot` and acting there.
    pub fn writes_lost_at(&self, spot: Spot) -> u64 {
        let shared = self.last_position_shared_with(spot.branch);
        shared
            .map_or(0, |shared| self.history().event_index.writes_after(shared.min(spot.position)))
    }

    /// The index of the last entry that the served store has applied. It's `None` for a program.
    pub fn applied(&self) -> Option<Index> {
        served_store(self.cluster()).map(|(index, _)| index)
    }

    /// Responds to a request to list the store's keys or dump its contents.
    pub fn list(&self, listing: &Listing) -> ApiResponse {
        let cluster = self.cluster();
        if !cluster.has_programs() {
            return listing.of_store(&copy_served_store(cluster));
        }

        if matches!(listing, Listing::Keys { with_values: true, .. }) {
            return unsupported_by_programs();
        }
        // An empty dump would wrongly suggest that there's no data.
        if *listing == Listing::Dump
            && cluster.machines().all(|machine| store_of(machine).is_none())
        {
            let body = "the program on these nodes doesn't expose its store".to_string();
            return ApiResponse::error(501, body);
        }

        let to_entry =
            |(key, value)| ListedEntry { key, value, revision: Revision::FIRST, ttl: None };
        listing.of(Revision::FIRST, latest_store(cluster).into_iter().map(to_entry))
    }
}

impl Playground {
    /// The last position that the current branch has in common with another, if that one exists.
    fn last_position_shared_with(&self, branch: usize) -> Option<RunPosition> {
        let other = &self.context.run.branches.get(branch)?.history;
        let ours = &self.recording().actions;
        let theirs = &other.recording.actions;
        let shared_count = ours.iter().zip(theirs).take_while(|(a, b)| a == b).count();

        // The branches agree until either has an action of its own, or the other branch ends.
        let first_unshared = ours.get(shared_count).into_iter().chain(theirs.get(shared_count));
        let instant = first_unshared.map(|timed| timed.when).fold(other.end(), Ord::min);
        Some(RunPosition { instant, done: shared_count })
    }
}

/// Whether running this console input might change the current cluster.
fn may_change_cluster(text: &str) -> bool {
    for (_, command) in parse_script(text).unwrap_or_default() {
        match command {
            // The remaining commands apply to a new cluster.
            Command::Cluster(..) => return false,
            Command::Wait(_) | Command::Expect(_) | Command::Why(_) | Command::Help => {}
            _ => return true,
        }
    }
    false
}
