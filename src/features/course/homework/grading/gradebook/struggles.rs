//! The tasks and ideas that the class most often got wrong.

use kvorum_determinism::text::counts::counted;
use kvorum_grading::{CommonMisconception, Gradebook, HardTask};
use yew::{Html, html};

use super::{Class, item_button};
use crate::ui::widgets::text::marked_text::formatted_text;

/// Each list is short enough to go over at the start of the next lecture.
const MAX_ITEMS: usize = 3;

pub(super) fn hard_tasks(class: &Class, gradebook: &Gradebook) -> Html {
    let hardest = gradebook.hard_tasks.iter().take(MAX_ITEMS);
    let cards = hardest.map(|task| hard_task_card(class, gradebook, task));
    card_list("Where students struggled", cards.collect())
}

pub(super) fn misconceptions(class: &Class, gradebook: &Gradebook) -> Html {
    let most_common = gradebook.misconceptions.iter().take(MAX_ITEMS);
    let cards = most_common.map(|common| misconception_card(class, common));
    card_list("Common misconceptions", cards.collect())
}

fn card_list(title: &'static str, cards: Vec<Html>) -> Html {
    html! {
        if !cards.is_empty() {
            <div class="group">
                <h3>{ title }</h3>
                <ol role="list" class="gradebook-cards" aria-label={title}>{ for cards }</ol>
            </div>
        }
    }
}

/// Describes how the class did on a task, and offers an example of the most common mistake or, if
/// there is none, of a solution.
fn hard_task_card(class: &Class, gradebook: &Gradebook, hard_task: &HardTask) -> Html {
    let title = &gradebook.tasks[hard_task.task].title;
    let label = if hard_task.mistake.is_some() { "Show this mistake" } else { "Show a solution" };
    let on_open = hard_task.example.and_then(|index| class.on_open(index));

    html! {
        <li key={hard_task.task} class="panel">
            <b>{ title }</b>
            <p>{ hard_task.words(gradebook.students.len()) }</p>
            if let (Some((_, count)), Some(example)) = (&hard_task.mistake, hard_task.example) {
                <p>
                    { format!("Most common mistake ({}): ", student_count(*count)) }
                    { formatted_text(&class.graded[example].reason()) }
                    { "." }
                </p>
            }
            { item_button(label, format!("{label}: {title}"), on_open) }
        </li>
    }
}

fn misconception_card(class: &Class, common: &CommonMisconception) -> Html {
    let belief = common.misconception.belief();
    let on_review = class.on_review(common.example_submission, common.example_problem);

    html! {
        <li key={common.misconception.id()} class="panel">
            <b>{ common.misconception.kind().title() }</b>
            <p>
                { format!("{} may be assuming that {belief}.", student_count(common.student_count)) }
            </p>
            { item_button("Show an example", format!("Show an example: {belief}"), on_review) }
        </li>
    }
}

fn student_count(count: usize) -> String {
    counted(count as u64, "student", "students")
}
