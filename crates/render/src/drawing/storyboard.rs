//! A storyboard for print: the key instants of a run, each with a picture of the cluster and what
//! happened, in one HTML file that needs nothing else. It is well-formed XML too, so that other
//! programs can read it.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{KeyInstant, MarkKind, Storyboard};

use super::colors::Colors;
use super::stage::stage;
use super::svg::escaped;
use crate::format::clock::clock_text;

/// The size of each picture in pixels: two beside each other fill a page across.
const SIZE: (f64, f64) = (760.0, 560.0);

/// Renders the storyboard as an HTML file. `title` is the name of the run.
pub fn storyboard(title: &str, storyboard: &Storyboard) -> String {
    let Storyboard { instants, left_out } = storyboard;
    let colors = Colors::light();
    let about = match instants.len() {
        0 => {
            "A storyboard shows elections, commits, and faults, but this run doesn't have any yet."
                .to_string()
        }
        count => format!(
            "This storyboard shows {} from the run. It covers elections, committed requests, \
             faults, and property violations.",
            counted(count as u64, "key moment", "key moments")
        ),
    };
    let left_out = left_out.iter().map(|(kind, shown, all)| {
        format!(" It includes {shown} of the {all} moments labeled “{}”.", kind_words(*kind))
    });
    let figures: String = instants.iter().map(figure).collect();
    format!(
        "<!DOCTYPE html>
<html xmlns=\"http://www.w3.org/1999/xhtml\" lang=\"en\">
<head>
<meta charset=\"utf-8\"/>
<title>{title}</title>
<style>
body {{ max-width: 1200px; margin: 24px auto; padding: 0 16px; font: 15px/1.45 {sans}; color: {ink}; background: white; }}
ol {{ display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: 20px; padding: 0; list-style: none; }}
li {{ break-inside: avoid; }}
figure {{ margin: 0; }}
svg {{ display: block; width: 100%; height: auto; border: 1px solid {line}; }}
figcaption p {{ margin: 4px 0; }}
@page {{ margin: 12mm; }}
@media print {{ body {{ margin: 0; padding: 0; font-size: 9pt; print-color-adjust: exact; -webkit-print-color-adjust: exact; }} ol {{ grid-template-columns: 1fr 1fr; gap: 5mm; }} }}
</style>
</head>
<body>
<h1>{title}</h1>
<p>{about}{left_out}</p>
<ol>
{figures}</ol>
</body>
</html>
",
        title = escaped(title),
        // Not escaped: a style sheet needs literal quotes.
        sans = colors.get("sans"),
        ink = colors.get("ink"),
        line = colors.get("line"),
        left_out = left_out.collect::<String>(),
    )
}

fn figure(instant: &KeyInstant) -> String {
    let KeyInstant { at, kind, sentences, view, motion } = instant;
    let head = format!("{} · {}", clock_text(*at), kind_words(*kind));
    let sentences: String =
        sentences.iter().map(|sentence| format!("<p>{}</p>", escaped(sentence))).collect();
    let picture = stage(view, motion, SIZE, &head);
    format!(
        "<li><figure>{picture}<figcaption><p><strong>{}</strong></p>{sentences}</figcaption></figure></li>\n",
        escaped(&head)
    )
}

fn kind_words(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Elected => "election",
        MarkKind::Commit => "commit",
        MarkKind::Fault => "fault",
        MarkKind::Repair => "repair",
        MarkKind::Violation => "violation",
        MarkKind::Answer => "response",
    }
}
