//! Minifies the HTML, styles and scripts of a release.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use xtask::app::files::{fingerprint, linked_files, replace_once};
use xtask::tools::{Toolbox, run as run_command};

/// Minifies the styles and scripts that the page links, and updates the links to their new
/// fingerprints.
pub(crate) fn release(toolbox: &Toolbox, folder: &Path, page: &str) -> Result<String> {
    texts(page).into_iter().try_fold(without_comments(page), |page, (stem, name, kind)| {
        let (from, to) = (folder.join(name), folder.join(format!("{stem}.{kind}")));
        let mut command = toolbox.command("esbuild")?;
        command.args(["--minify", "--log-level=warning"]).arg(&from);
        run_command(command.arg(format!("--outfile={}", to.display())))?;
        let small = fs::read(&to)
            .with_context(|| format!("esbuild didn't produce any output for {name}."))?;
        let new = format!("{stem}-{}.{kind}", fingerprint(&small));
        fs::remove_file(&from)?;
        fs::rename(&to, folder.join(&new))?;
        replace_once(&page, name, &new)
    })
}

/// The page without its comments, and without spaces at the beginnings of lines.
fn without_comments(page: &str) -> String {
    let parts = page.split("<!--").enumerate();
    let texts = parts.map(|(number, part)| match part.split_once("-->") {
        Some((_, text)) if number > 0 => text,
        _ => part,
    });
    let lines = texts.collect::<String>();
    let lines = lines.lines().map(str::trim_start).filter(|line| !line.is_empty());
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// The fingerprinted styles and scripts that the page links, each as stem, file name and extension.
fn texts(page: &str) -> Vec<(&str, &str, &str)> {
    let text = |name| {
        let (stem, rest) = str::split_once(name, '-')?;
        let (_, kind) = rest.rsplit_once('.')?;
        matches!(kind, "css" | "js").then_some((stem, name, kind))
    };
    linked_files(page).filter_map(text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_for_those_who_read_the_source() {
        let page = "<p>\n  <!-- One\n  line -->\n  <b>a</b> <!-- two --> c\n\n</p>\n";
        assert_eq!(without_comments(page), "<p>\n<b>a</b>  c\n</p>\n");
    }

    #[test]
    fn what_the_page_begins_with_is_found() {
        let page = r#"<link href="./kvorum-0a.css"><link id="searcher" href="./searcher.js">
            <link href="./kvorum-1b.wasm"><script src="./boot-2c.js" type="module">"#;
        let found = [("kvorum", "kvorum-0a.css", "css"), ("boot", "boot-2c.js", "js")];
        assert_eq!(texts(page), found);
    }
}
