//! Renders an exercise: its task, the toolbar and buttons around the editor, and the test result.

use kvorum_course::{Clue, EXERCISES, Exercise, ExerciseFailure, TRIALS_PER_EXERCISE};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::check::WrongStep;
use yew::{Callback, Event, Html, MouseEvent, html};

use crate::browser::download::download;
use crate::features::code::controls::{line_button, select_option, toolbar_button};
use crate::features::code::exercise::{ExerciseMessage, ExerciseState};
use crate::features::code::report::VerdictView;
use crate::features::course::homework::assignment_terms;
use crate::features::course::homework::student::assignment::NextPartButton;
use crate::features::shared::student::student_label;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;
use crate::ui::widgets::text::marked_text::formatted_text;

impl ExerciseState {
    pub(in crate::features::code) fn toolbar(
        &self,
        text: &str,
        send: &Callback<ExerciseMessage>,
        on_request: &Callback<GuideRequest>,
    ) -> Html {
        let exercise = self.exercise;
        let can_undo_reset = self.before_reset.is_some();

        let program = text.to_string();
        let on_save = Callback::from(move |_: MouseEvent| {
            download(&format!("{}.js", exercise.id), program.as_str());
        });
        let on_reset = send.reform(|_| ExerciseMessage::ToggleReset);
        let on_exit = on_request.reform(|_| GuideRequest::StopBuilding);

        html! {
            <div class="row workbench-bar">
                <h2 class="hidden">{ "Build it" }</h2>
                { self.exercise_select(on_request) }
                <button
                    type="button"
                    class="button text compact"
                    disabled={!can_undo_reset && text == exercise.start()}
                    onclick={on_reset}
                    title={(!can_undo_reset).then_some("Restore the starter code")}
                >
                    { if can_undo_reset { "Undo reset" } else { "Reset" } }
                </button>
                { toolbar_button("Save", "Save the program as a file", on_save) }
                { toolbar_button("Exit", "Your program is saved in this browser", on_exit) }
            </div>
        }
    }

    fn exercise_select(&self, on_request: &Callback<GuideRequest>) -> Html {
        let current = self.exercise;
        let option = |exercise: &Exercise| {
            let check = if self.passed_exercises.contains(&exercise.number) { " ✓" } else { "" };
            select_option(exercise.id, &(exercise.heading() + check), exercise == current)
        };
        let onchange = on_request.reform(move |event: Event| {
            GuideRequest::Build(EXERCISES.get(selected_index(event)).unwrap_or(current).id)
        });

        html! {
            <select class="compact workbench-stages" aria-label="Exercise" {onchange}>
                { for EXERCISES.iter().map(option) }
            </select>
        }
    }

    /// Shows the problem, the test scenario, links to the gaps in `text`, and the hints taken.
    pub(in crate::features::code) fn task(
        &self,
        text: &str,
        student: Option<&str>,
        on_go_to_line: &Callback<u32>,
    ) -> Html {
        let Exercise {
            missing, scenario_description: scenario, difficulty, minutes, hints, ..
        } = self.exercise;
        let hints_taken = &hints[..self.hints_taken];

        let gap_link = |(index, line): (usize, u32)| {
            let separator = if index == 0 { " " } else { ", " };
            html! { <>{ separator }{ line_button(line, on_go_to_line) }</> }
        };
        let gap_links: Vec<Html> = gap_lines(text).enumerate().map(gap_link).collect();
        let hint_box = |hint: &&str| {
            html! { <p class="message-box"><b>{ "Hint: " }</b>{ formatted_text(hint) }</p> }
        };

        html! {
            <div class="workbench-task" tabindex="0" role="group" aria-label="Task">
                <h2>{ self.exercise.heading() }</h2>
                <p class="workbench-goal">{ task_heading(missing, self.is_passed()) }</p>
                <p class="quiet">{ "Test scenario: " }{ *scenario }</p>
                <p>
                    <span class="quiet">{ format!("{difficulty}, about {minutes} min") }</span>
                    { student_label(student) }
                    <span class="workbench-gaps" hidden={gap_links.is_empty() || self.is_passed()}>
                        <span>{ " · " }</span>
                        { "Write your code at" }
                        { for gap_links.iter().cloned() }
                    </span>
                </p>
                <div class="hints" role="status">{ for hints_taken.iter().map(hint_box) }</div>
            </div>
        }
    }

