//! Checks the five safety properties from Figure 3 of the Raft paper after every event.
//!
//! To compare logs quickly, this checker mirrors each one as a chain of digests. Two logs are
//! identical up to an index if and only if their digests match at that index. As long as a node's
//! log hasn't changed, the checker only needs to look at its length and last entry. Call
//! [`Invariants::audit`] for a full comparison.
//!
//! The checker discards an entry once every node has compacted it on disk. Properties that aren't
//! in Figure 3 have their own checkers in the neighboring modules.

mod inherited;

use std::sync::Arc;

use kvorum_determinism::digest::{Digest, Digester};
use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_raft::{ByNode, Config, Entry, Index, NodeId, Payload, Position, Term, Transfer, count};

use super::property::{Evidence, Property, Violation, broken};
use super::window::Window;

/// The state of a server as judges see it.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub node: NodeId,
    /// The number of its starts; memory does not survive a restart.
    pub incarnation: u32,
    pub is_leader: bool,
    pub current_term: Term,
    /// The configuration in force on this server.
    pub config: &'a Config,
    /// When its lease ends, in true time.
    pub lease_end: Option<Time>,
    /// Its leadership transfer, if it is a leader with one in progress.
    pub transfer: Option<Transfer>,
    /// The time of its own clock, if it is free to act at once.
    pub free_at: Option<Time>,
    /// The last entry that its log has compacted.
    pub base: Option<Position>,
    pub compacted_on_disk: Option<Index>,
    /// The entries that its log still has.
    pub log: &'a [Entry],
    pub commit_index: Option<Index>,
    pub last_applied: Option<Index>,
    pub store_digest: Digest,
}

#[cfg(test)]
impl<'a> Observation<'a> {
    /// A follower with an empty log and store, for histories in tests.
    pub(super) fn blank(node: NodeId, current_term: Term, config: &'a Config) -> Self {
        Self {
            node,
            incarnation: 1,
            is_leader: false,
            current_term,
            config,
            lease_end: None,
            transfer: None,
            free_at: None,
            base: None,
            compacted_on_disk: None,
            log: &[],
            commit_index: None,
            last_applied: None,
            store_digest: Digest(0),
        }
    }
}

/// The judge of the five properties of Figure 3.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    mirrors: ByNode<Mirror>,
    leaders: SortedMap<Term, NodeId>,
    entries: Entries,
    committed: Window<Option<CommittedEntry>>,
    /// By index, the store's digest after applying it.
    stores: Window<Option<Digest>>,
    /// How many entries nodes have replaced with a leader's.
    overwritten: u64,
    /// The chains of the entries that the run has inherited, up to its latest snapshot.
    inherited: Arc<SortedMap<Position, Digest>>,
}

/// The chain digest of each entry seen, by index and term.
#[derive(Clone, Debug, Default)]
struct Entries {
    /// The entry of the term that was seen first.
    first: Window<Option<(Term, Digest)>>,
    /// The entries of other terms, if any.
    others: SortedMap<(u64, Term), Digest>,
}

impl Entries {
    fn get(&self, at: u64, term: Term) -> Option<Digest> {
        match *self.first.get(at)? {
            Some((first, chain)) if first == term => Some(chain),
            _ => self.others.get(&(at, term)).copied(),
        }
    }

    /// Stores the chain if none is stored yet. Returns the stored one, or `None` if the index was
    /// forgotten.
    fn get_or_insert(&mut self, at: u64, term: Term, chain: Digest) -> Option<Digest> {
        let (first, known) = *self.first.slot(at)?.get_or_insert((term, chain));
        let known =
            if first == term { known } else { *self.others.or_insert_with((at, term), || chain) };
        Some(known)
    }

    fn forget_before(&mut self, at: u64) {
        self.first.forget_before(at);
        self.others.retain(|(place, _), _| *place >= at);
    }
}

#[derive(Clone, Copy, Debug)]
struct CommittedEntry {
    chain: Digest,
    /// The term of the server that first knew of the commit: at least the term in which it was
    /// committed.
    term: Term,
}

/// A server as it was last observed.
#[derive(Clone, Debug, Default)]
struct Mirror {
    incarnation: u32,
    led: Option<Term>,
    /// The number of entries that its log has compacted, and the chain up to there.
    base: u64,
    base_chain: Digest,
    /// Shared with equal ones after [`Invariants::share`].
    chain: Arc<Vec<(Term, Digest)>>,
    /// The last entry of its log, used to detect that the log is unchanged.
    last: Option<Entry>,
    compacted_on_disk: u64,
    commit_index: Option<Index>,
    last_applied: Option<Index>,
}

