use expect_test::{Expect, expect};
use kvorum_api::numbers::read_duration;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{self, Key, Value};
use kvorum_sim::cluster::{Operation, YOU};

use super::*;
use crate::{AliasError, Wait};

#[test]
fn blank_lines_and_comments_are_ignored() {
    for line in ["", "   ", "# a comment", "  # another"] {
        assert_eq!(parse_command(line), Ok(None));
    }
    assert!(matches!(parse_command("heal # now"), Ok(Some(_))));
}

/// Lines as they arrive from word processors, chats, and people, each with its plain equivalent.
const LENIENT_FORMS: &[(&str, &str)] = &[
    ("set color “blue”", "set color blue"),
    ("set color „dark blue“", "set color \"dark blue\""),
    ("set color «dark blue» via n2", "set color \"dark blue\" via n2"),
    ("set\u{a0}color\u{202f}blue", "set color blue"),
    ("cut n1 –> n3", "cut n1 -> n3"),
    ("cut n1 → n3", "cut n1 -> n3"),
    ("mend n1 ↔ n3", "mend n1 <-> n3"),
    ("> set a b", "set a b"),
    ("$ kill n1", "kill n1"),
    ("```set color blue```", "set color blue"),
    ("`kill n1`", "kill n1"),
    ("set greeting 'Hello World'", "set greeting \"Hello World\""),
    ("set color ‘blue’", "set color blue"),
    ("set color « blue »", "set color blue"),
    ("set color it's", "set color \"it's\""),
    ("cut n1->n3", "cut n1 -> n3"),
    ("mend n1↔n3", "mend n1 <-> n3"),
    ("network latency 5 ms .. 15 ms loss 1 %", "network latency 5ms..15ms loss 1%"),
    ("network latency 5ms–15ms", "network latency 5ms..15ms"),
    ("clock n3 offset –20 ms", "clock n3 offset -20ms"),
    ("wait 1,5s", "wait 1.5s"),
    ("wait 40 ms", "wait 40ms"),
    ("network loss 10 % latency 5ms", "network loss 10% latency 5ms"),
    ("set p \"C:\\temp\"", "set p C:\\temp"),
    ("set p \"C:\\\\temp\"", "set p C:\\temp"),
    ("set p \"a\\peak\"", "set p a\\peak"),
];

#[test]
fn pasted_and_typographic_forms_parse_like_plain_ones() {
    for (line, plain) in LENIENT_FORMS {
        let parse = |line| parse_command(line).unwrap_or_else(|why| panic!("{line}: {why}"));

        assert_eq!(parse(line), parse(plain), "{line}");
        assert!(parse(line).is_some(), "{line}");
    }
}

#[test]
fn markdown_code_fences_are_ignored() {
    assert_eq!(parse_command("```kvorum"), Ok(None));
    assert_eq!(parse_command("```"), Ok(None));
}

#[test]
fn a_time_with_an_ambiguous_comma_is_rejected() {
    // This could mean a thousand seconds or, with a decimal comma, one second.
    assert!(parse_command("wait 1,000s").is_err());
}

/// Values that resemble the lenient input forms are printed so that they parse back unchanged.
#[test]
fn printed_values_parse_back_unchanged() {
    for text in [
        "C:\temp", "C:\"x", "C:\\temp", "C:\\a\"b", "'a'", "`a`", "“a”", "‘a’", "it's", "> a",
        "D:\n", "é:\t",
    ] {
        let (key, value) = (Key::new("k").unwrap(), Value::new(text).unwrap());
        let operation = Operation::Write(store::Command::Set { key, value });
        let action = Action::Request { client: YOU, operation, via: None };

        let line = action.to_string();
        assert_eq!(
            parse_command(&line),
            Ok(Some(Command::Act { action, background: false })),
            "{line}"
        );
    }
}

#[test]
fn backslash_t_in_a_windows_path_is_a_tab_only_in_a_recording() {
    const LINE: &str = r#"set p "C:\temp""#;
    let operation = |command: Option<Command>| match command {
        Some(Command::Act { action: Action::Request { operation, .. }, .. }) => operation,
        other => panic!("expected a request, got {other:?}"),
    };
    let set_p = |text: &str| {
        let key = Key::new("p").unwrap();
        let value = Value::new(text).unwrap();
        Operation::Write(store::Command::Set { key, value })
    };

    assert_eq!(operation(parse_recorded(LINE)), set_p("C:\temp"), "a tab");
    assert_eq!(operation(parse_command(LINE).unwrap()), set_p(r"C:\temp"), "a backslash");
}

