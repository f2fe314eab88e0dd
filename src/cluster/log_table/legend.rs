//! The legend below the log table.

use kvorum_playground::view::Subject;
use kvorum_render::data::log_marks::{has_conflict, rejection_note};
use yew::{Html, html};

use super::Logs;

/// Explains how the table draws entries. After a follower rejects an AppendEntries request, a note
/// about the rejection covers the legend.
pub(crate) fn legend(logs: &Logs, subject: &Subject) -> Html {
    let leader = logs.mark_sources(subject).leader;
    let any_log_conflicts =
        leader.is_some_and(|leader| logs.nodes.iter().any(|node| has_conflict(node, leader)));

    // There's room for only one note, so prefer a follower that the caption mentions.
    let rejections = &logs.failed_checks;
    let mentioned = rejections.iter().find(|check| subject.nodes.contains(&check.follower));
    let note = mentioned.or(rejections.first()).map(|check| rejection_note(*check));

    html! {
        <p class="matrix-legend" data-covered={note.is_some().then_some("")}>
            <span data-safety="committed">{ "committed" }</span>
            <span data-safety="disk">{ "not known to be committed" }</span>
            <span data-safety="memory">{ "not on disk yet" }</span>
            if any_log_conflicts {
                <span data-mismatch="conflict">{ "conflicts with leader" }</span>
            } else {
                <span>{ "Numbers are terms." }</span>
            }
            if let Some(note) = note { <strong data-mismatch="rejected">{ note }</strong> }
        </p>
    }
}
