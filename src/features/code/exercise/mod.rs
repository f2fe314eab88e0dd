//! The state of a *Build it* exercise: the student's program, their hints, and their test results.
//! `view` renders it around the editor.

mod view;

use kvorum_course::{
    Exercise, ExerciseFailure, ExerciseProgram, Help, RecordUpdate, Stopwatch, Verdict,
};
use kvorum_playground::{Input, Speed};
use kvorum_render::format::address::StartOptions;
use kvorum_sim::program::Source;
use yew::Callback;

use crate::browser::preferences::preferred_speed;
use crate::browser::worker_handle::WorkerHandle;
use crate::browser::{clock, dom, focus};
use crate::features::code::props::Props;
use crate::features::course::homework::is_solution_locked;
use crate::features::programs::trials::{self, WorkerReport};
use crate::features::shared::student;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::versions::{VersionList, Versions};
use crate::ui::widgets::other_versions::VersionChoice;

pub(crate) enum ExerciseMessage {
    /// Starts the tests, or stops them if they're running.
    ToggleTests,
    Worker(WorkerReport),
    /// Shows the scenario that even the solution fails.
    ShowEpilogue,
    ShowHint,
    /// Opens or closes the question that's asked before the solution is shown.
    ConfirmSolution(bool),
    ShowSolution,
    /// Goes back from the solution to the student's own program.
    ShowOwnProgram,
    /// Resets the program to the starter code, or undoes the reset.
    ToggleReset,
    HandIn,
    Version(VersionChoice),
}

pub(super) struct ExerciseState {
    exercise: &'static Exercise,
    hints_taken: usize,
    is_confirming_solution: bool,
    /// The numbers of all the exercises that the student has passed.
    passed_exercises: Vec<usize>,
    running_tests: Option<RunningTests>,
    /// The test result for the program in the editor.
    verdict: Option<Verdict>,
    /// Whether the student has watched the epilogue since getting this verdict.
    has_seen_epilogue: bool,
    /// The student's passing program, set aside while the editor shows the solution for comparison.
    own_program: Option<String>,
    /// The program before a reset, kept for undo until the starter code is edited.
    before_reset: Option<String>,
    /// The speed that the last failing run opened with, which suits only that run.
    replay_speed: Option<Speed>,
    stopwatch: Stopwatch,
    pub(super) versions: Versions,
}

struct RunningTests {
    /// Dropping the worker stops the tests.
    _worker: WorkerHandle,
    finished: u64,
}

impl ExerciseState {
    /// Starts or resumes an exercise. Also returns the text for the editor.
    pub(super) fn open(exercise: &'static Exercise, props: &Props) -> (Self, String) {
        let record = student::record(&props.session);
        let hints_taken = record.help(&exercise.slug()).hints.min(exercise.hints.len());
        let text = record.program(exercise).map_or_else(|| exercise.start(), String::from);

        // A reset sets the student's program aside, so it can still be undone after a reload.
        let last_set_aside = record.other_versions(exercise).last();
        let is_reset = text == exercise.start() && last_set_aside != Some(&text);
        let before_reset = if is_reset { last_set_aside.cloned() } else { None };

        let other_versions = OtherVersions { session: props.session.clone(), exercise };

        let mut state = Self {
            exercise,
            hints_taken,
            is_confirming_solution: false,
            passed_exercises: Vec::new(),
            running_tests: None,
            verdict: None,
            has_seen_epilogue: false,
            own_program: None,
            before_reset,
            replay_speed: None,
            stopwatch: Stopwatch::default(),
            versions: Versions::with_list(Box::new(other_versions), text.clone()),
        };

        state.load_passed_exercises(props);
        state.track_working_time(props);
        (state, text)
    }

