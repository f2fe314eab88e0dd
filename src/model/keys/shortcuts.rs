//! Runs commands from keyboard shortcuts, the command palette, and the header's buttons.

use kvorum_course::{COUNTEREXAMPLES, can_compare_rule, rule_comparison};
use kvorum_determinism::time::RealTime;
use kvorum_playground::projection::rules::ever_switched;
use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Archive, Input, Playground, Speed, TimeScale};
use kvorum_practice::Link;
use kvorum_raft::{NodeId, Rule};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::sentence;
use kvorum_render::geometry::scale::nearest;
use kvorum_sim::cluster::{Action, Hold};

use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::{MainViewMessage, Popup, ViewMode};
use crate::model::layout::panels::{Dialog, PanelMessage, Sheet, Tab};
use crate::model::layout::timeline::{SPEEDS, TimelineMessage, fixed_speed};
use crate::model::notice::Notice;
use crate::model::{AppState, Effect, Event};

impl AppState {
    pub(in crate::model) fn run_shortcut(&mut self, shortcut: Shortcut) {
        if self.observation().is_some() && !shortcut.works_on_real_cluster() {
            return self.show_problem(
                "That only works with simulated clusters. To keep what you see here, click “Save \
                 recording”.",
            );
        }

        if let Some(input) = self.input_for_shortcut(shortcut) {
            self.handle_or_queue(Event::Input(input));
        } else if let Some(event) = event_for_shortcut(shortcut) {
            self.handle_or_queue(event);
        } else if let Some(dialog) = self.dialog_for_shortcut(shortcut) {
            self.panels.open(dialog);
        } else {
            self.run_command(shortcut);
        }
    }

    /// The input that a shortcut sends to the cluster or its playback controls, if any.
    fn input_for_shortcut(&self, shortcut: Shortcut) -> Option<Input> {
        let shown = self.shown();
        let input = match shortcut {
            Shortcut::PlayOrPause if shown.is_playing() => Input::Pause,
            Shortcut::PlayOrPause => Input::Play,
            Shortcut::Step => Input::Step,
            Shortcut::StepBack => Input::StepBack,
            Shortcut::End => Input::SeekEnd,
            Shortcut::Next => Input::Next(self.timeline.landmark()),
            Shortcut::Previous => Input::Previous(self.timeline.landmark()),
            Shortcut::Faster => Input::Speed(next_speed(shown.time_scale(), true)),
            Shortcut::Slower => Input::Speed(next_speed(shown.time_scale(), false)),
            Shortcut::AutomaticSpeed => Input::Speed(Speed::Automatic),

            // As an input, this gets the same confirmation as any other change to a live store.
            Shortcut::AddNode if self.server.shows_store() || self.shows_live_etcd() => {
                Input::Act(Action::Add(shown.next_node()))
            }
            Shortcut::Heal => Input::Act(Action::Heal),
            Shortcut::Paper => Input::Together(Action::choose_raft(!self.playground.is_paper())),
            Shortcut::RestartLeader => {
                let leader = shown.view().summary.leader?;
                Input::Together(vec![Action::Kill(leader), Action::Restart(leader)])
            }
            Shortcut::ReviveAll => {
                Input::Together(shown.view().nodes.iter().filter_map(revive_action).collect())
            }
            _ => return None,
        };
        Some(input)
    }

    /// The dialog that a shortcut opens, if any.
    fn dialog_for_shortcut(&self, shortcut: Shortcut) -> Option<Dialog> {
        let dialog = match shortcut {
            Shortcut::Share => Dialog::Share,
            Shortcut::Runs if self.lists_runs() => Dialog::Runs,
            Shortcut::Commands => Dialog::Commands,
            Shortcut::Lessons => Dialog::Lessons,
            Shortcut::Explore => Dialog::Explore,
            Shortcut::NewCluster => Dialog::New,
            Shortcut::Class => Dialog::Class,
            Shortcut::Homework(homework) => Dialog::Homework(homework),
            Shortcut::Settings => Dialog::Settings,
            Shortcut::Help => Dialog::Help,
            _ => return None,
        };
        Some(dialog)
    }