/// Invalid lines and their error messages.
const INVALID_LINES: &[(&str, Expect)] = &[
    (
        "klil n1",
        expect![
            "line 1, column 1: expected a command (see `help` for a list), found `klil`; did you \
             mean `kill n1`?"
        ],
    ),
    (
        "members n1 vi",
        expect![
            "line 1, column 12: expected a node such as n1, or `via` and a node, found `vi`; did \
             you mean `via`?"
        ],
    ),
    (
        "remove n1 via",
        expect!["line 1, column 14: expected a node such as n1, but reached the end of the line"],
    ),
    (
        "chaos much",
        expect!["line 1, column 7: expected a percentage from 0% to 100%, or `off`, found `much`"],
    ),
    (
        "at 5ms at 6ms kill n1",
        expect![
            "line 1, column 8: expected an event count or an action such as `kill n1`, found \
             `at`"
        ],
    ),
    (
        "  kill",
        expect![
            "line 1, column 7: expected a node such as n1, or `all`, but reached the end of the \
             line"
        ],
    ),
    (
        "kill 1",
        expect![
            "line 1, column 6: expected a node such as n1, or `all`, found `1`; did you mean \
             `kill n1`?"
        ],
    ),
    ("kill n0", expect!["line 1, column 6: expected a node such as n1, or `all`, found `n0`"]),
    ("timeout n1 n2", expect!["line 1, column 12: expected the end of the line, found `n2`"]),
    ("cut n1 n2", expect!["line 1, column 8: expected `->` or `<->`, and a node, found `n2`"]),
    (
        "set color",
        expect![
            "line 1, column 10: expected a value of at most 65536 bytes, but reached the end of \
             the line"
        ],
    ),
    ("set \"\" x", expect!["line 1, column 5: expected a key of 1 to 256 bytes, found `\"\"`"]),
    (
        "network loss 110%",
        expect!["line 1, column 14: expected a percentage from 0% to 100%, found `110%`"],
    ),
    (
        "network",
        expect![
            "line 1, column 8: expected `latency`, `loss` or `duplicate`, but reached the end of \
             the line"
        ],
    ),
    (
        "network loss 1% loss 2%",
        expect!["line 1, column 17: expected `latency`, `loss` or `duplicate`, found `loss`"],
    ),
    ("cluster 52", expect!["line 1, column 9: expected a cluster size from 1 to 51, found `52`"]),
    (
        "wait 2000m",
        expect!["line 1, column 6: expected a time of at most 1440m (24 hours), found `2000m`"],
    ),
    (
        "wait leader for at most 99999999999999999999 s",
        expect![
            "line 1, column 25: expected a time of at most 1440m (24 hours), found \
             `99999999999999999999`"
        ],
    ),
    (
        "network latency 1s..1441m",
        expect![
            "line 1, column 17: expected a time of at most 1440m (24 hours), found `1s..1441m`"
        ],
    ),
    (
        "wait soon",
        expect![
            "line 1, column 6: expected a time such as 1s, `leader`, `idle`, `agree`, `commit` or \
             `until`, found `soon`"
        ],
    ),
    (
        "expect color",
        expect![
            "line 1, column 8: expected a node such as n1, or one of `leader`, `not`, `no`, \
             `term`, `vote`, `value`, `commit`, `log`, `snapshot`, `members`, `learners`, `lease`, \
             `memory`, `agree`, `answer`, `holds`, `linearizable`, `violates`, `count`, \
             `client`, found `color`"
        ],
    ),
    (
        "expect count leader 2",
        expect![
            "line 1, column 14: expected something to count, such as `terms-without-leader`, \
             found `leader`; did you mean `expect count leaders 2`?"
        ],
    ),
    (
        "expect count leaders at last 2",
        expect![
            "line 1, column 25: expected `least` or `most`, and a number, found `last`; did you \
             mean `expect count leaders at least 2`?"
        ],
    ),
    (
        "expect count leaders",
        expect!["line 1, column 21: expected a whole number, but reached the end of the line"],
    ),
    (
        "disk n2 empty",
        expect![
            "line 1, column 9: expected `fsync` and a time such as 40ms, `full`, `failing`, \
             `lies` or `ok`, found `empty`"
        ],
    ),
    (
        "as c0 get k",
        expect![
            "line 1, column 4: expected a client's name, such as Ada, or a client from c1 to c100, found `c0`"
        ],
    ),
    (
        "as c101 get k",
        expect![
            "line 1, column 4: expected a client's name, such as Ada, or a client from c1 to c100, found `c101`"
        ],
    ),
    (
        "as n2 get k",
        expect![
            "line 1, column 4: expected a client's name, such as Ada, or a client from c1 to c100, found `n2`"
        ],
    ),
    (
        "as c2 set a 1 once",
        expect![
            "line 1, column 15: expected the end of the line (named clients always retry, so \
             remove either `as CLIENT` or `once`), found `once`"
        ],
    ),
    (
        "as c2 kill n1",
        expect!["line 1, column 7: expected a request such as `set` or `get`, found `kill`"],
    ),
    (
        "wait until vote n1",
        expect![
            "line 1, column 19: expected `on` and a node, or `on all`, but reached the end of the \
             line"
        ],
    ),
    ("set ä \"open", expect!["line 1, column 7: expected a closing quote, found `\"open`"]),
];

