//! Rewrites a lesson's sentences from "you" to "we", for a class that watches its host take the
//! lesson.

/// After these words, "you" is an object and becomes "us".
const WORDS_BEFORE_OBJECT: [&str; 4] = ["answers", "redirects", "tells", "to"];

/// `You write city = Rome` is `We write city = Rome`.
pub fn for_all(sentence: &str) -> String {
    let mut before = "";
    let words = sentence.split(' ').map(|word| {
        let end = word.find(|c: char| !c.is_alphabetic()).unwrap_or(word.len());
        let (bare, rest) = word.split_at(end);
        let rewritten = match bare {
            "You" => "We",
            "Your" => "Our",
            "your" => "our",
            // One node says this to another: "would you ...".
            "you" if before == "would" => "you",
            "you" if WORDS_BEFORE_OBJECT.contains(&before) => "us",
            "you" => "we",
            _ => bare,
        };
        before = bare;
        format!("{rewritten}{rest}")
    });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::for_all;
    use crate::{LESSONS, Lesson};

    #[test]
    fn a_class_is_told_what_is_done_for_all() {
        for (sentence, rewritten) in [
            ("You write city = Rome.", "We write city = Rome."),
            ("n1 answers you. Your write is safe.", "n1 answers us. Our write is safe."),
            ("It redirects you to n1, and you wait.", "It redirects us to n1, and we wait."),
            ("n4 asks: would you vote for me?", "n4 asks: would you vote for me?"),
        ] {
            assert_eq!(for_all(sentence), rewritten);
        }
        for entry in LESSONS {
            let steps = Lesson::parse(entry.text).unwrap().steps;
            for rewritten in steps.iter().map(|step| for_all(&step.sentence)) {
                let words = format!(" {rewritten}");
                for wrong in [" You ", " our you", " us write", " us ask", " to we", " us have"] {
                    assert!(!words.contains(wrong), "{rewritten}");
                }
            }
        }
    }
}
