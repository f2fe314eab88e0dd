//! Renders a sentence with node names in bold, code as code, and search matches highlighted. A
//! browser translates neither names nor code.

use std::ops::Range;

use kvorum_render::format::sentences::{Piece, pieces};
use yew::{Html, html};

/// Renders a sentence with its node names and code marked.
pub(crate) fn text_with_marks(text: &str) -> Html {
    text_with_matches(text, &[])
}

/// Like [`text_with_marks`], and highlights the byte ranges in `marks`.
pub(crate) fn text_with_matches(text: &str, marks: &[Range<usize>]) -> Html {
    let mut at = 0;
    let mut shown = Vec::new();
    for piece in pieces(text) {
        let (Piece::Plain(words) | Piece::Node(words) | Piece::Code(words)) = piece;
        // Code is enclosed in two backticks, which are not shown.
        let edge = usize::from(matches!(piece, Piece::Code(_)));
        let words_shown = marked(words, at + edge, marks);
        at += words.len() + 2 * edge;
        shown.push(match piece {
            Piece::Plain(_) => words_shown,
            Piece::Node(_) => html! { <b translate="no">{ words_shown }</b> },
            Piece::Code(_) => html! { <code translate="no">{ words_shown }</code> },
        });
    }
    shown.into_iter().collect()
}

/// Renders a problem, or nothing: CSS hides the empty element around it.
pub(crate) fn problem_text(problem: Option<&str>) -> Html {
    problem.map(text_with_marks).unwrap_or_default()
}

/// The line below a control that says why an input was refused.
pub(crate) fn problem_alert(problem: Option<&str>) -> Html {
    html! { <p class="problem" role="alert">{ problem_text(problem) }</p> }
}

/// Highlights the parts of `words` that `marks` cover. `at` is the offset of `words` in the
/// sentence.
fn marked(words: &str, at: usize, marks: &[Range<usize>]) -> Html {
    let mut shown = Vec::new();
    let mut done = 0;
    for mark in marks {
        let start = mark.start.saturating_sub(at).clamp(done, words.len());
        let end = mark.end.saturating_sub(at).clamp(start, words.len());
        if start < end {
            shown.push(html! {
                <>
                    { words[done..start].to_string() }
                    <mark>{ words[start..end].to_string() }</mark>
                </>
            });
            done = end;
        }
    }
    html! { <>{ for shown }{ words[done..].to_string() }</> }
}
