//! The commands that the harness's service gives to `Start`, such as `set k1 v3 #17.2.k3x09q.5`
//! (`harness/node/service.go`).

use kvorum_program::{ClientOp, ProgramValue};
use kvorum_raft::store::Command;

use crate::json::number;

/// The words of a request, which are a command's words before its `#`.
pub(crate) fn words(operation: &ClientOp) -> String {
    let (verb, texts) = match operation {
        ClientOp::Read(key) => ("get", vec![key.as_str()]),
        ClientOp::Write(Command::Set { key, value }) => ("set", vec![key.as_str(), value.as_str()]),
        ClientOp::Write(Command::Delete { key }) => ("delete", vec![key.as_str()]),
        ClientOp::Write(Command::Cas { key, old, new }) => {
            ("cas", vec![key.as_str(), old.as_str(), new.as_str()])
        }
    };
    texts.into_iter().fold(verb.to_owned(), |words, text| words + " " + &escaped(text))
}

/// A text as one word, without the characters that inputs, commands and snapshots use to separate
/// things.
fn escaped(text: &str) -> String {
    let escape = |letter: char| match letter {
        '\0'..=' ' | '%' | '#' | '|' => format!("%{:02x}", u32::from(letter)),
        _ => letter.to_string(),
    };
    text.chars().map(escape).collect()
}

pub(crate) fn unescaped(word: &str) -> String {
    let mut pieces = word.split('%');
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |mut text, piece| {
        let (digits, rest) = piece.split_at_checked(2).unwrap_or(("", piece));
        text.extend(u8::from_str_radix(digits, 16).map(char::from));
        text + rest
    })
}

/// Turns the harness's `{ term, command }` into an entry as `raft.js` has it: `{ term, id, op }`.
pub(crate) fn entry(reported: &ProgramValue) -> ProgramValue {
    let (Some(term), Some(command)) = (reported.get("term"), reported.get("command")) else {
        return reported.clone();
    };
    let term = ("term", term.clone());
    match command.as_str().and_then(parse) {
        Some((id, op)) => ProgramValue::record([term, ("id", number(id)), ("op", op)]),
        None => ProgramValue::record([term, ("op", ProgramValue::Null)]),
    }
}

fn parse(command: &str) -> Option<(u64, ProgramValue)> {
    let (request, origin) = command.split_once(" #")?;
    let names: &[&str] = if request.starts_with("cas") {
        &["type", "key", "from", "value"]
    } else {
        &["type", "key", "value"]
    };
    let texts = request.split(' ').map(|word| ProgramValue::text(&unescaped(word)));
    let op = ProgramValue::record(names.iter().copied().zip(texts));
    Some((origin.split('.').next()?.parse().ok()?, op))
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::{Key, Value};

    use super::*;

    #[test]
    fn any_key_and_value_come_back_from_a_command() {
        for text in ["a", "New York", "50% #1 | x", "line\nbreak\t", "%20", "ü €", " "] {
            let (key, value) = (Key::new(text).unwrap(), Value::new(text).unwrap());
            let write = Command::Set { key, value };
            let command = format!("{} #7.0.1", words(&ClientOp::Write(write.clone())));
            assert_eq!(command.split(' ').count(), 4, "{command}");
            assert_eq!(parse(&command), Some((7, ProgramValue::from(&write))));
        }
    }

    #[test]
    fn a_command_has_the_same_id_with_and_without_an_incarnation() {
        for command in ["get k #17.2.5", "get k #17.2.k3x09q.5"] {
            assert_eq!(parse(command).map(|(id, _)| id), Some(17));
        }
    }
}
