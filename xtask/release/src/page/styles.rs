//! Merges the style sheets of a release: dozens of files would need as many requests, and would
//! compress worse separately.
//!
//! A page whose module is split (`split`) starts with one file that has only the styles of the
//! first part. The later files contain all styles, so that the rules keep their order, and replace
//! the first (`src/browser/deferred_styles.rs`).

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use xtask::app::files::{fingerprint, linked_files};

/// The file stems of the styles that only the second part of the module needs.
const LATER: &[&str] = &[
    "answers",
    "blackboard",
    "board-squares",
    "branches",
    "charts",
    "checks",
    "choices",
    "class",
    "clients",
    "code",
    "code-layout",
    "commands",
    "console",
    "contents",
    "data",
    "difference",
    "embed",
    "events",
    "explore",
    "faults",
    "forms",
    "gradebook",
    "guide",
    "help",
    "homework",
    "inspector",
    "lesson-layout",
    "lists",
    "manual-mode",
    "observed",
    "played-board",
    "popup-cards",
    "practice",
    "practice-logs",
    "practice-problem",
    "request-traces",
    "runs",
    "search",
    "settings",
    "sharing",
    "sheets",
    "split-view",
    "summary",
    "tabs",
    "view-switcher",
    "views",
    "walkthrough",
];

/// The maximum size of each later file, before minifying. A browser parses a file in one task,
/// while the cluster plays.
const MAX_BYTES: usize = 60_000;

/// Gathers the styles that the page links, in the order of their links.
pub(crate) fn merge(folder: &Path, page: &str) -> Result<String> {
    let (mut all, mut first, mut rest) = (Vec::<String>::new(), String::new(), String::new());
    for line in page.split_inclusive('\n') {
        let Some(name) = linked(line) else {
            rest.push_str(line);
            continue;
        };
        let file = folder.join(name);
        let style = fs::read_to_string(&file).with_context(|| format!("{name} is missing."))?;
        fs::remove_file(&file)?;
        if all.is_empty() {
            rest.push_str("@styles@");
        }
        if !name.rsplit_once('-').is_some_and(|(stem, _)| LATER.contains(&stem)) {
            first.push_str(&style);
        }
        match all.last_mut().filter(|part| part.len() + style.len() <= MAX_BYTES) {
            Some(part) => part.push_str(&style),
            None => all.push(style),
        }
    }
    ensure!(!all.is_empty(), "index.html doesn't link to any style sheets.");
    let write = |stem: &str, styles: &str| -> Result<String> {
        let name = format!("{stem}-{}.css", fingerprint(styles.as_bytes()));
        fs::write(folder.join(&name), styles)?;
        Ok(name)
    };
    let links = if page.contains("id=\"kvorum-later\"") {
        let first = write("kvorum", &first)?;
        let mut links =
            format!("<link rel=\"stylesheet\" id=\"kvorum-first-styles\" href=\"./{first}\">\n");
        for part in &all {
            let part = write("later", part)?;
            links += &format!(
                "<link rel=\"alternate\" class=\"kvorum-styles\" media=\"not all\" \
                 href=\"./{part}\">\n"
            );
        }
        links
    } else {
        format!("<link rel=\"stylesheet\" href=\"./{}\">\n", write("kvorum", &all.concat())?)
    };
    Ok(rest.replace("@styles@", &links))
}

/// The file of a style, if a line links one.
fn linked(line: &str) -> Option<&str> {
    linked_files(line.split_once("rel=\"stylesheet\"")?.1).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With such a rule, adding or removing any element makes the browser recompute the styles of
    /// all buttons, chips and paragraphs, which takes a slow phone longer than a frame. Use a
    /// sibling selector instead.
    #[test]
    fn no_rule_asks_what_the_whole_page_has() {
        for file in test_support::folder::files_below(xtask::repository().unwrap().join("styles")) {
            let styles = fs::read_to_string(&file).unwrap();
            let rule = styles.lines().find(|line| line.contains(".page:has("));
            assert_eq!(rule, None, "in {}", file.display());
        }
    }

    /// A release tells stylesheets apart by their names alone, and a stale entry in [`LATER`] would
    /// silently add a renamed file to the first download.
    #[test]
    fn stylesheets_have_unique_names_and_are_all_linked() {
        let root = xtask::repository().unwrap();
        let page = fs::read_to_string(root.join("index.html")).unwrap();

        let mut stems = Vec::new();
        for file in test_support::folder::files_below(root.join("styles")) {
            let stem = file.file_stem().unwrap().to_string_lossy().into_owned();
            assert!(page.contains(&format!("/{stem}.css\"")), "link {stem}.css in index.html");
            assert!(!stems.contains(&stem), "two stylesheets are called {stem}.css");
            stems.push(stem);
        }

        for later in LATER {
            assert!(stems.iter().any(|stem| stem == later), "remove {later} from LATER");
        }
    }

    #[test]
    fn styles_become_one_file_in_their_order() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::write(folder.join("b.css"), "b{}").unwrap();
        fs::write(folder.join("a.css"), "a{}").unwrap();
        let link =
            |name| format!("<link rel=\"stylesheet\" href=\"./{name}.css\" integrity=\"\"/>\n");
        let page = format!("<head>\n{}<meta>\n{}</head>", link("b"), link("a"));
        let page = merge(folder, &page).unwrap();
        let files: Vec<_> =
            fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()).collect();
        assert_eq!(files.len(), 1, "{files:?}");
        assert_eq!(fs::read_to_string(&files[0]).unwrap(), "b{}a{}");
        let name = files[0].file_name().unwrap().to_string_lossy();
        let linked = format!("<link rel=\"stylesheet\" href=\"./{name}\">\n");
        assert_eq!(page, format!("<head>\n{linked}<meta>\n</head>"));
        assert!(merge(folder, "<head></head>").is_err());

        // If the module is split, the page starts without the styles of the second part.
        for (name, style) in [("card-1", "a{}"), ("charts-2", "b{}"), ("modes-3", "c{}")] {
            fs::write(folder.join(format!("{name}.css")), style).unwrap();
        }
        let later = "<link id=\"kvorum-later\">";
        let page = format!("{}{}{}{later}", link("card-1"), link("charts-2"), link("modes-3"));
        let page = merge(folder, &page).unwrap();
        let read = |stem: &str| {
            let (_, rest) = page.split_once(&format!("href=\"./{stem}-")).unwrap();
            let name = format!("{stem}-{}", rest.split('"').next().unwrap());
            fs::read_to_string(folder.join(name)).unwrap()
        };
        assert_eq!([read("kvorum"), read("later")], ["a{}c{}", "a{}b{}c{}"]);
    }

    #[test]
    fn later_styles_come_in_several_files_in_their_order() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        let styles = ["a", "b", "c", "d", "e"].map(|name| (name, name.repeat(MAX_BYTES / 2)));
        let mut page = "<link id=\"kvorum-later\">\n".to_owned();
        for (name, style) in &styles {
            fs::write(folder.join(format!("{name}.css")), style).unwrap();
            page += &format!("<link rel=\"stylesheet\" href=\"./{name}.css\">\n");
        }
        let page = merge(folder, &page).unwrap();
        let later = linked_files(&page).filter(|name| name.starts_with("later-"));
        let parts: Vec<_> =
            later.map(|file| fs::read_to_string(folder.join(file)).unwrap()).collect();
        let sizes: Vec<_> = parts.iter().map(String::len).collect();
        assert_eq!(sizes, [MAX_BYTES, MAX_BYTES, MAX_BYTES / 2]);
        assert!(parts.concat() == styles.map(|(_, style)| style).concat());
    }
}
