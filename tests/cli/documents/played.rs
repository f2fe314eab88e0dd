//! Plays what documents show, in a playground as the page has one.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Bookmark, Input, Playground, Speed};

/// A playground in which a script was run to its end, whatever it breaks.
pub(crate) fn play(script: &str) -> Playground {
    let mut playground = Playground::new(1, 1);
    apply(&mut playground, Input::Speed(Speed::UNBOUNDED));
    // As it is before a script, it is after it.
    apply(&mut playground, Input::Pause);
    apply(&mut playground, Input::Console(script.to_string()));
    while playground.script_progress().is_some() {
        // It pauses where a property breaks.
        apply(&mut playground, Input::Play);
        apply(&mut playground, Input::Advance(RealTime::from_millis(16)));
    }
    playground
}

/// A playground in which a link was opened, as the page does.
pub(crate) fn open(link: &str) -> Playground {
    let bookmark = Bookmark::parse(link).unwrap_or_else(|why| panic!("{link}: {why}"));
    let mut playground = Playground::new(1, 1);
    go(&mut playground, Input::Open(Box::new(bookmark.into())));
    playground
}

/// Applies an input, and waits until what it begins is done.
pub(crate) fn go(playground: &mut Playground, input: Input) {
    apply(playground, input);
    while playground.progress().is_some() {
        apply(playground, Input::Advance(RealTime::from_millis(16)));
    }
}

pub(crate) fn apply(playground: &mut Playground, input: Input) {
    let told = format!("{input:?}");
    playground.apply(input).unwrap_or_else(|why| panic!("{told}: {why}"));
}
