//! Tests the app's model with random sequences of user actions and delayed browser responses.
//!
//! The browser is simulated, so these tests run natively and control the order in which responses
//! arrive.

mod announcements;
mod autosave;
mod blackboard;
mod class;
mod demonstrations;
mod editor;
mod etcd;
mod hosted_challenge;
mod http_clients;
mod idle;
mod lecture;
mod lesson_urls;
mod lessons;
mod live_run;
pub(super) mod local_storage;
mod log_files;
mod log_table_visibility;
mod panels;
mod practice;
mod quiz;
mod real_clients;
mod run_history;
mod saved_practice;
mod second_download;
mod server;
mod slides;
mod store;
mod store_changes;
mod store_server;
mod students;
mod url;
mod world;

use std::panic::{AssertUnwindSafe, catch_unwind};

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_script::recording::Recording;
use kvorum_script::{Command, Question, parse_script};
use kvorum_sim::cluster::Action;
use test_support::sweep;
use world::{Part, World};

use crate::model::event::Visibility;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::main_view::ViewMode;
use crate::model::layout::panels::{Dialog, PanelMessage};
use crate::model::layout::screen::Drawer;
use crate::model::{AppState, Event};

const STEPS: usize = 24;

const DIALOGS: [(Shortcut, Dialog); 11] = [
    (Shortcut::Help, Dialog::Help),
    (Shortcut::Lessons, Dialog::Lessons),
    (Shortcut::Explore, Dialog::Explore),
    (Shortcut::CompareProtocols, Dialog::Protocols),
    (Shortcut::NewCluster, Dialog::New),
    (Shortcut::Share, Dialog::Share),
    (Shortcut::Runs, Dialog::Runs),
    (Shortcut::Commands, Dialog::Commands),
    (Shortcut::Settings, Dialog::Settings),
    (Shortcut::Class, Dialog::Class),
    (Shortcut::Homework(HomeworkDialog::Grade), Dialog::Homework(HomeworkDialog::Grade)),
];

/// The recording, the current time, and whether playback is running. Changing the view must leave
/// all three alone.
fn run_state(state: &AppState) -> (Recording, Time, bool) {
    let playground = &state.playground;
    (playground.recording().clone(), playground.now(), playground.is_playing())
}

/// Parses a script line that contains an action, such as `kill n2`.
fn action(line: &str) -> Action {
    match parse_script(line).expect("a line").pop() {
        Some((_, Command::Act { action, .. })) => action,
        other => panic!("{other:?} is no action"),
    }
}

/// Opens a paused three-node cluster, and performs the actions in `lines`.
fn paused_after(lines: &[&str], has_server: bool) -> World {
    let mut world = World::open("?nodes=3", has_server, 1);
    world.settle_paused();
    world.send(Input::Step);
    lines.iter().for_each(|line| world.send(Input::Act(action(line))));
    world.settle();
    world
}

/// A user who performs random steps, while the browser responds in a random order.
struct RandomSession {
    world: World,
    rng: Rng,
    /// The steps so far, which are printed if the test fails.
    choices: Vec<u64>,
    /// The lines of all actions so far. Each is unique.
    actions: Vec<String>,
    /// The index in `actions` of the first action since the user last switched runs.
    current_run_start: usize,
    /// Whether the user has asked for a lesson and has not left it. A reload restarts a lesson,
    /// without the user's actions.
    is_in_lesson: bool,
}

impl RandomSession {
    fn run(seed: u64) {
        let mut rng = Rng::new(seed, 0);
        let has_server = rng.range(0..=1) == 1;
        // Without a size in the URL, the app starts with the server's cluster.
        let query = if has_server && seed.is_multiple_of(3) { "" } else { "?nodes=2" };
        let world = World::open(query, has_server, seed);
        let (choices, actions) = (Vec::new(), Vec::new());
        let mut session =
            Self { world, rng, choices, actions, current_run_start: 0, is_in_lesson: false };

        let result = catch_unwind(AssertUnwindSafe(|| {
            (0..STEPS).for_each(|_| session.step());
            session.assert_nothing_is_lost();
        }));
        assert!(result.is_ok(), "seed {seed}, server: {has_server}, steps: {:?}", session.choices);
    }

    fn step(&mut self) {
        let world = &mut self.world;
        let choice = self.rng.range(0..=99);
        self.choices.push(choice);
        match choice {
            0..18 => self.act(),
            18..22 => world.send(Shortcut::PlayOrPause),
            22..24 => world.send(Shortcut::StepBack),
            24..36 => self.change_view(),
            36..42 => self.open_dialog(),
            42..46 => self.replace_run(),
            46..54 => self.reload(),
            54..56 => {
                world.send(Visibility::Hidden);
                world.send(Visibility::Visible);
            }
            56..59 => world.toggle_server(),
            59..61 => {
                // A running server responds within seconds.
                while world.step(Part::Server) {}
                world.upkeep(3_000.0);
            }
            61..66 => world.upkeep(100.0),
            66..76 => world.tick(),
            76..82 => drop(world.step(Part::Network)),
            82..91 => drop(world.step(Part::Database)),
            _ => drop(world.step(Part::Server)),
        }
    }

