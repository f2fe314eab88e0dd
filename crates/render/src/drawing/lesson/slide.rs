//! The stage with a lesson's caption below it, as a picture or a frame of a film.

use kvorum_course::{LessonStep, PlayedStep};
use kvorum_playground::view::{StageFacts, View};

use crate::drawing::stage::stage_of_facts;
use crate::drawing::svg::{Svg, TextStyle};
use crate::format::columns::columns;

/// The size of a picture of a step, in pixels.
pub const SLIDE: (f64, f64) = (1280.0, 720.0);

const MARGIN: f64 = 20.0;
const LINE_HEIGHT: f64 = 1.3;

/// A caption gets the largest of these sizes at which it has no more lines than stated. Each number
/// divides the picture's width.
const SIZES: [(f64, usize); 3] = [(48.0, 2), (58.0, 4), (72.0, usize::MAX)];

/// The caption of a step that has played: its sentence, or its question with the right answer and
/// the reason.
pub fn caption_of(step: &LessonStep, played: &PlayedStep) -> String {
    let right = step.choices.as_ref().zip(played.right).and_then(|(all, right)| all.get(right));
    let right = right.map(|choice| format!("✓ {}.", choice.label.trim_end_matches('.')));
    let parts = [Some(&step.sentence), right.as_ref(), step.because.as_ref()];
    parts.into_iter().flatten().cloned().collect::<Vec<_>>().join(" ")
}

pub fn slide(
    view: &View,
    facts: &StageFacts,
    caption: &str,
    (width, height): (f64, f64),
) -> String {
    let caption = caption.replace('`', "");
    let fitted = SIZES.into_iter().find_map(|(part, max)| {
        let style = TextStyle::sans((width / part).round());
        let lines = wrapped(&caption, ((width - 2.0 * MARGIN) / style.letter()) as usize);
        (lines.len() <= max).then_some((style, lines))
    });
    let mut svg = Svg::new((width, height), &caption);
    let Some((style, lines)) = fitted else { return svg.finish() };
    let line_height = style.size * LINE_HEIGHT;
    // With room for two lines, most steps of a film have the same stage.
    let top = (height - MARGIN - line_height * lines.len().max(2) as f64).round();
    svg.picture(&stage_of_facts(view, facts, (width, top), ""), (0.0, 0.0));
    let ink = svg.colors.get("ink");
    for (number, line) in (1..).zip(&lines) {
        svg.text((MARGIN, top + line_height * f64::from(number)), style, ink, line);
    }
    svg.finish()
}

/// Breaks a text into lines of at most this many columns, at a space if a line has one.
fn wrapped(text: &str, max: usize) -> Vec<String> {
    let (mut lines, mut line) = (Vec::new(), String::new());
    for letter in text.chars() {
        line.push(letter);
        if columns(&line) > max {
            let end = line.rfind(' ').unwrap_or(line.len() - letter.len_utf8());
            let rest = line.split_off(end).trim_start().to_string();
            lines.push(std::mem::replace(&mut line, rest));
        }
    }
    lines.push(line);
    lines
}

#[cfg(test)]
mod tests {
    use super::wrapped;

    #[test]
    fn lines_break_at_spaces_and_between_wide_letters() {
        assert_eq!(wrapped("one two three", 7), ["one two", "three"]);
        assert_eq!(wrapped("五个节点没有", 8), ["五个节点", "没有"]);
    }
}
