//! Repairs the markup of a sentence that quotes a key or a value with backticks in it.
//!
//! The simulator puts every request between single backticks, which is fine in a terminal. On the
//! screen, a backtick in a value would end the code early and then disappear.

use kvorum_raft::store::Word;
use kvorum_sim::cluster::{Answer, FactKind};

use crate::view::code;

/// Gives the request that a sentence about `fact` quotes a fence that's long enough for it.
#[inline(never)]
pub(crate) fn fence_request(fact: &FactKind, mut sentence: String) -> String {
    let (operation, answer) = match fact {
        FactKind::Request { operation, .. } => (operation, None),
        FactKind::Answered { operation, answer, .. } => (operation, Some(answer)),
        _ => return sentence,
    };

    // A response that's reported as it is ends the sentence, and has no backticks around it.
    if let Some(answer) = answer.map(Answer::to_string).filter(|text| text.contains('`'))
        && let Some(start) = sentence.strip_suffix(&format!(": {answer}."))
    {
        sentence = format!("{start}: {}.", code(&answer));
    }

    let value = match answer {
        Some(Answer::Value(value)) => value.as_ref(),
        _ => operation.command().and_then(|command| command.basic()?.new_value),
    };
    let key = operation.key().map(|key| key.shown().to_string()).unwrap_or_default();
    let pair = value.map(|value| format!("{key} = {}", Word(value.as_str()))).unwrap_or_default();

    for quoted in [format!("{operation:#}"), pair, key] {
        let marked = format!("`{quoted}`");
        if quoted.contains('`') && sentence.contains(&marked) {
            return sentence.replacen(&marked, &code(&quoted), 1);
        }
    }
    sentence
}
