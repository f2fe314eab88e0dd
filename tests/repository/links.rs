//! Every link in the documents leads to an existing file and heading, and the index links to every
//! document.

use std::collections::BTreeSet;

use crate::files::{documents, path, read};

/// The targets of a document's links, outside of code blocks.
fn link_targets(document: &str) -> Vec<String> {
    let text = read(document);
    let mut is_code = false;
    let lines = text.lines().filter(|line| {
        is_code ^= line.starts_with("```");
        !is_code
    });
    let targets_in_line = |line: &str| -> Vec<String> {
        let ends = line.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
        ends.map(|(target, _)| target.to_string()).collect()
    };
    lines.flat_map(targets_in_line).collect()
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
fn every_relative_link_points_to_an_existing_file_and_heading() {
    for document in documents().into_iter().chain(FOLDER_READMES.map(String::from)) {
        let folder = document.rsplit_once('/').map_or("", |(folder, _)| folder);

        for target in link_targets(&document) {
            if target.contains("://") {
                continue;
            }
            let (file, anchor) = target.split_once('#').unwrap_or((&target, ""));
            let file = if file.is_empty() { document.clone() } else { format!("{folder}/{file}") };

            assert!(
                path(&file).exists(),
                "Fix the link to {target} in {document}. That file doesn't exist."
            );
            assert!(
                anchor.is_empty() || anchors(&file).contains(anchor),
                "{document} links to a missing heading, {target}. Fix the link, or add the line \
                 `<a id=\"{anchor}\"></a>` to {file} if you renamed the heading."
            );
        }
    }
}

#[test]
fn the_answers_in_search_name_existing_pages_and_headings() {
    let answers = read("content/usage.txt");
    let targets: Vec<_> = answers.split('`').filter(|code| code.starts_with("docs/")).collect();
    assert!(!targets.is_empty());

    for target in targets {
        let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
        assert!(
            path(file).exists() && (anchor.is_empty() || anchors(file).contains(anchor)),
            "Fix the reference to {target} in content/usage.txt."
        );
    }
}

#[test]
fn the_index_links_to_every_document() {
    let index = "docs/README.md";
    let linked = link_targets(index);

    for document in documents().into_iter().filter(|document| document != index) {
        // The index's links are relative to `docs/`.
        let target = match document.strip_prefix("docs/") {
            Some(inside) => inside.to_string(),
            None => document.replacen("./", "../", 1),
        };
        assert!(linked.contains(&target), "Add a link to {target} to {index}.");
    }
}
