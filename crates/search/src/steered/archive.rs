//! The episodes that a steered search can continue: the shortest one for each feature.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use kvorum_determinism::rng::Rng;

use super::episode::Episode;
use super::features::{Family, Feature};

/// How many features compete for each pick. The rarest of them wins.
const RIVALS: usize = 4;

#[derive(Default)]
pub(super) struct Archive {
    cells: Vec<Cell>,
    /// The index of each feature's cell.
    places: BTreeMap<Feature, usize>,
    /// The indexes of each family's cells.
    families: BTreeMap<Family, Vec<usize>>,
}

struct Cell {
    episode: Arc<Episode>,
    /// How often the feature was reached or picked.
    visits: u64,
}

impl Archive {
    /// Records the features of an episode's last move. Returns how many are new.
    pub(super) fn add(&mut self, episode: &Episode, features: &[Feature]) -> u64 {
        let mut copy = None;
        let mut shared = || Arc::clone(copy.get_or_insert_with(|| Arc::new(episode.clone())));
        let known = self.cells.len();
        for feature in features {
            match self.places.entry(*feature) {
                Entry::Occupied(place) => {
                    let cell = &mut self.cells[*place.get()];
                    cell.visits += 1;
                    if episode.length() < cell.episode.length() {
                        cell.episode = shared();
                    }
                }
                Entry::Vacant(place) => {
                    place.insert(self.cells.len());
                    self.families.entry(feature.family).or_default().push(self.cells.len());
                    self.cells.push(Cell { episode: shared(), visits: 0 });
                }
            }
        }
        (self.cells.len() - known) as u64
    }

    /// An episode with a rare feature. Each family is picked equally often, however many features
    /// it has.
    pub(super) fn pick(&mut self, rng: &mut Rng) -> Option<&Episode> {
        let families: Vec<&Vec<usize>> = self.families.values().collect();
        let family = *rng.pick(&families)?;
        let rivals = (0..RIVALS).filter_map(|_| rng.pick(family).copied());
        let place = rivals.min_by_key(|place| self.cells[*place].visits)?;
        let cell = &mut self.cells[place];
        cell.visits += 1;
        Some(&cell.episode)
    }
}
