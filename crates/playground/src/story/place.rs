//! Remembers the lecturer's place in a demonstration while its run is closed.
//!
//! A run is reopened after a reload, after a detour to a lesson, and when the server hands it back
//! to a tab that was hidden. It then has a new ID, so a place recognizes its run by a fingerprint.
//!
//! A place is written as numbers with spaces between them: the fingerprint, the plot, whether it was
//! playing, the spot on screen, and then each step that has begun.

use std::str::SplitWhitespace;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_script::recording::{Instant, RunPosition};

use super::{FROZEN_HOLDER, HALF_TRANSFER, LOST_UPDATE, Plot, Story, Visit, rewind};
use crate::reducer::runs::index_in_archive;
use crate::view::Spot;
use crate::{Playground, Problem};

static PLOTS: [&Plot; 3] = [&LOST_UPDATE, &FROZEN_HOLDER, &HALF_TRANSFER];

impl Playground {
    /// The place in the demonstration that's in progress, for [`Playground::expect_story`].
    pub fn story_place(&self) -> Option<String> {
        write(self, self.context.story.as_deref()?)
    }

    /// Makes a demonstration continue from `place` once its run has been opened.
    pub fn expect_story(&mut self, place: String) {
        self.interrupted_story = Some(place);
    }
}

/// Continues the interrupted demonstration, provided that it belongs to the run that just opened.
#[inline(never)]
pub(crate) fn resume(playground: &mut Playground) -> Result<(), Problem> {
    let text = playground.interrupted_story.as_deref();
    let Some(Place { story, shown, is_playing }) = text.and_then(|text| read(playground, text))
    else {
        return Ok(());
    };
    playground.interrupted_story = None;

    // The server may have played on, past the moment that the step was waiting for.
    if playground.spot() != shown {
        rewind(playground, shown)?;
        if shown.position.done == playground.recording().actions.len() {
            playground.discard_future();
        }
    }

    playground.set_playing(is_playing);
    playground.context.story = Some(Box::new(story));
    Ok(())
}

struct Place {
    story: Story,
    shown: Spot,
    is_playing: bool,
}

/// Identifies a run by its branches and by the first `done` actions of the current one. Later
/// actions don't count, because HTTP clients may add some while the run is with the server.
fn fingerprint(playground: &Playground, done: usize) -> u64 {
    let run = &playground.context.run;
    let [current, count] = [run.current, run.branches.len()].map(|it| index_in_archive(run, it));

    let mut recording = playground.recording().clone();
    recording.actions.truncate(done);
    Digest::of(format!("{current} {count} {recording}").as_bytes()).0
}

/// Returns `None` if a step was in a branch that has been deleted, since those aren't saved.
#[inline(never)]
fn write(playground: &Playground, story: &Story) -> Option<String> {
    let run = &playground.context.run;
    let write_spot = |Spot { branch, position: RunPosition { instant, done }, .. }| {
        let is_kept = !run.branches.get(branch)?.is_deleted;
        let branch = index_in_archive(run, branch);
        is_kept.then(|| format!("{branch} {} {} {done}", instant.events, instant.at.as_micros()))
    };

    let shown = playground.spot();
    let fingerprint = fingerprint(playground, shown.position.done);
    let plot = PLOTS.iter().position(|plot| plot.title == story.plot.title)?;
    let is_playing = u8::from(playground.is_playing());
    let mut text = format!("{fingerprint} {plot} {is_playing} {}", write_spot(shown)?);

    for Visit { began, arrived, is_safe, .. } in &story.visits {
        let [has_arrived, is_safe] = [arrived.is_some(), *is_safe].map(u8::from);
        let end = write_spot(arrived.unwrap_or(*began))?;
        text += &format!(" {} {end} {has_arrived} {is_safe}", write_spot(*began)?);
    }
    Some(text)
}

/// Parses the output of [`write()`]. Returns `None` if it's damaged or belongs to another run.
fn read(playground: &Playground, text: &str) -> Option<Place> {
    let mut reader = Reader { words: text.split_whitespace(), playground };
    let expected_fingerprint = reader.number()?;
    let plot = *PLOTS.get(reader.index()?)?;
    let is_playing = reader.flag()?;
    let shown = reader.spot()?;

    let visits: Vec<Visit> = std::iter::from_fn(|| reader.visit()).collect();
    let is_valid = (1..=plot.steps.len()).contains(&visits.len())
        && fingerprint(playground, shown.position.done) == expected_fingerprint;
    is_valid.then_some(Place { story: Story { plot, visits }, shown, is_playing })
}

struct Reader<'a> {
    words: SplitWhitespace<'a>,
    playground: &'a Playground,
}

impl Reader<'_> {
    fn number(&mut self) -> Option<u64> {
        self.words.next()?.parse().ok()
    }

    fn index(&mut self) -> Option<usize> {
        self.number()?.try_into().ok()
    }

    fn flag(&mut self) -> Option<bool> {
        Some(self.number()? != 0)
    }

    fn spot(&mut self) -> Option<Spot> {
        let branch = self.index()?;
        let instant = Instant { events: self.number()?, at: Time::from_micros(self.number()?) };
        let position = RunPosition { instant, done: self.index()? };
        Some(Spot { run: self.playground.run_id(), branch, position })
    }

    fn visit(&mut self) -> Option<Visit> {
        let began = self.spot()?;
        let end = self.spot()?;
        let arrived = self.flag()?.then_some(end);
        Some(Visit { arrived, is_safe: self.flag()?, ..Visit::new(began) })
    }
}
