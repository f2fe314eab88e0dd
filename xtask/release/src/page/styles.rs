//! Merges the style sheets of a release, because dozens of separate files would need as many
//! requests and would compress worse.
//!
//! If the WebAssembly module is split, the app starts with only the styles that the first module
//! needs. The deferred files then replace those (`src/browser/deferred_styles.rs`). They contain
//! every style sheet, including the initial ones, so that the rules keep their order.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use xtask::app::files::{fingerprint, linked_files};

/// The file stems of the style sheets that only the deferred module needs.
const LATER: &[&str] = &[
    "answers",
    "blackboard",
    "board-squares",
    "branches",
    "charts",
    "checks",
    "choices",
    "class",
    "client-cards",
    "client-menu",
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
    "log-list",
    "manual-mode",
    "observed",
    "played-board",
    "popup-cards",
    "practice",
    "practice-logs",
    "practice-problem",
    "question-fit",
    "request-traces",
    "runs",
    "search",
    "settings",
    "sharing",
    "sheets",
    "slide",
    "slide-picture",
    "slide-views",
    "split-view",
    "story",
    "summary",
    "tabs",
    "view-switcher",
    "views",
    "walkthrough",
];

/// The maximum size of a deferred file before it's minified. A browser parses each file in a single
/// task, and the cluster's animation is running by then.
const MAX_BYTES: usize = 60_000;

/// Marks where the links to the merged files go in the HTML.
const LINKS_PLACEHOLDER: &str = "@styles@";

/// Replaces the style sheets that `html` links to with merged files, keeping the rules in order.
/// Returns `html` with the new links in place of the old ones.
pub(crate) fn merge(folder: &Path, html: &str) -> Result<String> {
    let mut new_html = String::new();
    let mut initial_css = String::new();
    let mut chunks: Vec<String> = Vec::new();
    for line in html.split_inclusive('\n') {
        let Some(name) = linked_style_sheet(line) else {
            new_html.push_str(line);
            continue;
        };
        if chunks.is_empty() {
            new_html.push_str(LINKS_PLACEHOLDER);
        }

        let path = folder.join(name);
        let css = fs::read_to_string(&path).with_context(|| format!("{name} is missing."))?;
        fs::remove_file(&path)?;

        let is_deferred = name.rsplit_once('-').is_some_and(|(stem, _)| LATER.contains(&stem));
        if !is_deferred {
            initial_css.push_str(&css);
        }
        match chunks.last_mut() {
            Some(chunk) if chunk.len() + css.len() <= MAX_BYTES => chunk.push_str(&css),
            _ => chunks.push(css),
        }
    }
    ensure!(!chunks.is_empty(), "index.html doesn't link to any style sheets.");

    let is_module_split = html.contains("id=\"kvorum-later\"");
    let links = if is_module_split {
        write_split_styles(folder, &initial_css, &chunks)?
    } else {
        let name = write_style_sheet(folder, "kvorum", &chunks.concat())?;
        format!("<link rel=\"stylesheet\" href=\"./{name}\">\n")
    };
    Ok(new_html.replace(LINKS_PLACEHOLDER, &links))
}

/// Writes the initial style sheet and a deferred file for each chunk, and returns their `<link>`
/// elements. The deferred links are inactive, so they don't delay startup.
fn write_split_styles(folder: &Path, initial_css: &str, chunks: &[String]) -> Result<String> {
    let name = write_style_sheet(folder, "kvorum", initial_css)?;
    let mut links =
        format!("<link rel=\"stylesheet\" id=\"kvorum-first-styles\" href=\"./{name}\">\n");

    for chunk in chunks {
        let name = write_style_sheet(folder, "later", chunk)?;
        links += &format!(
            "<link rel=\"alternate\" class=\"kvorum-styles\" media=\"not all\" href=\"./{name}\">\n"
        );
    }
    Ok(links)
}

/// Writes `css` to `STEM-FINGERPRINT.css`, and returns that file name.
fn write_style_sheet(folder: &Path, stem: &str, css: &str) -> Result<String> {
    let name = format!("{stem}-{}.css", fingerprint(css.as_bytes()));
    fs::write(folder.join(&name), css)?;
    Ok(name)
}

