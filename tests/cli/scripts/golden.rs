//! Compares the output of each script in `tests/data/scripts` and `content/counterexamples` with
//! its golden file in `tests/data/golden`.
//!
//! To add `tests/data/scripts/my-script.kvorum`, add `my_script` to the list at the end of this
//! file and run `UPDATE_EXPECT=1 cargo test --test cli my_script`. Read the recorded output before
//! you commit it.

use std::fs;
use std::path::Path;

use expect_test::expect_file;
use kvorum_course::COUNTEREXAMPLES;
use test_support::folder::list_entries;

use super::{
    file_stem, list_files, list_scripts, repository_path, run_passing_script, script_names,
};

const SCRIPT_FOLDER: &str = "tests/data/scripts";
const COUNTEREXAMPLE_FOLDER: &str = "content/counterexamples";
const GOLDEN_FOLDER: &str = "tests/data/golden";

fn assert_output_matches_golden_file(script: &Path, golden_name: &str) {
    let output = run_passing_script(script);
    let golden_file = repository_path(&format!("{GOLDEN_FOLDER}/{golden_name}.txt"));
    expect_file![golden_file].assert_eq(&output);
}

fn script_name_for_test(test_name: &str) -> String {
    test_name.replace('_', "-")
}

fn counterexample_golden_name(script: &Path) -> String {
    format!("famous-{}", file_stem(script))
}

#[test]
fn the_list_of_script_tests_matches_the_folder() {
    let listed: Vec<String> = SCRIPT_TESTS.iter().copied().map(script_name_for_test).collect();
    let on_disk = script_names(SCRIPT_FOLDER);

    for script in &on_disk {
        assert!(!script.contains('_'), "Rename {script}.kvorum to use hyphens, not underscores.");
        assert!(
            listed.contains(script),
            "{script}.kvorum has no test. Add `{test}` to `script_tests!` in {}, then run \
             `UPDATE_EXPECT=1 cargo test --test cli {test}` to record its output.",
            file!(),
            test = script.replace('-', "_"),
        );
    }

    for script in &listed {
        assert!(
            on_disk.contains(script),
            "{script}.kvorum doesn't exist. Remove its test from `script_tests!` in {}.",
            file!(),
        );
    }
}

/// A missing golden file fails its script's own test. Checking for that here too would race with
/// `UPDATE_EXPECT=1`, which may not have written the file yet.
#[test]
fn every_golden_file_belongs_to_a_script() {
    let mut golden_names = script_names(SCRIPT_FOLDER);
    for script in list_scripts(COUNTEREXAMPLE_FOLDER) {
        golden_names.push(counterexample_golden_name(&script));
    }

    for file in list_files(GOLDEN_FOLDER, "txt") {
        let has_script = golden_names.contains(&file_stem(&file));
        assert!(has_script, "Delete {}, because it has no script.", file.display());
    }
}

#[test]
fn every_counterexample_file_is_in_the_catalog() {
    let mut catalog: Vec<&str> =
        COUNTEREXAMPLES.iter().map(|counterexample| counterexample.rule.about().name).collect();
    catalog.sort_unstable();

    assert_eq!(script_names(COUNTEREXAMPLE_FOLDER), catalog);
}

#[test]
fn every_counterexample_matches_its_golden_file() {
    for script in list_scripts(COUNTEREXAMPLE_FOLDER) {
        assert_output_matches_golden_file(&script, &counterexample_golden_name(&script));
    }
}

/// For example, the output must say "1 entry" rather than "1 entries".
#[test]
fn recorded_output_never_has_a_plural_noun_after_the_number_one() {
    let mut files = list_entries(repository_path("tests/data/raft_scripts"));
    files.retain(|file| file.extension().is_some_and(|name| name == "txt"));
    files.extend(list_files(GOLDEN_FOLDER, "txt"));

    for file in files {
        let text = fs::read_to_string(&file).expect("the recorded output is readable");

        // Lines that start with `>` only echo the script.
        for line in text.lines().filter(|line| !line.starts_with('>')) {
            assert!(!has_plural_after_one(line), "{}: {line}", file.display());
        }
    }
}