    /// Runs a shortcut that doesn't simply map to an input, an event, or a dialog.
    fn run_command(&mut self, shortcut: Shortcut) {
        match shortcut {
            Shortcut::AddNode => {
                self.apply_or_notify(Input::Act(Action::Add(self.shown().next_node())));
            }
            Shortcut::AddClient => self.add_client(),
            Shortcut::ByHand => self.toggle_by_hand(),
            Shortcut::Undo => self.undo(),
            Shortcut::StartOver => self.start_over(),
            Shortcut::Back => self.go_back(),
            Shortcut::TakeOver => self.take_over(),

            Shortcut::Key => {
                self.change_panels(PanelMessage::ShowSheet(Sheet::Request));
                self.focus("#key");
            }
            Shortcut::Console => self.go_to_tab(Tab::Console, "#console"),
            Shortcut::Events => self.go_to_tab(Tab::Events, "#panel-events"),
            Shortcut::Search => self.go_to_tab(Tab::Events, "#event-search"),
            Shortcut::Inspector => self.go_to_tab(Tab::Inspector, "#panel-inspector"),
            Shortcut::Checks => self.go_to_tab(Tab::Checks, "#panel-verdicts"),
            Shortcut::Branches => self.go_to_tab(Tab::Branches, "#panel-branches"),
            Shortcut::Node(node) => self.go_to_card(node),
            Shortcut::Leader => {
                let leader = self.shown().view().summary.leader;
                if let Some(leader) = leader {
                    self.go_to_card(leader);
                }
            }

            Shortcut::Topic(topic) => {
                self.panels.topic = topic;
                if self.panels.dialog != Some(Dialog::Explore) {
                    self.panels.open(Dialog::Explore);
                }
            }
            Shortcut::View(view_mode) => {
                self.change_main_view(MainViewMessage::View(view_mode));
                if view_mode == ViewMode::Rules {
                    // The Rules view is a form, so focus it to let the user tab into it.
                    self.focus(".laboratory");
                }
            }
            Shortcut::Pin => self.pin(),
            Shortcut::Counterexample(index) => self.open_counterexample(index),
            Shortcut::CompareRule(rule) => self.compare_rule(rule),

            Shortcut::Mode => {
                self.set_mode(self.appearance.screen.mode.next(self.appearance.has_lesson()));
            }
            Shortcut::Code => self.open_editor(),
            Shortcut::Projector => self.toggle_projector(),
            Shortcut::Spotlight => {
                self.appearance.screen.spotlight = !self.appearance.screen.spotlight;
            }
            Shortcut::Theme => self.emit(Effect::NextTheme),
            // The rest only get here when they don't apply, as when there's no leader to restart.
            _ => {}
        }
    }

    /// Toggles manual mode, in which the user fires each timer and delivers each message.
    fn toggle_by_hand(&mut self) {
        let (hold, caption) = if self.playground.is_by_hand() {
            (Hold::Off, "Manual mode is off. Press Play to let timers and messages run again.")
        } else {
            (Hold::All, "Manual mode is on. Choose a timer to fire or a message to deliver.")
        };

        match self.apply_for_user(Input::Act(Action::Hold(hold))) {
            Ok(()) => self.playground.say(caption.into()),
            Err(error) => self.show_notice(Notice::refusal(error)),
        }
    }

    /// Opens the counterexample for a rule, with the failing branch beside the correct one.
    #[inline(never)]
    fn open_counterexample(&mut self, index: usize) {
        let Some(counterexample) = COUNTEREXAMPLES.get(index) else { return };

        let result = match counterexample.archive() {
            Ok(archive) => self.open_side_by_side(archive),
            Err(error) => Err(sentence(&error.to_string())),
        };
        if let Err(error) = result {
            self.show_problem(error);
        }
    }

    /// The rule to blame for a violation, if the run can be replayed without switching it.
    #[inline(never)]
    pub(crate) fn rule_to_compare(&self) -> Option<Rule> {
        let playground = &self.playground;
        let rule = blamed_rule(playground)?;

        let is_free =
            self.observation().is_none() && !self.is_mirror() && !self.activity.is_course();
        let is_comparing = self.main_view.view_mode == ViewMode::SplitView;
        (is_free && !is_comparing && can_compare_rule(playground)).then_some(rule)
    }

    /// Replays the run on screen beside one that has the same actions but leaves `rule` alone.
    #[inline(never)]
    fn compare_rule(&mut self, rule: Rule) {
        let result = match rule_comparison(&self.playground, rule) {
            Some(archive) => self.open_side_by_side(archive),
            None => Err("This run is too long to replay with another rule.".to_string()),
        };
        if let Err(error) = result {
            self.show_problem(error);
        }
    }

