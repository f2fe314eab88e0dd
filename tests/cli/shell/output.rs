//! Text reaches its file intact, and `--output` never destroys unrelated work.

use expect_test::expect;

use super::{DUMP, SCRIPT, SUBMISSIONS, start_store};
use crate::folder::{Folder, assert_contains_all};

const LINKS: &str = include_str!("../platforms/week-3/first-try.txt");

/// Commands that accept `--output`, with their exit statuses.
const COMMANDS_WITH_OUTPUT: [(&str, i32); 10] = [
    ("completions bash", 0),
    ("export csv story", 0),
    ("export space-time story", 0),
    ("export storyboard story", 0),
    ("grade class.csv", 1),
    ("grade --students --csv class.csv", 1),
    ("grade --json class.csv", 1),
    ("practice --seed 7 --count 2", 0),
    ("practice --seed 7 --count 2 --json", 0),
    ("trace story", 0),
];

#[test]
fn the_output_file_gets_exactly_what_would_have_been_printed() {
    for (command, status) in COMMANDS_WITH_OUTPUT {
        let folder = Folder::with_files(&[("story", SCRIPT), SUBMISSIONS]);
        let printed = folder.stdout(&format!("{command} -o -"), status);
        assert!(!printed.is_empty(), "{command}");

        for option in ["--output result", "--output=result", "-o result"] {
            assert_eq!(folder.stdout(&format!("{command} {option}"), status), "");
            assert_eq!(folder.read("result"), printed, "{command}");
        }
    }
}

#[test]
fn earlier_output_of_the_same_kind_is_replaced_only_on_request() {
    let other = "cluster 5 seed 9\nwait leader\nset color blue\nkill leader\nwait leader";

    for (first, second) in [
        ("practice --html --seed 1", "practice --html --seed 1 --no-key"),
        ("practice --json --seed 1", "practice --json --seed 2"),
        ("export csv story", "export csv other"),
        ("export space-time story", "export space-time other"),
        ("export storyboard story", "export storyboard other"),
        ("trace story", "trace other"),
    ] {
        let folder = Folder::with_files(&[("story", SCRIPT), ("other", other)]);
        folder.stdout(&format!("{first} -o result"), 0);
        let only_copy = folder.read("result");

        let (_, error) = folder.stdout_and_stderr(&format!("{second} -o result"), 2);
        assert_contains_all(&error, &["add --overwrite"]);
        assert_eq!(folder.read("result"), only_copy);

        folder.stdout(&format!("{second} -o result --overwrite"), 0);
        assert_eq!(folder.read("result"), folder.stdout(second, 0));
    }
}

#[test]
fn completions_are_installed_in_a_new_folder_and_replace_an_earlier_version() {
    let folder = Folder::with_files(&[]);
    let file = ".local/share/completions/kvorum";
    let script = folder.stdout("completions bash", 0);

    folder.stdout(&format!("completions bash --output {file}"), 0);
    assert_eq!(folder.read(file), script);

    let earlier_version = script.replace("swarm", "search");
    std::fs::write(folder.0.path().join(file), earlier_version).unwrap();
    folder.stdout(&format!("completions bash --output {file}"), 0);
    assert_eq!(folder.read(file), script);
}

