//! Links between documents: each leads to a file and a heading that are there, and the index leads to all documents.

use std::collections::BTreeSet;
use std::fs;

use super::made::{path, read};

/// The targets of the links of a document.
fn targets(document: &str) -> Vec<String> {
    let text = read(document);
    let mut is_code = false;
    let lines = text.lines().filter(|line| {
        is_code ^= line.starts_with("```");
        !is_code
    });
    let of_line = |line: &str| -> Vec<String> {
        let ends = line.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
        ends.map(|(target, _)| target.to_string()).collect()
    };
    lines.flat_map(of_line).collect()
}

/// The headings of a document as hosts name them: `What is judged?` is `what-is-judged`.
fn anchors(document: &str) -> BTreeSet<String> {
    let text = read(document);
    let headings = text.lines().filter(|line| line.starts_with('#'));
    let anchor = |line: &str| {
        let words = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
    };
    headings.map(anchor).collect()
}

pub(super) fn documents() -> Vec<String> {
    let in_folder = |folder: &str| -> Vec<String> {
        let files = fs::read_dir(path(folder)).expect("a folder");
        let names =
            files.map(|file| file.expect("a file").file_name().into_string().expect("a name"));
        names.filter(|name| name.ends_with(".md")).map(|name| format!("{folder}{name}")).collect()
    };
    [in_folder("docs/"), in_folder("./")].concat()
}

#[test]
fn every_link_leads_to_something() {
    for document in documents() {
        let folder = document.rsplit_once('/').map_or("", |(folder, _)| folder);
        for target in targets(&document) {
            if target.contains("://") {
                continue;
            }
            let (file, anchor) = target.split_once('#').unwrap_or((&target, ""));
            let file = if file.is_empty() { document.clone() } else { format!("{folder}/{file}") };
            assert!(path(&file).exists(), "{document} leads to {target}, which is not there");
            let is_there = anchor.is_empty() || anchors(&file).contains(anchor);
            assert!(is_there, "{document} leads to {target}, and {file} has no such heading");
        }
    }
}

#[test]
fn the_index_leads_to_every_document() {
    let known = targets("docs/README.md");
    for document in documents() {
        let (_, name) = document.rsplit_once('/').expect("a folder");
        let is_index = name == "README.md";
        let target =
            if document.starts_with("docs/") { name.to_string() } else { format!("../{name}") };
        assert!(is_index || known.contains(&target), "docs/README.md does not lead to {target}");
    }
}
