//! A lesson as a deck of slides: one HTML file that needs nothing else, and prints one slide on
//! each page. It has no notes. It is well-formed XML too.

use kvorum_course::{Feedback, Lesson, LessonStep, PlayedStep};

use super::sheet::marked;
use crate::drawing::html_file;
use crate::drawing::stage::stage_of_facts;
use crate::drawing::svg::escaped;

/// The size of each picture in pixels.
const SIZE: (f64, f64) = (1280.0, 600.0);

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

/// Moves by whole slides on the keys of a clicker. Without it, the deck still scrolls.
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
pub fn deck(lesson: &Lesson, feedback: &Feedback, played: &[PlayedStep]) -> String {
    let (title, count) = (escaped(&lesson.heading.title), lesson.steps.len());
    let slide = |content: &str, place: &str| {
        format!(
            "<section><div \
             class=\"slide\">{content}<footer><span>{title}</span><span>{place}</span></footer></div></section>\n"
        )
    };
    let mut slides = String::new();
    for (number, (step, played)) in (1..).zip(lesson.steps.iter().zip(played)) {
        let place = format!("Step {number} of {count}");
        slides.extend(contents(step, played).iter().map(|content| slide(content, &place)));
        let wrong = wrong_choices(step, feedback.of_step(number), played);
        slides.extend(wrong.map(|content| slide(&content, &place)));
    }
    if !lesson.heading.after.is_empty() {
        let items = lesson
            .heading
            .after
            .iter()
            .map(|text| format!("<li dir=\"auto\">{}</li>", marked(text)));
        slides +=
            &slide(&format!("<h1>What to remember</h1><ul>{}</ul>", items.collect::<String>()), "");
    }
    html_file(&title, STYLES, &format!("<main>\n{slides}</main><script>{SCRIPT}</script>"))
}

/// The content of each slide of a step.
fn contents(step: &LessonStep, played: &PlayedStep) -> Vec<String> {
    let caption = format!("<p class=\"caption\" dir=\"auto\">{}</p>", marked(&step.sentence));
    let after = stage_of_facts(&played.view, &played.facts, SIZE, "The cluster after this step");
    let Some((choices, (view, facts))) = step.choices.as_ref().zip(played.asked.as_ref()) else {
        return vec![after + &caption];
    };
    let list = |right: Option<usize>| {
        let items = choices.iter().enumerate().map(|(place, choice)| {
            if right == Some(place) {
                format!("<li class=\"right\" dir=\"auto\">{} ✓</li>", marked(&choice.label))
            } else {
                format!("<li dir=\"auto\">{}</li>", marked(&choice.label))
            }
        });
        format!("<ol>{}</ol>", items.collect::<String>())
    };
    let before = stage_of_facts(view, facts, SIZE, "The cluster before this step");
    let because = step
        .because
        .iter()
        .map(|text| format!("<p dir=\"auto\">{}</p>", marked(text)))
        .collect::<String>();
    vec![before + &caption + &list(None), after + &caption + &list(played.right) + &because]
}

/// The content of the slide that explains a question's wrong choices, if any of them has feedback.
fn wrong_choices(
    step: &LessonStep,
    feedback: &[Option<String>],
    played: &PlayedStep,
) -> Option<String> {
    let choices = step.choices.iter().flatten().zip(feedback).enumerate();
    let items: String = choices
        .filter(|(place, _)| Some(*place) != played.right)
        .filter_map(|(_, (choice, text))| {
            let (label, text) = (marked(&choice.label), marked(text.as_ref()?));
            Some(format!("<li dir=\"auto\"><b>{label}</b><br/>{text}</li>"))
        })
        .collect();
    let question = marked(&step.sentence);
    (!items.is_empty())
        .then(|| format!("<h1>Common mistakes</h1><p dir=\"auto\">{question}</p><ul>{items}</ul>"))
}
