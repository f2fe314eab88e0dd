//! Opens a link, a saved run, a script, or a trace that was named on the command line.

use std::fs;
use std::path::Path;

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_course::{ANSWER_MARK, SubmittedWork};
use kvorum_determinism::text::counts::grouped;
use kvorum_import::is_trace;
use kvorum_playground::{Archive, BadLink, Bookmark, Input, Playground, RUN_MARK, SavedRun};
use kvorum_script::{Failure, Runner, parse_script};
use kvorum_trace::Observation;
use kvorum_trace::simulated::embedded_trace;

use crate::files::{self, MAX_TEXT_BYTES, saved_modules};
use crate::output::note;

/// A run or a trace, replayed up to the requested position.
pub(crate) enum OpenedRun {
    Run(Box<Playground>),
    Trace(Box<Observation>),
}

const IS_SUBMISSION: &str = "this is a homework submission, so use `kvorum grade` to check it";

/// Opens a link or a file and replays it up to its saved position, or all the way if `to_end` is
/// set. A trace file always opens at its end.
pub(crate) fn open(link_or_file: &str, to_end: bool) -> Result<OpenedRun> {
    ensure!(!link_or_file.contains(ANSWER_MARK), IS_SUBMISSION);

    if link_or_file.contains(RUN_MARK) {
        return open_run(Archive::from(Bookmark::parse(link_or_file)?).into(), to_end);
    }
    if Observation::has_link(link_or_file) {
        return open_trace_link(link_or_file, to_end);
    }
    open_file(link_or_file, to_end)
}

/// Opens a file that contains a saved run, a trace, a link to either of them, or a script.
fn open_file(file: &str, to_end: bool) -> Result<OpenedRun> {
    let file_name = || file.to_owned();
    let text = read_run(file.as_ref()).with_context(file_name)?;

    if SavedRun::has_base(&text) {
        return open_run(SavedRun::parse(&text).with_context(file_name)?, to_end);
    }
    if is_trace(&text) {
        return open_trace_text(&text).with_context(file_name);
    }
    // A saved run or a script can mention a link to a trace without being one.
    if Observation::has_link(&text) && !Archive::is_meant(&text) && parse_script(&text).is_err() {
        return open_trace_link(&text, to_end).with_context(file_name);
    }

    let archive = parse_archive(file, &text).with_context(file_name)?;

    // A run can't be replayed without its Go module, but the file may include a trace of the run.
    if let Err(error) = saved_modules::load(&archive) {
        let Some(trace) = embedded_trace(&text) else { return Err(error.context(file_name())) };
        note!("{file}: {error:#}. Opening the run as a trace instead.");
        return open_trace_text(&trace).with_context(file_name);
    }
    open_run(archive.into(), to_end)
}

/// Reads a file like any other, unless it's a run with a base. That holds every key of a store,
/// possibly several times, so it can exceed the usual size limit.
fn read_run(file: &Path) -> Result<String> {
    let is_large = file.metadata().is_ok_and(|metadata| metadata.len() > MAX_TEXT_BYTES);
    if is_large && files::beginning(file).is_ok_and(|text| SavedRun::has_base(&text)) {
        return fs::read_to_string(file).context("can't be read");
    }
    files::read(file)
}

fn open_run(run: SavedRun, to_end: bool) -> Result<OpenedRun> {
    saved_modules::load(&run.archive)?;
    Ok(OpenedRun::Run(Box::new(replay(run, to_end)?)))
}

fn open_trace_link(link: &str, to_end: bool) -> Result<OpenedRun> {
    let trace = Observation::of_link(link).map_err(Error::msg)?;
    let trace = if to_end { trace.at_end() } else { trace };
    Ok(OpenedRun::Trace(Box::new(trace)))
}

fn open_trace_text(text: &str) -> Result<OpenedRun> {
    let trace = kvorum_import::open(text)?;
    Ok(OpenedRun::Trace(Box::new(trace.at_end())))
}

/// Turns the text of a saved run, a link, or a script into an archive. A script has to be run for
/// that. If it stops partway, this prints the reason and returns the run up to that point.
fn parse_archive(file: &str, text: &str) -> Result<Archive> {
    ensure!(!text.trim().is_empty(), "this file is empty");
    if Archive::is_meant(text) {
        return Ok(Archive::parse(text)?);
    }

    match Bookmark::parse(text) {
        Ok(bookmark) => return Ok(bookmark.into()),
        Err(BadLink::NoLink) if SubmittedWork::parse(text).is_ok() => bail!(IS_SUBMISSION),
        Err(BadLink::NoLink) => {}
        Err(error) => return Err(error.into()),
    }

    let mut runner = Runner::default();
    match runner.run_script(text) {
        Ok(()) => {}
        Err(Failure::Mistake(mistake)) => {
            bail!("this is not a link, a saved run, or a valid script: {mistake}");
        }
        Err(failure) => note!("{file}: {failure}"),
    }
    Ok(Bookmark::of(&runner).into())
}

/// Replays a run up to its saved position, or all the way if `to_end` is set. If the replay
/// diverges from the recording, the actions are performed at their recorded times.
pub(crate) fn replay(run: SavedRun, to_end: bool) -> Result<Playground> {
    let mut playground = Playground::new(1, 0);
    playground.apply_and_finish(Input::open(run))?;
    if to_end {
        playground.apply_and_finish(Input::SeekEnd)?;
    }
    Ok(playground)
}

/// Returns a warning if the replay has diverged from the recording.
pub(crate) fn divergence_warning(playground: &Playground) -> Option<String> {
    let event = grouped(playground.differs_from()?);
    Some(format!(
        "this version of Kvorum replays the run differently starting at event {event}, so each \
         action is performed at its recorded time"
    ))
}
