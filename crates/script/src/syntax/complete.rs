//! Tab completion for the console. The table of commands supplies the candidates, and the parser
//! filters out those that aren't valid at that position.

use kvorum_raft::store::ClientId;
use kvorum_raft::{MessageKind, Rule};
use kvorum_sim::check::Property;

use super::grammar::GRAMMAR;
use super::parse::parse_line;
use crate::examples::Example;

/// Returns the words that could complete the last word of `line`, or that could come next if it
/// ends with a space. `nodes` and `keys` are the names that currently exist.
pub fn complete(line: &str, nodes: &[String], keys: &[String]) -> Vec<String> {
    complete_with_clients(line, nodes, keys, &[])
}

/// Like [`complete`], for a cluster whose `clients` have names and run routines.
pub fn complete_with_clients(
    line: &str,
    nodes: &[String],
    keys: &[String],
    clients: &[String],
) -> Vec<String> {
    let partial_word = line.rsplit(char::is_whitespace).next().unwrap_or_default();
    let preceding = &line[..line.len() - partial_word.len()];

    let words: Vec<&str> = current_command(preceding).split_whitespace().collect();
    let mut candidates: Vec<String> = match words[..] {
        [] => GRAMMAR.iter().map(|form| form.name().to_string()).collect(),
        // Nearly every keyword would also be a valid name.
        ["client"] | ["expect", "client"] | ["wait", "until", "client"] => clients.to_vec(),
        ["as"] => {
            let numbered = (1..=3).filter_map(ClientId::named).map(|id| id.to_string());
            clients.iter().cloned().chain(numbered).collect()
        }
        ["client", _, "rename"] => Vec::new(),
        [command_name, ..] => argument_words(command_name, nodes, keys),
    };

    candidates.retain(|word| word.starts_with(partial_word) && word != partial_word);
    candidates.sort_unstable();
    candidates.dedup();
    candidates.retain(|word| is_valid_prefix(&format!("{preceding}{word}")));
    candidates
}

/// Returns the command that's being typed at the end of `line`, without any enclosing `repeat` or
/// `as CLIENT`.
fn current_command(line: &str) -> &str {
    let command = if line.trim_start().starts_with("repeat") {
        line.rsplit(['{', ';']).next().unwrap_or_default()
    } else {
        line
    };
    strip_as_client(command).unwrap_or(command)
}

/// Returns the request that follows `as CLIENT`, if the command starts that way.
fn strip_as_client(command: &str) -> Option<&str> {
    let after_as = command.trim_start().strip_prefix("as")?.strip_prefix(char::is_whitespace)?;
    let (_client, request) = after_as.trim_start().split_once(char::is_whitespace)?;
    Some(request)
}

/// Whether `line` is a valid statement or the beginning of one.
fn is_valid_prefix(line: &str) -> bool {
    match parse_line(line) {
        Ok(statement) => statement.is_some(),
        // The parser only ran out of words, so the line can still be finished.
        Err(mistake) => mistake.found.is_empty(),
    }
}

/// Lists every word that can appear somewhere after the name of a command.
fn argument_words(command_name: &str, nodes: &[String], keys: &[String]) -> Vec<String> {
    let forms = GRAMMAR.iter().filter(|form| form.name() == command_name);
    forms.flat_map(|form| words_in_syntax(form.syntax, nodes, keys)).collect()
}

