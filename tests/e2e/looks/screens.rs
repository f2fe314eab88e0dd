//! The screens on which the states of the page are judged.

use driver::states::DisplayMode::{self, Embedded, LargeText, Play, Projector, Study, Watch};
use driver::states::{Run, STATES, State, WindowSize};
use test_support::sweep;

/// A way to show the page.
pub(super) struct Screen {
    pub(super) name: &'static str,
    pub(super) size: WindowSize,
    pub(super) shown: DisplayMode,
}

const LAPTOP: WindowSize = (1280, 720);
const LARGE: WindowSize = (1440, 900);
const PHONE: WindowSize = (390, 844);
/// A window of 1280 by 720 pixels at 200 % zoom.
const DOUBLE_ZOOM: WindowSize = (640, 360);

/// The panels beside the stage are sheets on the small ones.
pub(super) const SMALL: [Screen; 6] = [
    Screen { name: "phone, watch", size: PHONE, shown: Watch },
    Screen { name: "phone, play", size: PHONE, shown: Play },
    PHONE_WITH_ALL,
    Screen { name: "200 %, watch", size: DOUBLE_ZOOM, shown: Watch },
    Screen { name: "200 %, play", size: DOUBLE_ZOOM, shown: Play },
    Screen { name: "200 %, study", size: DOUBLE_ZOOM, shown: Study },
];

pub(super) const WIDE: [Screen; 10] = [
    Screen { name: "watch", size: LAPTOP, shown: Watch },
    Screen { name: "large watch", size: LARGE, shown: Watch },
    Screen { name: "play", size: LAPTOP, shown: Play },
    Screen { name: "large play", size: LARGE, shown: Play },
    Screen { name: "study", size: LAPTOP, shown: Study },
    LARGE_WITH_ALL,
    // On a smaller screen, large letters would crowd out other parts.
    Screen { name: "large letters", size: LARGE, shown: LargeText },
    Screen { name: "projector", size: LAPTOP, shown: Projector },
    Screen { name: "large projector", size: LARGE, shown: Projector },
    Screen { name: "largest projector", size: (1920, 1080), shown: Projector },
];

/// In a frame of another page.
pub(super) const FRAMES: [Screen; 2] = [
    Screen { name: "embed", size: (960, 540), shown: Embedded("stage,timeline") },
    Screen {
        name: "embed with all parts",
        size: LAPTOP,
        shown: Embedded("stage,timeline,request,events,controls"),
    },
];

/// The screens that show all panels. Some runs are checked only on these.
pub(super) const WITH_ALL: [Screen; 2] = [LARGE_WITH_ALL, PHONE_WITH_ALL];
pub(super) const LARGE_WITH_ALL: Screen = Screen { name: "large study", size: LARGE, shown: Study };
const PHONE_WITH_ALL: Screen = Screen { name: "phone, study", size: PHONE, shown: Study };

/// The small sweep shows these runs on every screen: the fullest header, a lesson, and the editor.
const RUNS_FOR_ALL_SCREENS: [Run; 3] = [Run::All, Run::Question, Run::Hinted];

impl Screen {
    /// Whether the sweep shows this run here. Even the small one has the screens and states of the
    /// full one.
    pub(super) fn takes(&self, run: Run) -> bool {
        sweep::is_full()
            || RUNS_FOR_ALL_SCREENS.contains(&run)
            || WITH_ALL.iter().any(|screen| screen.name == self.name)
            // Some states of this run exist only on a projector.
            || (run == Run::History && self.name == "projector")
    }

    fn has_sheets(&self) -> bool {
        self.size.0 < 900
    }

    /// The stage's minimum share of the window's height.
    pub(super) fn least(&self) -> f64 {
        if self.size == PHONE { 0.25 } else { 0.4 }
    }

    fn frame(&self) -> Option<&'static str> {
        match self.shown {
            Embedded(parts) => Some(parts),
            _ => None,
        }
    }

    /// The states of a run that are possible on this screen.
    pub(super) fn states(&self, run: Run) -> Vec<&'static State> {
        let is_left_out = |state: &State| {
            LEFT_OUT.iter().any(|(on, states, _)| on(self) && states.contains(&state.name))
        };
        STATES.iter().filter(|state| state.run == run && !is_left_out(state)).collect()
    }
}

/// The states that show the content of a tab.
const TABS: [&str; 12] = [
    "requests",
    "inspector",
    "verdicts",
    "an empty console",
    "branches",
    "branches compared",
    "events",
    "events that are searched",
    "console",
    "why it is broken",
    "the turning point",
    "why a term is so",
];

type Case = (fn(&Screen) -> bool, &'static [&'static str], &'static str);

/// The impossible pairs of screen and state, each with the reason.
const LEFT_OUT: [Case; 10] = [
    (
        |screen| matches!(screen.shown, Watch | Play),
        &[
            "a stage",
            "whether to show the solution of a stage",
            "a failed stage",
            "a passed stage",
            "a program to hand in",
        ],
        "the mode Code takes the place of all three modes, so one of them is enough",
    ),
    (
        |screen| matches!(screen.shown, Watch | Play),
        &TABS,
        "who asks for a tab is shown the mode to study",
    ),
    (|screen| screen.shown == Projector, &TABS, "a projector shows no panels"),
    (
        |screen| screen.frame().is_some_and(|parts| !parts.contains("events")),
        &TABS,
        "the frame's author did not ask for them",
    ),
    (
        |screen| !screen.has_sheets() || screen.shown == Watch,
        &["the controls", "the request form"],
        "only a small screen has sheets, in the modes that have panels; beside the stage they are \
         always there",
    ),
    (
        |screen| screen.frame().is_some(),
        &["the lessons", "explore"],
        "a frame has no button for the lessons",
    ),
    (|screen| screen.frame().is_some(), &["runs", "exports"], "a frame keeps no runs"),
    (|screen| screen.frame().is_some(), &["requests"], "a frame has a panel instead of that tab"),
    (
        |screen| {
            matches!(screen.shown, Watch | Projector) || screen.frame() == Some("stage,timeline")
        },
        &["new cluster"],
        "its button is among the controls",
    ),
    (
        |screen| screen.shown != Projector,
        &["projector", "the spotlight", "no spotlight"],
        "it is for a projector",
    ),
];

#[test]
fn the_sweep_has_every_state() {
    for state in STATES {
        let screens = WIDE.iter().chain(&SMALL).filter(|screen| screen.takes(state.run));
        let mut shown = screens.flat_map(|screen| screen.states(state.run));
        assert!(shown.any(|other| other.name == state.name), "{}", state.name);
    }
}

#[test]
fn every_pair_that_is_left_out_is_one_of_the_table() {
    let screens = || WIDE.iter().chain(&SMALL).chain(&FRAMES);
    for (on, states, why) in LEFT_OUT {
        assert!(screens().any(on), "no screen: {why}");
        for name in states {
            assert!(STATES.iter().any(|state| state.name == *name), "no state is called {name:?}");
        }
    }
}
