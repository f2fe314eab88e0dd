//! Programs are checked by what they do, whatever they call their fields and messages.

use expect_test::expect;
use kvorum_script::examples::Example;
use kvorum_sim::check::{Property, WrongStep};
use test_support::sweep;

use super::mistakes::Mistake;
use super::styles::{
    self, OWN_NAMES, PAPER_NAMES, TICKS_AND_NUMBERS, as_class, edited, raft_named, renamed,
};
use super::{run_program, run_seed, source, trial_count};

/// Elections, a leader whose entries are replaced, and restarts.
const SCRIPT: &str = "timeout n1\nwait leader\nset a 1\npartition n1\nset b 1 via n1 &\nwait 600ms
    set a 2 via n2\nheal\nwait 200ms\nkill n2\nkill n1\nrestart n1\nrestart n2\nwait 600ms\nget a
    expect answer value 2\nwait commit 3 on all";

fn first_line(step: &WrongStep) -> u32 {
    step.lines[0].0
}

/// The Raft fields that Kvorum finds in a program, as text.
fn detected_fields(program: &str) -> String {
    source(program).layout().to_string()
}

const NO_FIELDS_FOUND: &str =
    "Kvorum found none of Raft's fields. You can identify them with `raftFields`.";

#[test]
#[ignore = "thorough"]
fn the_fields_of_every_style_are_found() {
    for (name, program) in styles::all() {
        let role = if name.contains("flags") { "leads" } else { "role" };
        let [term, vote, role, log, commit] = if program.contains("this.persistent") {
            ["persistent.term", "persistent.vote", role, "persistent.entries", "committed"]
        } else if name.contains("renamed") {
            ["log", "choice", "mode", "journal", "safe"]
        } else {
            ["currentTerm", "votedFor", "state", "log", "commitIndex"]
        };
        let expected = format!(
            "Kvorum uses `{term}` as the term, `{vote}` as the vote, `{role}` as the role, \
             `{log}` as the log, and `{commit}` as the commit index."
        );
        assert_eq!(detected_fields(&program), expected, "{name}");
    }
}

#[test]
#[ignore = "thorough"]
fn other_protocols_are_not_taken_for_raft() {
    for name in ["quorum", "two-phase-commit"] {
        assert_eq!(detected_fields(&Example::program(name).unwrap()), NO_FIELDS_FOUND, "{name}");
    }
}

#[test]
#[ignore = "thorough"]
fn only_a_role_is_detected_in_paxos_and_primary_backup() {
    expect!["Kvorum uses `state` as the role. It found no term, vote, log, or commit index. You can identify missing fields with `raftFields`."].assert_eq(&detected_fields(&Example::program("paxos").unwrap()));
    expect!["Kvorum uses `state` as the role. It found no term, vote, log, or commit index. You can identify missing fields with `raftFields`."].assert_eq(&detected_fields(&Example::program("primary-backup").unwrap()));
}

#[test]
#[ignore = "thorough"]
fn raft_fields_overrides_the_detected_fields() {
    let declaring =
        |fields: &str| edited(OWN_NAMES, &[("({\n", &format!("({{ raftFields: {fields},\n"))]);

    expect!["Kvorum uses `persistent.term` as the term, `persistent.vote` as the vote, `role` as the role, `persistent.entries` as the log, and `applied` as the commit index."].assert_eq(&detected_fields(&declaring("{ commitIndex: 'applied' }")));
    expect!["Kvorum uses `persistent.term` as the term, `persistent.vote` as the vote, and `role` as the role. It found no log or commit index. You can identify missing fields with `raftFields`."].assert_eq(&detected_fields(&declaring("{ log: null }")));
    expect!["Kvorum uses `persistent.term` as the term, `role` as the role, `persistent.entries` as the log, and `committed` as the commit index. It found no vote. You can identify missing fields with `raftFields`."].assert_eq(&detected_fields(&declaring("{ votedFor: 'typo' }")));
    assert_eq!(detected_fields(&declaring("null")), NO_FIELDS_FOUND);
}

#[test]
#[ignore = "thorough"]
fn a_log_compacted_without_updating_an_offset_is_not_checked() {
    let compacts =
        "if (this.applied === 40) this.persistent.entries.splice(0, 40);\n  },\n\n  request(";
    let edits = [("entries: [] }", "entries: [], base: 0 }"), ("  },\n\n  request(", compacts)];
    let fields = detected_fields(&edited(OWN_NAMES, &edits));

    expect!["Kvorum uses `persistent.term` as the term, `persistent.vote` as the vote, and `role` as the role. It can't follow a log whose first entries have been deleted unless the program keeps a count of them in a field."].assert_eq(&fields);
}

