//! Renders an exercise around the editor: its task above, its buttons and its verdict below.

use kvorum_course::{Clue, EXERCISES, Exercise, ExerciseFailure, TRIALS_PER_EXERCISE};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::check::WrongStep;
use yew::{Callback, Event, Html, html};

use crate::browser::download::download;
use crate::features::code::exercise::{ExerciseMessage, ExerciseState};
use crate::features::code::report::{ExerciseVerdictView, line_button};
use crate::features::course::homework::student::assignment::NextPart;
use crate::features::course::homework::terms_of;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;
use crate::ui::widgets::text::marked_text::text_with_marks;

impl ExerciseState {
    /// The exercise selector, and the buttons to leave, reset and save.
    pub(in crate::features::code) fn bar(
        &self,
        text: &str,
        on_step: &Callback<ExerciseMessage>,
        on_ask: &Callback<GuideRequest>,
    ) -> Html {
        let exercise = self.exercise;
        let option = |other: &Exercise| {
            let mark = if self.passed.contains(&other.number) { " ✓" } else { "" };
            // A browser ignores `selected` on an option that the user has touched, so a chosen one
            // is a new element.
            let selected = other == exercise;
            html! {
                <option key={format!("{} {selected}", other.id)} {selected}>
                    { other.heading() + mark }
                </option>
            }
        };
        let onchange = on_ask.reform(move |event: Event| {
            GuideRequest::Build(EXERCISES.get(selected_index(event)).unwrap_or(exercise).id)
        });
        let (saved, is_reset) = (text.to_string(), self.before_reset.is_some());
        html! {
            <div class="row workbench-bar">
                <h2 class="hidden">{ "Build it" }</h2>
                <select class="compact workbench-stages" aria-label="Exercise" {onchange}>
                    { for EXERCISES.iter().map(option) }
                </select>
                <button
                    type="button"
                    class="button text compact"
                    disabled={!is_reset && text == exercise.start()}
                    onclick={on_step.reform(|_| ExerciseMessage::Reset)}
                    title={(!is_reset).then_some("Restore the starter code")}
                >
                    { if is_reset { "Undo reset" } else { "Reset" } }
                </button>
                <button
                    type="button"
                    class="button text compact"
                    onclick={move |_| download(&format!("{}.js", exercise.id), saved.as_str())}
                    title="Save the program as a file"
                >
                    { "Save" }
                </button>
                <button
                    type="button"
                    class="button text compact"
                    onclick={on_ask.reform(|_| GuideRequest::StopBuilding)}
                    title="Your program is saved in this browser"
                >
                    { "Exit" }
                </button>
            </div>
        }
    }

    /// The task: the problem, the test, links to the gaps, and the hints taken so far.
    pub(in crate::features::code) fn task(&self, text: &str, on_line: &Callback<u32>) -> Html {
        let Exercise { missing, storms, difficulty, minutes, hints, .. } = self.exercise;
        let gaps = gaps(text).enumerate().map(|(index, line)| {
            html! { <>{ if index == 0 { " " } else { ", " } }{ line_button(line, on_line) }</> }
        });
        let gaps: Vec<Html> = gaps.collect();
        let hint = |hint: &&str| {
            html! { <p class="message-box"><b>{ "Hint: " }</b>{ text_with_marks(hint) }</p> }
        };

        html! {
            <div class="workbench-task" tabindex="0" role="group" aria-label="Task">
                <h2>{ self.exercise.heading() }</h2>
                <p class="workbench-goal">{ task_heading(missing, self.is_passed()) }</p>
                <p class="quiet">{ "Test scenario: " }{ *storms }</p>
                <p>
                    <span class="quiet">{ format!("{difficulty}, about {minutes} min") }</span>
                    <span class="workbench-gaps" hidden={gaps.is_empty() || self.is_passed()}>
                        <span>{ " · " }</span>
                        { "Write your code at" }
                        { for gaps.iter().cloned() }
                    </span>
                </p>
                <div class="hints" role="status">{ for hints[..self.hints].iter().map(hint) }</div>
            </div>
        }
    }

