//! The line that explains the table's marks, and the note that covers it after a rejection.

use kvorum_playground::view::Subject;
use kvorum_render::data::log_marks::{has_conflict, rejection_note};
use yew::{Html, html};

use super::Logs;

pub(crate) fn legend(logs: &Logs, subject: &Subject) -> Html {
    let leader = logs.mark_sources(subject).leader;
    let has_conflict =
        leader.is_some_and(|leader| logs.nodes.iter().any(|node| has_conflict(node, leader)));
    // There's room for one note, so a node that the caption names comes first.
    let checks = &logs.failed_checks;
    let named = checks.iter().find(|check| subject.nodes.contains(&check.follower));
    let note = named.or(checks.first()).map(|check| rejection_note(*check));
    html! {
        <p class="matrix-legend" data-covered={note.is_some().then_some("")}>
            <span data-safety="committed">{ "committed" }</span>
            <span data-safety="disk">{ "not known to be committed" }</span>
            <span data-safety="memory">{ "not on disk yet" }</span>
            if has_conflict {
                <span data-mismatch="conflict">{ "conflicts with leader" }</span>
            } else {
                <span>{ "Numbers are terms." }</span>
            }
            if let Some(note) = note { <strong data-mismatch="rejected">{ note }</strong> }
        </p>
    }
}
