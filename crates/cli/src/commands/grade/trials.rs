//! Plays the trials of each submitted program in a worker of its own, so that a program can only
//! fail itself.
//!
//! A worker reads an [`ExerciseProgram`] from stdin, and writes the [`Verdict`] as one line.

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::Mutex;
use std::time::Instant;
use std::{panic, thread};

use anyhow::{Context, Result};
use kvorum_course::{ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict};
use kvorum_process::system::{interrupt, platform};
use kvorum_process::worker::{self, Breach, Limits, watchdog};

use crate::output::Progress;
use crate::output::exit::EXIT_ERROR;

const TOO_MUCH_MEMORY: &str = "the program needs too much memory";

/// Plays the trials in so many workers at a time. Fails if no worker can be started, which is no
/// student's fault. After Ctrl-C, this returns only the verdicts that were reached before it.
pub(super) fn play_all<'a>(
    programs: &'a [ExerciseProgram],
    workers: usize,
    progress: &Progress,
) -> Result<Vec<(&'a ExerciseProgram, Verdict)>> {
    Limits::from_env(1)?;
    let waiting = Mutex::new(programs.iter().zip(1..));
    let next = || waiting.lock().ok()?.next();
    let all = programs.len();
    let work = || -> io::Result<Vec<_>> {
        let mut verdicts = Vec::new();
        while !interrupt::is_requested()
            && let Some((program, number)) = next()
        {
            progress.say(format_args!("testing program {number} of {all}"));
            let verdict = play(program)?;
            // Ctrl-C also kills the worker, which looks as if the program had crashed it.
            if !interrupt::is_requested() {
                verdicts.push((program, verdict));
            }
        }
        Ok(verdicts)
    };
    let verdicts: io::Result<_> = thread::scope(|scope| {
        // If no thread can be spawned, this one does all the work.
        let spawn = |_| thread::Builder::new().spawn_scoped(scope, work).ok();
        let threads: Vec<_> = (1..workers.min(all)).filter_map(spawn).collect();
        let mut verdicts = work()?;
        for thread in threads {
            verdicts.extend(thread.join().unwrap_or_else(|why| panic::resume_unwind(why))?);
        }
        Ok(verdicts)
    });
    verdicts.context("Couldn't start a process to test the submitted programs")
}

fn play(program: &ExerciseProgram) -> io::Result<Verdict> {
    let mut command = worker::command();
    command.args(["grade", "-"]);
    let Some(output) = worker::ask(command, program.to_string(), KILL_TIMEOUT)? else {
        return Ok(Verdict::too_slow());
    };
    let verdict = output.lines().find_map(Verdict::parse);
    Ok(verdict.unwrap_or_else(|| Verdict::not_played(cause_of_crash(&output))))
}

/// Reads what Rust's runtime printed before it aborted a worker.
fn cause_of_crash(output: &str) -> &'static str {
    if output.contains("memory allocation of") {
        TOO_MUCH_MEMORY
    } else if output.contains("overflowed its stack") {
        "the program is nested too deeply"
    } else {
        "the program crashed the process that ran it"
    }
}

/// The worker's side.
pub(super) fn serve() -> ExitCode {
    let serve = || {
        watchdog::start(Limits::from_env(1).ok()?, report_breach).ok()?;
        let program = ExerciseProgram::parse(&io::read_to_string(io::stdin()).ok()?)?;
        let thread = platform::thread_builder().spawn(move || play_here(&program)).ok()?;
        thread.join().ok()
    };
    let Some(verdict) = serve() else { return ExitCode::from(EXIT_ERROR) };
    report(&verdict);
    ExitCode::SUCCESS
}

#[expect(clippy::disallowed_methods, reason = "the clock only ends the wait for a slow program")]
fn play_here(program: &ExerciseProgram) -> Verdict {
    let began = Instant::now();
    program.play(TRIALS_PER_EXERCISE, &|_| began.elapsed() < TIME_LIMIT)
}

fn report_breach(breach: Breach) {
    report(&match breach {
        Breach::Time { .. } => Verdict::too_slow(),
        Breach::Memory { .. } => Verdict::not_played(TOO_MUCH_MEMORY),
    });
}

fn report(verdict: &Verdict) {
    // The parent may have ended; ignore write errors.
    let _ = writeln!(io::stdout(), "{}", verdict.to_text());
}
