//! How the app paces the simulation, and which work it does in each frame.

use kvorum_determinism::time::RealTime;

use crate::cluster::animation::frame_scheduler::{FrameScheduler, FrameTask};
use crate::cluster::animation::ticker::Pacer;

// Values for the last argument of `Pacer::tick`.
const HIDDEN: bool = true;
const VISIBLE: bool = false;

// Values for the last argument of `FrameScheduler::frame`.
const PLAYING: bool = true;
const PAUSED: bool = false;

#[test]
fn the_pacer_returns_the_time_since_the_previous_tick() {
    let mut pacer = Pacer::default();

    assert_eq!(pacer.tick(1_000.0, VISIBLE), None, "the first tick only starts the clock");
    assert_eq!(pacer.tick(1_016.5, VISIBLE), Some(RealTime::from_micros(16_500)));
    assert_eq!(pacer.tick(1_016.5, VISIBLE), None, "no time has passed");
}

#[test]
fn a_hidden_tab_pauses_and_does_not_catch_up_later() {
    let mut pacer = Pacer::default();
    pacer.tick(0.0, VISIBLE);

    assert_eq!(pacer.tick(16.0, HIDDEN), None);
    assert_eq!(pacer.tick(60_000.0, HIDDEN), None);

    assert_eq!(pacer.tick(60_016.0, VISIBLE), None, "the hidden minute does not count");
    assert_eq!(pacer.tick(60_032.0, VISIBLE), Some(RealTime::from_millis(16)));
}

#[test]
fn a_long_gap_between_ticks_counts_as_one_frame() {
    let mut pacer = Pacer::default();
    pacer.tick(0.0, VISIBLE);

    assert_eq!(pacer.tick(10_000.0, VISIBLE), Some(Pacer::FRAME));
}

/// A feed updates the event log, a refresh renders the rest of the app, and a history frame leaves
/// time for drawing the timeline.
#[test]
fn feeds_and_refreshes_are_separated_by_history_frames() {
    let mut scheduler = FrameScheduler::default();

    // While playing, each 16 ms frame has a new revision to show.
    let mut frames = String::new();
    for frame in 0..24_u32 {
        let now = 1_000.0 + f64::from(frame) * 16.0;
        frames.push(match scheduler.frame(now, u64::from(frame), PLAYING) {
            FrameTask::History => '-',
            FrameTask::Refresh => 'r',
            FrameTask::Feed => 'f',
        });
    }
    assert_eq!(
        frames, "f-r--r--r-f-r--r--r-f-r-",
        "a feed every 160 ms, a refresh every third frame"
    );

    // Nothing changes after revision 23.
    let caught_up =
        [2_000.0, 2_016.0, 2_032.0, 2_048.0].map(|now| scheduler.frame(now, 23, PLAYING));
    assert_eq!(
        caught_up,
        [FrameTask::Feed, FrameTask::History, FrameTask::Refresh, FrameTask::History],
        "both show the last revision"
    );

    // The cluster pauses at revision 24.
    let after_pause = [2_064.0, 2_080.0, 2_096.0].map(|now| scheduler.frame(now, 24, PAUSED));
    assert_eq!(after_pause, [FrameTask::Feed, FrameTask::History, FrameTask::Refresh]);

    // The user steps to revision 25.
    let after_step = [2_100.0, 2_104.0].map(|now| scheduler.frame(now, 25, PAUSED));
    assert_eq!(after_step, [FrameTask::History, FrameTask::Refresh], "a step is shown immediately");
}

#[test]
fn feeds_and_refreshes_alternate_when_frames_are_slow() {
    for frame_ms in [80, 150, 400] {
        let mut scheduler = FrameScheduler::default();

        // Both are always due at this frame rate, so one could starve the other.
        let mut frames = String::new();
        for frame in 0..16_u32 {
            let now = 1_000.0 + f64::from(frame * frame_ms);
            match scheduler.frame(now, u64::from(frame), PLAYING) {
                FrameTask::History => {}
                FrameTask::Refresh => frames.push('r'),
                FrameTask::Feed => frames.push('f'),
            }
        }

        assert_eq!(frames, "frfrfrfr", "a frame every {frame_ms} ms");
    }
}

#[test]
fn when_the_cluster_pauses_the_event_log_is_updated_first() {
    // It must not matter how many frames have passed since the last feed.
    for playing_frames in [1, 2] {
        let mut scheduler = FrameScheduler::default();
        assert_eq!(scheduler.frame(1_000.0, 1, PLAYING), FrameTask::Feed);
        for frame in 0..playing_frames {
            scheduler.frame(1_016.0, 2 + frame, PLAYING);
        }

        // The cluster pauses at revision 9. The feed, which updates the event log, comes first.
        let after_pause =
            [1_032.0, 1_048.0, 1_064.0, 1_080.0].map(|now| scheduler.frame(now, 9, PAUSED));
        let is_rendering = |task: &FrameTask| *task != FrameTask::History;
        let renders: Vec<FrameTask> = after_pause.into_iter().filter(is_rendering).collect();
        assert_eq!(renders, [FrameTask::Feed, FrameTask::Refresh], "{after_pause:?}");

        // While the user drags the timeline, constant feeds would leave no time for anything else.
        let dragged = [10, 11, 12, 13].map(|revision| scheduler.frame(1_096.0, revision, PAUSED));
        assert!(!dragged.contains(&FrameTask::Feed), "{dragged:?}");
    }
}