impl Mirror {
    /// Whether the node seems unchanged since the last observation. Of the log, compares only the
    /// length and last entry.
    fn fits(&self, seen: &Observation<'_>) -> bool {
        self.incarnation == seen.incarnation
            && self.commit_index == seen.commit_index
            && self.last_applied == seen.last_applied
            && self.led == seen.is_leader.then_some(seen.current_term)
            && self.base == count(seen.base.map(|base| base.index))
            && self.has_log(seen.log)
    }

    /// Whether this is the log after the base, by its length and last entry.
    fn has_log(&self, log: &[Entry]) -> bool {
        self.chain.len() == log.len() && self.last.as_ref() == log.last()
    }

    /// The chain up to this place; `None` if its log does not reach it or has compacted it.
    fn at(&self, place: u64) -> Option<Digest> {
        match (place + 1).checked_sub(self.base)? {
            0 => Some(self.base_chain),
            kept => self.chain.get(usize::try_from(kept - 1).ok()?).map(|(_, chain)| *chain),
        }
    }
}

impl Invariants {
    /// Observes a node after an event, and reports the property of Figure 3 that it breaks, if any.
    pub fn observe(&mut self, seen: &Observation<'_>) -> Result<(), Violation> {
        // Most events change none of the observed state.
        if self.mirrors.get(&seen.node).is_some_and(|mirror| mirror.fits(seen)) {
            return Ok(());
        }
        let mirror = self.mirrors.or_default(seen.node);
        if mirror.incarnation != seen.incarnation {
            mirror.incarnation = seen.incarnation;
            (mirror.commit_index, mirror.last_applied, mirror.led) = (None, None, None);
        }
        let base = count(seen.base.map(|base| base.index));
        if mirror.base != base {
            self.rebase(seen, base)?;
        }
        let Some(mirror) = self.mirrors.get(&seen.node) else { return Ok(()) };
        if !mirror.has_log(seen.log) {
            let common = common_prefix(mirror.base_chain, &mirror.chain, seen.log);
            self.compare_log(seen, common)?;
        }
        self.check_leader(seen)?;
        self.check_commit(seen, u64::MAX)?;
        self.check_applied(seen)
    }

    /// Shares the memory of the mirrors of equal logs.
    pub fn share(&mut self) {
        let mut known: Vec<Arc<Vec<(Term, Digest)>>> = Vec::new();
        for mirror in self.mirrors.values_mut() {
            match known.iter().find(|chain| **chain == mirror.chain) {
                Some(same) => mirror.chain = Arc::clone(same),
                None => known.push(Arc::clone(&mirror.chain)),
            }
        }
    }

    /// Like [`Invariants::observe`], but compares the whole log, not only its end.
    pub fn audit(&mut self, seen: &Observation<'_>) -> Result<(), Violation> {
        let mirror = self.mirrors.or_default(seen.node);
        let mut common = 0;
        let mut chain = mirror.base_chain;
        let is_moved = mirror.base != count(seen.base.map(|base| base.index));
        if is_moved || mirror.incarnation != seen.incarnation {
            return self.observe(seen);
        }
        for (entry, mirrored) in seen.log.iter().zip(mirror.chain.iter()) {
            chain = extend(chain, entry);
            if *mirrored != (entry.term, chain) {
                break;
            }
            common += 1;
        }
        if common < seen.log.len().max(mirror.chain.len()) {
            self.compare_log(seen, common)?;
        }
        self.observe(seen)
    }

