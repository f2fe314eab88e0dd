//! Runs one file in simulated time, and decides whether it passes. The file can be a script, a
//! saved run, a lesson, or a challenge.

use std::fmt;

use anyhow::{Result, bail};
use kvorum_course::{CourseError, CourseFile, Lesson, LessonMistakes, check_lesson_in};
use kvorum_determinism::time::Time;
use kvorum_playground::{Archive, Playground};
use kvorum_script::recording::{RecordingError, VERSION};
use kvorum_script::{Command, Failure, Mistake, Runner, Verbosity, parse_line, parse_script};

/// A file with more syntax errors than this probably isn't a script at all.
const MAX_SYNTAX_ERRORS: usize = 50;

/// The error for a run that's too short to show that any property holds, and that expects nothing.
#[derive(Debug)]
pub(super) struct NothingChecked;

impl fmt::Display for NothingChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("nothing happens in this run, so no property could be checked")
    }
}

impl std::error::Error for NothingChecked {}

/// Runs the text of any kind of file. The app can't run a lesson or a challenge with another
/// program, so if `has_program` is set, they're treated as plain scripts.
pub(super) fn run_file(
    text: &str,
    runner: &mut Runner,
    verbosity: Verbosity,
    has_program: bool,
) -> Result<()> {
    if has_program || !CourseFile::is_meant(text) {
        return run_script(text, runner, has_program);
    }
    if CourseFile::is_challenge(text) {
        CourseFile::parse(text).map_err(LessonMistakes::from)?;
        return Ok(runner.run_script(text)?);
    }
    run_lesson(text, runner, verbosity)
}

/// Checks a lesson as the app does. The runner is only needed for the story.
fn run_lesson(text: &str, runner: &mut Runner, verbosity: Verbosity) -> Result<()> {
    // A lesson that can't be parsed may exceed the limits, and so take very long as a script.
    let has_run_as_script = Lesson::parse(text).is_ok() && runner.run_script(text).is_ok();
    let mut playground = Playground::new(1, 1);
    let lesson = check_lesson_in(text, &mut playground)?;

    // In a lesson, `expect` waits instead of failing, so a valid lesson can still fail as a script.
    // A script may also default to a newer simulation version. In both cases, take the story from
    // what happened in the app.
    let is_same_version = runner.run().cluster().simulation_version() == lesson.simulation_version;
    if !has_run_as_script || !is_same_version {
        *runner = Runner::new(verbosity);
        runner.run_script(&script_of(&playground))?;
    }
    Ok(())
}

/// Writes a script that repeats the playground's run up to its current time.
fn script_of(playground: &Playground) -> String {
    let recording = playground.recording();
    let mut script = String::new();
    // Writing to a string can't fail.
    let _ = recording.write_lines(&mut script, Some(playground.simulation_version()));

    let last_action_at = recording.actions.last().map_or(Time::ZERO, |timed| timed.when.at);
    script += &format!("wait {}\n", playground.now().since(last_action_at));
    script
}

/// Runs a script or a saved run, which also fails if a property is violated unexpectedly.
pub(super) fn run_script(text: &str, runner: &mut Runner, has_program: bool) -> Result<()> {
    let has_checked_anything = if let Some(archive) = saved_run(text)? {
        run_branches(text, &archive, runner, has_program)?
    } else {
        match runner.run_script(text) {
            Err(Failure::Mistake(_)) => bail!(syntax_errors(text)),
            result => result?,
        }
        has_evidence(runner) || has_expectation(text)
    };

    if let Some((at, violation)) = runner.unexpected_violation() {
        bail!(
            "at {at}, the cluster violated {violation}. If that's intended, add `expect violates \
             {}`.",
            violation.property.name()
        );
    }
    if !has_checked_anything {
        bail!(NothingChecked);
    }
    Ok(())
}

/// Whether enough has happened in the run to check any property.
fn has_evidence(runner: &Runner) -> bool {
    runner.run().check_results().iter().any(|(_, result)| result.missing_evidence().is_none())
}

fn has_expectation(script: &str) -> bool {
    let is_expectation = |(_, command): &(usize, Command)| matches!(command, Command::Expect(_));
    parse_script(script).is_ok_and(|commands| commands.iter().any(is_expectation))
}

/// Lists the syntax errors in a script that has at least one.
fn syntax_errors(text: &str) -> LessonMistakes {
    let mistakes = (1..).zip(text.lines()).filter_map(|(line, source)| {
        Some(CourseError::Mistake(Mistake { line, ..parse_line(source).err()? }).into())
    });
    LessonMistakes(mistakes.take(MAX_SYNTAX_ERRORS).collect())
}

/// Parses `text` as a saved run. Returns `None` for a script, which includes a saved run that
/// someone has added commands to.
fn saved_run(text: &str) -> Result<Option<Archive>, RecordingError> {
    if !Archive::is_meant(text) {
        return Ok(None);
    }
    let is_recorded = |(_, command): &(usize, Command)| {
        matches!(command, Command::Cluster(..) | Command::At { events: Some(_), .. })
    };

    match Archive::parse(text) {
        Ok(archive) => Ok(Some(archive)),
        // The rest of a truncated file is still a valid script, which would pass.
        Err(error @ RecordingError::Damaged)
            if parse_script(text).is_ok_and(|commands| commands.iter().all(is_recorded)) =>
        {
            Err(error)
        }
        Err(_) => Ok(None),
    }
}

/// Runs each branch of a saved run to its end, which can be long after its last action, until one
/// has a violation. Returns whether any property could be checked.
fn run_branches(
    text: &str,
    archive: &Archive,
    runner: &mut Runner,
    has_program: bool,
) -> Result<bool, Failure> {
    let lines: Vec<&str> = text.lines().collect();
    let is_header = |index: &usize| lines[*index].trim() == VERSION;
    let starts: Vec<usize> = (0..lines.len()).filter(is_header).chain([lines.len()]).collect();

    let mut has_checked_anything = false;
    for (branch, &[start, end]) in archive.branches.iter().zip(starts.array_windows()) {
        // The header has to come first, and the padding keeps the file's line numbers.
        let padding = "\n".repeat(start);
        runner.run_script(&format!("{VERSION}\n{padding}{}", lines[start + 1..end].join("\n")))?;

        let last = branch.played.max(branch.shown);
        if last.at > runner.now() || last.events > runner.run().cluster().events() {
            // Another program has other events, so only the time applies to it.
            let events = if has_program { None } else { Some(last.events) };
            let played = lines[start..end].iter().position(|line| line.starts_with("#: played"));
            runner.advance_to(start + played.unwrap_or_default() + 1, last.at, events)?;
        }

        if has_evidence(runner) {
            has_checked_anything = true;
        }
        // The story and `--save` should show the branch that fails.
        if runner.unexpected_violation().is_some() {
            break;
        }
    }
    Ok(has_checked_anything)
}
