//! Programs are judged by what they do, whatever they call their fields and messages.

use kvorum_script::examples::Example;
use kvorum_sim::check::{Property, WrongStep};
use test_support::sweep;

use super::mistakes::Mistake;
use super::styles::{
    self, OWN_NAMES, PAPER_NAMES, TICKS_AND_NUMBERS, as_class, edited, raft, renamed,
};
use super::{play_with, source, storm, storm_count};

/// Elections, a leader whose entries are replaced, and restarts.
const STORY: &str = "timeout n1\nwait leader\nset a 1\npartition n1\nset b 1 via n1 &\nwait 600ms
    set a 2 via n2\nheal\nwait 200ms\nkill n2\nkill n1\nrestart n1\nrestart n2\nwait 600ms\nget a
    expect answer value 2\nwait commit 3 on all";

fn first_line(step: &WrongStep) -> u32 {
    step.lines[0].0
}

/// The Raft fields that Kvorum finds in a program, as text.
fn fields(program: &str) -> String {
    source(program).layout().to_string()
}

const NONE: &str = "Kvorum found none of Raft's fields. You can identify them with `raftFields`.";

#[test]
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
        let said = format!(
            "Kvorum uses `{term}` as the term, `{vote}` as the vote, `{role}` as the role, \
             `{log}` as the log, and `{commit}` as the commit index."
        );
        assert_eq!(fields(&program), said, "{name}");
    }
}

#[test]
fn other_protocols_are_not_taken_for_raft() {
    for name in ["quorum", "two-phase-commit"] {
        assert_eq!(fields(&Example::program(name).unwrap()), NONE, "{name}");
    }
    for name in ["paxos", "primary-backup"] {
        let said = fields(&Example::program(name).unwrap());
        assert!(said.starts_with("Kvorum uses `state` as the role. It found no term"), "{said}");
    }
}

#[test]
fn a_program_can_state_its_fields() {
    let stating =
        |fields: &str| edited(OWN_NAMES, &[("({\n", &format!("({{ raftFields: {fields},\n"))]);
    assert!(fields(&stating("{ commitIndex: 'applied' }")).contains("`applied` as the commit"));
    assert!(fields(&stating("{ log: null }")).contains("It found no log"));
    assert!(fields(&stating("{ votedFor: 'typo' }")).contains("It found no vote"));
    assert_eq!(fields(&stating("null")), NONE);
}

#[test]
fn a_log_whose_deleted_entries_are_not_counted_is_not_judged() {
    let compacts =
        "if (this.applied === 40) this.persistent.entries.splice(0, 40);\n  },\n\n  request(";
    let edits = [("entries: [] }", "entries: [], base: 0 }"), ("  },\n\n  request(", compacts)];
    let said = fields(&edited(OWN_NAMES, &edits));
    assert!(said.contains("as the role. It can't follow a log"), "{said}");
}

