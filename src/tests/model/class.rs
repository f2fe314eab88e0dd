//! An app that follows another one, either as a second window or as a participant in a class.

use std::fmt::Debug;

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::{EntryRange, MessageFilter, Subject, View};
use kvorum_playground::{DiffBase, Input, Playground};
use kvorum_raft::{MessageKind, NodeId};
use kvorum_server_protocol::{
    ClassQuestion, ClassView, Extent, FromParticipant, FromServer, HostView, StoreLocation,
    ToParticipant, UpdateTracker, write,
};

use super::{action, run_state};
use crate::model::event::Visibility;
use crate::model::features::class::HostFocus;
use crate::model::features::class::participant::{Connection, ParticipantEvent};
use crate::model::features::second_window::state::{FromWindow, WindowEvent};
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::server::ServerEvent;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect, Event};

/// Starts the app with the browser storage that the effects in `stored` would leave behind.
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
pub(super) fn receive(state: &mut AppState, message: ToParticipant) -> Vec<Effect> {
    let effects = state.update(ParticipantEvent::Message { message, has_sheets: false }.into());
    (0..10).for_each(|_| drop(state.update(Event::Tick(RealTime::from_millis(16)))));
    effects
}

fn status(state: &AppState) -> Connection {
    state.participant().expect("a participant").status.clone()
}

/// A participant in a class whose paused cluster has lost n2.
pub(super) fn participant() -> AppState {
    let mut host = Playground::new(3, 1);
    for input in [Input::Pause, Input::Step, Input::Act(action("kill n2"))] {
        host.apply(input).expect("it is allowed");
    }

    let mut state = start(Role::Participant { window: None }, &[]);
    receive(&mut state, ToParticipant::Welcome { client: Some(4) });
    let news = UpdateTracker::new(Extent::Branch).news(&host).expect("the whole run");
    receive(&mut state, ToParticipant::Shows(news));
    assert_eq!(state.playground.recording(), host.recording());
    state
}

#[test]
fn a_second_window_mirrors_its_host_until_the_heartbeats_stop() {
    let mut host = start(Role::Alone, &[]);
    let mut window = start(Role::Participant { window: Some("1".into()) }, &[]);
    host.update(Input::Pause.into());
    host.update(Input::Act(action("kill n2")).into());

    // For ten seconds, relay the window's heartbeats and the host's messages.
    for second in 1..=10 {
        let upkeep = || Event::Upkeep(f64::from(second) * 1_000.0);
        let mut effects = host.update(upkeep());
        for effect in window.update(upkeep()) {
            if let Effect::ToOpener(FromWindow::Heartbeat(id)) = effect {
                effects.extend(host.update(WindowEvent::Heartbeat(id).into()));
            }
        }
        for effect in effects {
            if let Effect::ToWindows(message) = effect {
                receive(&mut window, message);
            }
        }
    }

    assert_eq!((run_state(&window), status(&window)), (run_state(&host), Connection::Following));
    assert!(host.second_window.is_open());

    // After ten more seconds without messages, each side considers the other gone.
    host.update(Event::Upkeep(20_000.0));
    window.update(Event::Upkeep(20_000.0));
    assert_eq!((host.second_window.is_open(), status(&window)), (false, Connection::Disconnected));
}

#[test]
fn a_second_window_passes_on_the_remotes_keys_but_a_student_does_not() {
    for (window, is_passed_on) in [(Some("1".into()), true), (None, false)] {
        let mut follower = start(Role::Participant { window }, &[]);

        let effects = follower.update(GuideRequest::Next.into());

        let is_next = |effect: &Effect| matches!(effect, Effect::ToOpener(FromWindow::Next));
        assert_eq!(effects.iter().any(is_next), is_passed_on);
    }
}

/// The names of the two sides of a comparison, where they diverge, and what the second one shows.
fn comparison(state: &AppState) -> Option<impl PartialEq + Debug + use<>> {
    let View { comparison, branches, .. } = state.playground.view();
    let comparison = comparison?;
    let names = [state.playground.branch(), comparison.with].map(|it| branches[it].name.clone());
    Some((names, comparison.parting?, state.playground.other_view()?.nodes))
}