    /// Handles a new beginning of the log: it was compacted, a snapshot was installed, or the
    /// server was restarted from a disk that was behind.
    fn rebase(&mut self, seen: &Observation<'_>, base: u64) -> Result<(), Violation> {
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else { return Ok(()) };
        let gone = base.checked_sub(mirror.base).and_then(|gone| usize::try_from(gone).ok());
        let gone = gone.filter(|gone| *gone <= mirror.chain.len());
        let held = gone.and_then(|gone| mirror.chain.get(gone.checked_sub(1)?));
        let held = held.filter(|(term, _)| Some(*term) == seen.base.map(|base| base.term));
        let mut found = Ok(());
        if let (Some((_, chain)), Some(gone)) = (held.copied(), gone) {
            // Check entries that were committed and compacted in the same step.
            self.check_commit(seen, base)?;
            let Some(mirror) = self.mirrors.get_mut(&seen.node) else { return Ok(()) };
            Arc::make_mut(&mut mirror.chain).drain(..gone);
            mirror.base_chain = chain;
        } else {
            if base > mirror.base {
                // A snapshot replaces the log; count the entries that conflict with committed ones
                // as overwritten.
                let is_other = |place: u64, chain: Digest| {
                    let committed = self.committed.get(place).copied().flatten();
                    committed.is_some_and(|committed| committed.chain != chain)
                };
                let first = (mirror.base..).zip(mirror.chain.iter());
                let first = first.take_while(|(place, (_, chain))| !is_other(*place, *chain));
                self.overwritten += (mirror.chain.len() - first.count()) as u64;
            }
            mirror.chain = Arc::default();
            mirror.base_chain = ROOT;
            if let Some(chain) = seen.base.and_then(|base| self.inherited.get(&base)) {
                mirror.base_chain = *chain;
            } else if let Some(Position { term, index }) = seen.base {
                mirror.base_chain = self.entries.get(base - 1, term).unwrap_or(ROOT);
                let committed = self.committed.get(base - 1).copied().flatten();
                if committed.is_none_or(|committed| committed.chain != mirror.base_chain) {
                    // The snapshot contains entries that were never committed.
                    let evidence = Evidence::Different { node: seen.node, index };
                    found = broken(Property::StateMachineSafety, evidence);
                }
            }
        }
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else { return found };
        mirror.base = base;
        mirror.compacted_on_disk = count(seen.compacted_on_disk);
        self.forget_what_all_have_compacted();
        found
    }

    /// How many entries nodes have replaced with a leader's.
    pub fn overwritten_entries(&self) -> u64 {
        self.overwritten
    }

    /// The highest index at which an entry was seen, and the highest that was seen committed.
    pub(super) fn highest_indexes(&self) -> (u64, u64) {
        (self.entries.first.end(), self.committed.end())
    }

    /// Drops servers that don't exist any more.
    pub fn keep_only(&mut self, exists: impl Fn(NodeId) -> bool) {
        self.mirrors.retain(|node, _| exists(*node));
    }

    fn forget_what_all_have_compacted(&mut self) {
        let lowest = self.mirrors.values().map(|mirror| mirror.compacted_on_disk.min(mirror.base));
        if let Some(last) = lowest.min().and_then(|lowest| lowest.checked_sub(1)) {
            self.entries.forget_before(last);
            self.committed.forget_before(last);
            self.stores.forget_before(last);
        }
    }

    /// Compares and stores the log after its first `common` entries, which are known to be
    /// unchanged.
    fn compare_log(&mut self, seen: &Observation<'_>, common: usize) -> Result<(), Violation> {
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else {
            return Ok(());
        };
        let shortened = mirror.chain.len() > common;
        // A log that only became shorter was cut off by a crash.
        if shortened && seen.log.len() > common {
            self.overwritten += (mirror.chain.len() - common) as u64;
        }
        let mirrored = Arc::make_mut(&mut mirror.chain);
        mirrored.truncate(common);
        mirror.last = seen.log.last().cloned();
        let mut chain = mirrored.last().map_or(mirror.base_chain, |(_, chain)| *chain);
        let mut mismatch = None;
        let base = mirror.base;
        for (at, entry) in seen.log.iter().enumerate().skip(common) {
            chain = extend(chain, entry);
            mirrored.push((entry.term, chain));
            let at = base + at as u64;
            let known = self.entries.get_or_insert(at, entry.term, chain);
            if known.is_some_and(|known| known != chain) {
                mismatch = mismatch.or(Some((index_at(at), entry.term)));
            }
        }
        if shortened && seen.is_leader && mirror.led == Some(seen.current_term) {
            let (leader, term, index) =
                (seen.node, seen.current_term, index_at(base + common as u64));
            let evidence = Evidence::Overwritten { leader, term, index };
            return broken(Property::LeaderAppendOnly, evidence);
        }
        match mismatch {
            Some((index, term)) => {
                broken(Property::LogMatching, Evidence::Mismatch { node: seen.node, index, term })
            }
            None => Ok(()),
        }
    }

    fn check_leader(&mut self, seen: &Observation<'_>) -> Result<(), Violation> {
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else {
            return Ok(());
        };
        let term = seen.current_term;
        if !seen.is_leader {
            mirror.led = None;
            return Ok(());
        }
        if mirror.led == Some(term) {
            return Ok(());
        }
        mirror.led = Some(term);
        let first = *self.leaders.or_insert_with(term, || seen.node);
        if first != seen.node {
            let evidence = Evidence::TwoLeaders { term, first, second: seen.node };
            return broken(Property::ElectionSafety, evidence);
        }
        let owed = self.committed.last_where(|known| known.is_some_and(|known| known.term < term));
        self.check_completeness(seen.node, term, owed)
    }