/// Returns the file name of the style sheet that a line of HTML links to, if any.
fn linked_style_sheet(line: &str) -> Option<&str> {
    let (_, later_attributes) = line.split_once("rel=\"stylesheet\"")?;
    linked_files(later_attributes).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tells `merge` that the WebAssembly module is split.
    const DEFERRED_MODULE_LINK: &str = "<link id=\"kvorum-later\">";

    /// Writes each `(stem, css)` to a file, and returns the HTML that links to them in that order.
    fn write_and_link(folder: &Path, style_sheets: &[(&str, &str)]) -> String {
        let mut html = String::new();
        for (stem, css) in style_sheets {
            fs::write(folder.join(format!("{stem}.css")), css).unwrap();
            html += &format!("<link rel=\"stylesheet\" href=\"./{stem}.css\" integrity=\"\"/>\n");
        }
        html
    }

    /// Reads the files that `html` links to whose names start with `prefix`.
    fn read_linked(folder: &Path, html: &str, prefix: &str) -> Vec<String> {
        let names = linked_files(html).filter(|name| name.starts_with(prefix));
        names.map(|name| fs::read_to_string(folder.join(name)).unwrap()).collect()
    }

    /// With such a rule, adding or removing any element makes the browser recompute the styles of
    /// all buttons, chips and paragraphs, which takes a slow phone longer than a frame. Use a
    /// sibling selector instead.
    #[test]
    fn no_css_rule_uses_the_has_selector_on_the_whole_page() {
        for file in test_support::folder::list_files_recursively(
            xtask::repository().unwrap().join("styles"),
        ) {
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
        for file in test_support::folder::list_files_recursively(root.join("styles")) {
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
    fn style_sheets_are_merged_into_one_file_in_link_order() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        let link_b = write_and_link(folder, &[("b", "b{}")]);
        let link_a = write_and_link(folder, &[("a", "a{}")]);

        let html = merge(folder, &format!("<head>\n{link_b}<meta>\n{link_a}</head>")).unwrap();

        let files: Vec<_> =
            fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()).collect();
        assert_eq!(files.len(), 1, "{files:?}");
        assert_eq!(fs::read_to_string(&files[0]).unwrap(), "b{}a{}");

        // The new link takes the place of the first old one.
        let name = files[0].file_name().unwrap().to_string_lossy();
        let new_link = format!("<link rel=\"stylesheet\" href=\"./{name}\">\n");
        assert_eq!(html, format!("<head>\n{new_link}<meta>\n</head>"));
    }

    #[test]
    fn html_without_style_sheets_is_rejected() {
        let folder = tempfile::tempdir().unwrap();

        assert!(merge(folder.path(), "<head></head>").is_err());
    }

    #[test]
    fn a_split_app_starts_without_the_deferred_modules_styles() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        // Of these, only `charts` is listed in `LATER`.
        let links =
            write_and_link(folder, &[("card-1", "a{}"), ("charts-2", "b{}"), ("modes-3", "c{}")]);

        let html = merge(folder, &format!("{links}{DEFERRED_MODULE_LINK}")).unwrap();

        assert_eq!(read_linked(folder, &html, "kvorum-"), ["a{}c{}"]);
        assert_eq!(read_linked(folder, &html, "later-"), ["a{}b{}c{}"]);
    }

    #[test]
    fn deferred_styles_are_split_at_the_size_limit_and_keep_their_order() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        let mut html = format!("{DEFERRED_MODULE_LINK}\n");
        let mut all_css = String::new();
        for stem in ["a", "b", "c", "d", "e"] {
            let css = stem.repeat(MAX_BYTES / 2);
            html += &write_and_link(folder, &[(stem, css.as_str())]);
            all_css += &css;
        }

        let html = merge(folder, &html).unwrap();

        let chunks = read_linked(folder, &html, "later-");
        let sizes: Vec<_> = chunks.iter().map(String::len).collect();
        assert_eq!(sizes, [MAX_BYTES, MAX_BYTES, MAX_BYTES / 2]);
        assert!(chunks.concat() == all_css, "the styles are out of order");
    }
}