    fn solution_confirmation(&self, send: &Callback<ExerciseMessage>) -> Html {
        let on_show = send.reform(|_| ExerciseMessage::ShowSolution);
        let on_cancel = send.reform(|_| ExerciseMessage::ConfirmSolution(false));
        let question = if self.is_passed() {
            "View the solution for comparison? You won't lose your own program."
        } else {
            "Replace your program with the solution? Your submission will show that you viewed it."
        };

        html! {
            <div
                key="doubt"
                class="row workbench-search"
                role="group"
                aria-label="Show the solution?"
            >
                <p>{ question }</p>
                <button
                    type="button"
                    class="button compact"
                    id="stage-solution"
                    onclick={on_cancel}
                >
                    { "No, keep trying" }
                </button>
                <button type="button" class="button compact primary end" onclick={on_show}>
                    { "Show it" }
                </button>
            </div>
        }
    }

    /// The row below the editor. The tests can only be run if the program `is_valid`.
    pub(in crate::features::code) fn buttons(
        &self,
        is_valid: bool,
        send: &Callback<ExerciseMessage>,
    ) -> Html {
        if self.is_confirming_solution {
            return self.solution_confirmation(send);
        }

        let is_testing = self.running_tests.is_some();
        let progress = self
            .running_tests
            .as_ref()
            .map(|tests| format!("{} of {TRIALS_PER_EXERCISE}…", tests.finished));
        let on_hand_in = send.reform(|_| ExerciseMessage::HandIn);

        html! {
            <div key="buttons" class="row workbench-search">
                { self.test_button(is_valid, send) }
                { self.hint_button(send) }
                { self.solution_button(send) }
                <button
                    type="button"
                    class="button compact"
                    aria-haspopup="dialog"
                    onclick={on_hand_in}
                >
                    { "Hand in…" }
                </button>
                <span class="quiet" role="status" aria-busy={is_testing.to_string()}>
                    { progress }
                </span>
            </div>
        }
    }

    fn test_button(&self, is_valid: bool, send: &Callback<ExerciseMessage>) -> Html {
        let label = if self.running_tests.is_some() {
            "Stop".to_string()
        } else {
            format!("Run {TRIALS_PER_EXERCISE} tests")
        };

        // After a pass, the primary button is the one in the report that leads to the next step.
        let has_passed = self.verdict.as_ref().is_some_and(|verdict| verdict.failed.is_none());
        let class = if has_passed { "button compact" } else { "button compact primary" };
        let onclick = send.reform(|_| ExerciseMessage::ToggleTests);

        html! {
            <button type="button" id="run-tests" {class} disabled={!is_valid} {onclick}>
                { label }
            </button>
        }
    }

    fn hint_button(&self, send: &Callback<ExerciseMessage>) -> Html {
        let hints_left = self.exercise.hints.len() - self.hints_taken;
        let label = match hints_left {
            0 => "No more hints".to_string(),
            _ => format!("Hint ({hints_left} left)"),
        };
        let onclick = send.reform(|_| ExerciseMessage::ShowHint);

        html! {
            <button
                type="button"
                class="button compact"
                aria-disabled={(hints_left == 0).then_some("true")}
                {onclick}
            >
                { label }
            </button>
        }
    }

    /// Offers the solution, or the way back while the student is comparing it with their program.
    fn solution_button(&self, send: &Callback<ExerciseMessage>) -> Html {
        let is_locked = self.is_solution_locked();
        let (label, onclick): (&str, Callback<MouseEvent>) = if self.own_program.is_some() {
            ("My program", send.reform(|_| ExerciseMessage::ShowOwnProgram))
        } else {
            let label = if is_locked { "Solution locked" } else { "Solution…" };
            (label, send.reform(|_| ExerciseMessage::ConfirmSolution(true)))
        };

        html! {
            <button
                type="button"
                class="button compact"
                id="stage-solution"
                disabled={is_locked}
                {onclick}
            >
                { label }
            </button>
        }
    }

    /// The report's text while nothing is wrong.
    pub(in crate::features::code) fn advice(&self) -> String {
        let next = if self.is_passed() {
            "You've passed this exercise."
        } else {
            "Fill in the gaps, and then test your program."
        };
        format!(
            "{next} Each test is a short run with random faults. Press Escape to leave the editor."
        )
    }