#[test]
fn a_follower_sees_both_sides_of_a_comparison_for_as_long_as_the_host_does() {
    let mut host = start(Role::Alone, &[]);
    let mut follower = start(Role::Participant { window: None }, &[]);
    let mut tracker = UpdateTracker::new(Extent::Branch);

    let steps: [(Event, bool); 5] = [
        (Shortcut::Counterexample(0).into(), true),
        (Input::SeekEnd.into(), true),
        (Input::Compare(None).into(), false),
        (Input::Branch(1).into(), false),
        (Input::Compare(Some(0)).into(), true),
    ];
    for (index, (event, is_comparing)) in steps.into_iter().enumerate() {
        host.update(event);
        host.update(Input::Pause.into());
        (0..10).for_each(|_| drop(host.update(Event::Tick(RealTime::from_millis(16)))));
        if let Some(news) = tracker.news(&host.playground) {
            receive(&mut follower, ToParticipant::Shows(news));
        }

        assert_eq!(comparison(&host).is_some(), is_comparing, "step {index}");
        assert_eq!(comparison(&follower), comparison(&host), "step {index}");
    }
}

#[test]
fn a_follower_highlights_and_pins_what_the_host_does() {
    let mut host = start(Role::Alone, &[]);
    for input in [Input::Pause, Input::Step, Input::Pin(true), Input::Act(action("kill n2"))] {
        host.update(input.into());
    }
    let subject = Subject {
        entries: vec![EntryRange { first: 2, last: 3, node: Some(NodeId(1)), term: None }],
        message: Some(MessageFilter { kind: MessageKind::RequestVote, from: None, to: None }),
        keys: vec!["lock".to_string()],
        progress: true,
        ..Subject::default()
    };
    let focus = HostFocus {
        subject: subject.clone(),
        pin: host.pin_for_followers(),
        ..HostFocus::default()
    };

    let mut window = start(Role::Participant { window: Some("1".into()) }, &[]);
    let news = UpdateTracker::new(Extent::Branch).news(&host.playground).expect("the whole run");
    receive(&mut window, ToParticipant::Shows(news));
    receive(&mut window, ToParticipant::Look(write(&focus)));

    let since_pin = |state: &AppState| state.playground.differences(None, DiffBase::Pin);
    assert!(!since_pin(&host).is_empty());
    assert_eq!((since_pin(&window), window.followed_subject()), (since_pin(&host), Some(subject)));
}

#[test]
fn a_host_tab_that_the_server_turns_down_knows_that_the_class_is_elsewhere() {
    let role = Role::Host {
        token: "secret".into(),
        was_host_before_reload: false,
        is_server_starting: false,
    };
    let startup =
        StartupContext { role, saves_runs: true, has_deferred: true, ..Default::default() };
    let mut tab = AppState::new(startup);
    tab.update(Event::Start);
    assert!(!tab.is_class_hosted_elsewhere());

    for message in [FromServer::Location(Some(StoreLocation::Memory)), FromServer::Hosted] {
        tab.update(ServerEvent::Message(message).into());
    }
    assert!(tab.is_class_hosted_elsewhere());

    tab.update(ServerEvent::Message(FromServer::Class(HostView::default())).into());
    assert!(!tab.is_class_hosted_elsewhere());
}

#[test]
fn a_request_is_rejected_while_the_participant_is_disconnected() {
    let mut state = participant();
    let write = || Event::Try(Input::Act(action("set city Oslo")));
    let is_sent = |effect: &Effect| matches!(effect, Effect::ToHost(FromParticipant::Request(_)));
    assert!(state.update(write()).iter().any(is_sent));

    state.update(ParticipantEvent::Closed(None).into());
    let effects = state.update(write());

    assert!(!effects.iter().any(is_sent));
    let reason = effects.iter().find_map(|effect| match effect {
        Effect::Refused(reason) => Some(reason),
        _ => None,
    });
    expect!["Your request wasn't sent because you're disconnected from the class."]
        .assert_eq(reason.expect("a rejection"));
}

#[test]
fn a_disconnected_participant_waits_between_attempts_to_reconnect() {
    // Requests before and after the disconnection must not affect the attempts.
    let mut state = participant();
    let write = || Event::Try(Input::Act(action("set city Oslo")));
    state.update(write());
    state.update(ParticipantEvent::Closed(None).into());
    state.update(write());

    let attempts = [2_000.0, 2_100.0, 4_000.0].map(|now_ms| {
        let effects = state.update(Event::Upkeep(now_ms));
        effects.iter().any(|effect| matches!(effect, Effect::Connect))
    });

    assert_eq!(attempts, [true, false, true]);
}

