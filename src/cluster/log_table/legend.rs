//! The legend below the log table.

use kvorum_playground::view::Subject;
use kvorum_render::content::log_marks::rejection_note;
use yew::{Html, html};

use super::Logs;
use crate::ui::canvas::palette::hue;

/// Explains how the table draws entries. After a follower rejects an AppendEntries request, a note
/// about the rejection covers the legend.
pub(crate) fn legend(logs: &Logs, subject: &Subject) -> Html {
    let marks = logs.mark_sources(subject);
    let any_log_conflicts = logs.nodes.iter().any(|node| marks.has_conflict(node));
    let conflict_label =
        if marks.leader.is_some() { "conflicts with leader" } else { "conflicts with committed" };

    // There's room for only one note, so prefer a follower that the caption mentions.
    let rejections = &logs.failed_checks;
    let mentioned = rejections.iter().find(|check| subject.nodes.contains(&check.follower));
    let note = mentioned.or(rejections.first()).map(|check| rejection_note(*check));

    // The swatches match the newest entries, or the first term's entries while the logs are empty.
    let last_entries = logs.nodes.iter().filter_map(|node| node.log.last());
    let newest_term = last_entries.map(|entry| entry.term).max().unwrap_or(1);

    html! {
        <p
            class="matrix-legend"
            data-hue={hue(newest_term)}
            data-covered={note.is_some().then_some("")}
        >
            <span data-safety="committed">{ "committed" }</span>
            <span data-safety="disk">{ "not known to be committed" }</span>
            <span data-safety="memory">{ "not on disk" }</span>
            if any_log_conflicts {
                <span data-mismatch="conflict">{ conflict_label }</span>
            } else {
                <span class="terms-note">{ "Numbers are terms" }</span>
            }
            if let Some(note) = note {
                <strong data-mismatch="rejected">{ note }</strong>
            }
        </p>
    }
}