#[test]
fn an_unrelated_file_is_kept_even_if_it_has_the_same_format() {
    for (command, contents) in [
        ("dump story", r#"{"name": "my-package"}"#),
        ("export storyboard story", "<!DOCTYPE html>\n<html>\n<p>My course</p>"),
        ("grade --students --csv class.csv", "name,midterm\nAda,90\n"),
        ("practice --seed 7 --count 2", "# Lecture notes\n"),
        ("completions bash", "export EDITOR=vi\n"),
    ] {
        let folder = Folder::with_files(&[("story", SCRIPT), SUBMISSIONS, ("mine", contents)]);

        let (_, error) = folder.stdout_and_stderr(&format!("{command} -o mine"), 2);
        assert_contains_all(&error, &["mine won't be overwritten"]);
        assert_eq!(folder.read("mine"), contents);
    }
}

#[test]
fn a_backup_survives_a_failed_or_empty_dump() {
    let folder = Folder::with_files(&[("backup", DUMP), ("store/lock", "")]);

    for source in ["missing", "store"] {
        folder.stdout_and_stderr(&format!("dump {source} -o backup"), 2);
        assert_eq!(folder.read("backup"), DUMP);
    }
}

#[test]
fn a_backup_survives_an_incomplete_salvage() {
    let journal = include_str!("../../recorded/journals/0.3.0-small.journal");

    // Changing one character damages a record in the journal.
    let damaged = journal.replace('❤', "❥");
    let folder = Folder::with_files(&[
        ("backup", DUMP),
        ("intact/run.journal", journal),
        ("damaged/run.journal", &damaged),
    ]);

    // A partial dump can't replace the backup...
    folder.stdout_and_stderr("dump --salvage damaged -o backup", 2);
    assert_eq!(folder.read("backup"), DUMP);

    // ...but it can go to a new file.
    folder.stdout_and_stderr("dump --salvage damaged -o salvaged", 1);
    assert_contains_all(&folder.read("salvaged"), &["\"key\""]);

    // A complete dump does replace the backup.
    folder.stdout_and_stderr("dump --salvage intact -o backup", 0);
    assert_contains_all(&folder.read("backup"), &["❤"]);
}

#[test]
fn an_unused_folder_has_an_empty_dump() {
    let (dump, warning) =
        Folder::with_files(&[("store/lock", "")]).stdout_and_stderr("dump store", 0);

    assert_eq!(dump, "");
    expect![[r#"
        warning: store has no run.journal and no record of a write, so the dump is empty.
    "#]]
    .assert_eq(&warning);
}

#[test]
fn output_never_takes_the_place_of_a_journal_or_lock() {
    let folder = Folder::with_files(&[("story", SCRIPT), ("store/lock", "")]);
    let error_for = |arguments: &str| folder.stdout_and_stderr(arguments, 2).1;

    expect![[r#"
        error: store/lock can't be used because it belongs to a store. Choose another file for --output.
    "#]].assert_eq(&error_for("dump story -o store/lock"));
    expect![[r#"
        error: store/run.journal can't be used because it belongs to a store. Choose another file for --output.
    "#]].assert_eq(&error_for("dump story -o store/run.journal"));
    expect![[r#"
        error: store/lock can't be used because it belongs to a store. Choose another file for --save.
    "#]].assert_eq(&error_for("run story --save store/lock"));
    expect![[r#"
        error: store/run.journal can't be used because it belongs to a store. Choose another file for --save.
    "#]].assert_eq(&error_for("run story --save store/run.journal"));
    assert_contains_all(&error_for("dump story -o store/last-sync"), &["belongs to a store"]);
    assert_eq!(folder.read("store/lock"), "");
    assert!(!folder.0.path().join("store/run.journal").exists());

    // Other names in the store's folder are allowed.
    folder.stdout("dump story -o store/backup", 0);
    assert_eq!(folder.read("store/backup"), DUMP);
}

#[test]
fn grades_never_replace_the_responses_to_a_form() {
    let link = LINKS.lines().next().unwrap();
    for question in ["Section", "\"Section\n(A or B)\""] {
        let form = format!("Time,Email,Name,{question},Link\n9:00,ada@example.org,Ada,A,{link}\n");
        let folder = Folder::with_files(&[("class/a.csv", &form), ("class/b.csv", &form)]);

        for source in ["class", "class/a.csv"] {
            let (_, error) =
                folder.stdout_and_stderr(&format!("grade --csv {source} -o class/b.csv"), 2);
            assert_contains_all(&error, &["won't be overwritten"]);
            assert_eq!(folder.read("class/b.csv"), form);
        }
    }
}

#[test]
fn grades_are_replaced_after_a_roster_adds_columns() {
    let roster = include_str!("../platforms/week-3/canvas-gradebook.csv");
    let folder = Folder::with_files(&[("ada.txt", LINKS), ("roster.csv", roster)]);

    folder.stdout("grade --csv ada.txt -o grades.csv", 0);
    folder.stdout("grade --csv ada.txt roster.csv -o grades.csv --overwrite", 1);

    assert_contains_all(&folder.read("grades.csv"), &["SIS User ID"]);
}

#[test]
fn regrading_a_folder_ignores_the_previous_results_in_it() {
    for format in ["--students", "--csv", "--json"] {
        let folder = Folder::with_files(&[("class/ada.txt", LINKS)]);
        let expected = folder.stdout(&format!("grade {format} class"), 0);

        // The second run finds the output of the first in the folder.
        for _ in 0..2 {
            folder.stdout(&format!("grade {format} class -o ./class/grades.txt"), 0);
            assert_eq!(folder.read("class/grades.txt"), expected, "{format}");
        }
    }
}

#[test]
fn a_store_dumps_nothing_at_first_and_then_keeps_non_ascii_text() {
    let folder = Folder::with_files(&[("data", DUMP)]);
    let (_server, address) = start_store(&folder);

    // The store is empty, whether it is read from its folder or over HTTP.
    for source in ["store", &address] {
        assert_eq!(folder.stdout(&format!("dump {source}"), 0), "");
    }

    let (_, warnings) = folder.stdout_and_stderr(&format!("load {address} data"), 0);
    assert_eq!(warnings, "");

    // A file always gets UTF-8, but on Windows, standard output is escaped to ASCII.
    for (number, source) in ["store", "--salvage store", &address].iter().enumerate() {
        folder.stdout(&format!("dump {source} --output backup-{number}"), 0);
        assert_eq!(folder.read(&format!("backup-{number}")), DUMP);
        assert_eq!(folder.stdout(&format!("dump {source}"), 0).is_ascii(), cfg!(windows));
    }
}
