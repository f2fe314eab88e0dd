//! The episodes that a steered search can continue from.
//!
//! The archive keeps the shortest episode that reached each feature. It favors features that have
//! had few visits, because what lies beyond them is the least explored.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use kvorum_determinism::rng::Rng;

use super::episode::Episode;
use super::features::{Family, Feature};

/// Each pick draws this many features at random and takes the one with the fewest visits.
const CANDIDATES_PER_PICK: usize = 4;

#[derive(Default)]
pub(super) struct Archive {
    cells: Vec<Cell>,
    cell_by_feature: BTreeMap<Feature, usize>,
    cells_by_family: BTreeMap<Family, Vec<usize>>,
}

/// The shortest episode that has reached one feature.
struct Cell {
    episode: Arc<Episode>,
    /// How often the feature was reached or picked.
    visits: u64,
}

impl Archive {
    /// Counts a visit to each feature of an episode's last move, and stores the episode wherever
    /// it's the first or the shortest to get there. Returns how many of the features are new.
    pub(super) fn add(&mut self, episode: &Episode, features: &[Feature]) -> u64 {
        // Clone the episode at most once, and only if a cell needs it.
        let mut copy = None;
        let mut shared_episode =
            || Arc::clone(copy.get_or_insert_with(|| Arc::new(episode.clone())));

        let old_cell_count = self.cells.len();
        for feature in features {
            match self.cell_by_feature.entry(*feature) {
                Entry::Occupied(entry) => {
                    let cell = &mut self.cells[*entry.get()];
                    cell.visits += 1;
                    if episode.length() < cell.episode.length() {
                        cell.episode = shared_episode();
                    }
                }
                Entry::Vacant(entry) => {
                    let index = *entry.insert(self.cells.len());
                    self.cells_by_family.entry(feature.family).or_default().push(index);
                    self.cells.push(Cell { episode: shared_episode(), visits: 0 });
                }
            }
        }
        (self.cells.len() - old_cell_count) as u64
    }

    /// Picks an episode with a rarely visited feature, or `None` if the archive is empty.
    pub(super) fn pick(&mut self, rng: &mut Rng) -> Option<&Episode> {
        // Choose the family first, so that one with many features doesn't crowd out the others.
        let families: Vec<&Vec<usize>> = self.cells_by_family.values().collect();
        let family = *rng.pick(&families)?;
        let candidates = (0..CANDIDATES_PER_PICK).filter_map(|_| rng.pick(family).copied());
        let index = candidates.min_by_key(|index| self.cells[*index].visits)?;

        let cell = &mut self.cells[index];
        cell.visits += 1;
        Some(&cell.episode)
    }
}