#[test]
#[ignore = "thorough"]
fn every_correct_style_passes_a_partition_and_restarts() {
    let mut wrong = Vec::new();

    for (name, program) in styles::all() {
        let played = run_program(&program, SCRIPT);
        let found = played.map(|run| (run.violation().copied(), run.wrong_step()));
        if found != Ok((None, None)) {
            wrong.push(format!("{name}: {found:?}"));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// `KVORUM_SWEEPS=full STORMS=300 cargo test --test programs names::trials` runs more seeds.
#[test]
#[ignore = "thorough"]
fn trials_report_nothing_for_correct_styles() {
    let trials = trial_count(1);

    for (first, (name, program)) in sweep::sample(4, (0..).zip(styles::all())) {
        for seed in first..first + trials {
            let report = run_seed(&program, seed);
            assert_eq!((report.finding, report.wrong_step), (None, None), "{name}, seed {seed}");
        }
    }
}

#[test]
#[ignore = "thorough"]
fn a_mistake_is_blamed_on_the_same_line_after_renaming_fields() {
    let mut wrong = Vec::new();

    for mistake in Mistake::all() {
        // Without these two rules, no field behaves as a term, and the report says so.
        if ["a higher term is not adopted", "an election begins no new term"]
            .contains(&&*mistake.name)
        {
            assert_eq!(detected_fields(&renamed(&mistake.program)), NO_FIELDS_FOUND);
            continue;
        }
        let report = run_seed(&renamed(&mistake.program), mistake.seed);
        // Quote the original lines, since the mistake's expected line uses the original names.
        let step = report.wrong_step.clone().map(|mut step| {
            let lines: Vec<&str> = mistake.program.lines().collect();
            for (number, text) in &mut step.lines {
                *text = lines[*number as usize - 1].trim().to_owned();
            }
            step
        });
        if report.finding.is_none() || !mistake.is_identified_by(step.as_ref()) {
            wrong.push(format!("{}: {:?}", mistake.name, (report.finding, step)));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "thorough"]
fn a_second_vote_is_found_despite_custom_field_names() {
    let program = edited(OWN_NAMES, &[("(p.vote === null || p.vote === from)", "true")]);
    let run = run_program(&program, "timeout n1\ntimeout n2\nwait 60ms").unwrap();

    assert!(run.violation_of(Property::OneVote).is_some());
    assert_eq!(first_line(&run.wrong_step().unwrap()), 69);
}

#[test]
#[ignore = "thorough"]
fn the_figure_8_bug_is_found_despite_custom_field_names() {
    let program = edited(OWN_NAMES, &[(" && p.entries[n - 1].t === p.term", "")]);
    let step = (0..8).find_map(|seed| run_seed(&program, seed).wrong_step).unwrap();

    expect!["commits entry 10 of an earlier term by counting copies, even though a later leader could still overwrite it"].assert_eq(&step.misstep.to_string());
    assert_eq!(first_line(&step), 113);
}

#[test]
#[ignore = "thorough"]
fn a_missing_save_is_found_when_state_is_saved_as_one_string() {
    let (_, program) = styles::all().into_iter().find(|it| it.0.contains("one text")).unwrap();
    let wrong_step_without_save = |saves: &str| {
        let forgets = saves.replace("this.persist(node)", "");
        let run = run_program(&edited(&program, &[(saves, &forgets)]), "set a 1").unwrap();
        run.wrong_step().unwrap()
    };

    let unsaved_vote = wrong_step_without_save("this.votedFor = from;\n      this.persist(node);");

    expect![
        "sends its vote for n1 in term 1 without saving it first, so a crash would erase the vote"
    ]
    .assert_eq(&unsaved_vote.misstep.to_string());

    let unsaved_entry = wrong_step_without_save("if (changed) this.persist(node);");

    expect!["tells the leader that it has entry 1 without saving it first, so a crash would erase the entry"].assert_eq(&unsaved_entry.misstep.to_string());
}

#[test]
#[ignore = "thorough"]
fn truncating_the_log_without_a_conflict_is_blamed_on_its_line() {
    let cut = [(" && this.termAt(index) !== entry.term) this.log.length", ") this.log.length")];
    let program = edited(PAPER_NAMES, &cut);
    let step = (0..8).find_map(|seed| run_seed(&program, seed).wrong_step).unwrap();

    assert_eq!(first_line(&step), 149, "{step}");
}

#[test]
#[ignore = "thorough"]
fn a_mistake_in_a_class_gets_its_line() {
    let program = edited(OWN_NAMES, &[("(p.vote === null || p.vote === from)", "true")]);
    let run = run_program(&as_class(&program), "timeout n1\ntimeout n2\nwait 60ms").unwrap();

    assert_eq!(first_line(&run.wrong_step().unwrap()), 69);
}

#[test]
#[ignore = "thorough"]
fn a_constant_in_a_message_is_not_taken_for_its_term() {
    let script = "wait leader\nset a 1\nkill n2\nset a 2\nrestart n2\nwait 200ms\nexpect holds";

    // One of this program's message types is a number that equals a term.
    assert_eq!(run_program(TICKS_AND_NUMBERS, script).unwrap().wrong_step(), None);

    // A real bug in it, a missing save, is still found.
    let unsaved = edited(TICKS_AND_NUMBERS, &[("if (dirty) this.sync(n);", "")]);
    let step = run_program(&unsaved, "wait leader\nset a 1").unwrap().wrong_step().unwrap();

    expect!["tells the leader that it has entry 1 without saving it first, so a crash would erase the entry"].assert_eq(&step.misstep.to_string());
}

#[test]
#[ignore = "thorough"]
fn a_vote_may_be_repeated_after_the_log_has_grown() {
    let repeats = [("=== from) && upToDate", "=== from) && (upToDate || this.votedFor === from)")];
    let script = "timeout n1\nwait 5ms\nduplicate RequestVote n1 -> n2
        delay RequestVote n1 -> n2 300ms\nwait leader\nset a 1\nwait 400ms";

    for script in [script.to_owned(), script.replace("set a 1", "set a 1\nkill n2\nrestart n2")] {
        assert_eq!(
            run_program(&edited(PAPER_NAMES, &repeats), &script).unwrap().wrong_step(),
            None
        );
    }
}

/// Votes count from 0 or from 1, so the saved constants 0 and 1 could be mistaken for them.
#[test]
#[ignore = "thorough"]
fn a_numeric_vote_is_detected_next_to_constants_on_disk() {
    let constants = [
        ("node.save([this.term", "node.save([0, 1, this.term"),
        ("[this.term, this.vote, this.slots] =", "[, , this.term, this.vote, this.slots] ="),
    ];
    let from_1 = edited(raft_named("ticking-class"), &constants);
    let shift = [("name.slice(1))", "name.slice(1)) - 1"), ("knownLeader}", "knownLeader + 1}")];
    let mut reports = Vec::new();

    for program in [edited(&from_1, &shift), from_1] {
        reports.push(detected_fields(&program));

        // The correct program takes no wrong step, even across restarts.
        let script = "wait leader\nset a 1\nwait 200ms
            kill n1\nkill n2\nkill n3\nrestart n1\nrestart n2\nrestart n3\nwait leader\nset a 2";
        assert_eq!(run_program(&program, script).unwrap().wrong_step(), None);

        // A voter that doesn't record its vote is caught.
        let unrecorded = edited(&program, &[("this.vote = numberOf(from);", "")]);
        let step = run_program(&unrecorded, "wait leader").unwrap().wrong_step().unwrap();
        reports.push(step.misstep.to_string());
    }

    expect![[r#"
        Kvorum uses `term` as the term, `vote` as the vote, `status` as the role, `slots` as the log, and `committed` as the commit index.
        votes for n1 in term 1 but doesn't record the vote in `vote`, so it could vote for a second candidate
        Kvorum uses `term` as the term, `vote` as the vote, `status` as the role, `slots` as the log, and `committed` as the commit index.
        votes for n1 in term 1 but doesn't record the vote in `vote`, so it could vote for a second candidate"#]].assert_eq(&reports.join("\n"));
}

#[test]
#[ignore = "thorough"]
fn a_single_entry_in_a_message_is_checked_like_a_list() {
    let with_previous =
        ("prevIdx), slot,", "prevIdx), before: this.slots[prevIdx - 1] ?? null, slot,");
    let mut reports = Vec::new();

    for program in [
        edited(raft_named("ticking-class"), &[with_previous]),
        raft_named("ticking-class").to_owned(),
    ] {
        let script = "wait leader\nset a 1\nset a 2\nwait 200ms";
        assert_eq!(run_program(&program, script).unwrap().wrong_step(), None);

        // A follower that doesn't save the entry is caught.
        let unsaved = ("push(args.slot);\n        this.writeToDisk(node);", "push(args.slot);");
        let step =
            run_program(&edited(&program, &[unsaved]), script).unwrap().wrong_step().unwrap();
        reports.push(step.misstep.to_string());
    }

    expect![[r#"
        tells the leader that it has entry 1 without saving it first, so a crash would erase the entry
        tells the leader that it has entry 1 without saving it first, so a crash would erase the entry"#]].assert_eq(&reports.join("\n"));
}
