//! Fuzzes the script parser, which must never panic. This target also checks that actions survive a
//! round trip through text, that suggested completions are valid, and that resolving a command
//! replaces all of its symbolic node names.
#![no_main]

use kvorum_script::{Command, complete, parse_command, parse_script, parse_statement};
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig};

libfuzzer_sys::fuzz_target!(|text: &str| {
    let _ = parse_script(text);
    for word in complete(text, &["n1".to_string()], &["color".to_string()]) {
        let begun = text
            .rfind(char::is_whitespace)
            .map_or(0, |at| at + text[at..].chars().next().map_or(0, char::len_utf8));
        let read = parse_statement(&format!("{}{word}", &text[..begun]));
        assert!(read.map_or_else(|mistake| mistake.found.is_empty(), |command| command.is_some()));
    }
    if let Ok(Some(command)) = parse_command(text) {
        check(command);
    }
});

fn check(command: Command) {
    match command {
        Command::Act { action, .. } | Command::At { action, .. } => reads_again(action),
        Command::Together(actions) => actions.into_iter().for_each(reads_again),
        Command::Repeat(repeat) => repeat.commands.into_iter().for_each(check),
        Command::Unresolved(unresolved) => {
            let cluster = Cluster::new(ClusterConfig { nodes: 3, seed: 1 });
            if let Ok(command) = unresolved.resolve(&cluster) {
                assert!(!matches!(command, Command::Unresolved(_)));
                check(command);
            }
        }
        _ => {}
    }
}

fn reads_again(action: Action) {
    let again = parse_command(&action.to_string());
    assert_eq!(again, Ok(Some(Command::Act { action, background: false })));
}