    pub(super) fn id(&self) -> &'static str {
        self.exercise.id
    }

    /// Discards whatever applied to the previous text, and saves the new text. Returns whether the
    /// browser stored it.
    pub(super) fn on_edit(&mut self, text: &str, props: &Props) -> bool {
        self.running_tests = None;
        self.clear_verdict();
        if self.own_program.is_some() && text != self.exercise.solution() {
            self.own_program = None;
        }
        if self.before_reset.is_some() && text != self.exercise.start() {
            self.before_reset = None;
        }

        self.track_working_time(props);
        self.save(text, props)
    }

    /// Handles a message while the editor contains `text`. Returns the text to replace it with, if
    /// any.
    pub(super) fn update(
        &mut self,
        message: ExerciseMessage,
        text: &str,
        props: &Props,
        send: &Callback<ExerciseMessage>,
    ) -> Option<String> {
        let program = ExerciseProgram { exercise: self.exercise, source: Source::new(text) };
        self.track_working_time(props);

        match message {
            ExerciseMessage::ToggleTests => self.toggle_tests(&program, send),
            ExerciseMessage::Worker(WorkerReport::Progress(finished)) => {
                if let Some(tests) = &mut self.running_tests {
                    tests.finished = finished;
                }
            }
            ExerciseMessage::Worker(WorkerReport::Finished(verdict)) => {
                self.on_verdict(verdict, &program, props);
            }
            ExerciseMessage::ShowEpilogue => self.show_epilogue(&program, props),
            ExerciseMessage::ShowHint => self.show_hint(props),
            ExerciseMessage::ConfirmSolution(is_open) => {
                self.load_passed_exercises(props);
                self.is_confirming_solution = is_open && !self.is_solution_locked();
                focus::set_when_rendered("#stage-solution");
            }
            ExerciseMessage::HandIn => self.hand_in(program, props),

            ExerciseMessage::ShowSolution => return Some(self.reveal_solution(text, props)),
            ExerciseMessage::ShowOwnProgram => return self.own_program.take(),
            ExerciseMessage::ToggleReset => return Some(self.toggle_reset(text)),
            ExerciseMessage::Version(VersionChoice::Switch) => return self.switch_version(text),
            ExerciseMessage::Version(VersionChoice::Discard) => self.versions.discard_others(),
            ExerciseMessage::Version(VersionChoice::Restore) => self.versions.restore_discarded(),
        }
        None
    }

    fn toggle_tests(&mut self, program: &ExerciseProgram, send: &Callback<ExerciseMessage>) {
        if self.running_tests.is_some() {
            self.running_tests = None;
            return;
        }

        self.clear_verdict();
        let worker = trials::start_tests(program, &send.reform(ExerciseMessage::Worker));
        self.running_tests = worker.map(|worker| RunningTests { _worker: worker, finished: 0 });
    }

    fn clear_verdict(&mut self) {
        self.verdict = None;
        self.has_seen_epilogue = false;
    }

    fn on_verdict(&mut self, verdict: Verdict, program: &ExerciseProgram, props: &Props) {
        let is_comparing_solution = self.own_program.is_some();
        if let Some(failure) = &verdict.failed {
            self.open_failing_run(failure, props);
        } else {
            self.leave_replay_speed(&props.session);
            if !is_comparing_solution {
                student::update(&props.session, RecordUpdate::PassedExercise(program.clone()));
                self.load_passed_exercises(props);
            }
        }

        self.running_tests = None;
        self.verdict = Some(verdict);
    }

    fn open_failing_run(&mut self, failure: &ExerciseFailure, props: &Props) {
        let Some(run) = failure.trial() else { return };
        self.replay_speed = Some(run.speed);

        // The session reports the outcome once the run has opened.
        let _ = props.session.apply(Input::open(run));
    }

    /// Goes back to the usual speed, unless the student has chosen one since the last failure.
    fn leave_replay_speed(&mut self, session: &Session) {
        let speed = session.playground().speed();
        if self.replay_speed.take() == Some(speed) {
            restore_usual_speed(session);
        }
    }

    fn show_epilogue(&mut self, program: &ExerciseProgram, props: &Props) {
        self.has_seen_epilogue = true;
        if let Some(failure) = program.epilogue() {
            self.open_failing_run(&failure, props);
        }
        focus::set_when_rendered(".workbench-report");
    }

    fn show_hint(&mut self, props: &Props) {
        self.hints_taken = self.exercise.hints.len().min(self.hints_taken + 1);
        let help = Help { hints: self.hints_taken, ..Help::default() };
        student::update(&props.session, RecordUpdate::TookHelp(self.exercise.slug(), help));
        dom::scroll_to_after_render(".workbench-task .hints p:last-child");
    }

    /// Returns the solution. Viewing it is recorded as help, unless the student has already passed
    /// and is only comparing it with their own program.
    fn reveal_solution(&mut self, text: &str, props: &Props) -> String {
        let solution = self.exercise.solution();
        self.is_confirming_solution = false;
        if self.is_passed() {
            self.own_program = (text != solution).then(|| text.to_string());
        } else {
            let help = Help { has_watched: true, ..Help::default() };
            student::update(&props.session, RecordUpdate::TookHelp(self.exercise.slug(), help));
            self.keep_version(text);
        }

        focus::set_when_rendered("#run-tests");
        solution
    }

    /// Returns the starter code, or the student's program if they're undoing a reset.
    fn toggle_reset(&mut self, text: &str) -> String {
        if let Some(program) = self.before_reset.take() {
            self.versions.forget(&program);
            return program;
        }

        let program = self.own_program.take().unwrap_or_else(|| text.to_string());
        self.keep_version(&program);
        self.before_reset = Some(program);
        self.exercise.start()
    }

    /// Sets a program aside before it's replaced, if the student wrote any of it.
    fn keep_version(&self, program: &str) {
        if program != self.exercise.start() && program != self.exercise.solution() {
            self.versions.keep(program);
        }
    }

    /// Sets the student's program aside, and returns the version that another tab saved.
    fn switch_version(&mut self, text: &str) -> Option<String> {
        let current = self.own_program.as_deref().unwrap_or(text);
        let other = self.versions.switch(current.to_string())?;
        self.own_program = None;
        Some(other)
    }

    /// Offers the student's own program for submission, even if the editor shows the solution. If
    /// only an earlier version has passed, that one is offered instead.
    fn hand_in(&self, in_editor: ExerciseProgram, props: &Props) {
        let source = self.own_program.as_deref().map_or(in_editor.source, Source::new);
        let program = ExerciseProgram { exercise: self.exercise, source };
        student::update(&props.session, RecordUpdate::SubmittedProgram(program));
        props.session.send(GuideRequest::SubmitHomework);
    }

    fn load_passed_exercises(&mut self, props: &Props) {
        let record = student::record(&props.session);
        let results = &record.progress.challenges;
        self.passed_exercises =
            results.keys().filter_map(Exercise::of).map(|exercise| exercise.number).collect();
    }

    fn is_passed(&self) -> bool {
        self.passed_exercises.contains(&self.exercise.number)
    }

    /// This isn't cached, because the student can open another assignment at any time.
    fn is_solution_locked(&self) -> bool {
        is_solution_locked(&self.exercise.slug(), self.is_passed())
    }

    /// Adds the time since the last activity to the student's total, until they've passed.
    fn track_working_time(&mut self, props: &Props) {
        if let Some(seconds) = self.stopwatch.look(clock::now_ms())
            && !self.is_passed()
        {
            let slug = self.exercise.slug();
            student::update(&props.session, RecordUpdate::SpentSeconds(slug, seconds));
        }
    }

    /// Saves the student's own program. Returns whether the browser stored it.
    fn save(&mut self, editor_text: &str, props: &Props) -> bool {
        let exercise = self.exercise;
        let record = student::record(&props.session);

        // Hints that were taken in another tab count too.
        let hints = self.hints_taken.max(record.help(&exercise.slug()).hints);
        self.hints_taken = hints.min(exercise.hints.len());

        let program = self.own_program.as_deref().unwrap_or(editor_text);
        let stored = record.program(exercise).map(String::from);
        let is_saved = self.versions.save(stored, program, || {
            student::update(&props.session, RecordUpdate::EditedProgram(exercise, program.into()))
        });

        // A record that the storage rejected stays in memory, where this is now the latest version.
        if !is_saved && student::record(&props.session).program(exercise) == Some(program) {
            self.versions.rebase(program.to_string());
        }
        is_saved
    }
}

/// Keeps the other versions of an exercise's program in the student's record.
struct OtherVersions {
    session: Session,
    exercise: &'static Exercise,
}

impl VersionList for OtherVersions {
    fn read(&self) -> Vec<String> {
        student::record(&self.session).other_versions(self.exercise).to_vec()
    }

    fn write(&self, list: &[String]) -> bool {
        student::update(&self.session, RecordUpdate::KeptVersions(self.exercise, list.to_vec()))
    }
}

/// Sets the speed that the app starts with.
pub(super) fn restore_usual_speed(session: &Session) {
    let unused_seed = || 0;
    let speed_in_url = StartOptions::asked_for(&session.state().startup.query, unused_seed).speed;
    session.send(Input::Speed(speed_in_url.unwrap_or_else(preferred_speed)));
}