#[test]
fn the_plural_check_flags_nouns_but_not_verbs_or_other_numbers() {
    assert!(has_plural_after_one("its log keeps 1 entries (§7)."));
    assert!(has_plural_after_one("it is on 1 of 1 disks and"));
    assert!(has_plural_after_one("with 1 votes."));

    assert!(!has_plural_after_one("with 1 vote of 1 (§5.2)."));
    assert!(!has_plural_after_one("term 1 is over: n1 votes, 11 nodes, at 1.1 times"));
}

fn has_plural_after_one(line: &str) -> bool {
    const NOT_NOUNS: [&str; 5] = ["is", "was", "has", "as", "its"];

    let is_plural = |word: &str| {
        let word = word.trim_end_matches(|character: char| !character.is_alphabetic());
        word.starts_with(char::is_alphabetic)
            && word.len() > 2
            && word.ends_with('s')
            && !NOT_NOUNS.contains(&word)
    };
    let words: Vec<&str> = line.split_whitespace().collect();
    words.windows(2).any(|pair| pair[0] == "1" && is_plural(pair[1]))
}

/// Defines one test for each script. The test `figure_8` runs `figure-8.kvorum`.
macro_rules! script_tests {
    ($($test:ident,)*) => {
        const SCRIPT_TESTS: &[&str] = &[$(stringify!($test)),*];

        $(
            #[test]
            fn $test() {
                let name = script_name_for_test(stringify!($test));
                let script = repository_path(&format!("{SCRIPT_FOLDER}/{name}.kvorum"));
                assert_output_matches_golden_file(&script, &name);
            }
        )*
    };
}

script_tests! {
    a_member_comes_back,
    bridge_and_old_leader,
    by_hand,
    change_before_commit,
    change_before_commit_rule_off,
    chaos,
    client_leaves_busy_leader,
    client_leaves_dead_leader,
    client_leaves_old_leader,
    client_leaves_stale_learner,
    contrary_change_is_answered,
    curl,
    demote,
    demote_cancels_promotion,
    demote_leader,
    deposed_leader_changes_voters,
    deposed_leader_knows_old_members,
    disk_failing,
    disk_full,
    disk_lies,
    disk_lies_and_makes_up,
    disruptive_server,
    disruptive_server_rules_off,
    figure_7,
    figure_8,
    figure_8_rule_off,
    first_election,
    forgotten_entries,
    heartbeat_too_slow,
    joint_change_on_leaver_alone,
    joint_consensus,
    joint_consensus_rule_off,
    joint_election,
    leader_disk_hangs,
    leader_hears_nothing,
    leader_killed,
    leader_removes_itself,
    learner_promoted,
    lease_and_a_late_vote,
    lease_and_longer_timeout,
    lease_drift,
    lease_drift_rule_off,
    lease_fast_clock,
    lease_read,
    log_conflict_repaired,
    log_gap,
    lossy_network,
    lost_answer,
    lost_answer_rule_off,
    members_cancels_change,
    message_by_hand,
    minority_refuses,
    named_clients,
    node_added,
    node_removed,
    old_leader_returns,
    one_way_link,
    paper_waits_for_a_write,
    pending_removal,
    refused_change_ends_no_other,
    refused_meanwhile,
    removed_out_of_reach,
    restart_recovers,
    retry_writes_once,
    rule_back_on,
    session_expires,
    sessions_in_snapshots,
    sessions_in_snapshots_rule_off,
    several_at_once,
    slow_disks,
    snapshot_duplicated_responses,
    snapshot_racing_appends,
    split_vote,
    stale_leader,
    stale_leader_rule_off,
    stale_read,
    star_without_leader,
    torn_write,
    transfer,
    transfer_aborted,
    transfer_asked_again,
    transfer_ended,
    unheard_follower,
    what_a_server_is,
    what_was_counted,
    wiped_disk,
    wiped_disk_and_same_leader,
    write_once,
}
