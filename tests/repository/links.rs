//! Every link in the documents leads to an existing file and heading, and the index links to every
//! document.

use std::collections::BTreeSet;

use test_support::folder::list_entries;

use super::made::{path, read};

/// The targets of a document's links, outside of code blocks.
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

/// The anchors that GitHub gives a document's headings: `What is judged?` is `what-is-judged`.
/// A renamed heading can keep its old anchor with a line such as `<a id="behaviors"></a>`.
fn anchors(document: &str) -> BTreeSet<String> {
    let text = read(document);
    let headings = text.lines().filter(|line| line.starts_with('#'));
    let anchor = |line: &str| {
        let words = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
    };
    let old_anchors =
        text.lines().filter_map(|line| line.strip_prefix("<a id=\"")?.strip_suffix("\"></a>"));
    headings.map(anchor).chain(old_anchors.map(str::to_string)).collect()
}

/// The Markdown files of the repository's root, and those of `docs/` with its subfolders.
pub(super) fn documents() -> Vec<String> {
    let mut documents = Vec::new();
    let mut folders = vec![".".to_string(), "docs".to_string()];
    while let Some(folder) = folders.pop() {
        for file in list_entries(path(&folder)) {
            let name = file.file_name().expect("a name").to_string_lossy();
            let file = format!("{folder}/{name}");
            if name.ends_with(".md") {
                documents.push(file);
            } else if folder != "." && path(&file).is_dir() {
                folders.push(file);
            }
        }
    }
    documents
}

/// The READMEs that describe a folder. The index doesn't list them, because readers find them by
/// browsing the repository.
const FOLDER_READMES: [&str; 5] = [
    "content/README.md",
    "crates/README.md",
    "tests/README.md",
    "tests/labs/README.md",
    "tests/recorded/README.md",
];

#[test]
fn every_link_leads_to_something() {
    for document in documents().into_iter().chain(FOLDER_READMES.map(String::from)) {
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
        let is_index = document == "docs/README.md";
        let target = match document.strip_prefix("docs/") {
            Some(inside) => inside.to_string(),
            None => document.replacen("./", "../", 1),
        };
        assert!(is_index || known.contains(&target), "docs/README.md does not lead to {target}");
    }
}
