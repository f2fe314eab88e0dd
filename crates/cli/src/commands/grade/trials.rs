//! Tests each submitted program in its own worker process, so that a program that crashes or hangs
//! can't affect anyone else's grade.
//!
//! A worker reads an [`ExerciseProgram`] from standard input, and prints a [`Verdict`] on one line.

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::Mutex;
use std::time::Instant;
use std::{panic, thread};

use anyhow::{Context, Result};
use kvorum_course::{ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict};
use kvorum_process::system::{interrupt, platform};
use kvorum_process::worker::{self, ExceededLimit, Limits, watchdog};

use crate::output::Progress;
use crate::output::exit::EXIT_ERROR;

/// A worker runs its trials on a single thread.
const WORKER_THREADS: usize = 1;

const TOO_MUCH_MEMORY: &str = "the program needs too much memory";

/// Tests up to `workers` programs at a time. Fails if a worker can't be started, because that isn't
/// the student's fault. After Ctrl-C, this returns only the verdicts that were reached before it.
pub(super) fn test_programs<'a>(
    programs: &'a [ExerciseProgram],
    workers: usize,
    progress: &Progress,
) -> Result<Vec<(&'a ExerciseProgram, Verdict)>> {
    // Report invalid limits now. A worker would just exit, and the student would get the blame.
    Limits::from_env(WORKER_THREADS)?;

    let total = programs.len();
    let queue = Mutex::new(programs.iter().zip(1..));
    let take_next = || queue.lock().ok()?.next();
    let drain_queue = || -> io::Result<Vec<_>> {
        let mut verdicts = Vec::new();
        while !interrupt::is_requested()
            && let Some((program, number)) = take_next()
        {
            progress.say(format_args!("testing program {number} of {total}"));
            let verdict = test_in_worker(program)?;
            // Ctrl-C also kills the worker, which looks as if the program had crashed it.
            if !interrupt::is_requested() {
                verdicts.push((program, verdict));
            }
        }
        Ok(verdicts)
    };

    let verdicts: io::Result<_> = thread::scope(|scope| {
        // This thread takes part too, so the work gets done even if no other can be spawned.
        let spawn = |_| thread::Builder::new().spawn_scoped(scope, drain_queue).ok();
        let threads: Vec<_> = (1..workers.min(total)).filter_map(spawn).collect();

        let mut verdicts = drain_queue()?;
        for thread in threads {
            verdicts.extend(thread.join().unwrap_or_else(|why| panic::resume_unwind(why))?);
        }
        Ok(verdicts)
    });
    verdicts.context("Couldn't start a process to test the submitted programs")
}

/// Starts a worker for one program, and waits for its verdict. The program fails if the worker
/// crashes or has to be killed.
fn test_in_worker(program: &ExerciseProgram) -> io::Result<Verdict> {
    let mut command = worker::command();
    command.args(["grade", "-"]);
    let Some(output) = worker::run_job(command, program.to_string(), KILL_TIMEOUT)? else {
        return Ok(Verdict::too_slow());
    };

    let verdict = output.lines().find_map(Verdict::parse);
    Ok(verdict.unwrap_or_else(|| Verdict::not_played(cause_of_crash(&output))))
}

/// Explains a crash, based on what Rust's runtime printed before it aborted the worker.
fn cause_of_crash(output: &str) -> &'static str {
    if output.contains("memory allocation of") {
        TOO_MUCH_MEMORY
    } else if output.contains("overflowed its stack") {
        "the program is nested too deeply"
    } else {
        "the program crashed the process that ran it"
    }
}

/// The main function of a worker process.
pub(super) fn run_worker() -> ExitCode {
    let Some(verdict) = test_program_from_stdin() else { return ExitCode::from(EXIT_ERROR) };
    print_verdict(&verdict);
    ExitCode::SUCCESS
}

/// Tests a program under the watchdog's time and memory limits. Returns `None` if the test can't be
/// set up or if it panics.
fn test_program_from_stdin() -> Option<Verdict> {
    let limits = Limits::from_env(WORKER_THREADS).ok()?;
    watchdog::start(limits, report_breach).ok()?;

    let text = io::read_to_string(io::stdin()).ok()?;
    let program = ExerciseProgram::parse(&text)?;

    let thread = platform::thread_builder().spawn(move || run_trials(&program)).ok()?;
    thread.join().ok()
}

#[expect(clippy::disallowed_methods, reason = "the clock only ends the wait for a slow program")]
fn run_trials(program: &ExerciseProgram) -> Verdict {
    let started_at = Instant::now();
    program.play(TRIALS_PER_EXERCISE, &|_| started_at.elapsed() < TIME_LIMIT)
}

/// Prints the verdict for a program that the watchdog caught exceeding a limit.
fn report_breach(breach: ExceededLimit) {
    print_verdict(&match breach {
        ExceededLimit::Time { .. } => Verdict::too_slow(),
        ExceededLimit::Memory { .. } => Verdict::not_played(TOO_MUCH_MEMORY),
    });
}

fn print_verdict(verdict: &Verdict) {
    // Write errors are ignored, because the parent process may have exited.
    let _ = writeln!(io::stdout(), "{}", verdict.to_text());
}
