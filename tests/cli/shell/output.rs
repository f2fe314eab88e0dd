//! Text reaches its file intact, and `--output` never destroys unrelated work.

use std::fs;

use super::{DUMP, SCRIPT, SUBMISSIONS, start_store};
use crate::folder::{Folder, assert_has};

const COMMANDS: [(&str, i32); 10] = [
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
fn the_file_gets_exactly_what_would_have_been_printed() {
    for (command, status) in COMMANDS {
        let folder = Folder::with(&[("story", SCRIPT), SUBMISSIONS]);
        let printed = folder.text(&format!("{command} -o -"), status);
        assert!(!printed.is_empty(), "{command}");

        for option in ["--output result", "--output=result", "-o result"] {
            assert_eq!(folder.text(&format!("{command} {option}"), status), "");
            assert_eq!(folder.read("result"), printed, "{command}");
        }
    }
}

#[test]
fn earlier_output_is_replaced_when_the_input_has_changed() {
    let other = "cluster 5 seed 9\nwait leader\nset color blue\nkill leader\nwait leader";
    let formats = ["csv", "text", "jepsen", "shiviz", "space-time", "storyboard"];
    let exports = formats.map(|format| format!("export {format}"));

    for command in exports.iter().map(String::as_str).chain(["dump", "trace"]) {
        let folder = Folder::with(&[("story", SCRIPT), ("other", other)]);
        folder.text(&format!("{command} story -o result"), 0);
        folder.text(&format!("{command} other -o result"), 0);
        assert_eq!(folder.read("result"), folder.text(&format!("{command} other"), 0));
    }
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
        let folder = Folder::with(&[("story", SCRIPT), SUBMISSIONS, ("mine", contents)]);
        let (_, error) = folder.output(&format!("{command} -o mine"), 2);
        assert_has(&error, &["mine won't be overwritten"]);
        assert_eq!(folder.read("mine"), contents);
    }
}

#[test]
fn a_backup_survives_a_failed_or_empty_dump() {
    let folder = Folder::with(&[("backup", DUMP), ("store/lock", "")]);
    for source in ["missing", "store"] {
        folder.output(&format!("dump {source} -o backup"), 2);
        assert_eq!(folder.read("backup"), DUMP);
    }
}

#[test]
fn a_store_dumps_nothing_at_first_and_then_keeps_non_ascii_text() {
    let folder = Folder::with(&[("data", DUMP)]);
    let (_server, address) = start_store(&folder);
    for source in ["store", &address] {
        assert_eq!(folder.text(&format!("dump {source}"), 0), "");
    }

    let (_, warnings) = folder.output(&format!("load {address} data"), 0);
    assert_eq!(warnings, "");

    for (number, source) in ["store", "--salvage store", &address].iter().enumerate() {
        folder.text(&format!("dump {source} --output backup-{number}"), 0);
        assert_eq!(folder.read(&format!("backup-{number}")), DUMP);
        assert_eq!(folder.text(&format!("dump {source}"), 0).is_ascii(), cfg!(windows));
    }
}

#[test]
fn load_warns_about_a_dump_that_powershell_garbled() {
    let folder = Folder::with(&[]);
    let (_server, address) = start_store(&folder);
    let load_utf16 = |city| {
        let text = format!("\u{feff}{}", DUMP.replace("Zürich", city));
        let bytes: Vec<_> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(folder.0.path().join("data"), bytes).unwrap();
        folder.output(&format!("load {address} data"), 0).1
    };

    for garbled in ["Z├╝rich", "ZÃ¼rich"] {
        assert_has(&load_utf16(garbled), &["PowerShell", garbled, "Zürich", "--output"]);
    }

    assert_eq!(load_utf16(r"Z\u00fcrich"), "");
    folder.text("dump store -o backup", 0);
    assert_eq!(folder.read("backup"), DUMP);
}
