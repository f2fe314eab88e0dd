//! The tasks and ideas that the class most often got wrong.

use kvorum_course::{CommonMisconception, Gradebook, HardTask, Overview};
use kvorum_determinism::text::counts::counted;
use yew::{Html, html};

use super::{Class, item_button};
use crate::ui::widgets::text::marked_text::text_with_marks;

/// Each list is short enough to go over at the start of the next lecture.
const MAX_ITEMS: usize = 3;

pub(super) fn hard_tasks(class: &Class, Gradebook { overview, .. }: &Gradebook) -> Html {
    let hardest = overview.hurdles.iter().take(MAX_ITEMS);
    let cards = hardest.map(|task| hard_task_card(class, overview, task));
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

fn hard_task_card(class: &Class, overview: &Overview, task: &HardTask) -> Html {
    let title = &overview.tasks[task.task].title;
    let label = if task.mistake.is_some() { "Show this mistake" } else { "Show a solution" };
    let on_open = task.example.and_then(|index| class.on_open(index));

    html! {
        <li key={task.task} class="panel">
            <b>{ title }</b>
            <p>{ task.words(overview.students.len()) }</p>
            if let (Some((_, count)), Some(example)) = (&task.mistake, task.example) {
                <p>
                    { format!("Most common mistake ({}): ", students(*count)) }
                    { text_with_marks(&class.graded[example].reason()) }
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
            <p>{ format!("{} may be assuming that {belief}.", students(common.students)) }</p>
            { item_button("Show an example", format!("Show an example: {belief}"), on_review) }
        </li>
    }
}

fn students(count: usize) -> String {
    counted(count as u64, "student", "students")
}