#[test]
fn a_parse_error_names_the_column_and_what_was_expected() {
    for (line, expected) in INVALID_LINES {
        expected.assert_eq(&parse_command(line).unwrap_err().to_string());
    }
}

#[test]
fn a_typo_gets_a_suggested_correction() {
    let cases = [
        ("kil n2", "kill n2"),
        ("KILL n2", "kill n2"),
        ("KILL N2", "kill n2"),
        ("kill N2", "kill n2"),
        ("kill n2 tron", "kill n2 torn"),
        ("set color=blue", "set color blue"),
        ("partion n1 n2 | n3", "partition n1 n2 | n3"),
        ("rule prevot off", "rule prevote off"),
        ("rule prevote of", "rule prevote off"),
        ("expect violates election-saftey", "expect violates election-safety"),
        ("drop requestvote n1 -> n3", "drop RequestVote n1 -> n3"),
        ("wait untl leader n1", "wait until leader n1"),
        ("set greeting Hello World", "set greeting \"Hello World\""),
        ("expect n1 leds", "expect n1 leads"),
        ("at 5ms kil n2", "at 5ms kill n2"),
        ("repeat 2 { kil n1; restart n1 }", "repeat 2 { kill n1; restart n1 }"),
        // Only the word is suggested, because the rest of the line is wrong too.
        ("kil n2 n3 what", "kill"),
    ];

    for (line, expected) in cases {
        assert_eq!(parse_command(line).unwrap_err().meant.as_deref(), Some(expected), "{line}");
    }
}

#[test]
fn an_error_without_an_obvious_fix_gets_no_suggestion() {
    for line in ["explode n1", "x", "set k", "expect color", "kill n0", "set \"a=b\""] {
        assert_eq!(parse_command(line).unwrap_err().meant, None, "{line}");
    }
}

#[test]
fn several_nodes_or_links_expand_to_one_action_each() {
    let expand = |line: &str| match parse_command(line) {
        Ok(Some(Command::Together(actions))) => actions.iter().map(ToString::to_string).collect(),
        other => vec![format!("{other:?}")],
    };

    assert_eq!(expand("kill n1 n2"), ["kill n1", "kill n2"]);
    assert_eq!(expand("kill n1 n2 torn"), ["kill n1 torn", "kill n2 torn"]);
    assert_eq!(expand("restart n1 n2 n3"), ["restart n1", "restart n2", "restart n3"]);
    assert_eq!(expand("cut n1 <-> n3"), ["cut n1 -> n3", "cut n3 -> n1"]);
    assert_eq!(expand("mend n1 <-> n3"), ["mend n1 -> n3", "mend n3 -> n1"]);

    let link = ["link n1 -> n3 loss 5%", "link n3 -> n1 loss 5%"];
    assert_eq!(expand("link n1 <-> n3 loss 5%"), link);
}

#[test]
fn an_alias_can_stand_in_for_a_node() {
    let lines = [
        "kill leader",
        "kill leader n2",
        "restart all",
        "set color red via leader",
        "get color from leader stale",
        "partition leader | n2 n3",
        "cut leader <-> n3",
        "link leader -> n3 loss 5%",
        "drop RequestVote leader -> n3",
        "snapshot leader",
        "members n1 leader via leader",
        "disk leader full",
        "expect value k v on leader",
        "expect vote leader on all",
        "expect not leader leader",
        "wait until commit 3 on leader for at most 1s",
        "why leader term",
    ];

    for line in lines {
        let parsed = parse_command(line);
        assert!(matches!(parsed, Ok(Some(Command::Unresolved(_)))), "{line}: {parsed:?}");
    }
}