/// Lists the keywords in a command's syntax summary, apart from its leading name. Placeholders such
/// as `NODE` are replaced with their possible values.
fn words_in_syntax(syntax: &str, nodes: &[String], keys: &[String]) -> Vec<String> {
    let is_word_char = |c: char| c.is_alphanumeric() || matches!(c, '-' | '<' | '>' | '{' | '}');
    let parts = syntax.split(|c: char| !is_word_char(c)).skip(1);

    let mut words = Vec::new();
    for part in parts.filter(|part| !matches!(*part, "" | "-")) {
        match part {
            "NODE" => {
                words.extend_from_slice(nodes);
                words.push("leader".to_string());
            }
            "KEY" => words.extend_from_slice(keys),
            "MESSAGE" => words.extend(MessageKind::ALL.iter().map(ToString::to_string)),
            "EXAMPLE" => words.extend(Example::names().map(str::to_string)),
            "RULE" => words.extend(Rule::TABLE.iter().map(|about| about.name.into())),
            "PROPERTY" => words.extend(Property::ALL.iter().map(ToString::to_string)),
            "COMMAND" => words.extend(GRAMMAR.iter().map(|form| form.name().into())),
            "EXPECTATION" => words.extend(argument_words("expect", nodes, keys)),
            // There's nothing to suggest for other placeholders, such as `TIME`.
            placeholder if placeholder.chars().all(char::is_uppercase) => {}
            word => words.push(word.to_string()),
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Completes `line` in a cluster with the nodes n1 and n2 and the key `color`.
    fn completions(line: &str) -> Vec<String> {
        complete(line, &["n1".into(), "n2".into()], &["color".into()])
    }

    #[test]
    fn completes_commands_nodes_keys_and_keywords() {
        assert_eq!(completions("par"), ["partition"]);
        assert_eq!(completions("kill "), ["all", "leader", "n1", "n2"]);
        assert_eq!(completions("kill n1 "), ["leader", "n1", "n2", "torn"]);
        assert_eq!(completions("get c"), ["color"]);
        assert_eq!(completions("get color st"), ["stale"]);
        assert_eq!(completions("drop RequestVoteR"), ["RequestVoteResponse"]);
        assert_eq!(completions("as "), ["c1", "c2", "c3"]);
        assert_eq!(completions("as c2 "), ["cas", "delete", "get", "renew", "set", "txn", "watch"]);
        assert_eq!(completions("as c2 get c"), ["color"]);
        assert_eq!(completions("program example pa"), ["paxos", "paxos-without-leader"]);
        assert_eq!(completions("nonsense "), [""; 0]);
    }

    #[test]
    fn completes_expectations_and_repeated_commands() {
        assert_eq!(completions("expect n1 "), ["follows", "is", "leads"]);
        assert_eq!(completions("wait until n1 is "), ["candidate", "down", "paused", "removed"]);
        assert_eq!(
            completions("expect count terms"),
            ["terms-with-leader", "terms-without-leader"]
        );
        assert_eq!(completions("expect count leaders at "), ["least", "most"]);
        assert_eq!(completions("wait leader f"), ["for"]);
        assert_eq!(completions("cut n1 "), ["->", "<->"]);
        assert_eq!(completions("repeat 5 { ki"), ["kill"]);
        assert_eq!(completions("repeat 5 { kill n1; wait l"), ["leader"]);
    }

    #[test]
    fn completes_the_names_and_routines_of_clients() {
        let clients = ["Ada".to_string(), "Bob".to_string()];
        let completions = |line| complete_with_clients(line, &[], &["color".into()], &clients);

        assert_eq!(completions("client "), ["Ada", "Bob"]);
        assert_eq!(completions("as "), ["Ada", "Bob", "c1", "c2", "c3"]);
        assert_eq!(completions("as Ada s"), ["set"]);
        assert_eq!(completions("as Ada get c"), ["color"]);
        assert_eq!(completions("client Ada re"), ["remove", "rename", "restart", "resume"]);
        assert_eq!(completions("client Ada increment color "), ["retry", "times"]);
        assert_eq!(completions("wait until client B"), ["Bob"]);
        assert_eq!(completions("expect client Bob wa"), ["waiting", "watching"]);
    }

    #[test]
    fn every_completion_is_valid_at_its_position() {
        let extend_line = |line: &String| {
            completions(line).into_iter().map(|word| format!("{line}{word} ")).collect::<Vec<_>>()
        };

        // Starting from an empty line, accept every completion, up to three words deep.
        let mut lines = vec![String::new()];
        for word_count in 1..=3 {
            lines = lines.iter().flat_map(extend_line).take(2_000).collect();

            assert!(lines.len() > 30, "too few lines with {word_count} words");
            for line in &lines {
                assert!(is_valid_prefix(line.trim_end()), "{line}");
            }
        }
    }
}