#[test]
fn no_correct_style_is_accused() {
    let mut wrong = Vec::new();
    for (name, program) in styles::all() {
        let played = play_with(&program, STORY);
        let found = played.map(|run| (run.violation().copied(), run.wrong_step()));
        if found != Ok((None, None)) {
            wrong.push(format!("{name}: {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// `KVORUM_SWEEPS=full STORMS=300 cargo test --test programs names::storms` runs more seeds.
#[test]
fn storms_accuse_no_correct_style() {
    let storms = storm_count(1);
    for (first, (name, program)) in sweep::sample(4, (0..).zip(styles::all())) {
        for seed in first..first + storms {
            let report = storm(&program, seed);
            assert_eq!((report.finding, report.wrong_step), (None, None), "{name}, seed {seed}");
        }
    }
}

#[test]
fn a_renamed_mistake_gets_the_same_line() {
    let mut wrong = Vec::new();
    for mistake in Mistake::all() {
        // Without these two rules, no field behaves as a term, and the report says so.
        if ["a higher term is not adopted", "an election begins no new term"]
            .contains(&&*mistake.name)
        {
            assert_eq!(fields(&renamed(&mistake.program)), NONE);
            continue;
        }
        let report = storm(&renamed(&mistake.program), mistake.seed);
        let step = report.wrong_step.clone().map(|mut step| {
            let lines: Vec<&str> = mistake.program.lines().collect();
            for (number, text) in &mut step.lines {
                *text = lines[*number as usize - 1].trim().to_owned();
            }
            step
        });
        if report.finding.is_none() || !mistake.is_named_by(step.as_ref()) {
            wrong.push(format!("{}: {:?}", mistake.name, (report.finding, step)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_second_vote_is_found_under_own_names() {
    let program = edited(OWN_NAMES, &[("(p.vote === null || p.vote === from)", "true")]);
    let run = play_with(&program, "timeout n1\ntimeout n2\nwait 60ms").unwrap();
    assert!(run.violation_of(Property::OneVote).is_some());
    assert_eq!(first_line(&run.wrong_step().unwrap()), 69);
}

#[test]
fn figure_8_is_found_under_own_names() {
    let program = edited(OWN_NAMES, &[(" && p.entries[n - 1].t === p.term", "")]);
    let step = (0..8).find_map(|seed| storm(&program, seed).wrong_step).unwrap();
    assert!(step.what.contains("of an earlier term"), "{step}");
    assert_eq!(first_line(&step), 113);
}

#[test]
fn what_is_not_saved_is_found_in_any_form_of_disk() {
    let (_, program) = styles::all().into_iter().find(|it| it.0.contains("one text")).unwrap();
    for (saves, said) in [
        ("this.votedFor = from;\n      this.persist(node);", "sends its vote"),
        ("if (changed) this.persist(node);", "has entry 1 without saving it"),
    ] {
        let forgets = saves.replace("this.persist(node)", "");
        let run = play_with(&edited(&program, &[(saves, &forgets)]), "set a 1").unwrap();
        assert!(run.wrong_step().unwrap().what.contains(said), "{said}");
    }
}

#[test]
fn the_line_that_cuts_the_log_is_named() {
    let cut = [(" && this.termAt(index) !== entry.term) this.log.length", ") this.log.length")];
    let program = edited(PAPER_NAMES, &cut);
    let step = (0..8).find_map(|seed| storm(&program, seed).wrong_step).unwrap();
    assert_eq!(first_line(&step), 149, "{step}");
}

#[test]
fn a_mistake_in_a_class_gets_its_line() {
    let program = edited(OWN_NAMES, &[("(p.vote === null || p.vote === from)", "true")]);
    let run = play_with(&as_class(&program), "timeout n1\ntimeout n2\nwait 60ms").unwrap();
    assert_eq!(first_line(&run.wrong_step().unwrap()), 69);
}

#[test]
fn a_constant_in_a_message_is_not_taken_for_its_term() {
    let story = "wait leader\nset a 1\nkill n2\nset a 2\nrestart n2\nwait 200ms\nexpect holds";
    assert_eq!(play_with(TICKS_AND_NUMBERS, story).unwrap().wrong_step(), None);
    let unsaved = edited(TICKS_AND_NUMBERS, &[("if (dirty) this.sync(n);", "")]);
    let step = play_with(&unsaved, "wait leader\nset a 1").unwrap().wrong_step().unwrap();
    assert!(step.what.contains("has entry 1 without saving it"), "{step}");
}

#[test]
fn a_vote_may_be_repeated_after_the_log_has_grown() {
    let repeats = [("=== from) && upToDate", "=== from) && (upToDate || this.votedFor === from)")];
    let story = "timeout n1\nwait 5ms\nduplicate RequestVote n1 -> n2
        delay RequestVote n1 -> n2 300ms\nwait leader\nset a 1\nwait 400ms";
    for story in [story.to_owned(), story.replace("set a 1", "set a 1\nkill n2\nrestart n2")] {
        assert_eq!(play_with(&edited(PAPER_NAMES, &repeats), &story).unwrap().wrong_step(), None);
    }
}

#[test]
fn votes_may_be_numbers_from_0_or_1_beside_a_constant_on_disk() {
    let constants = [
        ("node.save([this.term", "node.save([0, 1, this.term"),
        ("[this.term, this.vote, this.slots] =", "[, , this.term, this.vote, this.slots] ="),
    ];
    let from_1 = edited(raft("ticking-class"), &constants);
    let shift = [("name.slice(1))", "name.slice(1)) - 1"), ("knownLeader}", "knownLeader + 1}")];
    for program in [edited(&from_1, &shift), from_1] {
        assert!(fields(&program).contains("`vote` as the vote"), "{}", fields(&program));
        let story = "wait leader\nset a 1\nwait 200ms
            kill n1\nkill n2\nkill n3\nrestart n1\nrestart n2\nrestart n3\nwait leader\nset a 2";
        assert_eq!(play_with(&program, story).unwrap().wrong_step(), None);
        let unnoted = edited(&program, &[("this.vote = numberOf(from);", "")]);
        let step = play_with(&unnoted, "wait leader").unwrap().wrong_step().unwrap();
        assert!(step.what.contains("doesn't record the vote in `vote`"), "{step}");
    }
}

#[test]
fn a_single_entry_in_a_message_is_judged_like_a_list() {
    let with_previous =
        ("prevIdx), slot,", "prevIdx), before: this.slots[prevIdx - 1] ?? null, slot,");
    for program in
        [edited(raft("ticking-class"), &[with_previous]), raft("ticking-class").to_owned()]
    {
        let story = "wait leader\nset a 1\nset a 2\nwait 200ms";
        assert_eq!(play_with(&program, story).unwrap().wrong_step(), None);
        let unsaved = ("push(args.slot);\n        this.writeToDisk(node);", "push(args.slot);");
        let step = play_with(&edited(&program, &[unsaved]), story).unwrap().wrong_step().unwrap();
        assert!(step.what.contains("has entry 1 without saving it"), "{step}");
    }
}
