//! Shows a teacher the mistakes in a lesson.

use kvorum_course::LessonMistakes;
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use crate::model::notice::Notice;
use crate::ui::widgets::text::marked_text::formatted_text;

fn sentences(mistakes: &LessonMistakes) -> impl Iterator<Item = String> {
    mistakes.0.iter().map(|mistake| sentence(&mistake.to_string()))
}

/// Renders the mistakes as a list, for a dialog.
pub(crate) fn mistake_list(mistakes: &LessonMistakes) -> Html {
    let items = sentences(mistakes).map(|text| html! { <li>{ formatted_text(&text) }</li> });
    html! { <ul class="lesson-mistakes">{ for items }</ul> }
}

/// Creates a notice with one line for each mistake in a file.
pub(crate) fn mistakes_notice(mistakes: &LessonMistakes) -> Notice {
    let count = counted(mistakes.0.len() as u64, "mistake", "mistakes");
    let text = sentences(mistakes).collect::<Vec<_>>().join("\n");
    Notice::problem(text).with_title(format!("This file has {count}"))
}
