//! A saved file never replaces another unasked, and every saved file and link can be opened.

use expect_test::expect;
use kvorum_playground::formats::packed::pack;

use crate::folder::{Folder, assert_contains_all};

const LOG: &str = include_str!("../../library/readers/samples/excerpts/slow-disk.log");

fn script_with_actions(count: usize) -> String {
    format!("cluster 1\nwait leader\n{}", "heal\n".repeat(count))
}

#[test]
fn each_import_gets_a_new_file() {
    let folder = Folder::with_files(&[("a.log", LOG), ("imported.trace", "my notes")]);

    assert_contains_all(&folder.stdout("import a.log", 0), &["Saved imported-2.trace."]);
    let (_, note) = folder.stdout_and_stderr("import a.log --json", 0);
    assert_contains_all(&note, &["Saved imported-3.trace."]);

    assert_eq!(folder.read("imported.trace"), "my notes");
    folder.stdout("replay imported-3.trace", 0);
}

#[test]
fn saving_over_another_recording_keeps_a_copy_of_it() {
    let scripts = [1, 2, 3].map(script_with_actions);
    let folder = Folder::with_files(&[("a", &scripts[0]), ("b", &scripts[1]), ("c", &scripts[2])]);
    let save = |script| {
        let (_, note) = folder.stdout_and_stderr(&format!("run {script} --save run.kvorum"), 0);
        (folder.read("run.kvorum"), note)
    };

    let (first, _) = save("a");
    assert_eq!(save("a").1, "", "the same run needs no copy");
    let (second, note) = save("b");
    save("c");

    assert_eq!(note, "The run that was in run.kvorum is now in run.old.kvorum.\n");
    assert_eq!(folder.read("run.old.kvorum"), first);
    assert_eq!(folder.read("run.old-2.kvorum"), second);
}

#[test]
fn a_run_with_the_most_actions_can_be_saved_and_linked_to() {
    let folder = Folder::with_files(&[("story", &script_with_actions(20_000))]);

    let report = folder.json("run story --save saved --link", 0);

    folder.stdout("replay saved", 0);
    folder.stdout(&format!("replay {}", report["link"].as_str().unwrap()), 0);
}

#[test]
fn a_run_that_could_not_be_opened_is_neither_saved_nor_linked_to() {
    let past_a_day = "cluster 1\nkill n1\nwait 1440m\nwait 1s".to_owned();

    for (script, limit) in
        [(script_with_actions(20_001), "20,000 actions"), (past_a_day, "24 hours")]
    {
        let folder = Folder::with_files(&[("story", &script)]);
        for option in ["--save saved", "--link", "--link --json"] {
            let (report, error) = folder.stdout_and_stderr(&format!("run story {option}"), 2);

            assert_contains_all(&error, &[limit]);
            assert!(!report.contains("#run="), "{option}");
        }
        assert_eq!(folder.file_names(), ["story"]);
    }
}

#[test]
fn a_run_with_too_much_data_for_a_link_can_still_be_saved() {
    let write = format!("set key {}\n", "x".repeat(60_000));
    let folder = Folder::with_files(&[("story", &format!("cluster 1\n{}", write.repeat(70)))]);

    let (_, error) = folder.stdout_and_stderr("run story --link --save saved", 2);

    assert_contains_all(&error, &["4,000,000 bytes"]);
    folder.stdout("replay saved", 0);
}

#[test]
fn a_run_that_is_too_large_to_open_is_rejected_with_its_limit() {
    let header = "# Kvorum recording, version 1\ncluster 1 seed 1\n";
    let link = |text: &str| pack("run=", "1", text);
    let runs = [
        format!("{header}{}", "at 0ms 0 heal\n".repeat(20_001)),
        format!("{header}at 0ms 50000001 heal\n"),
        header.repeat(201),
        link("52 1 0 0 0"),
        link("3 1 0 86400000001 0"),
    ];

    let errors =
        runs.map(|run| Folder::with_files(&[("run", &run)]).stdout_and_stderr("replay run", 2).1);

    expect![[r#"
        error: run: this recording is too large to open: the limit is 20,000 actions per branch
        error: run: this recording is too large to open: the limit is 50,000,000 events per branch
        error: run: this recording is too large to open: the limit is 200 branches
        error: run: this link has 52 nodes, but a cluster can have 1 to 51
        error: run: this link's run is too large to open: the limit is 24 hours of simulated time
    "#]]
    .assert_eq(&errors.concat());
}