    /// Checks that the leader of `term` has everything committed up to the place `owed`.
    fn check_completeness(
        &self,
        leader: NodeId,
        term: Term,
        owed: Option<u64>,
    ) -> Result<(), Violation> {
        let (Some(owed), Some(mirror)) = (owed, self.mirrors.get(&leader)) else {
            return Ok(());
        };
        // Compacted entries were checked before they were compacted.
        let has = |at: u64| {
            at + 1 < mirror.base
                || self.committed.get(at).is_none_or(|known| {
                    known.is_none_or(|known| mirror.at(at) == Some(known.chain))
                })
        };
        if has(owed) {
            return Ok(());
        }
        let missing = (mirror.base..=owed).find(|at| !has(*at)).unwrap_or(owed);
        let evidence = Evidence::Missing { leader, term, index: index_at(missing) };
        broken(Property::LeaderCompleteness, evidence)
    }

    /// Checks the entries that the node newly considers committed, up to the index `limit`.
    fn check_commit(&mut self, seen: &Observation<'_>, limit: u64) -> Result<(), Violation> {
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else {
            return Ok(());
        };
        if seen.commit_index == mirror.commit_index {
            return Ok(());
        }
        let (from, to) = (count(mirror.commit_index), count(seen.commit_index).min(limit));
        mirror.commit_index = seen.commit_index.min(Index::new(to));
        let unsafe_commit = |evidence| broken(Property::StateMachineSafety, evidence);
        let mut new = false;
        for at in from.max(mirror.base.saturating_sub(1))..to {
            let index = index_at(at);
            let Some(chain) = mirror.at(at) else {
                return unsafe_commit(Evidence::Beyond { node: seen.node, index });
            };
            let Some(slot) = self.committed.slot(at) else { continue };
            match slot {
                Some(known) if known.chain != chain => {
                    return unsafe_commit(Evidence::Different { node: seen.node, index });
                }
                Some(_) => {}
                None => {
                    *slot = Some(CommittedEntry { chain, term: seen.current_term });
                    new = true;
                }
            }
        }
        if !new {
            return Ok(());
        }
        // There may already be a leader of a higher term.
        for (node, mirror) in &self.mirrors {
            if let Some(term) = mirror.led.filter(|term| *term > seen.current_term) {
                self.check_completeness(*node, term, to.checked_sub(1))?;
            }
        }
        Ok(())
    }

    fn check_applied(&mut self, seen: &Observation<'_>) -> Result<(), Violation> {
        let Some(mirror) = self.mirrors.get_mut(&seen.node) else {
            return Ok(());
        };
        if seen.last_applied == mirror.last_applied {
            return Ok(());
        }
        mirror.last_applied = seen.last_applied;
        let Some(index) = seen.last_applied else {
            return Ok(());
        };
        let property = Property::StateMachineSafety;
        if seen.last_applied > seen.commit_index {
            let evidence = Evidence::Beyond { node: seen.node, index };
            return broken(property, evidence);
        }
        let Some(slot) = self.stores.slot(count(seen.last_applied) - 1) else {
            return Ok(());
        };
        if *slot.get_or_insert(seen.store_digest) != seen.store_digest {
            let evidence = Evidence::Diverged { node: seen.node, index };
            return broken(property, evidence);
        }
        Ok(())
    }
}

const ROOT: Digest = Digest(0);

/// The chain `chain` extended by `entry`.
fn extend(chain: Digest, entry: &Entry) -> Digest {
    let head = entry.term.0.to_le_bytes();
    match &entry.payload {
        Payload::Noop => chain.then(&head).then(&[0]),
        Payload::Command(data) => chain.then(&head).then(data.as_bytes()),
        Payload::Config(config) => {
            let mut digester = Digester::new(chain.then(&head).0);
            config.digest_into(&mut digester);
            digester.finish()
        }
    }
}

/// The number of leading entries that the log shares with the chain. It is searched for from the
/// end: any change shows in the chain at all later entries.
fn common_prefix(base: Digest, chain: &[(Term, Digest)], log: &[Entry]) -> usize {
    let mut common = chain.len().min(log.len());
    while common > 0 {
        let before = if common > 1 { chain[common - 2].1 } else { base };
        let entry = &log[common - 1];
        if chain[common - 1] == (entry.term, extend(before, entry)) {
            break;
        }
        common -= 1;
    }
    common
}

pub(super) fn index_at(place: u64) -> Index {
    Index::after(Index::new(place))
}

#[cfg(test)]
mod tests;
