//! Tests for the URL parameters, with each kind of server and without one.

use kvorum_playground::{Bookmark, Playground, Speed};

use super::server::Server;
use super::store_server::StoreServer;
use super::world::World;
use super::{paused_after, run_state};
use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::screen::Mode;
use crate::model::startup::Role;

const INSTALL_GUIDE: &str = include_str!("../../../docs/install.md");

/// Whether a query has had its effect.
type Check = fn(&AppState) -> bool;

/// Every example in the manual's table of URL parameters.
const PARAMETERS: [(&str, Check); 16] = [
    ("seed=42", |state| state.playground.recording().cluster_config.seed == 42),
    ("nodes=7", |state| state.shown().view().nodes.len() == 7),
    ("speed=50", |state| state.playground.speed() == Speed::new(50)),
    ("paused", |state| !state.playground.is_playing()),
    ("mode=study", |state| state.appearance.screen.mode == Mode::Study),
    ("lesson=split-vote&step=3", |state| {
        state.caption().is_some_and(|at| at.id.as_str() == "split-vote" && at.number == 3)
    }),
    ("challenge=quiet-election", |state| matches!(state.activity, Activity::Challenge(_))),
    ("stage=3", |state| state.is_editor_open() && state.editor.exercise.is_some()),
    ("raft=paper", |state| state.playground.is_paper()),
    ("practice", |state| state.practice.is_open()),
    ("practice=vote", |state| state.practice.is_open()),
    ("logs=1+2/1/1", |state| state.shows_blackboard() && state.blackboard.text == "1 2/1/1"),
    ("projector", |state| state.appearance.screen.projector),
    ("embed", |state| state.appearance.screen.embed.is_some()),
    ("embed=stage,request", |state| {
        state.appearance.screen.embed.as_deref() == Some("stage request")
    }),
    ("embed=slide&lesson=safety&step=5&to=8", |state| {
        state.slide_steps().is_some_and(|steps| (steps.current, steps.last) == (5, 8))
    }),
];

/// Opens `query` in each of the situations that a user can be in.
fn open_everywhere(query: &str) -> [(&'static str, World); 6] {
    let used_server = Server::with_writes(Playground::new(3, 9).archive(), None);

    let mut same_tab = paused_after(&["kill n2"], true);
    same_tab.go(query);

    let mut class_host = paused_after(&["kill n2"], true);
    class_host.startup.role = Role::Host {
        token: "secret".into(),
        was_host_before_reload: true,
        is_server_starting: false,
    };
    class_host.go(query);

    [
        ("without a server", World::open(query, false, 1)),
        ("with a new server", World::open(query, true, 1)),
        ("after a client's write", World::with_server(query, used_server)),
        ("with a store", World::with_server(query, Server::of_store(StoreServer::new()))),
        ("in a tab that had another cluster", same_tab),
        ("as the host of a class", class_host),
    ]
}

#[test]
fn every_documented_parameter_works_with_and_without_a_server() {
    for (parameter, has_effect) in PARAMETERS {
        for (situation, mut world) in open_everywhere(&format!("?{parameter}")) {
            world.settle();

            assert!(has_effect(&world.state), "`{parameter}` has no effect {situation}");
        }
    }
}

#[test]
fn the_tested_parameters_are_the_documented_ones() {
    let (_, section) = INSTALL_GUIDE.split_once("### URL parameters").expect("the section");
    let rows = section.lines().skip_while(|line| !line.starts_with("| `"));
    let first_cells = rows.map_while(|row| row.strip_prefix('|')?.split('|').next());
    let documented: Vec<&str> =
        first_cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();

    assert_eq!(documented, PARAMETERS.map(|(parameter, _)| parameter));
}

#[test]
fn a_link_to_a_run_replaces_the_lesson_that_the_tab_was_in() {
    let shared = Playground::new(7, 12);
    let link = Bookmark::new(shared.recording().clone(), shared.instant()).to_fragment();

    for has_server in [false, true] {
        let mut world = World::open("", has_server, 1);
        world.send_and_settle(GuideRequest::Begin("first-election"));

        world.startup.link = Some(link.clone());
        world.go("");

        // The link opens, and a reload doesn't bring the lesson back either.
        for _ in 0..2 {
            world.settle();
            assert!(!world.state.activity.is_course(), "server: {has_server}");
            assert_eq!(world.state.playground.recording(), shared.recording());
            world.reload();
        }

        // A lesson that's started afterward still survives a reload.
        world.send_and_settle(GuideRequest::Begin("first-election"));
        world.reload_and_settle();
        assert!(world.state.activity.is_course(), "server: {has_server}");
    }
}

#[test]
fn a_link_to_a_walkthrough_does_not_resume_the_lesson_that_the_tab_was_in() {
    let mut world = World::open("?seed=1", false, 1);
    world.send_and_settle(GuideRequest::Begin("first-election"));

    world.startup.has_walkthrough = true;
    world.go("?seed=1");
    world.settle();

    assert!(!world.state.has_or_resumes_course());
}

#[test]
fn the_url_names_the_open_exercise_and_a_reload_keeps_the_run() {
    let mut world = World::open("?stage=3&nodes=3", false, 1);
    world.settle_paused();
    assert_eq!(world.startup.query, "?stage=3&nodes=3");

    world.send(GuideRequest::Build(kvorum_course::EXERCISES[4].id));
    assert_eq!(world.startup.query, "?nodes=3&stage=5");

    world.send(GuideRequest::StopBuilding);
    assert_eq!(world.startup.query, "?nodes=3");

    let before = run_state(&world.state);
    world.reload_and_settle();
    assert_eq!(run_state(&world.state), before);
}
