//! Opens a link, a saved run, a script, or a trace that was named on the command line.

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_course::{ANSWER_MARK, Answer};
use kvorum_determinism::text::counts::grouped;
use kvorum_playground::{Archive, BadLink, Bookmark, Chain, Input, Playground, RUN_MARK, SavedRun};
use kvorum_script::{Failure, Runner, parse_script};
use kvorum_trace::Observation;
use kvorum_trace::import::is_trace;
use kvorum_trace::simulated::embedded_trace;

use crate::files::{self, saved_modules};
use crate::output::note;

/// A run or a trace, played up to the requested instant.
pub(crate) enum OpenedRun {
    Run(Box<Playground>),
    Trace(Box<Observation>),
}

const IS_ANSWER: &str = "this is a homework submission, so use `kvorum grade` to check it";

/// Opens a link or a file, and plays it up to the instant that it names, or to its end.
pub(crate) fn open(run: &str, end: bool) -> Result<OpenedRun> {
    let of_run = |saved: SavedRun| {
        saved_modules::load(&saved.archive)?;
        play(saved, end).map(|playground| OpenedRun::Run(Box::new(playground)))
    };
    let of_trace =
        |trace: Observation| OpenedRun::Trace(Box::new(if end { trace.at_end() } else { trace }));
    ensure!(!run.contains(ANSWER_MARK), IS_ANSWER);
    if run.contains(RUN_MARK) {
        return of_run(Archive::from(Bookmark::parse(run)?).into());
    }
    if Observation::has_link(run) {
        return Observation::of_link(run).map(of_trace).map_err(Error::msg);
    }
    let name = || run.to_owned();
    let text = files::read(run.as_ref()).with_context(name)?;
    if SavedRun::has_base(&text) {
        return of_run(SavedRun::parse(&text).with_context(name)?);
    }
    if is_trace(&text) {
        let trace = Observation::of_file(&text).with_context(name)?;
        return Ok(of_trace(trace.at_end()));
    }
    if Observation::has_link(&text) && !Archive::is_meant(&text) && parse_script(&text).is_err() {
        return Observation::of_link(&text).map(of_trace).map_err(Error::msg).with_context(name);
    }
    let archive = read(run, &text).with_context(name)?;
    if let Err(why) = saved_modules::load(&archive) {
        let Some(trace) = embedded_trace(&text) else { return Err(why.context(name())) };
        note!("{run}: {why:#}. Opening the run as a trace instead.");
        let trace = Observation::of_file(&trace).with_context(name)?;
        return Ok(of_trace(trace.at_end()));
    }
    of_run(archive.into())
}

/// Reads the text of a file with a link, a saved run or a script.
fn read(run: &str, text: &str) -> Result<Archive> {
    ensure!(!text.trim().is_empty(), "this file is empty");
    if Archive::is_meant(text) {
        return Ok(Archive::parse(text)?);
    }
    match Bookmark::parse(text) {
        Ok(bookmark) => return Ok(bookmark.into()),
        Err(BadLink::NoLink) if Answer::parse(text).is_ok() => bail!(IS_ANSWER),
        Err(BadLink::NoLink) => {}
        Err(why) => return Err(why.into()),
    }
    let mut runner = Runner::default();
    match runner.run_script(text) {
        Ok(()) => {}
        Err(Failure::Mistake(why)) => {
            bail!("this is not a link, a saved run, or a valid script: {why}");
        }
        Err(why) => note!("{run}: {why}"),
    }
    Ok(Bookmark::of(&runner).into())
}

/// Plays a run up to its saved position, or to its end. If the replay diverges from the recording,
/// the actions are performed at their recorded times.
pub(crate) fn play(run: SavedRun, end: bool) -> Result<Playground> {
    let mut playground = Playground::new(1, 0);
    playground.open_at_once(run)?;
    if end {
        playground.apply_and_finish(Input::SeekEnd)?;
    }
    Ok(playground)
}

/// A warning if the replay diverges from the recording.
pub(crate) fn difference(playground: &Playground) -> Option<String> {
    let event = grouped(playground.differs_from()?);
    Some(format!(
        "this version of Kvorum replays the run differently starting at event {event}, so each \
         action is performed at its recorded time"
    ))
}