#[test]
fn the_leader_alias_is_rejected_in_role_checks_and_timed_actions() {
    for line in ["expect leader leads", "wait until leader follows", "at 1s kill leader"] {
        assert!(parse_command(line).is_err(), "{line}");
    }
}

#[test]
fn leader_and_all_are_not_aliases_where_no_node_is_expected() {
    for line in ["wait leader", "expect leader n1", "get color leader", "set leader all"] {
        let command = parse_command(line).expect(line).expect(line);
        assert!(!matches!(command, Command::Unresolved(_)), "{line}");
    }
}

#[test]
fn aliases_resolve_to_the_current_nodes() {
    // n2 is the leader, and n3 is down.
    let mut runner = crate::Runner::default();
    runner.run_script("cluster 3 seed 1\ntimeout n2\nwait leader\nkill n3").unwrap();
    let resolve = |line: &str| match parse_command(line) {
        Ok(Some(Command::Unresolved(unresolved))) => unresolved.resolve(runner.run().cluster()),
        other => panic!("{other:?}"),
    };

    // `all` means every node that the command applies to.
    for (line, resolved_line) in [
        ("kill leader", "kill n2"),
        ("set color red via leader &", "set color red via n2 &"),
        ("restart all", "restart n3"),
        ("pause all", "pause n1 n2"),
        ("wipe all", "wipe n1 n2 n3"),
    ] {
        let expected = parse_command(resolved_line).unwrap().unwrap();
        assert_eq!(resolve(line), Ok(expected), "{line}");
    }

    // No node is paused, so there's nothing to resume.
    assert_eq!(resolve("resume all"), Err(AliasError::Is("resume")));
}

#[test]
fn a_program_for_the_leader_needs_a_leader() {
    let Ok(Some(Command::Unresolved(command))) = parse_command("program leader example store")
    else {
        panic!("`leader` is an alias")
    };

    assert_eq!(command.resolve_for(None, Vec::new()), Err(AliasError::Leads));
}