    /// Opens a short run and shows its first two branches side by side.
    fn open_side_by_side(&mut self, archive: Archive) -> Result<(), String> {
        self.apply_for_user(Input::open(archive))?;
        // Opening normally continues over several frames, but a short run needs only one or two.
        while self.playground.opening_id().is_some() {
            self.apply(Input::Advance(RealTime::ZERO))?;
        }

        self.main_view.update(MainViewMessage::View(ViewMode::SplitView));
        self.focus(".stage");
        self.apply(Input::Compare(Some(1)))
    }

    /// Focuses a node's card, if the node exists. Switches to the cluster view if the current view
    /// has no cards.
    fn go_to_card(&mut self, id: NodeId) {
        let exists = self.shown().view().nodes.iter().any(|node| node.id == id);
        if !exists {
            return;
        }

        if !matches!(self.main_view.view_mode, ViewMode::Cluster | ViewMode::SplitView) {
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        }
        self.focus(&format!("#card-{}", id.0));
    }

    fn go_to_tab(&mut self, tab: Tab, focus_selector: &str) {
        self.change_panels(PanelMessage::ShowTab(tab));
        self.focus(focus_selector);
    }

    /// Pins the current moment so that the user can compare it with others.
    fn pin(&mut self) {
        if let Err(error) = self.apply(Input::Pin(true)) {
            self.show_problem(error);
        }

        // The Difference view shows the pin itself, so it doesn't need a note.
        if let Some(pin) = self.playground.pin()
            && pin.is_shown
            && self.main_view.view_mode != ViewMode::Difference
        {
            let time = clock_text(pin.at);
            self.main_view.note =
                format!("Pinned {time}. Press Shift+d to compare other moments with it.").into();
        }
    }
}

/// The one rule that was switched when the latest violation occurred. If none was at that moment,
/// the damage was done earlier, so this is the rule that had been switched most recently.
fn blamed_rule(playground: &Playground) -> Option<Rule> {
    let suspects = ever_switched(playground.cluster());
    if suspects.is_empty() {
        return None;
    }
    let checks = playground.checks();
    let violated_at = checks.iter().filter_map(|check| Some(check.violation()?.0)).max()?;

    let mut switched = Vec::new();
    let mut last_switched = None;
    let actions = playground.recording().actions.iter();
    for timed in actions.take_while(|timed| timed.when.at < violated_at) {
        let Action::Rule { rule, on } = timed.action else { continue };
        switched.retain(|earlier| *earlier != rule);
        if on != rule.on_by_default() && suspects.contains(&rule) {
            switched.push(rule);
            last_switched = Some(rule);
        }
    }

    match switched[..] {
        [] => last_switched,
        [rule] => Some(rule),
        _ => None,
    }
}

/// The event that a shortcut sends to another part of the app, if any.
fn event_for_shortcut(shortcut: Shortcut) -> Option<Event> {
    let event = match shortcut {
        Shortcut::Blackboard(figure) => figure.map_or(BoardEvent::Open, BoardEvent::Figure).into(),
        Shortcut::Messages => MainViewMessage::Open(Some(Popup::Messages)).into(),
        Shortcut::Demonstrate(demonstration) => demonstration.into(),
        Shortcut::Closer => TimelineMessage::ZoomIn.into(),
        Shortcut::Wider => TimelineMessage::ZoomOut.into(),
        Shortcut::Course(id) => GuideRequest::Begin(id).into(),
        Shortcut::LessonStep(id, step) => GuideRequest::BeginAtStep(id, step).into(),
        Shortcut::Exercise(id) => GuideRequest::Build(id).into(),
        Shortcut::CompareProtocols => GuideRequest::CompareProtocols.into(),
        Shortcut::Practice(kinds) => {
            PracticeEvent::Open(kinds.map_or(Link::Menu, Link::Study)).into()
        }
        _ => return None,
    };
    Some(event)
}

/// The action that gets a node running again, or `None` if it's already running.
fn revive_action(node: &NodeView) -> Option<Action> {
    match node.status {
        Status::Down => Some(Action::Restart(node.id)),
        Status::Paused => Some(Action::Resume(node.id)),
        Status::Running => None,
    }
}

/// The entry in [`SPEEDS`] that's one step faster or slower than `current`, stopping at either end.
fn next_speed(current: TimeScale, is_faster: bool) -> Speed {
    let index = nearest(SPEEDS, u64::from(current.get()));
    let next_index = if is_faster { index + 1 } else { index.saturating_sub(1) };
    fixed_speed(SPEEDS[next_index.min(SPEEDS.len() - 1)])
}
