//! Single orders of events that matter to users.

use kvorum_course::CHALLENGES;
use kvorum_playground::{Archive, Input, Playground, Speed};
use kvorum_raft::NodeId;
use kvorum_script::Question;

use super::hub::Hub;
use super::world::{Part, World};
use super::{action, sight};
use crate::model::Event;
use crate::model::editor::EditorEvent;
use crate::model::event::Visibility;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};
use crate::model::notice::Offer;

/// A paused cluster in which these lines were done.
fn after(lines: &[&str], has_hub: bool) -> World {
    let mut world = World::open("?nodes=3", has_hub, 1);
    world.settle_paused();
    world.send(Input::Step);
    lines.iter().for_each(|line| world.send(Input::Act(action(line))));
    world.settle();
    world
}

fn open_editor(world: &mut World) {
    world.send(AppearanceMessage::Code);
    world.tick();
    world.settle();
    world.tick();
}

#[test]
fn code_leaves_the_untouched_cluster_and_the_drawers_alone() {
    let mut world = after(&[], false);
    world.send(AppearanceMessage::Drawer(Drawer::Faults));
    let before = sight(&world.state);
    open_editor(&mut world);
    world.reload();
    world.settle();
    world.tick();
    world.settle();
    world.tick();
    assert!(world.state.is_editor_open());
    assert_eq!(sight(&world.state), before);
    world.send(AppearanceMessage::Code);
    world.send(AppearanceMessage::Drawer(Drawer::Faults));
    open_editor(&mut world);
    world.send(AppearanceMessage::Code);
    assert_eq!((sight(&world.state), world.state.appearance.screen.mode), (before, Mode::Faults));
}

#[test]
fn a_program_that_was_only_run_leaves_with_the_editor_and_an_edited_one_offers_the_way_back() {
    for is_edited in [false, true] {
        let mut world = after(&["kill n2"], false);
        let before = sight(&world.state);
        open_editor(&mut world);
        world.send(EditorEvent::Preview(World::program(), None));
        assert_eq!(world.state.playground.program(), Some(World::program()));
        is_edited.then(|| world.send(EditorEvent::Edited));
        world.send(AppearanceMessage::Code);
        world.settle();
        assert_eq!(world.state.can_go_back(), is_edited);
        is_edited.then(|| world.send(Shortcut::Back));
        world.settle();
        assert_eq!(sight(&world.state), before);
    }
}

#[test]
fn the_way_back_from_a_program_outlives_a_reload() {
    let mut world = World::open("?mode=code", false, 1);
    world.tick();
    world.settle_paused();
    world.tick();
    world.reload();
    world.settle();
    assert!(world.state.playground.program().is_some());
    world.send(Shortcut::Back);
    world.tick();
    world.send(Shortcut::AddNode);
    assert_eq!((world.state.shown().view().nodes.len(), world.state.notice()), (6, None));
}

#[test]
fn start_over_can_be_undone_also_after_a_double_click() {
    for way_back in [Shortcut::Undo, Shortcut::Back] {
        let mut world = after(&["kill n2"], false);
        let before = sight(&world.state);
        world.send(Shortcut::StartOver);
        world.send(Shortcut::StartOver);
        assert!(!world.state.has_actions() && world.state.playground.is_playing());
        assert!(world.state.can_go_back());
        world.send(way_back);
        world.settle();
        assert_eq!(sight(&world.state), before);
        assert!(!world.state.can_go_back());
        let with_actions = world.database.values().filter(|run| !run.is_idle);
        assert_eq!(with_actions.count(), 1, "the run is saved once");
    }
}

#[test]
fn start_over_can_be_undone_after_reloads() {
    for has_hub in [false, true] {
        let mut world = after(&["kill n2"], has_hub);
        let before = sight(&world.state);
        world.send(Shortcut::StartOver);
        world.reload();
        world.reload();
        world.settle();
        assert!(!world.state.has_actions());
        world.send(Shortcut::Undo);
        world.settle();
        assert_eq!(sight(&world.state), before);
        assert_eq!(world.database.values().filter(|run| !run.is_idle).count(), 1);
    }
}

#[test]
fn the_speed_of_the_address_holds_for_the_run_of_the_hub() {
    let mut world = World::open("?speed=250", true, 1);
    world.settle();
    assert_eq!(world.state.playground.speed(), kvorum_playground::Speed::new(250));
}

#[test]
fn after_an_action_undo_means_that_action() {
    let mut world = after(&["kill n2"], false);
    world.send(Shortcut::StartOver);
    world.send(Input::Act(action("kill n3")));
    let run = world.state.run_ids();
    world.send(Shortcut::Undo);
    assert_eq!((world.state.run_ids(), world.state.can_go_back()), (run, false));
    assert_eq!(world.state.playground.recording().actions, []);
}