    /// Performs an action that differs from all earlier ones, so that it can be found in saved
    /// runs.
    fn act(&mut self) {
        if !self.is_in_lesson {
            let action = action(&format!("network latency {}ms", 100 + self.actions.len()));
            self.actions.push(action.to_string());
            self.world.send(Input::Act(action));
        }
    }

    fn reload(&mut self) {
        self.world.reload();
        if self.world.state.notice().is_some_and(|it| it.text.contains("weren't saved")) {
            // Nothing can be saved before the second download, so the app only reports the loss.
            assert!(self.world.database.is_empty());
            self.actions.clear();
            self.current_run_start = 0;
        }
    }

    fn replace_run(&mut self) {
        self.current_run_start = self.actions.len();
        match self.rng.range(0..=9) {
            _ if self.is_in_lesson => {
                self.world.settle();
                self.world.send(GuideRequest::Leave);
                self.is_in_lesson = false;
            }
            0 => {
                self.world.send(GuideRequest::Begin("one-copy"));
                self.is_in_lesson = true;
            }
            1..=3 => self.world.send(Shortcut::Back),
            _ => self.world.send(Shortcut::StartOver),
        }
    }

    /// Opens a random drawer, view, or explanation, and checks that the run stays the same.
    fn change_view(&mut self) {
        // Dialogs are modal.
        self.world.send(PanelMessage::CloseDialog(self.world.state.panels.dialog_generation));

        let (state, before) = (&self.world.state, run_state(&self.world.state));
        // Leaving a program that was only looked at brings the user's cluster back.
        let is_preview = state.is_editor_open() && state.playground.program().is_some();
        let is_idle =
            !state.has_pending_user_events() && !state.is_loading() && state.startup.has_deferred;
        let is_idle = is_idle && state.playground.progress().is_none();

        let events: Vec<Event> = match self.rng.range(0..=8) {
            8 => vec![Shortcut::Blackboard(Some(0)).into()],
            0 => vec![AppearanceMessage::Drawer(Drawer::Faults).into()],
            1 => vec![AppearanceMessage::Drawer(Drawer::Details).into()],
            2 => vec![AppearanceMessage::Sheet(Drawer::Details).into()],
            3 => vec![Shortcut::View(ViewMode::Logs).into(), Shortcut::Projector.into()],
            4 if is_idle => {
                vec![Event::Why(NodeId(1), Question::Role(1)), Event::Escape { has_sheet: false }]
            }
            5 if is_idle => vec![
                Event::ShortWhy(NodeId(1), Question::Role(1)),
                Event::Escape { has_sheet: false },
            ],
            _ => vec![AppearanceMessage::Code.into()],
        };

        let shows_own_cluster =
            is_idle && !state.is_editor_open() && state.playground.program().is_none();
        events.into_iter().for_each(|event| self.world.send(event));
        if !is_preview {
            assert_eq!(run_state(&self.world.state), before, "looking has changed the run");
        }

        // Loading the editor's engine must not replace the user's own cluster either.
        if shows_own_cluster && self.world.state.is_editor_open() {
            self.world.tick();
            self.world.step(Part::Network);
            self.world.tick();
            assert_eq!(
                run_state(&self.world.state).0,
                before.0,
                "opening Code has changed the run"
            );
        }
    }

    /// The browser reports the closing of the last dialog twice, and the second report comes after
    /// the next key.
    fn open_dialog(&mut self) {
        let (shortcut, dialog) = *self.rng.pick(&DIALOGS).expect("a dialog");
        let world = &mut self.world;
        let before = run_state(&world.state);

        let closed = PanelMessage::CloseDialog(world.state.panels.dialog_generation);
        world.send(closed);
        assert_eq!(world.state.panels.dialog, None);

        world.send(shortcut);
        world.send(closed);
        assert_eq!(world.state.panels.dialog, Some(dialog), "the dialog does not open");
        assert_eq!(run_state(&world.state), before, "a dialog has changed the run");
    }

    fn assert_nothing_is_lost(&mut self) {
        let world = &mut self.world;
        world.settle_paused();

        // The current run contains every action since it began.
        let shown = world.state.playground.archive().to_string();
        for action in &self.actions[self.current_run_start..] {
            assert!(shown.contains(action), "`{action}` is not in the shown run");
        }

        // Actions in earlier runs are still in the database.
        for action in &self.actions {
            let is_saved = world.database.values().any(|run| run.text.contains(action));
            assert!(is_saved, "`{action}` is in no saved run");
        }

        // A reload restores the run and the layout.
        let shown = |state: &AppState| {
            let panels =
                (state.appearance.screen.mode, state.main_view.view_mode, state.panels.tab);
            (run_state(state), panels, state.can_go_back())
        };
        let before = shown(&world.state);
        world.reload_and_settle();
        if !self.is_in_lesson {
            assert!(!world.state.activity.is_course());
            assert_eq!(shown(&world.state), before, "after a reload");
        }
    }
}

#[test]
fn no_order_of_events_loses_an_action_or_lets_a_view_change_the_run() {
    let seeds = sweep::size(1_000, 10_000);

    // One thread runs the even seeds, and the other runs the odd ones.
    let run_half = |first: u64| (first..seeds).step_by(2).for_each(RandomSession::run);
    std::thread::scope(|scope| {
        scope.spawn(|| run_half(0));
        run_half(1);
    });
}
