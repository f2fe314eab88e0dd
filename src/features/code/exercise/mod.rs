//! An exercise of *Build it* in the mode *Code*: the student's work and its test. `view.rs` renders
//! it around the editor.

mod view;

use kvorum_course::{Answer, Exercise, ExerciseFailure, ExerciseProgram, Stopwatch, Verdict};
use kvorum_playground::Input;
use kvorum_sim::program::Source;
use yew::Callback;

use crate::browser::worker_handle::WorkerHandle;
use crate::browser::{clock, dom, focus, storage};
use crate::features::code::props::Props;
use crate::features::course::homework::is_locked;
use crate::features::course::homework::student::answer::note_pass;
use crate::features::programs::trials::{self, Report};
use crate::model::guide::request::GuideRequest;
use crate::ui::versions::Versions;
use crate::ui::widgets::other_versions::VersionChoice;

pub(crate) enum ExerciseMessage {
    /// Begins the test, or stops it.
    Test,
    Report(Report),
    /// Plays the trial that even the solution fails.
    Epilogue,
    Hint,
    /// Opens or closes the confirmation before the solution is shown.
    Confirm(bool),
    Solution,
    /// Goes back from the solution to the student's own program.
    Own,
    /// Resets the program to the starter code, or undoes the reset.
    Reset,
    HandIn,
    Version(VersionChoice),
}

pub(super) struct ExerciseState {
    pub(super) exercise: &'static Exercise,
    /// How many hints were taken.
    hints: usize,
    is_confirming: bool,
    /// The numbers of the passed exercises.
    passed: Vec<usize>,
    /// The worker that tests the program, and how many trials it has played.
    test: Option<(WorkerHandle, u64)>,
    /// The verdict on the program in the editor.
    verdict: Option<Verdict>,
    /// Whether the epilogue was played after this verdict.
    has_seen_loss: bool,
    /// The program of a student who has passed, while the editor shows the solution to compare
    /// with.
    own: Option<String>,
    /// The program before a reset, kept for undo until the starter code is edited.
    before_reset: Option<String>,
    stopwatch: Stopwatch,
    pub(super) versions: Versions,
}

impl ExerciseState {
    /// Starts or resumes an exercise. Also returns the text for the editor.
    pub(super) fn begin(exercise: &'static Exercise, props: &Props) -> (Self, String) {
        let (hints, text) = read_stored(exercise).unwrap_or_else(|| (0, exercise.start()));
        let mut work = Self {
            exercise,
            hints,
            is_confirming: false,
            passed: Vec::new(),
            test: None,
            verdict: None,
            has_seen_loss: false,
            own: None,
            before_reset: None,
            stopwatch: Stopwatch::default(),
            versions: Versions::new(&storage_key(exercise), text.clone()),
        };
        work.read_progress(props);
        work.note_work(props);
        (work, text)
    }

    /// Handles an edit. Returns whether the browser saved the text.
    pub(super) fn edit(&mut self, text: &str, props: &Props) -> bool {
        (self.test, self.verdict, self.has_seen_loss) = (None, None, false);
        self.own.take_if(|_| text != self.exercise.solution());
        self.before_reset.take_if(|_| text != self.exercise.start());
        self.note_work(props);
        self.keep(text)
    }

    /// Returns new text for the editor, if the message replaces the program.
    pub(super) fn update(
        &mut self,
        step: ExerciseMessage,
        text: &str,
        props: &Props,
        on_step: &Callback<ExerciseMessage>,
    ) -> Option<String> {
        let trial = ExerciseProgram { stage: self.exercise, source: Source::new(text) };
        self.note_work(props);
        match step {
            ExerciseMessage::Test if self.test.is_some() => self.test = None,
            ExerciseMessage::Test => {
                (self.verdict, self.has_seen_loss) = (None, false);
                self.test = trials::test(&trial, &on_step.reform(ExerciseMessage::Report))
                    .map(|worker| (worker, 0));
            }
            ExerciseMessage::Report(Report::Played(trials)) => {
                if let Some(test) = &mut self.test {
                    test.1 = trials;
                }
            }
            ExerciseMessage::Report(Report::Over(verdict)) => self.take(verdict, &trial, props),
            ExerciseMessage::Epilogue => {
                self.has_seen_loss = true;
                if let Some(lost) = trial.epilogue() {
                    show(&lost, props);
                }
                focus::set_when_rendered(".workbench-report");
            }
            ExerciseMessage::Hint => {
                self.hints = self.exercise.hints.len().min(self.hints + 1);
                self.keep(text);
                dom::scroll_to_after_render(".workbench-task .hints p:last-child");
            }
            ExerciseMessage::Confirm(is_confirming) => {
                self.read_progress(props);
                self.is_confirming = is_confirming && !self.is_locked();
                focus::set_when_rendered("#stage-solution");
            }
            ExerciseMessage::Solution => {
                self.is_confirming = false;
                // After a pass, viewing the solution is only a comparison and isn't recorded as
                // help.
                if self.is_passed() {
                    self.own =
                        Some(text.to_string()).filter(|own| *own != self.exercise.solution());
                } else {
                    props.progress.change(|progress| progress.watch(&self.exercise.slug()));
                }
                focus::set_when_rendered("#run-tests");
                return Some(self.exercise.solution());
            }
            ExerciseMessage::Own => return self.own.take(),
            ExerciseMessage::Reset if self.before_reset.is_some() => {
                return self.before_reset.take();
            }
            ExerciseMessage::Reset => {
                self.before_reset = Some(self.own.take().unwrap_or_else(|| text.to_string()));
                return Some(self.exercise.start());
            }
            ExerciseMessage::HandIn => {
                let source = self.own.as_deref().map_or(trial.source, Source::new);
                self.keep_answer(&ExerciseProgram { source, ..trial }, props);
                props.session.send(GuideRequest::SubmitHomework);
            }
            ExerciseMessage::Version(choice) => return self.choose_version(choice, text),
        }
        None
    }

