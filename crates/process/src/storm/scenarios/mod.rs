//! The scenarios of a storm. Each round plays every scenario once, in an order that the seed decides: first those that
//! wait for a critical moment (`targeted.rs`, `elections.rs`), then those that need no knowledge of the protocol
//! (`random.rs`). After each scenario all faults are restored, and the cluster gets time to serve again.

mod elections;
mod random;
mod targeted;

use futures_util::future::LocalBoxFuture;
use kvorum_determinism::rng::Rng;
use kvorum_search::Fault;

use super::nemesis::Nemesis;

/// The faults that a scenario needs, and the function that plays it, which returns `None` if it missed its moment.
type Scenario = (&'static [Fault], for<'a> fn(&'a Nemesis<'a>) -> LocalBoxFuture<'a, Option<()>>);

const TARGETED_SCENARIOS: [Scenario; 7] = [
    (&[Fault::KILL, Fault::Delay], |it| Box::pin(elections::restart_a_voter(it))),
    (&[Fault::KILL, Fault::Delay], |it| Box::pin(elections::restart_a_candidate(it))),
    (&[Fault::PARTITION, Fault::Delay, Fault::Duplicate], |it| {
        Box::pin(elections::duplicate_split_votes(it))
    }),
    (&[Fault::PARTITION], |it| Box::pin(targeted::isolate_the_leader(it))),
    (&[Fault::PARTITION], |it| Box::pin(targeted::isolate_each_new_leader(it))),
    (&[Fault::PAUSE], |it| Box::pin(targeted::pause_the_leader(it))),
    (&[Fault::KILL], |it| Box::pin(targeted::kill_all_after_a_write(it))),
];

const RANDOM_SCENARIOS: [Scenario; 8] = [
    (&[Fault::KILL], |it| Box::pin(random::kill_some(it))),
    (&[Fault::PAUSE], |it| Box::pin(random::pause_some(it))),
    (&[Fault::PARTITION], |it| Box::pin(random::partition(it))),
    (&[Fault::CUT], |it| Box::pin(random::cut_links(it))),
    (&[Fault::Drop], |it| Box::pin(random::disturb_messages(it, Fault::Drop))),
    (&[Fault::Delay], |it| Box::pin(random::disturb_messages(it, Fault::Delay))),
    (&[Fault::Duplicate], |it| Box::pin(random::disturb_messages(it, Fault::Duplicate))),
    (&[Fault::Wipe], |it| Box::pin(random::wipe_one(it))),
];

/// The random stream for faults.
const STREAM: u64 = 2;

/// Plays scenarios until the fault phase ends. All faults are restored on return.
pub(super) async fn play_rounds(nemesis: &Nemesis<'_>) {
    nemesis.begin();
    let mut rng = Rng::new(nemesis.storm.plan.seed, STREAM);
    while nemesis.has_time() {
        let mut round = Vec::new();
        for scenarios in [&TARGETED_SCENARIOS[..], &RANDOM_SCENARIOS[..]] {
            // Each scenario has its own seed, so its choices don't depend on how the others went.
            let mut seeded: Vec<_> =
                scenarios.iter().map(|it| (rng.range(0..=u64::MAX), it)).collect();
            seeded.sort_by_key(|(seed, _)| *seed);
            seeded.retain(|(_, (needs, _))| needs.iter().all(|fault| nemesis.may(*fault)));
            round.extend(seeded);
        }
        for (seed, scenario) in round {
            if play(nemesis, seed, scenario).await.is_none() {
                play(nemesis, !seed, scenario).await;
            }
        }
        nemesis.rest(5..=5).await;
    }
}

async fn play(nemesis: &Nemesis<'_>, seed: u64, (_, scenario): &Scenario) -> Option<()> {
    if !nemesis.has_time() {
        return None;
    }
    nemesis.rng.replace(Rng::new(seed, STREAM));
    let done = scenario(nemesis).await;
    nemesis.restore().await;
    nemesis.wait_until_serving().await;
    done
}
