//! A page that follows another one: a second window of a real host, and a participant whose hub is
//! the test.

use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{Extent, FromParticipant, ToParticipant, UpdateTracker};
use kvorum_playground::{Input, Playground};

use super::{action, sight};
use crate::features::class::state::WindowEvent;
use crate::model::class::participant::{Connection, ParticipantEvent};
use crate::model::event::Visibility;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect, Event};

fn start(role: Role, stored: &[Effect]) -> AppState {
    let last = |wanted: StorageKey| {
        stored.iter().rev().find_map(|effect| match effect {
            Effect::Store(key, value) if *key == wanted => Some(value.clone()),
            _ => None,
        })
    };
    let stored = StorageKey::ALL.map(|(key, _)| last(key).flatten());
    let mut state = AppState::new(StartupContext {
        role,
        stored,
        has_deferred: true,
        ..StartupContext::default()
    });
    state.update(Event::Start);
    state
}

/// Delivers a message, and lets the cluster catch up with it.
fn hear(state: &mut AppState, message: ToParticipant) -> Vec<Effect> {
    let effects = state.update(ParticipantEvent::Message { message, has_sheets: false }.into());
    (0..10).for_each(|_| drop(state.update(Event::Tick(RealTime::from_millis(16)))));
    effects
}

fn status(state: &AppState) -> Connection {
    state.participant().expect("a participant").status.clone()
}

/// A participant in a class whose paused cluster has lost n2.
fn participant() -> AppState {
    let mut host = Playground::new(3, 1);
    for input in [Input::Pause, Input::Step, Input::Act(action("kill n2"))] {
        host.apply(input).expect("it is allowed");
    }
    let mut state = start(Role::Participant { window: None }, &[]);
    hear(&mut state, ToParticipant::Welcome { client: Some(4) });
    let news = UpdateTracker::new(Extent::Branch).news(&host).expect("the whole run");
    hear(&mut state, ToParticipant::Shows(news));
    assert_eq!(state.playground.recording(), host.recording());
    state
}

#[test]
fn a_second_window_mirrors_its_host_and_each_notices_the_end_of_the_other() {
    let mut host = start(Role::Alone, &[]);
    let mut window = start(Role::Participant { window: Some("1".into()) }, &[]);
    host.update(Input::Pause.into());
    host.update(Input::Act(action("kill n2")).into());
    for second in 1..=10 {
        let upkeep = || Event::Upkeep(f64::from(second) * 1_000.0);
        let mut effects = host.update(upkeep());
        for effect in window.update(upkeep()) {
            if let Effect::ToHost(FromParticipant::Join { id, .. }) = effect {
                effects.extend(host.update(WindowEvent::Heartbeat(id).into()));
            }
        }
        for effect in effects {
            if let Effect::ToWindows(message) = effect {
                hear(&mut window, message);
            }
        }
    }
    assert_eq!((sight(&window), status(&window)), (sight(&host), Connection::Following));
    assert!(host.second_window.is_open());
    host.update(Event::Upkeep(20_000.0));
    window.update(Event::Upkeep(20_000.0));
    assert_eq!((host.second_window.is_open(), status(&window)), (false, Connection::Disconnected));
}

#[test]
fn a_request_is_refused_while_the_connection_is_lost_and_the_page_reconnects() {
    let mut state = participant();
    let set = || Event::Try(Input::Act(action("set city Oslo")));
    let is_sent = |it: &Effect| matches!(it, Effect::ToHost(FromParticipant::Request(_)));
    assert!(state.update(set()).iter().any(is_sent));
    state.update(ParticipantEvent::Closed(None).into());
    let effects = state.update(set());
    assert!(!effects.iter().any(is_sent));
    assert!(
        effects.iter().any(|it| matches!(it, Effect::Refused(why) if why.contains("wasn't sent")))
    );
    let mut connects = |event| state.update(event).iter().any(|it| matches!(it, Effect::Connect));
    let attempts = [2_000.0, 2_100.0, 4_000.0].map(|ms| connects(Event::Upkeep(ms)));
    assert_eq!(attempts, [true, false, true]);
}

#[test]
fn a_private_copy_and_the_cluster_of_an_ended_class_outlive_a_reload() {
    for is_copy in [true, false] {
        let mut state = participant();
        assert_eq!(state.own_client(), Some(4));
        if is_copy {
            state.update(ParticipantEvent::TakeCopy.into());
        } else {
            hear(&mut state, ToParticipant::Ended);
            state.update(ParticipantEvent::Closed(None).into());
            state.update(Event::Upkeep(100.0));
            assert_eq!(status(&state), Connection::Over);
        }
        state.update(Input::Pause.into());
        state.update(Input::Act(action("kill n3")).into());
        assert_eq!((state.own_client(), state.playground.recording().actions.len()), (None, 2));
        let stored = state.update(Visibility::Gone.into());
        let mut reloaded = start(Role::Participant { window: None }, &stored);
        hear(&mut reloaded, ToParticipant::Welcome { client: Some(4) });
        assert_eq!(sight(&reloaded), sight(&state));
    }
}