    fn confirmation(&self, on_step: &Callback<ExerciseMessage>) -> Html {
        let on_show = on_step.reform(|_| ExerciseMessage::Solution);
        let on_cancel = on_step.reform(|_| ExerciseMessage::Confirm(false));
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

    pub(in crate::features::code) fn buttons(
        &self,
        is_valid: bool,
        on_step: &Callback<ExerciseMessage>,
    ) -> Html {
        let on = |step: fn() -> ExerciseMessage| on_step.reform(move |_| step());
        if self.is_confirming {
            return self.confirmation(on_step);
        }
        let left = self.exercise.hints.len() - self.hints;
        let is_locked = self.is_locked();
        let (solution, step): (_, fn() -> ExerciseMessage) = match self.own {
            Some(_) => ("My program", || ExerciseMessage::Own),
            None => (if is_locked { "Solution locked" } else { "Solution…" }, || {
                ExerciseMessage::Confirm(true)
            }),
        };
        let played =
            self.test.as_ref().map(|(_, trials)| format!("{trials} of {TRIALS_PER_EXERCISE}…"));
        let test_label = if played.is_some() {
            "Stop".to_string()
        } else {
            format!("Run {TRIALS_PER_EXERCISE} tests")
        };
        let hint_label =
            if left == 0 { "No more hints".to_string() } else { format!("Hint ({left} left)") };
        // After a pass, the report has the button for the next step.
        let has_passed = self.verdict.as_ref().is_some_and(|verdict| verdict.failed.is_none());

        html! {
            <div key="buttons" class="row workbench-search">
                <button
                    type="button"
                    id="run-tests"
                    class={if has_passed { "button compact" } else { "button compact primary" }}
                    disabled={!is_valid}
                    onclick={on(|| ExerciseMessage::Test)}
                >
                    { test_label }
                </button>
                <button
                    type="button"
                    class="button compact"
                    aria-disabled={(left == 0).then_some("true")}
                    onclick={on(|| ExerciseMessage::Hint)}
                >
                    { hint_label }
                </button>
                <button
                    type="button"
                    class="button compact"
                    id="stage-solution"
                    disabled={is_locked}
                    onclick={on(step)}
                >
                    { solution }
                </button>
                <button
                    type="button"
                    class="button compact"
                    aria-haspopup="dialog"
                    onclick={on(|| ExerciseMessage::HandIn)}
                >
                    { "Hand in…" }
                </button>
                <span class="quiet" role="status" aria-busy={played.is_some().to_string()}>
                    { played.clone() }
                </span>
            </div>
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

    /// The verdict on the program in the editor, if it was tested. `wrong` is the first wrong step
    /// of the shown run.
    pub(in crate::features::code) fn verdict_view(
        &self,
        wrong: Option<&WrongStep>,
        on_step: &Callback<ExerciseMessage>,
        session: &Session,
    ) -> Option<ExerciseVerdictView> {
        let verdict = self.verdict.as_ref()?;
        if let Some(failed) = &verdict.failed {
            let title = match verdict.storms {
                0 => "Failed: no tests passed".to_string(),
                trials => format!("Failed: only {trials} of {TRIALS_PER_EXERCISE} tests passed"),
            };
            return Some(ExerciseVerdictView {
                is_fault: true,
                title,
                body: Self::failure(failed, wrong),
                shows_trial: failed.link.is_some(),
            });
        }
        let passed = format!("✓ Passed all {TRIALS_PER_EXERCISE} tests");
        let (title, body) = match self.exercise.epilogue {
            Some(_) if !self.has_seen_loss => (
                passed,
                html! {
                    <>
                        <p>
                            { "Now either node can crash without losing a write. But what if both \
                               nodes stay up and the link between them fails?" }
                        </p>
                        <div class="row">
                            <button
                                type="button"
                                class="button primary"
                                onclick={on_step.reform(|_| ExerciseMessage::Epilogue)}
                            >
                                { "Cut the link" }
                            </button>
                        </div>
                    </>
                },
            ),
            Some(loss) => (
                "Passed, but a partition can still lose a write".to_string(),
                html! { <><p>{ text_with_marks(loss) }</p>{ self.onward(session) }</> },
            ),
            None => (passed, self.onward(session)),
        };
        Some(ExerciseVerdictView { is_fault: false, title, body, shows_trial: false })
    }

    /// The likely cause of the failed test.
    pub(in crate::features::code) fn clue(&self) -> Option<&Clue> {
        self.verdict.as_ref()?.failed.as_ref()?.clue.as_ref()
    }

    fn failure(failed: &ExerciseFailure, wrong: Option<&WrongStep>) -> Html {
        let repeats_wrong_step = wrong.is_some_and(|step| failed.describes(step));
        let reason = text_with_marks(&sentence(&failed.why));
        html! { <p hidden={repeats_wrong_step}><b>{ reason }</b></p> }
    }

    /// The takeaway, and a button to the next task.
    fn onward(&self, session: &Session) -> Html {
        let id = self.exercise.slug();
        let on_ask: Callback<GuideRequest> = session.sender();

        html! {
            <>
                <p><b>{ "Remember: " }</b>{ self.exercise.remember }</p>
                <div class="row">
                    if terms_of(&id).is_assigned {
                        <NextPart after={id} session={session.clone()} {on_ask} />
                    } else if let Some(next) = self.exercise.next() {
                        <button
                            type="button"
                            class="button primary"
                            onclick={on_ask.reform(move |_| GuideRequest::Build(next.id))}
                        >
                            { format!("Next: {}", next.title) }
                        </button>
                    }
                </div>
            </>
        }
    }
}

/// The first line below each comment that begins with `TODO`.
fn gaps(text: &str) -> impl Iterator<Item = u32> {
    let mut is_in_gap = false;
    (1..).zip(text.lines().map(str::trim_start)).filter_map(move |(number, line)| {
        let goes_on = line.starts_with("// TODO") || (is_in_gap && line.starts_with("//"));
        (std::mem::replace(&mut is_in_gap, goes_on) && !goes_on).then_some(number)
    })
}

/// The exercise's problem. Once it is solved, the text must not read as a description of the
/// solution.
fn task_heading(missing: &str, is_passed: bool) -> String {
    let label = if is_passed { "✓ Solved. The problem was" } else { "The problem" };
    format!("{label}: {missing}")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_gap_is_below_its_comment() {
        let text = "// Fill in each TODO.\na();\n  // TODO: b\n  // c\n\n// d\ne();\n// TODO\nf();";
        assert_eq!(super::gaps(text).collect::<Vec<_>>(), [5, 9]);
    }

    #[test]
    fn a_solved_problem_is_in_the_past() {
        assert_eq!(super::task_heading("No answer.", false), "The problem: No answer.");
        assert_eq!(
            super::task_heading("No answer.", true),
            "✓ Solved. The problem was: No answer."
        );
    }
}
