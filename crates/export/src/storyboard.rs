//! Exports the key moments of a run for printing, each with a picture of the cluster and a
//! description. The HTML file is standalone and well-formed XML, so other programs can read it.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{KeyInstant, MarkKind, Storyboard};
use kvorum_render::colors::Colors;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::markup::escaped;

use super::cluster_view::cluster_view;

/// The size of each picture in pixels. Two of them fit side by side on a page.
const PICTURE_SIZE: (f64, f64) = (760.0, 560.0);

/// Renders the storyboard as an HTML file. `title` is the name of the run.
pub fn storyboard(title: &str, storyboard: &Storyboard) -> String {
    let colors = Colors::light();
    let introduction = introduction(storyboard);
    let figures: String = storyboard.instants.iter().map(figure).collect();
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
<p>{introduction}</p>
<ol>
{figures}</ol>
</body>
</html>
",
        title = escaped(title),
        // The font names aren't escaped, because a style sheet needs literal quotes.
        sans = colors.get("sans"),
        ink = colors.get("ink"),
        line = colors.get("line"),
    )
}

/// Says how many moments the storyboard shows, and which kinds had too many to show them all.
fn introduction(Storyboard { instants, left_out }: &Storyboard) -> String {
    let mut text = match instants.len() {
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
    for (kind, shown, total) in left_out {
        let label = kind_label(*kind);
        text += &format!(" It includes {shown} of the {total} moments labeled “{label}”.");
    }
    text
}

/// Renders one moment as a list item: a picture of the cluster, with the events as its caption.
fn figure(instant: &KeyInstant) -> String {
    let KeyInstant { at, kind, sentences, view, facts } = instant;
    let heading = format!("{} · {}", clock_text(*at), kind_label(*kind));
    let sentences: String =
        sentences.iter().map(|sentence| format!("<p>{}</p>", escaped(sentence))).collect();
    let picture = cluster_view(view, facts, PICTURE_SIZE, &heading);
    format!(
        "<li><figure>{picture}<figcaption><p><strong>{}</strong></p>{sentences}</figcaption></figure></li>\n",
        escaped(&heading)
    )
}

fn kind_label(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Elected => "election",
        MarkKind::Commit => "commit",
        MarkKind::Fault => "fault",
        MarkKind::Repair => "repair",
        MarkKind::Violation => "violation",
        MarkKind::Answer => "response",
    }
}
