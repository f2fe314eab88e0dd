//! Opens a link, a saved run, a script, or a trace that was named on the command line.

use std::fmt;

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
pub(crate) fn open(run: &str, end: bool) -> Result<OpenedRun, String> {
    let of_run = |saved: SavedRun| {
        saved_modules::load(&saved.archive)?;
        play(saved, end).map(|playground| OpenedRun::Run(Box::new(playground)))
    };
    let of_trace =
        |trace: Observation| OpenedRun::Trace(Box::new(if end { trace.at_end() } else { trace }));
    if run.contains(ANSWER_MARK) {
        return Err(IS_ANSWER.to_string());
    }
    if run.contains(RUN_MARK) {
        return of_run(Archive::from(Bookmark::parse(run).map_err(|bad| bad.to_string())?).into());
    }
    if Observation::has_link(run) {
        return Observation::of_link(run).map(of_trace);
    }
    let failed = |why: &dyn fmt::Display| format!("{run}: {why}");
    let text = files::read(run.as_ref()).map_err(|why| failed(&why))?;
    if SavedRun::has_base(&text) {
        return of_run(SavedRun::parse(&text).map_err(|why| failed(&why))?);
    }
    if is_trace(&text) {
        let trace = Observation::of_file(&text).map_err(|why| failed(&why))?;
        return Ok(of_trace(trace.at_end()));
    }
    if Observation::has_link(&text) && !Archive::is_meant(&text) && parse_script(&text).is_err() {
        return Observation::of_link(&text).map(of_trace).map_err(|why| failed(&why));
    }
    let archive = read(run, &text)?;
    if let Err(why) = saved_modules::load(&archive) {
        let trace = embedded_trace(&text).ok_or_else(|| failed(&why))?;
        note!("{}. Opening the run as a trace instead.", failed(&why));
        let trace = Observation::of_file(&trace).map_err(|why| failed(&why))?;
        return Ok(of_trace(trace.at_end()));
    }
    of_run(archive.into())
}

/// Reads the text of a file with a link, a saved run or a script.
fn read(run: &str, text: &str) -> Result<Archive, String> {
    let failed = |why: &dyn fmt::Display| format!("{run}: {why}");
    if text.trim().is_empty() {
        return Err(failed(&"this file is empty"));
    }
    if Archive::is_meant(text) {
        return Archive::parse(text).map_err(|why| failed(&why));
    }
    match Bookmark::parse(text) {
        Ok(bookmark) => return Ok(bookmark.into()),
        Err(BadLink::NoLink) if Answer::parse(text).is_ok() => return Err(failed(&IS_ANSWER)),
        Err(BadLink::NoLink) => {}
        Err(why) => return Err(failed(&why)),
    }
    let mut runner = Runner::default();
    match runner.run_script(text) {
        Ok(()) => {}
        Err(Failure::Mistake(why)) => {
            let why = format!("this is not a link, a saved run, or a valid script: {why}");
            return Err(failed(&why));
        }
        Err(why) => note!("{run}: {why}"),
    }
    Ok(Bookmark::of(&runner).into())
}

/// Plays a run up to its saved position, or to its end. If the replay diverges from the recording,
/// the actions are performed at their recorded times.
pub(crate) fn play(run: SavedRun, end: bool) -> Result<Playground, String> {
    let mut playground = Playground::new(1, 0);
    playground.open_at_once(run).map_err(|problem| problem.to_string())?;
    if end {
        playground.apply_and_finish(Input::SeekEnd).map_err(|problem| problem.to_string())?;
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
