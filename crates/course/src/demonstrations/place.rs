//! Remembers the lecturer's place in a demonstration while its run is closed.
//!
//! A run is reopened after a reload, after a detour to a lesson, and when the server hands it back
//! to a tab that was hidden. It then has a new ID, so a place recognizes its run by a fingerprint.
//!
//! A place is written as numbers with spaces between them: the fingerprint, the plot, whether it was
//! playing, the spot on screen, and then each step that has begun.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_playground::{Playground, Problem, Spot};
use kvorum_script::recording::{Instant, RunPosition};

use super::player::{PlotPlayer, Visit};
use super::plots::PLOTS;

/// The place in the demonstration that's in progress, for [`resume`]. Returns `None` if a step was
/// in a branch that has been deleted, since those aren't saved.
#[inline(never)]
pub fn place(playground: &Playground) -> Option<String> {
    let PlotPlayer { plot, visits } = playground.conductor()?;
    let write_spot = |Spot { branch, position: RunPosition { instant, done }, .. }| {
        let branch = playground.archived_index(branch)?;
        Some(format!("{branch} {} {} {done}", instant.events, instant.at.as_micros()))
    };

    let shown = playground.spot();
    let fingerprint = fingerprint(playground, shown.position.done);
    let plot = PLOTS.iter().position(|known| known.title == plot.title)?;
    let is_playing = u8::from(playground.is_playing());
    let mut text = format!("{fingerprint} {plot} {is_playing} {}", write_spot(shown)?);

    for Visit { began, arrived, is_safe, .. } in visits {
        let [has_arrived, is_safe] = [arrived.is_some(), *is_safe].map(u8::from);
        let end = write_spot(arrived.unwrap_or(*began))?;
        text += &format!(" {} {end} {has_arrived} {is_safe}", write_spot(*began)?);
    }
    Some(text)
}

/// Continues a demonstration in the run that has just opened, unless `place` is damaged or belongs
/// to another run.
#[inline(never)]
pub fn resume(playground: &mut Playground, place: &str) -> Result<(), Problem> {
    let Some((player, shown, is_playing)) = read(playground, place) else { return Ok(()) };

    // The server may have played on, past the moment that the step was waiting for.
    if playground.spot() != shown {
        playground.rewind(shown)?;
        if shown.position.done == playground.recording().actions.len() {
            playground.discard_future();
        }
    }

    playground.set_playing(is_playing);
    playground.set_conductor(Some(Box::new(player)));
    Ok(())
}

/// Whether `place` is in the run on screen.
#[inline(never)]
pub fn has_place(playground: &Playground, place: &str) -> bool {
    read(playground, place).is_some()
}

/// Identifies a run by its branches and by the first `done` actions of the current one. Later
/// actions don't count, because HTTP clients may add some while the run is with the server.
fn fingerprint(playground: &Playground, done: usize) -> u64 {
    let archive = playground.archive();
    let mut recording = playground.recording().clone();
    recording.actions.truncate(done);
    Digest::of(format!("{} {} {recording}", archive.current, archive.branches.len()).as_bytes()).0
}

fn read(playground: &Playground, text: &str) -> Option<(PlotPlayer, Spot, bool)> {
    let mut numbers = text.split(' ').map_while(|word| word.parse::<u64>().ok());
    let expected_fingerprint = numbers.next()?;
    let plot = *PLOTS.get(usize::try_from(numbers.next()?).ok()?)?;
    let is_playing = numbers.next()? != 0;
    let shown = read_spot(playground, &mut numbers)?;

    let read_visit = || {
        let began = read_spot(playground, &mut numbers)?;
        let end = read_spot(playground, &mut numbers)?;
        let arrived = (numbers.next()? != 0).then_some(end);
        Some(Visit { arrived, is_safe: numbers.next()? != 0, ..Visit::new(began) })
    };
    let visits: Vec<Visit> = std::iter::from_fn(read_visit).collect();

    // A new cluster with the same seed has the same fingerprint, but none of the steps' actions.
    let is_in_run = |spot: Spot| {
        spot.branch != shown.branch || spot.position.done <= playground.recording().actions.len()
    };

    let is_valid = (1..=plot.steps.len()).contains(&visits.len())
        && visits.iter().all(|visit| is_in_run(visit.arrived.unwrap_or(visit.began)))
        && fingerprint(playground, shown.position.done) == expected_fingerprint;
    is_valid.then_some((PlotPlayer { plot, visits }, shown, is_playing))
}

fn read_spot(playground: &Playground, numbers: &mut impl Iterator<Item = u64>) -> Option<Spot> {
    let branch = numbers.next()?.try_into().ok()?;
    let instant = Instant { events: numbers.next()?, at: Time::from_micros(numbers.next()?) };
    let position = RunPosition { instant, done: numbers.next()?.try_into().ok()? };
    Some(Spot { run: playground.run_id(), branch, position })
}