#[test]
fn counterexamples_and_lessons_lead_back_to_the_cluster_that_the_first_has_replaced() {
    let mut world = after(&["kill n2"], false);
    let before = sight(&world.state);
    world.send(Shortcut::Counterexample(0));
    world.send(GuideRequest::Begin("first-election"));
    assert!(world.state.activity.is_course());
    world.send(GuideRequest::Leave);
    world.send(Shortcut::Counterexample(1));
    assert!(world.state.can_go_back());
    world.send(Shortcut::Back);
    world.settle();
    assert_eq!(sight(&world.state), before);
}

#[test]
fn a_reload_does_not_begin_the_lesson_of_the_address_again_once_it_was_left() {
    let mut world = World::open("?lesson=first-election&step=2", false, 1);
    world.reload();
    world.settle_paused();
    assert_eq!(world.state.caption().map(|caption| caption.number), Some(2));
    world.send(GuideRequest::Leave);
    world.send(Input::Act(action("kill n2")));
    let before = sight(&world.state);
    world.reload();
    world.settle();
    assert_eq!((sight(&world.state), world.state.activity.is_course()), (before, false));
}

#[test]
fn links_from_c54103bf_open_at_questions_about_the_same_subjects() {
    let links = include_str!("../../../tests/recorded/0.5.0/links.txt");
    let subjects = [
        ["n1 and n2", "Will n4 become the leader"],
        ["When will n1 report", "write succeeded"],
        ["prevLogIndex 2 and prevLogTerm 2", "What will it do?"],
        ["three of the five nodes have stored Oslo", "will it be committed?"],
        ["n1, the old leader", "lease read"],
    ];
    assert_eq!(links.lines().count(), subjects.len());
    for (line, phrases) in links.lines().zip(subjects) {
        let (query, _) = line.split_once(' ').expect("a link and its description");
        let mut world = World::open(query, false, 1);
        world.settle();
        let caption = world.state.caption().expect(query);
        assert!(caption.asks() && !world.state.playground.is_playing(), "{query}: {caption:?}");
        for phrase in phrases {
            assert!(caption.sentence.contains(phrase), "{query}: {}", caption.sentence);
        }
    }
}

#[test]
fn closing_the_answer_to_why_plays_on_unless_the_user_has_stepped() {
    for (has_stepped, plays) in [(false, true), (true, false)] {
        let mut world = after(&[], false);
        world.send(Input::Play);
        world.send(Event::Why(NodeId(1), Question::Role(1)));
        assert!(!world.state.playground.is_playing());
        has_stepped.then(|| world.send(Input::Step));
        world.send(AppearanceMessage::Drawer(Drawer::Details));
        assert_eq!(world.state.playground.is_playing(), plays);
    }
}

#[test]
fn actions_that_wait_for_the_run_outlive_reloads() {
    for has_hub in [false, true] {
        let mut world = after(&["add n4"], has_hub);
        world.reload();
        world.send(Shortcut::AddNode);
        world.reload();
        world.step(Part::Database);
        world.send(Input::Console("kill n1\nkill n2".into()));
        world.reload();
        world.settle();
        let actions = world.state.playground.recording().actions.iter();
        let actions: Vec<_> = actions.map(|timed| timed.action.to_string()).collect();
        assert_eq!(actions, ["add n4", "add n5", "kill n1", "kill n2"]);
    }
}

#[test]
fn a_second_tab_says_that_terminals_use_another_and_takes_over() {
    let mut world = after(&["kill n2"], true);
    let live = sight(&world.state);
    world.send(Visibility::Gone);
    let mut second = World::open("?nodes=3", true, 2);
    second.hub = world.hub.take();
    second.hub.iter_mut().for_each(|hub| hub.has_other_page = true);
    second.settle_paused();
    assert_eq!(second.state.notice().map(|notice| notice.offers), Some(vec![Offer::TakeOver]));
    second.send(Input::Act(action("kill n3")));
    second.send(Shortcut::TakeOver);
    second.settle();
    assert_eq!((sight(&second.state), second.state.notice()), (live, None));
    assert!(second.database.values().any(|run| run.text.contains("kill n3")));
}

/// The run after a terminal has written to it.
fn with_write(run: Archive) -> Archive {
    let mut playground = Playground::new(1, 1);
    playground.apply_and_finish(Input::Open(Box::new(run))).expect("a run");
    playground.apply(Input::Act(action("as c1 set city Oslo"))).expect("a write");
    playground.archive()
}

fn is_saved(world: &World, line: &str) -> bool {
    world.database.values().any(|run| run.text.contains(line))
}

#[test]
fn a_page_that_was_cut_off_shows_the_writes_of_the_hub_and_saves_what_it_did_meanwhile() {
    for acts_meanwhile in [false, true] {
        let mut world = after(&["kill n2"], true);
        let of_hub = with_write(world.state.playground.archive());
        world.toggle_hub();
        if acts_meanwhile {
            world.send(Input::Act(action("kill n1")));
        }
        world.settle();
        let entry = world.database.values().next().map(|run| run.entry());
        world.hub = Some(Hub::with_writes(of_hub.clone(), entry));
        world.settle();
        assert_eq!(*world.state.playground.recording(), of_hub.branches[0].recording);
        let is_told = world.state.notice().is_some_and(|it| it.text.contains("under “Saved runs”"));
        assert_eq!((is_saved(&world, "kill n1"), is_told), (acts_meanwhile, acts_meanwhile));
    }
}

