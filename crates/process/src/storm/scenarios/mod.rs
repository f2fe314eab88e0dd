//! The nemesis of a storm. Each round plays every scenario once, in an order that the seed decides: first those that
//! wait for a critical moment (`targeted.rs`, `elections.rs`), then those that need no knowledge of the protocol
//! (`random.rs`). After each scenario all faults are restored, and the cluster gets time to serve again.

mod elections;
mod random;
mod targeted;

use futures_util::future::LocalBoxFuture;
use kvorum_determinism::rng::Rng;
use kvorum_search::Fault;
use tokio::time::Instant;

use super::Storm;

/// The faults end when the trace has this size, so that the journal keeps all of it.
pub(super) const MAX_RECORDING_BYTES: usize = 40 * 1024 * 1024;

/// The faults that a scenario needs, and the function that plays it, which returns `None` if it missed its moment.
type Scenario = (&'static [Fault], fn(&Storm) -> LocalBoxFuture<'_, Option<()>>);

const TARGETED_SCENARIOS: [Scenario; 7] = [
    (&[Fault::KILL, Fault::Delay], |storm| Box::pin(storm.restart_a_voter())),
    (&[Fault::KILL, Fault::Delay], |storm| Box::pin(storm.restart_a_candidate())),
    (&[Fault::PARTITION, Fault::Delay, Fault::Duplicate], |storm| {
        Box::pin(storm.duplicate_split_votes())
    }),
    (&[Fault::PARTITION], |storm| Box::pin(storm.isolate_the_leader())),
    (&[Fault::PARTITION], |storm| Box::pin(storm.isolate_each_new_leader())),
    (&[Fault::PAUSE], |storm| Box::pin(storm.pause_the_leader())),
    (&[Fault::KILL], |storm| Box::pin(storm.kill_all_after_a_write())),
];

const RANDOM_SCENARIOS: [Scenario; 8] = [
    (&[Fault::KILL], |storm| Box::pin(storm.kill_some())),
    (&[Fault::PAUSE], |storm| Box::pin(storm.pause_some())),
    (&[Fault::PARTITION], |storm| Box::pin(storm.partition())),
    (&[Fault::CUT], |storm| Box::pin(storm.cut_links())),
    (&[Fault::Drop], |storm| Box::pin(storm.disturb_messages(Fault::Drop))),
    (&[Fault::Delay], |storm| Box::pin(storm.disturb_messages(Fault::Delay))),
    (&[Fault::Duplicate], |storm| Box::pin(storm.disturb_messages(Fault::Duplicate))),
    (&[Fault::Wipe], |storm| Box::pin(storm.wipe_one())),
];

/// The random stream for faults.
const STREAM: u64 = 2;

impl Storm {
    /// Injects faults until the fault phase ends. All faults are restored on return.
    pub(super) async fn cause_faults(&self) {
        let mut rng = Rng::new(self.plan.seed, STREAM);
        while self.has_time() {
            let mut round = Vec::new();
            for scenarios in [&TARGETED_SCENARIOS[..], &RANDOM_SCENARIOS[..]] {
                // Each scenario has its own seed, so its choices don't depend on how the others went.
                let mut seeded: Vec<_> =
                    scenarios.iter().map(|it| (rng.range(0..=u64::MAX), it)).collect();
                seeded.sort_by_key(|(seed, _)| *seed);
                seeded.retain(|(_, (needs, _))| needs.iter().all(|fault| self.may(*fault)));
                round.extend(seeded);
            }
            for (seed, scenario) in round {
                if self.play(seed, scenario).await.is_none() {
                    self.play(!seed, scenario).await;
                }
            }
            self.rest(5..=5).await;
        }
    }

    async fn play(&self, seed: u64, (_, course): &Scenario) -> Option<()> {
        if !self.has_time() {
            return None;
        }
        self.rng.replace(Rng::new(seed, STREAM));
        let done = course(self).await;
        self.restore().await;
        self.with_timeout(self.wait_until_serving()).await;
        done
    }

    fn has_time(&self) -> bool {
        Instant::now() < self.until.get()
            && self.journal().after(usize::MAX).1 <= MAX_RECORDING_BYTES
    }

    fn may(&self, fault: Fault) -> bool {
        self.plan.allows(fault, self.journal().system())
    }
}
