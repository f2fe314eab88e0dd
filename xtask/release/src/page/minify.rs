//! Minifies the HTML, styles, and scripts of a release.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use xtask::app::files::{fingerprint, linked_files, replace_once};
use xtask::tools::{Toolbox, run as run_command};

/// Minifies `html` and the styles and scripts that it links to, and returns the new HTML.
pub(crate) fn minify_app(toolbox: &Toolbox, folder: &Path, html: &str) -> Result<String> {
    let mut minified_html = minify_html(html);
    for (stem, name, extension) in linked_styles_and_scripts(html) {
        let input = folder.join(name);
        let output = folder.join(format!("{stem}.{extension}"));
        let mut command = toolbox.command("esbuild")?;
        command.args(["--minify", "--log-level=warning"]).arg(&input);
        run_command(command.arg(format!("--outfile={}", output.display())))?;

        // The contents have changed, so the file needs a new fingerprint.
        let minified = fs::read(&output)
            .with_context(|| format!("esbuild didn't produce any output for {name}."))?;
        let new_name = format!("{stem}-{}.{extension}", fingerprint(&minified));
        fs::remove_file(&input)?;
        fs::rename(&output, folder.join(&new_name))?;
        minified_html = replace_once(&minified_html, name, &new_name)?;
    }
    Ok(minified_html)
}

/// Removes comments, indentation, and blank lines.
fn minify_html(html: &str) -> String {
    // Every piece but the first starts inside a comment.
    let mut pieces = html.split("<!--");
    let mut uncommented = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        uncommented.push_str(piece.split_once("-->").map_or(piece, |(_comment, rest)| rest));
    }

    let lines = uncommented.lines().map(str::trim_start).filter(|line| !line.is_empty());
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// Returns the stem, full name, and extension of each linked style sheet or script that's named
/// `STEM-FINGERPRINT.EXTENSION`.
fn linked_styles_and_scripts(html: &str) -> Vec<(&str, &str, &str)> {
    linked_files(html)
        .filter_map(|name| {
            let (stem, rest) = name.split_once('-')?;
            let (_fingerprint, extension) = rest.rsplit_once('.')?;
            matches!(extension, "css" | "js").then_some((stem, name, extension))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minifying_html_removes_comments_indentation_and_blank_lines() {
        let page = "<p>\n  <!-- One\n  line -->\n  <b>a</b> <!-- two --> c\n\n</p>\n";

        assert_eq!(minify_html(page), "<p>\n<b>a</b>  c\n</p>\n");
    }

    #[test]
    fn only_fingerprinted_styles_and_scripts_are_found() {
        let page = r#"<link href="./kvorum-0a.css"><link id="searcher" href="./searcher.js">
            <link href="./kvorum-1b.wasm"><script src="./boot-2c.js" type="module">"#;

        let expected = [("kvorum", "kvorum-0a.css", "css"), ("boot", "boot-2c.js", "js")];
        assert_eq!(linked_styles_and_scripts(page), expected);
    }
}