#[test]
fn a_private_copy_and_the_cluster_of_an_ended_class_survive_a_reload() {
    for is_copy in [true, false] {
        let mut state = participant();
        assert_eq!(state.own_client(), Some(4));

        // The participant takes a copy, or the teacher ends the class.
        if is_copy {
            state.update(ParticipantEvent::TakeCopy.into());
        } else {
            receive(&mut state, ToParticipant::Ended);
            state.update(ParticipantEvent::Closed(None).into());
            state.update(Event::Upkeep(100.0));
            assert_eq!(status(&state), Connection::Over);
        }

        // Either way, the participant can now act on the cluster locally.
        state.update(Input::Pause.into());
        state.update(Input::Act(action("kill n3")).into());
        assert_eq!((state.own_client(), state.playground.recording().actions.len()), (None, 2));

        // Reloading and being welcomed again doesn't replace that cluster.
        let stored = state.update(Visibility::Gone.into());
        let mut reloaded = start(Role::Participant { window: None }, &stored);
        receive(&mut reloaded, ToParticipant::Welcome { client: Some(4) });
        assert_eq!(run_state(&reloaded), run_state(&state));
    }
}

/// The class with this ID while its first question is open.
fn asking(id: u64, choices: [&str; 2]) -> ClassView {
    let question = ClassQuestion {
        number: 1,
        text: "Who leads?".into(),
        choices: choices.map(String::from).into(),
        tally: None,
        right: None,
        because: None,
        is_of_lesson: false,
    };
    ClassView { id, question: Some(question), ..ClassView::default() }
}

fn sent_votes(effects: &[Effect]) -> Vec<u8> {
    let sent_vote = |effect: &Effect| match effect {
        Effect::ToHost(FromParticipant::Answer { choice, .. }) => Some(*choice),
        _ => None,
    };
    effects.iter().filter_map(sent_vote).collect()
}

/// Connects to `class`, and returns the votes that the tab sends automatically.
fn connect_to(state: &mut AppState, class: ClassView) -> Vec<u8> {
    state.update(ParticipantEvent::Connected.into());
    receive(state, ToParticipant::Welcome { client: Some(4) });
    sent_votes(&receive(state, ToParticipant::Class(class)))
}

fn shown_choice(state: &AppState) -> Option<u8> {
    state.participant().expect("a participant").choice()
}

/// Returns a participant in class 1 who has voted for n2, and the effects of that vote.
fn voter() -> (AppState, Vec<Effect>) {
    let mut state = participant();
    connect_to(&mut state, asking(1, ["n1", "n2"]));
    let effects = state.update(ParticipantEvent::Answer(1).into());
    assert_eq!(sent_votes(&effects), [1]);
    (state, effects)
}

#[test]
fn a_vote_is_sent_again_after_a_restart_only_if_the_choices_are_the_same() {
    for (choices, expected) in [(["n1", "n2"], Some(1)), (["n2", "n1"], None), (["n1", "n3"], None)]
    {
        let (mut state, _) = voter();
        state.update(ParticipantEvent::Closed(None).into());

        let votes = connect_to(&mut state, asking(2, choices));

        assert_eq!((votes, shown_choice(&state)), (Vec::from_iter(expected), expected));
    }
}

#[test]
fn a_vote_cast_while_reconnecting_waits_for_the_current_question() {
    for (class, expected) in [(asking(1, ["n1", "n2"]), vec![0]), (asking(2, ["n2", "n1"]), vec![])]
    {
        let (mut state, _) = voter();
        state.update(ParticipantEvent::Connected.into());

        let early_votes = sent_votes(&state.update(ParticipantEvent::Answer(0).into()));

        assert!(early_votes.is_empty());
        assert_eq!(connect_to(&mut state, class), expected);
    }
}

#[test]
fn a_new_tab_shows_the_browsers_vote_only_in_the_same_class() {
    for (class_id, expected) in [(1, Some(1)), (2, None)] {
        let (_, stored) = voter();
        let mut new_tab = start(Role::Participant { window: None }, &stored);

        let votes = connect_to(&mut new_tab, asking(class_id, ["n1", "n2"]));

        assert_eq!((votes, shown_choice(&new_tab)), (Vec::from_iter(expected), expected));
    }
}

#[test]
fn a_second_window_leaves_the_browsers_identity_alone() {
    let role = Role::Participant { window: Some("1".into()) };
    let mut window =
        AppState::new(StartupContext { role, has_deferred: true, ..StartupContext::default() });

    let effects = window.update(Event::Start);

    assert!(!effects.iter().any(|it| matches!(it, Effect::Store(StorageKey::Participant, _))));
}

#[test]
fn the_notice_about_a_throttled_request_expires() {
    let mut state = participant();
    state.update(Event::Upkeep(50_000.0));
    receive(&mut state, ToParticipant::Answer { status: 403, body: "try again in 9 s".into() });

    let is_shown = [59_000.0, 60_000.0].map(|now_ms| {
        state.update(Event::Upkeep(now_ms));
        state.notice().is_some()
    });

    assert_eq!(is_shown, [true, false]);
}
