//! The notices that introduce a shared run or a recording of a real cluster.

use kvorum_determinism::time::Time;
use kvorum_playground::view::Contradiction;
use kvorum_playground::{Input, LinkStart, Playground, ViewSource};
use kvorum_render::format::clock::clock_text;
use kvorum_trace::format::System;
use kvorum_trace::{LeaderHistory, Observation};

use crate::model::notice::{Notice, Offer};

/// Builds the notice for a shared run. It shows the author's note, or else says where the run is
/// positioned, and offers other starting points. A run that's just a new cluster has no notice.
pub(in crate::model) fn for_shared_run(
    playground: &Playground,
    start: LinkStart,
) -> Option<Notice> {
    let intro = playground.introduction();
    if intro.is_empty() && playground.end() == Time::ZERO {
        return None;
    }

    let position = describe_position(playground.now(), start);
    let text = if intro.note().is_empty() { &position } else { intro.note() };

    let mut notice = Notice::info(text).with_title(intro.title()).with_offer(Offer::FromTheStart);
    if start != LinkStart::LastAction && playground.before_last_action().is_some() {
        notice = notice.with_offer(Offer::AtTheLastAction);
    }
    Some(notice)
}

/// Tells the user at which point a shared run has opened.
fn describe_position(now: Time, start: LinkStart) -> String {
    if now == Time::ZERO {
        return "You're at the beginning of a shared run.".to_string();
    }

    let time = clock_text(now);
    match start {
        LinkStart::LastAction => {
            format!("You're viewing a shared run at {time}, just before its last action.")
        }
        LinkStart::Shared | LinkStart::Beginning => {
            format!("You're viewing a run at {time}, as it was shared.")
        }
    }
}

/// Builds the notice for a recording that was opened from a file. If the recording violates a
/// property, this also seeks to the first violation.
pub(in crate::model) fn for_recording_file(recording: &mut Observation) -> Option<Notice> {
    let violations = recording.contradictions();
    let Some(first_violation) = violations.first() else { return summarize_recording(recording) };

    // Seeking within a recording can't fail.
    let _ = recording.apply(Input::Return(first_violation.broken_by.spot));
    Some(violation_notice("This recording", first_violation).with_offer(Offer::FromTheStart))
}

/// Builds the notice for a recording that was opened from a link.
pub(in crate::model) fn for_linked_recording(recording: &Observation) -> Notice {
    let notice = match recording.contradictions().first() {
        Some(violation) => violation_notice("This shared recording", violation),
        None => Notice::info(format!(
            "You're viewing a recording at {}, as it was shared.",
            clock_text(recording.now())
        )),
    };
    notice.with_offer(Offer::FromTheStart)
}

/// Builds a notice that says which property `subject` violates, and when.
fn violation_notice(subject: &str, violation: &Contradiction) -> Notice {
    let property = &violation.property;
    let time = clock_text(violation.broken_by.at);
    Notice::problem(format!("{subject} violates {property} at {time}.")).with_offer(Offer::Checks)
}

/// Builds a notice from a recording's notes. For imported logs, it also describes the first leader
/// change. Returns `None` if there's nothing to say.
fn summarize_recording(recording: &mut Observation) -> Option<Notice> {
    let mut sentences = Vec::new();
    if recording.system() == System::Logs {
        sentences = describe_first_leader_change(&full_leader_history(recording));
    }
    sentences.extend_from_slice(recording.notes());
    if sentences.is_empty() {
        return None;
    }

    // Add periods but don't capitalize, because a note may start with a file name.
    let sentences: Vec<String> =
        sentences.iter().map(|text| format!("{}.", text.trim_end_matches('.'))).collect();
    Some(Notice::info(sentences.join(" ")))
}

/// Returns the leader history of the whole recording, and leaves it playing from the beginning.
fn full_leader_history(recording: &mut Observation) -> LeaderHistory {
    // The history stops at the current position, so seek to the end first. A recording never
    // rejects these inputs.
    let _ = recording.apply(Input::SeekEnd);
    let history = LeaderHistory::of(recording);

    let _ = recording.apply(Input::Seek(Time::ZERO));
    let _ = recording.apply(Input::Play);
    history
}

/// Returns sentences that say when one leader first replaced another, and why.
fn describe_first_leader_change(history: &LeaderHistory) -> Vec<String> {
    let mut handovers =
        history.changes.iter().filter(|change| change.from.is_some() && change.to.is_some());
    let Some(first) = handovers.next() else { return Vec::new() };

    let mut sentences = vec![format!("At {}, {first}", clock_text(first.at))];
    if let Some(cause) = first.main_cause() {
        sentences.push(cause.to_string());
    } else if let Some(open_question) = first.open_question() {
        sentences.push(format!("Kvorum can't tell {open_question}"));
    }

    if handovers.next().is_some() {
        sentences.push("The leader changes again later".to_string());
    }
    sentences
}
