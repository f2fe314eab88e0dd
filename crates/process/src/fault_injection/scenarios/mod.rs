//! The scenarios of a storm. Each round plays every scenario once, in an order that the seed
//! decides: first those that wait for a critical moment (`targeted.rs`, `elections.rs`), then those
//! that need no knowledge of the protocol (`random.rs`). After each scenario all faults are
//! restored, and the cluster gets time to serve again.
//!
//! A storm must not spend its time waiting. So a random scenario follows one that has waited in
//! vain, and a fault that is still missing at the end gets extra time. `periodic.rs` has
//! Maelstrom's partitions, which a plan may choose instead.

mod elections;
mod periodic;
mod random;
mod targeted;

use futures_util::future::LocalBoxFuture;
use kvorum_determinism::rng::Rng;
use kvorum_search::Fault;

use super::nemesis::Nemesis;

/// The faults that a scenario needs, and the function that plays it, which returns `None` if it
/// missed its moment.
type Scenario = (&'static [Fault], for<'a> fn(&'a Nemesis<'a>) -> LocalBoxFuture<'a, Option<()>>);

const TARGETED_SCENARIOS: [Scenario; 7] = [
    (&[Fault::KILL, Fault::Delay], |nemesis| Box::pin(elections::restart_a_voter(nemesis))),
    (&[Fault::KILL, Fault::Delay], |nemesis| Box::pin(elections::restart_a_candidate(nemesis))),
    (&[Fault::PARTITION, Fault::Delay, Fault::Duplicate], |nemesis| {
        Box::pin(elections::duplicate_split_votes(nemesis))
    }),
    (&[Fault::PARTITION], |nemesis| Box::pin(targeted::isolate_the_leader(nemesis))),
    (&[Fault::PARTITION], |nemesis| Box::pin(targeted::isolate_each_new_leader(nemesis))),
    (&[Fault::PAUSE], |nemesis| Box::pin(targeted::pause_the_leader(nemesis))),
    (&[Fault::KILL], |nemesis| Box::pin(targeted::kill_all_after_a_write(nemesis))),
];

const RANDOM_SCENARIOS: [Scenario; 8] = [
    (&[Fault::KILL], |nemesis| Box::pin(random::kill_some(nemesis))),
    (&[Fault::PAUSE], |nemesis| Box::pin(random::pause_some(nemesis))),
    (&[Fault::PARTITION], |nemesis| Box::pin(random::partition(nemesis))),
    (&[Fault::CUT], |nemesis| Box::pin(random::cut_links(nemesis))),
    (&[Fault::Drop], |nemesis| Box::pin(random::rest_and_disturb(nemesis, &[Fault::Drop]))),
    (&[Fault::Delay], |nemesis| Box::pin(random::rest_and_disturb(nemesis, &[Fault::Delay]))),
    (&[Fault::Duplicate], |nemesis| {
        Box::pin(random::rest_and_disturb(nemesis, &[Fault::Duplicate]))
    }),
    (&[Fault::Wipe], |nemesis| Box::pin(random::wipe_one(nemesis))),
];

/// The random stream for faults.
const STREAM: u64 = 2;

/// How many beats of extra time a missing fault may get. Each is an attempt of its own.
const EXTRA_BEATS: u32 = 2;

/// Plays scenarios until the fault phase ends. All faults are restored on return.
pub(super) async fn play_rounds(nemesis: &Nemesis<'_>) {
    nemesis.begin(nemesis.storm.plan.duration);
    if let Some(interval) = nemesis.storm.plan.nemesis_interval {
        return periodic::play(nemesis, interval).await;
    }
    let mut rng = Rng::new(nemesis.storm.plan.seed, STREAM);
    while nemesis.has_time() {
        let mut round = Vec::new();
        for scenarios in [&TARGETED_SCENARIOS[..], &RANDOM_SCENARIOS[..]] {
            // Each scenario has its own seed, so its choices don't depend on how the others went.
            let mut seeded: Vec<_> =
                scenarios.iter().map(|scenario| (rng.range(0..=u64::MAX), scenario)).collect();
            seeded.sort_by_key(|(seed, _)| *seed);
            seeded.retain(|(_, scenario)| is_allowed(nemesis, scenario));
            round.extend(seeded);
        }
        for (seed, scenario) in round {
            let faults = nemesis.faults();
            if play(nemesis, seed, scenario).await.is_none() {
                if nemesis.faults() == faults {
                    play_any_random(nemesis, seed).await;
                }
                play(nemesis, !seed, scenario).await;
            }
        }
        nemesis.rest(5..=5).await;
    }
    play_missing_faults(nemesis, &mut rng).await;
}

async fn play_any_random(nemesis: &Nemesis<'_>, seed: u64) -> Option<()> {
    let allowed: Vec<_> =
        RANDOM_SCENARIOS.iter().filter(|scenario| is_allowed(nemesis, scenario)).collect();
    play(nemesis, seed, Rng::new(seed, STREAM).pick(&allowed)?).await
}

async fn play_missing_faults(nemesis: &Nemesis<'_>, rng: &mut Rng) {
    for scenario in RANDOM_SCENARIOS.iter().filter(|scenario| is_allowed(nemesis, scenario)) {
        for _ in 0..EXTRA_BEATS {
            if nemesis.storm.missing_faults().iter().any(|fault| scenario.0.contains(fault)) {
                nemesis.begin(nemesis.storm.beat);
                play(nemesis, rng.range(0..=u64::MAX), scenario).await;
            }
        }
    }
}

fn is_allowed(nemesis: &Nemesis<'_>, (needs, _): &Scenario) -> bool {
    needs.iter().all(|fault| nemesis.may(*fault))
}

async fn play(nemesis: &Nemesis<'_>, seed: u64, (_, scenario): &Scenario) -> Option<()> {
    if !nemesis.has_time() {
        return None;
    }
    nemesis.rng.replace(Rng::new(seed, STREAM));
    let faults = nemesis.faults();
    let done = scenario(nemesis).await;
    nemesis.restore().await;
    // A scenario that was left out must cost no time.
    if nemesis.faults() > faults {
        nemesis.wait_until_serving().await;
    }
    done
}
