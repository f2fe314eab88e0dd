//! Goes to another instant, and changes the speed.

use kvorum_playground::{Input, Speed, TimeScale};
use kvorum_render::geometry::scale::nearest;
use yew::{Callback, MouseEvent};

use crate::browser::preferences::SPEED;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// Microseconds of cluster time per millisecond of real time, from the slowest to the fastest.
pub(crate) const SPEEDS: &[u64] = &[
    1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000,
    200_000, 500_000, 1_000_000, UNBOUNDED,
];

/// The speed without a limit.
const UNBOUNDED: u64 = TimeScale::UNBOUNDED.get() as u64;

/// Applies an input, and tells the user why if it is refused.
pub(crate) fn apply_or_notify(session: &Session, input: Input) {
    match session.apply(input) {
        Ok(()) => session.forget_refusal(),
        Err(problem) => session.show_notice(Notice::refusal(problem)),
    }
}

/// The click handler of a button that applies an input.
pub(crate) fn apply_on_click(session: &Session, input: Input) -> Callback<MouseEvent> {
    let session = session.clone();
    Callback::from(move |_| apply_or_notify(&session, input.clone()))
}

/// The speed with which a new cluster begins.
pub(crate) fn preferred_speed() -> Speed {
    SPEED.get().parse().map_or(Speed::Automatic, Speed::new)
}

/// Sets the speed, in microseconds of cluster time per millisecond.
pub(crate) fn set_speed(session: &Session, speed: u64) {
    let scale = TimeScale::new(u32::try_from(speed).unwrap_or(u32::MAX));
    // Every speed within the bounds is accepted.
    let _ = session.apply(Input::Speed(Speed::Fixed(scale)));
}

/// Switches to the next faster or slower speed of [`SPEEDS`].
pub(crate) fn change_speed(session: &Session, scale: TimeScale, faster: bool) {
    let position = nearest(SPEEDS, u64::from(scale.get()));
    let next = if faster { position + 1 } else { position.saturating_sub(1) };
    if let Some(speed) = SPEEDS.get(next) {
        set_speed(session, *speed);
    }
}
