//! A node that a lesson's sentence names either acts in that step or is highlighted by its `#show`.

use kvorum_course::{Entry, Lesson, step_subjects};
use kvorum_playground::view::Subject;

use super::{begin, finish};

/// The nodes that a sentence names outside of commands.
fn named(sentence: &str) -> Vec<String> {
    let plain = sentence.split('`').step_by(2);
    let words = plain.flat_map(|part| part.split(|letter: char| !letter.is_alphanumeric()));
    let is_name =
        |word: &&str| word.strip_prefix('n').is_some_and(|number| number.parse::<u32>().is_ok());
    words.filter(is_name).map(str::to_string).collect()
}

fn is_shown(subject: &Subject, node: &str) -> bool {
    let of_entries = subject.entries.iter().filter_map(|range| range.node);
    let of_message = subject.message.iter().flat_map(|filter| [filter.from, filter.to]).flatten();
    let mut shown = subject.nodes.iter().copied().chain(of_entries).chain(of_message);
    shown.any(|id| id.to_string() == node)
}

pub fn a_named_node_acts_in_its_step_or_is_highlighted(lessons: &[Entry]) {
    let mut wrong = String::new();
    for entry in lessons {
        let lesson = Lesson::parse(entry.text).unwrap();
        let (mut player, mut playground) = begin(entry.text, 1_000);
        let mut first = 0;
        for (step, subject) in lesson.steps.iter().zip(step_subjects(&lesson, Some(entry.text))) {
            finish(&mut player, &mut playground);
            let told: Vec<String> = playground.sentences(first).map(|it| it.text).collect();
            first = playground.sentences(0).last().map_or(0, |it| it.id + 1);
            let done = format!("{:?}", step.inputs);
            for node in named(&step.sentence) {
                let has_word = |text: &String| named(text).contains(&node);
                let is_acted_on = done.contains(&format!("NodeId({})", &node[1..]));
                if !told.iter().any(has_word) && !is_acted_on && !is_shown(&subject, &node) {
                    wrong += &format!("\n{}: {node} in “{}”", entry.id, step.sentence);
                }
            }
            player.next(&mut playground);
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}