#[test]
fn a_page_that_is_opened_for_a_lesson_saves_the_run_with_the_writes_of_terminals() {
    let mut world = World::open("?lesson=one-copy", true, 1);
    world.hub = Some(Hub::with_writes(with_write(Playground::new(3, 9).archive()), None));
    world.settle();
    assert!(world.state.activity.is_course() && is_saved(&world, "as c1 set city Oslo"));
    assert!(world.state.notice().is_some_and(|it| it.text.contains("under “Saved runs”")));
}

#[test]
fn a_new_page_never_reports_its_placeholder_as_the_live_run() {
    let mut world = World::open("", true, 1);
    let of_hub = with_write(Playground::new(3, 9).archive());
    world.hub = Some(Hub::with_writes(of_hub.clone(), None));
    world.settle();
    assert_eq!(*world.state.playground.recording(), of_hub.branches[0].recording);
    assert!(world.hub.is_some_and(|hub| !hub.has_lost_writes));
}

#[test]
fn escape_closes_a_dialog_that_is_not_rendered_yet() {
    let mut world = after(&[], false);
    world.send(Shortcut::Help);
    world.send(Event::Escape { has_sheet: false });
    assert_eq!(world.state.panels.dialog, None);
}

#[test]
fn a_counterexample_ends_the_tour() {
    let mut world = after(&["kill n2"], false);
    world.send(GuideRequest::Tour);
    world.settle();
    world.send(Shortcut::Counterexample(0));
    world.settle();
    assert!(matches!(world.state.activity, Activity::Free { .. }) && world.state.can_go_back());
}

#[test]
fn start_over_does_not_wait_for_the_run_to_load_and_can_be_undone() {
    for has_hub in [false, true] {
        let mut world = after(&["kill n2"], has_hub);
        let before = sight(&world.state);
        world.reload();
        while [Part::Network, Part::Database, Part::Hub].into_iter().any(|part| world.step(part)) {}
        assert!(world.state.is_loading());
        world.send(Shortcut::StartOver);
        assert!(!world.state.is_loading() && !world.state.has_pending_user_events());
        world.settle();
        assert_eq!(world.state.playground.recording().actions, []);
        world.send(Shortcut::Undo);
        world.settle();
        assert_eq!(sight(&world.state), before);
    }
}

#[test]
fn a_challenge_stops_at_the_winning_moment() {
    let mut world = after(&[], false);
    world.send(GuideRequest::Begin("quiet-election"));
    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    let solution = format!("{}\nwait 2s", challenge.view.challenge.solution.text());
    for input in [Input::Speed(Speed::new(4_000)), Input::Console(solution), Input::Play] {
        world.send(input);
    }
    (0..100).for_each(|_| world.tick());
    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    let won = challenge.view.solved.expect("a solution").position;
    assert_eq!(world.state.playground.instant().events, won.instant.events);
    assert!(!world.state.playground.is_playing());
}

#[test]
fn a_challenge_that_was_left_does_not_begin_again_after_a_reload() {
    let is_in_challenge = |world: &World| matches!(world.state.activity, Activity::Challenge(_));
    let mut world = World::open(&format!("?challenge={}", CHALLENGES[0].id), false, 1);
    world.settle();
    world.tick();
    world.settle();
    assert!(is_in_challenge(&world));
    world.send(GuideRequest::Leave);
    world.send(Input::Act(action("kill n2")));
    world.settle_paused();
    let before = sight(&world.state);
    world.reload();
    world.settle();
    world.tick();
    assert!(!is_in_challenge(&world));
    assert_eq!(sight(&world.state), before);
}

#[test]
fn the_plain_address_leads_from_a_lesson_back_to_the_own_cluster() {
    let detours: [fn(&mut World); 3] = [
        |world| world.send(GuideRequest::Begin("first-election")),
        |world| world.go("?lesson=first-election"),
        |world| {
            world.send(GuideRequest::Begin("first-election"));
            world.send(GuideRequest::Leave);
            world.reload();
        },
    ];
    for has_hub in [false, true] {
        for (number, detour) in detours.iter().enumerate() {
            let mut world = after(&["kill n2"], has_hub);
            let before = sight(&world.state);
            detour(&mut world);
            world.settle();
            world.go("?nodes=3");
            for _ in 0..2 {
                world.settle();
                assert_eq!(sight(&world.state), before, "detour {number}, hub: {has_hub}");
                world.reload();
            }
        }
    }
}

#[test]
fn the_cluster_of_a_lesson_becomes_the_own_one_by_an_action_after_it() {
    let mut world = after(&["kill n2"], false);
    world.send(GuideRequest::Begin("first-election"));
    world.send(GuideRequest::Leave);
    world.send(Input::Act(action("kill n1")));
    world.settle_paused();
    let before = sight(&world.state);
    world.go("?nodes=3");
    world.settle();
    assert_eq!(sight(&world.state), before);
}