    fn choose_version(&mut self, choice: VersionChoice, text: &str) -> Option<String> {
        match choice {
            VersionChoice::Switch => {
                let other = self.versions.switch(self.own.as_deref().unwrap_or(text).into())?;
                self.own = None;
                Some(other)
            }
            VersionChoice::Discard => {
                self.versions.discard_others();
                None
            }
        }
    }

    fn take(&mut self, verdict: Verdict, trial: &ExerciseProgram, props: &Props) {
        match &verdict.failed {
            Some(failed) => show(failed, props),
            None if self.own.is_some() => {}
            None => {
                let answer = self.keep_answer(trial, props);
                note_pass(trial);
                let lines = self.exercise.lines_changed(trial.source.text());
                let help = answer.hints + usize::from(answer.watched);
                props.progress.change(|progress| progress.built(&answer.challenge, lines, help));
                self.read_progress(props);
            }
        }
        (self.test, self.verdict) = (None, Some(verdict));
    }

    /// Makes this the program that “Hand in a solution” offers for the exercise.
    fn keep_answer(&self, trial: &ExerciseProgram, props: &Props) -> Answer {
        let (progress, id) = (props.progress.get(), self.exercise.slug());
        // After a pass, viewing the solution isn't recorded, but handing it in unchanged is.
        let is_ours = self.is_passed() && trial.source.text() == self.exercise.solution();
        let (watched, minutes) =
            (progress.watched.contains(&id) || is_ours, Some(progress.minutes(&id)));
        let answer = Answer { hints: self.hints, watched, minutes, ..Answer::for_stage(trial) };
        props.solutions.change(|solutions| solutions.replace(&answer));
        answer
    }

    fn read_progress(&mut self, props: &Props) {
        let done = props.progress.get().challenges;
        self.passed =
            done.keys().filter_map(Exercise::of).map(|exercise| exercise.number).collect();
    }

    fn is_passed(&self) -> bool {
        self.passed.contains(&self.exercise.number)
    }

    /// Not cached, since the student can open another assignment at any time.
    fn is_locked(&self) -> bool {
        is_locked(&self.exercise.slug(), self.is_passed())
    }

    fn note_work(&mut self, props: &Props) {
        let is_open = !self.is_passed();
        if let Some(seconds) = self.stopwatch.look(clock::now_ms()).filter(|_| is_open) {
            props.progress.change(|progress| progress.work(&self.exercise.slug(), seconds));
        }
    }

    fn keep(&mut self, text: &str) -> bool {
        let text = self.own.as_deref().unwrap_or(text);
        let (hints, stored) = read_stored(self.exercise).unzip();
        // Hints that were taken in another tab count too.
        self.hints = self.hints.max(hints.unwrap_or_default());
        self.versions.save(stored, text, || {
            storage::local_set(&storage_key(self.exercise), &format!("{}\n{text}", self.hints))
        })
    }
}

/// The stored hint count and program.
fn read_stored(exercise: &Exercise) -> Option<(usize, String)> {
    let stored = storage::local_get(&storage_key(exercise))?;
    let (hints, text) = stored.split_once('\n')?;
    Some((hints.parse::<usize>().ok()?.min(exercise.hints.len()), text.to_string()))
}

/// The local storage key of an exercise's hint count and program.
fn storage_key(exercise: &Exercise) -> String {
    format!("kvorum-{}", exercise.id)
}

/// Opens the run of the failed trial.
fn show(failed: &ExerciseFailure, props: &Props) {
    if let Some(trial) = failed.storm() {
        // The session reports the outcome when the run has opened.
        let _ = props.session.apply(Input::Open(Box::new(trial.into())));
    }
}
