//! Tests for what `kvorum export` includes and compares, and the files that it writes for `--into`.

use expect_test::expect;
use kvorum_course::{Assignment, Part, walkthrough_fragment};
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, Playground};

use super::run_script;
use crate::folder::{Folder, assert_contains_all};

/// The current branch, `what if`, kills n2. It was forked from a branch that later kills n1.
const TWO_BRANCHES: &str = include_str!("two-branches.kvorum");

const SETS_COLOR: &str = "cluster 3 seed 1\nwait leader\nset color blue\n";
const SETS_CITY: &str = "cluster 3 seed 2\nwait leader\nset city Oslo\n";

#[test]
fn branches_shows_the_current_branch_next_to_its_parent() {
    let on_parent = TWO_BRANCHES.replace("#: speed 0 paused\n", "").replace("#: checksum", "#");
    let folder = Folder::with_files(&[("run", TWO_BRANCHES), ("parent", &on_parent)]);
    let texts = |arguments| -> Vec<String> {
        let svg = folder.stdout(arguments, 0);
        let document = roxmltree::Document::parse(&svg).unwrap();
        let elements = document.descendants().filter(|node| node.has_tag_name("text"));
        elements.filter_map(|node| node.text().map(str::to_owned)).collect()
    };

    let (current, parent) = (texts("export stage run"), texts("export stage parent"));

    assert_ne!(current, parent);
    assert_eq!(texts("export branches run"), [current, parent].concat());
}

#[test]
fn branches_needs_a_second_branch() {
    let folder = Folder::with_files(&[("story", SETS_COLOR)]);

    expect![[r#"
        error: This run has only one branch, so there's nothing to compare. Fork it in the app and save it as a file, because a link holds only one branch.
    "#]].assert_eq(&folder.stdout_and_stderr("export branches story", 2).1);
}

#[test]
fn states_compares_the_other_nodes_with_the_leader() {
    let folder = Folder::with_files(&[("story", "cluster 3 seed 1\ntimeout n2\nwait leader")]);

    let svg = folder.stdout("export states story", 0);

    assert_contains_all(&svg, &[">n1<", ">n3<", ">role<"]);
    assert_eq!(svg.matches(">leader<").count(), 2, "{svg}");
}

#[test]
fn into_keeps_an_existing_file() {
    for (format, name) in [("csv", "run.csv"), ("jepsen", "color.edn"), ("stage", "stage.svg")] {
        let file = format!("out/{name}");
        let folder = Folder::with_files(&[("story", SETS_COLOR), (&file, "my work")]);

        let (_, error) = folder.stdout_and_stderr(&format!("export {format} story --into out"), 2);

        assert_contains_all(&error, &[name, "won't be overwritten"]);
        assert_eq!(folder.read(&file), "my work");
    }
}

#[test]
fn into_repeats_an_export_but_never_replaces_or_mixes_with_another_runs() {
    let folder =
        Folder::with_files(&[("a", SETS_COLOR), ("b", SETS_CITY), ("out/deps.edn", "{:deps {}}")]);

    for (format, file) in [("csv", "out/run.csv"), ("jepsen", "out/color.edn")] {
        folder.stdout(&format!("export {format} a --into out"), 0);
        let first = folder.read(file);

        folder.stdout(&format!("export {format} a --into out"), 0);
        folder.stdout(&format!("export {format} b --into out"), 2);
        assert_eq!(folder.read(file), first);
    }
    assert!(!folder.0.path().join("out/city.edn").exists());
}

#[test]
fn into_gives_every_key_its_own_file() {
    // The second key needs a number, which gives it the name of the third.
    let script = "cluster 3 seed 1\nwait leader\nset Ä 1\nset ä 2\nset ä-2 3";
    let folder = Folder::with_files(&[("story", script)]);

    let listing = folder.stdout("export jepsen story --into out", 0).replace('\\', "/");

    assert_eq!(listing, "out/Ä.edn\nout/ä-2.edn\nout/ä-2-3.edn\n");
}

/// Returns a file and a link for a run that was saved before its write and its crash.
fn rewound_run() -> Folder {
    let mut playground = Playground::new(3, 1);
    run_script(&mut playground, "wait leader\nset color blue\nkill n1\nwait 400ms");
    playground.apply_and_finish(Input::Seek(Time::from_micros(1_000))).unwrap();

    let (file, link) = (playground.archive().to_string(), playground.bookmark().to_fragment());
    Folder::with_files(&[("file", &file), ("link", &link)])
}

#[test]
fn a_history_includes_what_happened_after_the_saved_moment() {
    let folder = rewound_run();

    for (format, later_event) in [
        ("text", "color"),
        ("csv", "color"),
        ("jepsen", "blue"),
        ("shiviz", "AppendEntries"),
        ("storyboard", "· fault"),
    ] {
        for run in ["file", "link"] {
            let export = folder.stdout(&format!("export {format} {run}"), 0);
            assert_contains_all(&export, &[later_event]);
        }
    }
}

#[test]
fn a_picture_of_the_saved_moment_says_that_the_run_continues() {
    let folder = rewound_run();

    let (saved, note) = folder.stdout_and_stderr("export stage file", 0);
    let (end, no_note) = folder.stdout_and_stderr("export stage file --end", 0);

    assert!(!saved.contains(">blue<") && end.contains(">blue<"));
    assert_contains_all(&note, &["continues", "--end"]);
    assert_eq!(no_note, "");
}

#[test]
fn an_export_names_the_branches_that_it_leaves_out() {
    let folder = Folder::with_files(&[("run", TWO_BRANCHES)]);

    expect![[r#"
        This export covers the branch “what if” and leaves out “A”. To export another branch, switch to it in the app and save the run again.
    "#]].assert_eq(&folder.stdout_and_stderr("export csv run", 0).1);
    assert_eq!(folder.stdout_and_stderr("export branches run", 0).1, "");
}

/// Line 10 kills a node that doesn't exist.
const BROKEN_LESSON: &str = "# Broken\n# It fails.\n#id broken\n#chapter mine\ncluster 3 seed 1\n\
    #: The nodes elect a leader.\n#show n1\nwait leader\n#: One crashes.\nkill n7\n";

#[test]
fn no_export_hands_out_a_broken_lesson() {
    let parts = vec![Part::Own(BROKEN_LESSON.to_string())];
    let folder = Folder::with_files(&[
        ("lesson", BROKEN_LESSON),
        ("link", &format!("#{}", walkthrough_fragment(BROKEN_LESSON))),
        ("homework", &format!("#{}", Assignment::new("Week 1".to_string(), parts).to_fragment())),
    ]);

    for export in
        ["page lesson", "page link", "page homework", "stills lesson", "stills link", "csv lesson"]
    {
        let (_, error) = folder.stdout_and_stderr(&format!("export {export} --into out"), 2);

        assert_contains_all(&error, &["fix this lesson", "line 10", "n7"]);
        assert_eq!(folder.file_names(), ["homework", "lesson", "link"]);
    }
}
