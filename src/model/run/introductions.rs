//! The notices that introduce a shared run, or a recording of a real cluster.

use kvorum_determinism::time::Time;
use kvorum_playground::view::Contradiction;
use kvorum_playground::{Input, LinkStart, Playground, ViewSource};
use kvorum_render::format::clock::clock_text;
use kvorum_trace::trace::System;
use kvorum_trace::{LeaderHistory, Observation};

use crate::model::notice::{Notice, Offer};

/// Names the subject and the position of a shared run, and offers other starting points. A new
/// cluster has no notice.
pub(in crate::model) fn of_shared_run(playground: &Playground, start: LinkStart) -> Option<Notice> {
    let (now, intro) = (playground.now(), playground.introduction());
    if intro.is_empty() && playground.end() == Time::ZERO {
        return None;
    }
    let place = match start {
        _ if now == Time::ZERO => "You're at the beginning of a shared run.".to_string(),
        LinkStart::LastAction => {
            format!(
                "You're viewing a shared run at {}, just before its last action.",
                clock_text(now)
            )
        }
        LinkStart::Shared | LinkStart::Beginning => {
            format!("You're viewing a run at {}, the point where it was shared.", clock_text(now))
        }
    };
    let text = if intro.note().is_empty() { &place } else { intro.note() };
    let notice = Notice::news(text).titled(intro.title()).offering(Offer::FromTheStart);
    let has_last = start != LinkStart::LastAction && playground.before_last_action().is_some();
    Some(if has_last { notice.offering(Offer::AtTheLastAction) } else { notice })
}

/// The notice for a recording from a file. If a property breaks, this also moves the recording to
/// that instant.
pub(in crate::model) fn of_recording(recording: &mut Observation) -> Option<Notice> {
    let contradictions = recording.contradictions();
    let Some(first) = contradictions.first() else { return about_logs(recording) };
    // Every instant of a recording can be shown.
    let _ = recording.apply(Input::Return(first.broken_by.spot));
    Some(broken("This recording", first).offering(Offer::FromTheStart))
}

pub(in crate::model) fn of_linked_recording(recording: &Observation) -> Notice {
    let notice = match recording.contradictions().first() {
        Some(first) => broken("This shared recording", first),
        None => Notice::news(format!(
            "You're viewing a recording at {}, the point where it was shared.",
            clock_text(recording.now())
        )),
    };
    notice.offering(Offer::FromTheStart)
}

/// The notice that says where a recording breaks a property.
fn broken(recording: &str, Contradiction { property, broken_by, .. }: &Contradiction) -> Notice {
    let at = clock_text(broken_by.at);
    Notice::problem(format!("{recording} violates {property} at {at}.")).offering(Offer::Checks)
}

/// Describes the first change of leader in logs that have just been opened, and the notes of their
/// import.
fn about_logs(recording: &mut Observation) -> Option<Notice> {
    let mut sentences = Vec::new();
    if recording.system() == System::Logs {
        // The history ends at the instant that is shown. A recording refuses none of these inputs.
        let _ = recording.apply(Input::SeekEnd);
        let changes = LeaderHistory::of(recording).changes;
        let _ = recording.apply(Input::Seek(Time::ZERO));
        let _ = recording.apply(Input::Play);
        let mut changes =
            changes.iter().filter(|change| change.from.is_some() && change.to.is_some());
        if let Some(first) = changes.next() {
            sentences.push(format!("At {}, {first}", clock_text(first.at)));
            let unknown = first.unknown().map(|words| format!("Kvorum can't tell {words}"));
            sentences.extend(first.main_cause().map(ToString::to_string).or(unknown));
            if changes.next().is_some() {
                sentences.push("The leader changes again later".to_string());
            }
        }
    }
    sentences.extend_from_slice(recording.notes());
    // A note may begin with a file's name, which must keep its case.
    let ended = sentences.iter().map(|text| format!("{}.", text.trim_end_matches('.')));
    (!sentences.is_empty()).then(|| Notice::news(ended.collect::<Vec<_>>().join(" ")))
}
