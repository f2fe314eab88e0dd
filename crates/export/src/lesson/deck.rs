//! Exports a lesson as a slide deck, without the teacher's notes. The deck is a standalone HTML
//! file that prints one slide per page. It's also well-formed XML.

use kvorum_course::{Lesson, LessonStep, PlayedStep};
use kvorum_render::format::markup::escaped;

use super::{paragraphs, sentence_html};
use crate::cluster_view::cluster_view;
use crate::html_file;

/// The size of each picture in pixels.
const PICTURE_SIZE: (f64, f64) = (1280.0, 600.0);

/// The font size follows the slide's width, so that a screen and a page look the same.
const STYLES: &str = "
html { scroll-snap-type: y mandatory; }
body { margin: 0; font-family: system-ui, sans-serif; color: black; background: white; }
section { container-type: size; height: 100vh; scroll-snap-align: start; overflow: hidden; break-after: page; }
section:last-of-type { break-after: auto; }
.slide { box-sizing: border-box; display: flex; flex-direction: column; gap: 0.5em; height: 100%; padding: 0.8em 1.2em 0.5em; font-size: min(2.2cqw, 3.9cqh); line-height: 1.3; overflow-wrap: anywhere; }
svg { flex: 1 1 0; width: 100%; min-height: 0; }
h1, p, ol, ul { margin: 0; }
h1 { font-size: 1.4em; }
ul { flex: 1; }
li { margin-block: 0.3em; }
ol { display: flex; flex-wrap: wrap; gap: 0 2.5em; }
.caption { font-weight: 700; }
.right { color: #0a6b2d; font-weight: 700; }
footer { display: flex; justify-content: space-between; gap: 2em; font-size: 0.55em; color: #555; }
@page { size: 320mm 180mm; margin: 0; }
@media print { section { height: 180mm; } body { print-color-adjust: exact; -webkit-print-color-adjust: exact; } }
";

/// Lets a presentation remote move one slide at a time. The deck still scrolls without this script.
const SCRIPT: &str = "
addEventListener('keydown', event => {
  const by = { PageDown: 1, ArrowRight: 1, ArrowDown: 1, ' ': 1, Enter: 1, PageUp: -1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
  if (!by || event.altKey || event.metaKey) return;
  event.preventDefault();
  document.querySelectorAll('section')[Math.round(scrollY / innerHeight) + by]?.scrollIntoView();
});
";

/// Renders the deck. A question has two slides, the second with its answer. If its wrong choices
/// have feedback, a third slide explains them.
pub fn deck(lesson: &Lesson, played: &[PlayedStep]) -> String {
    let title = escaped(&lesson.heading.title);
    let slide = |content: &str, progress: &str| {
        format!(
            "<section><div \
             class=\"slide\">{content}<footer><span>{title}</span><span>{progress}</span></footer></div></section>\n"
        )
    };

    let mut slides = String::new();
    for (number, (step, played)) in (1..).zip(lesson.steps.iter().zip(played)) {
        let progress = format!("Step {number} of {}", lesson.steps.len());
        for content in step_slides(step, played) {
            slides += &slide(&content, &progress);
        }
        if let Some(content) = mistakes_slide(step, played) {
            slides += &slide(&content, &progress);
        }
    }

    let takeaways = &lesson.heading.after;
    if !takeaways.is_empty() {
        let items: String = takeaways
            .iter()
            .map(|text| format!("<li dir=\"auto\">{}</li>", sentence_html(text)))
            .collect();
        slides += &slide(&format!("<h1>What to remember</h1><ul>{items}</ul>"), "");
    }
    html_file(&title, STYLES, &format!("<main>\n{slides}</main><script>{SCRIPT}</script>"))
}

/// The content of a step's slides. A question gets one slide that asks it and one that answers it,
/// and any other step gets a single slide.
fn step_slides(step: &LessonStep, played: &PlayedStep) -> Vec<String> {
    let caption =
        format!("<p class=\"caption\" dir=\"auto\">{}</p>", sentence_html(&step.sentence));
    let after =
        cluster_view(&played.view, &played.facts, PICTURE_SIZE, "The cluster after this step");
    let Some((choices, (view, facts))) = step.choices.as_ref().zip(played.question_view.as_ref())
    else {
        return vec![after + &caption];
    };

    let choice_list = |right: Option<usize>| {
        let items = choices.iter().enumerate().map(|(index, choice)| {
            if right == Some(index) {
                format!("<li class=\"right\" dir=\"auto\">{} ✓</li>", sentence_html(&choice.label))
            } else {
                format!("<li dir=\"auto\">{}</li>", sentence_html(&choice.label))
            }
        });
        format!("<ol>{}</ol>", items.collect::<String>())
    };
    let before = cluster_view(view, facts, PICTURE_SIZE, "The cluster before this step");
    let explanation = paragraphs(&step.because);

    let question_slide = before + &caption + &choice_list(None);
    let answer_slide = after + &caption + &choice_list(played.right_choice) + &explanation;
    vec![question_slide, answer_slide]
}

/// The content of the slide that explains a question's wrong choices, if any of them has feedback.
fn mistakes_slide(step: &LessonStep, played: &PlayedStep) -> Option<String> {
    let choices = step.choices.iter().flatten().enumerate();
    let items: String = choices
        .filter(|(index, _)| Some(*index) != played.right_choice)
        .filter_map(|(_, choice)| {
            let text = sentence_html(choice.feedback.as_ref()?);
            let label = sentence_html(&choice.label);
            Some(format!("<li dir=\"auto\"><b>{label}</b><br/>{text}</li>"))
        })
        .collect();
    if items.is_empty() {
        return None;
    }

    let question = sentence_html(&step.sentence);
    Some(format!("<h1>Common mistakes</h1><p dir=\"auto\">{question}</p><ul>{items}</ul>"))
}