/// Parses a `repeat`, and returns the number of commands that it runs or the error message.
fn count_repeated(line: &str) -> Result<usize, String> {
    match parse_command(line) {
        Ok(Some(Command::Repeat(repeat))) => Ok(repeat.all().count()),
        Err(mistake) => Err(mistake.to_string()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_repeat_runs_each_of_its_commands_the_given_number_of_times() {
    assert_eq!(count_repeated("repeat 5 { kill n1; wait 200ms; restart n1; wait leader }"), Ok(20));
    assert_eq!(count_repeated("repeat 2 {kill n1;restart n1}  # twice"), Ok(4));
    assert_eq!(count_repeated("repeat 2 { set a \"x;y}\" & ; kill leader }"), Ok(4));
    assert_eq!(count_repeated("repeat 500 { kill n1; restart n1 }"), Ok(1_000), "the limit");
}

#[test]
fn an_oversized_nested_or_malformed_repeat_is_rejected() {
    let cases = [
        (
            "repeat 501 { kill n1; restart n1 }",
            expect![
                "line 1, column 8: expected a lower repeat count (the limit is 1000 commands in \
                 total), found `501`"
            ],
        ),
        (
            "repeat 0 { heal }",
            expect!["line 1, column 8: expected a repeat count from 1 to 1000, found `0`"],
        ),
        ("repeat 2 heal", expect!["line 1, column 10: expected `{` and a command, found `heal`"]),
        (
            "repeat 2 { repeat 2 { heal } }",
            expect![
                "line 1, column 12: expected an action, a wait or an expectation, found `repeat`"
            ],
        ),
        (
            "repeat 2 { heal",
            expect![
                "line 1, column 16: expected `;` and another command, or `}`, but reached the end \
                 of the line"
            ],
        ),
        (
            "repeat 2 { heal } heal",
            expect!["line 1, column 19: expected the end of the line, found `heal`"],
        ),
        (
            "repeat 2 { }",
            expect!["line 1, column 12: expected a command (see `help` for a list), found `}`"],
        ),
    ];

    for (line, expected) in cases {
        expected.assert_eq(&count_repeated(line).unwrap_err());
    }
}

#[test]
fn a_repeat_of_an_unknown_command_is_rejected() {
    assert_eq!(parse_command("repeat 1000 { step }").unwrap_err().line, 1);
}

#[test]
fn semicolons_and_braces_are_ordinary_characters_outside_a_repeat() {
    assert!(matches!(parse_command("set a x;y}"), Ok(Some(Command::Act { .. }))));
}

#[test]
fn a_wait_for_a_condition_can_have_a_timeout() {
    let timeout = |line: &str| match parse_command(line) {
        Ok(Some(Command::Wait(Wait::Until { at_most, .. }))) => at_most,
        other => panic!("{other:?}"),
    };
    let five_seconds = Some(Duration::from_secs(5));

    for wait in ["leader", "idle", "agree", "commit 3", "commit 3 on all", "until no leader"] {
        assert_eq!(timeout(&format!("wait {wait}")), None);
        assert_eq!(timeout(&format!("wait {wait} for at most 5s")), five_seconds, "{wait}");
    }

    // A list of nodes ends at `for`.
    assert_eq!(timeout("wait until members n1 n2 for at most 5s"), five_seconds);
    assert_eq!(timeout("wait until agree on n1 n2 for at most 5s"), five_seconds);
}

#[test]
fn a_wait_for_a_fixed_time_cannot_have_a_timeout() {
    assert!(parse_command("wait 2s for at most 5s").is_err());
}

#[test]
fn an_error_in_a_script_has_its_line_and_column() {
    let error = parse_script("cluster 3\n\n# fine\nkill\n").unwrap_err();

    assert_eq!((error.line, error.column), (4, 5));
}

#[test]
fn actions_print_the_way_they_were_written() {
    let lines = [
        "add n6",
        "add n6 learner",
        "members n1 n2 n6",
        "members n1 n2 n6 via n3",
        "remove n2",
        "remove n2 via n3",
        "demote n3",
        "demote n3 via n1",
        "kill n1",
        "kill n1 torn",
        "wipe n1",
        "restart n1",
        "pause n1",
        "resume n1",
        "partition n1 n2 | n3 n4 n5",
        "heal",
        "cut n1 -> n3",
        "network latency 5ms..15ms loss 10% duplicate 2.5%",
        "link n1 -> n3 latency 100ms",
        "mend n1 -> n3",
        "clock n3 rate 1.2 offset -2s",
        "cpu n2 5ms",
        "transfer n2",
        "snapshot n1",
        "snapshot every 8 chunk 64",
        "snapshot off",
        "rule step-down off",
        "timeout n3",
        "delay m17 50ms",
        "duplicate AppendEntries n1 -> n3",
        "deliver RequestVote n1 -> n3",
        "chaos 30%",
        "chaos off",
        "disk n2 fsync 40ms",
        "disk n2 full",
        "disk n2 failing",
        "disk n2 lies",
        "disk n2 ok",
        "timing election 150ms..300ms heartbeat 50ms",
        "timing batch 64 session 60s drift 10%",
        "drop AppendEntriesResponse n1 -> n3",
        "clients 5 keys 3 writes 50% every 20ms",
        "clients 5 keys 3 writes 50% every 20ms reads lease",
        "clients off",
        "set color blue via n2",
        "set \"two words\" \"a \\\"b\\\"\\n\"",
        "get color from n3 stale",
        "get color",
        "cas color blue green",
        "as c2 set color blue via n2",
        "as c100 get color from n3 stale",
        "as c1 cas color blue green",
        "as c1 delete color",
    ];
    for line in lines {
        let Ok(Some(Command::Act { action, .. })) = parse_command(line) else { panic!("{line}") };
        assert_eq!(action.to_string(), line);
    }
}

#[test]
fn a_time_can_have_a_fraction_or_be_in_minutes() {
    assert_eq!(read_duration("1.5s"), Some(Duration::from_millis(1_500)));
    assert_eq!(read_duration("2m"), Some(Duration::from_secs(120)));
}

#[test]
fn inexact_or_malformed_times_are_rejected() {
    assert_eq!(read_duration("0.5us"), None, "less than a microsecond");
    assert_eq!(read_duration("5"), None, "no unit");
    assert_eq!(read_duration("-5ms"), None, "negative");
    assert_eq!(read_duration("99999999999999999999s"), None, "too large");
}

/// Parsing 100,000 levels recursively would overflow the stack.
#[test]
fn a_deeply_nested_at_is_rejected_whatever_space_follows_it() {
    for space in [' ', '\t', '\u{a0}'] {
        let line = format!("at{space}1s ").repeat(100_000) + "kill n1";

        assert!(parse_command(&line).is_err(), "{space:?}");
    }
}