    /// Describes the test result, if the program in the editor has been tested.
    pub(in crate::features::code) fn verdict_view(
        &self,
        wrong_step: Option<&WrongStep>,
        send: &Callback<ExerciseMessage>,
        session: &Session,
    ) -> Option<VerdictView> {
        let verdict = self.verdict.as_ref()?;
        if let Some(failure) = &verdict.failed {
            return Some(failure_view(failure, verdict.trials, wrong_step));
        }

        let all_passed = format!("✓ Passed all {TRIALS_PER_EXERCISE} tests");
        let (title, body) = match self.exercise.epilogue {
            None => (all_passed, self.takeaway(session)),
            Some(_) if !self.has_seen_epilogue => (all_passed, epilogue_prompt(send)),
            Some(epilogue) => (
                "Passed, but a partition can still lose a write".to_string(),
                html! { <><p>{ formatted_text(epilogue) }</p>{ self.takeaway(session) }</> },
            ),
        };
        Some(VerdictView { is_failure: false, title, body, shows_failed_test: false })
    }

    /// The likely cause of the failed test.
    pub(in crate::features::code) fn clue(&self) -> Option<&Clue> {
        self.verdict.as_ref()?.failed.as_ref()?.clue.as_ref()
    }

    /// Shows what to remember, and leads on to the next exercise or part of the assignment.
    fn takeaway(&self, session: &Session) -> Html {
        let slug = self.exercise.slug();
        let on_request: Callback<GuideRequest> = session.sender();

        html! {
            <>
                <p><b>{ "Remember: " }</b>{ self.exercise.remember }</p>
                <div class="row">
                    if assignment_terms(&slug).is_assigned {
                        <NextPartButton
                            finished_part={slug}
                            session={session.clone()}
                            {on_request}
                        />
                    } else if let Some(next) = self.exercise.next() {
                        <button
                            type="button"
                            class="button primary"
                            onclick={on_request.reform(move |_| GuideRequest::Build(next.id))}
                        >
                            { format!("Next: {}", next.title) }
                        </button>
                    }
                </div>
            </>
        }
    }
}

fn failure_view(
    failure: &ExerciseFailure,
    tests_passed: u64,
    wrong_step: Option<&WrongStep>,
) -> VerdictView {
    let title = match tests_passed {
        0 => "Failed: no tests passed".to_string(),
        _ => format!("Failed: only {tests_passed} of {TRIALS_PER_EXERCISE} tests passed"),
    };

    // The report describes the wrong step too, so don't say the same thing twice.
    let repeats_wrong_step = wrong_step.is_some() && failure.is_wrong_step;
    let reason = formatted_text(&sentence(&failure.why));
    let body = html! { <p hidden={repeats_wrong_step}><b>{ reason }</b></p> };

    VerdictView { is_failure: true, title, body, shows_failed_test: failure.link.is_some() }
}

/// Invites a student who has passed to try the partition that even the solution doesn't survive.
fn epilogue_prompt(send: &Callback<ExerciseMessage>) -> Html {
    let onclick = send.reform(|_| ExerciseMessage::ShowEpilogue);
    html! {
        <>
            <p>
                { "Now either node can crash without losing a write. But what if both nodes stay \
                   up and the link between them fails?" }
            </p>
            <div class="row">
                <button type="button" class="button primary" {onclick}>{ "Cut the link" }</button>
            </div>
        </>
    }
}

/// The lines where the student should write code, which are the ones right below `TODO` comments.
fn gap_lines(text: &str) -> impl Iterator<Item = u32> {
    let mut is_in_todo = false;
    (1..).zip(text.lines().map(str::trim_start)).filter_map(move |(number, line)| {
        let was_in_todo = is_in_todo;
        is_in_todo = line.starts_with("// TODO") || (was_in_todo && line.starts_with("//"));
        (was_in_todo && !is_in_todo).then_some(number)
    })
}

/// States the exercise's problem. Once it's solved, the past tense keeps it from reading as a
/// description of the student's program.
fn task_heading(missing: &str, is_passed: bool) -> String {
    let label = if is_passed { "✓ Solved. The problem was" } else { "The problem" };
    format!("{label}: {missing}")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_gap_is_the_first_line_after_a_todo_comment() {
        let text = "// Fill in each TODO.\na();\n  // TODO: b\n  // c\n\n// d\ne();\n// TODO\nf();";

        // The comments that start with TODO are on lines 3 to 4 and on line 8.
        assert_eq!(super::gap_lines(text).collect::<Vec<_>>(), [5, 9]);
    }

    #[test]
    fn the_heading_of_a_solved_problem_uses_the_past_tense() {
        assert_eq!(super::task_heading("No answer.", false), "The problem: No answer.");
        assert_eq!(
            super::task_heading("No answer.", true),
            "✓ Solved. The problem was: No answer."
        );
    }
}
