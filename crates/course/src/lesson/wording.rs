//! Rewrites a lesson's sentences from "you" to "we", for a class that watches its host take the
//! lesson.

/// Prepositions and verbs that take "you" as their object.
const WORDS_BEFORE_OBJECT: &str = "about at behind by for from of on to with without \
    answer answers ask asks cost costs give gives gave help helps let lets promise promises \
    redirect redirects send sends sent show shows tell tells told";

/// A subject is followed by its verb, so before one of these words "you" must be an object.
const WORDS_AFTER_OBJECT: &str = "a about an another at away back for from how in its no of on \
    that the their through to what whether which why with your";

/// In a question, these verbs come before their subject.
const AUXILIARIES: &str = "are can could did do have should were will would";

/// Rewrites a sentence for a whole class, so that `You write city = Rome` becomes
/// `We write city = Rome`.
pub fn for_all(sentence: &str) -> String {
    let words: Vec<&str> = sentence.split(' ').collect();
    let rewrite = |(index, word): (usize, &&str)| {
        let (bare, suffix) = split_punctuation(word);
        let before = words[..index].last().copied().unwrap_or_default();
        let after = words.get(index + 1).map_or("", |next| split_punctuation(next).0);
        let rewritten = match bare {
            "You" => "We",
            "Your" => "Our",
            "your" => "our",
            "Yours" => "Ours",
            "yours" => "ours",
            "yourself" => "ourselves",
            "you" => we_or_us(before, suffix, after),
            _ => bare,
        };
        format!("{rewritten}{suffix}")
    };
    words.iter().enumerate().map(rewrite).collect::<Vec<_>>().join(" ")
}

/// Splits a word after its leading letters, so that `you're` becomes `you` and `'re`.
fn split_punctuation(word: &str) -> (&str, &str) {
    word.split_at(word.find(|c: char| !c.is_alphabetic()).unwrap_or(word.len()))
}

/// Chooses between "we" and "us" as the replacement for "you," by guessing from its neighbors
/// whether it's a subject or an object. `suffix` is the punctuation or contraction attached to it.
fn we_or_us(before: &str, suffix: &str, after: &str) -> &'static str {
    let is_in =
        |list: &str, word: &str| list.split(' ').any(|listed| listed.eq_ignore_ascii_case(word));
    if is_in(AUXILIARIES, before) {
        // "Would you vote for me?" is something that one node asks another.
        return if after == "vote" { "you" } else { "we" };
    }

    let is_contraction = suffix.starts_with(['\'', '’']);
    let ends_clause = !suffix.is_empty() || after.is_empty();
    let is_object =
        ends_clause || is_in(WORDS_BEFORE_OBJECT, before) || is_in(WORDS_AFTER_OBJECT, after);
    if is_object && !is_contraction { "us" } else { "we" }
}

#[cfg(test)]
mod tests {
    use super::for_all;
    use crate::{LESSONS, Lesson};

    #[test]
    fn second_person_pronouns_become_first_person_plural() {
        for (sentence, rewritten) in [
            ("You write city = Rome.", "We write city = Rome."),
            ("n1 answers you. Your write is safe.", "n1 answers us. Our write is safe."),
            ("It redirects you to n1, and you wait.", "It redirects us to n1, and we wait."),
            ("n1 sends you the value.", "n1 sends us the value."),
            ("n2 hands you a stale value.", "n2 hands us a stale value."),
            ("n2 never reaches you.", "n2 never reaches us."),
            ("It came from you and lets you read.", "It came from us and lets us read."),
            ("The node you asked shows you're right.", "The node we asked shows we're right."),
            ("What would you expect? Can you?", "What would we expect? Can we?"),
            ("You wrote it yourself. The key is yours.", "We wrote it ourselves. The key is ours."),
            ("n4 asks: would you vote for me?", "n4 asks: would you vote for me?"),
        ] {
            assert_eq!(for_all(sentence), rewritten);
        }
    }

    #[test]
    fn rewriting_the_built_in_lessons_produces_no_known_grammar_mistakes() {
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
