//! Runs the commands of keyboard shortcuts, the command palette and the header's buttons.

use kvorum_course::COUNTEREXAMPLES;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Archive, Input, Speed, TimeScale};
use kvorum_practice::Link;
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::sentence;
use kvorum_render::geometry::scale::nearest;
use kvorum_sim::cluster::{Action, Hold};

use crate::features::blackboard::state::BoardEvent;
use crate::features::practice::state::PracticeEvent;
use crate::features::timeline::state::{SPEEDS, TimelineMessage, fixed_speed};
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::{MainViewMessage, Popup, ViewMode};
use crate::model::layout::panels::{Dialog, PanelMessage, Sheet, Tab};
use crate::model::notice::Notice;
use crate::model::{AppState, Effect, Event};

impl AppState {
    pub(in crate::model) fn run_shortcut(&mut self, shortcut: Shortcut) {
        if self.observation().is_some() && !shortcut.is_for_observed() {
            return self.show_problem(
                "That only works with simulated clusters. To keep what you see here, click “Save \
                 recording”.",
            );
        }
        if let Some(event) = self.event_of(shortcut) {
            return self.handle_or_queue(event);
        }
        let dialog = match shortcut {
            Shortcut::Share => Dialog::Share,
            Shortcut::Runs if self.lists_runs() => Dialog::Runs,
            Shortcut::Commands => Dialog::Commands,
            Shortcut::Lessons => Dialog::Lessons,
            Shortcut::Explore => Dialog::Explore,
            Shortcut::Topic(topic) => {
                self.panels.topic = topic;
                if self.panels.dialog == Some(Dialog::Explore) {
                    return;
                }
                Dialog::Explore
            }
            Shortcut::NewCluster => Dialog::New,
            Shortcut::Class => Dialog::Class,
            Shortcut::Homework(homework) => Dialog::Homework(homework),
            Shortcut::Settings => Dialog::Settings,
            Shortcut::Help => Dialog::Help,
            shortcut => return self.run_command(shortcut),
        };
        self.panels.open(dialog);
    }

    /// The event that a shortcut is short for, if there is one.
    fn event_of(&self, shortcut: Shortcut) -> Option<Event> {
        let shown = self.shown();
        Some(Event::Input(match shortcut {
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
            Shortcut::Heal => Input::Act(Action::Heal),
            Shortcut::Paper => Input::Together(Action::choose_raft(!self.playground.is_paper())),
            Shortcut::Blackboard(figure) => {
                return Some(figure.map_or(BoardEvent::Open, BoardEvent::Figure).into());
            }
            Shortcut::RestartLeader => {
                let leader = shown.view().summary.leader?;
                Input::Together(vec![Action::Kill(leader), Action::Restart(leader)])
            }
            Shortcut::ReviveAll => {
                Input::Together(shown.view().nodes.iter().filter_map(revival).collect())
            }
            Shortcut::Messages => return Some(MainViewMessage::Open(Some(Popup::Messages)).into()),
            Shortcut::Closer => return Some(TimelineMessage::ZoomIn.into()),
            Shortcut::Wider => return Some(TimelineMessage::ZoomOut.into()),
            Shortcut::Course(id) => return Some(GuideRequest::Begin(id).into()),
            Shortcut::LessonStep(id, step) => {
                return Some(GuideRequest::BeginAtStep(id, step).into());
            }
            Shortcut::Exercise(id) => return Some(GuideRequest::Build(id).into()),
            Shortcut::CompareProtocols => return Some(GuideRequest::CompareProtocols.into()),
            Shortcut::Practice(kinds) => {
                return Some(PracticeEvent::Open(kinds.map_or(Link::Menu, Link::Study)).into());
            }
            _ => return None,
        }))
    }

    fn run_command(&mut self, shortcut: Shortcut) {
        match shortcut {
            Shortcut::AddNode => {
                self.apply_or_notify(Input::Act(Action::Add(self.shown().next_node())));
            }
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
            Shortcut::Node(node) => self.go_to_card(Some(node)),
            Shortcut::Leader => self.go_to_card(None),
            Shortcut::View(view_mode) => {
                self.change_main_view(MainViewMessage::View(view_mode));
                if view_mode == ViewMode::Rules {
                    // The view of rules is a form: focus it, so that the next Tab enters it.
                    self.focus(".laboratory");
                }
            }
            Shortcut::Pin => self.pin(),
            Shortcut::Counterexample(place) => self.open_counterexample(place),
            Shortcut::Mode => {
                self.set_mode(self.appearance.screen.mode.next(self.appearance.has_lesson()));
            }
            Shortcut::Code => self.open_code(),
            Shortcut::Projector => self.toggle_projector(),
            Shortcut::Spotlight => self.appearance.screen.spotlight ^= true,
            Shortcut::Theme => self.emit(Effect::NextTheme),
            // There is no leader to restart, or no list of runs.
            _ => {}
        }
    }

    #[inline(never)]
    fn toggle_by_hand(&mut self) {
        let (hold, words) = if self.playground.is_by_hand() {
            (Hold::Off, "Manual mode is off. Press Play to let timers and messages run again.")
        } else {
            (Hold::All, "Manual mode is on. Choose a timer to fire or a message to deliver.")
        };
        match self.apply_for_user(Input::Act(hold.action())) {
            Ok(()) => self.playground.say(words.into()),
            Err(why) => self.show_notice(Notice::refusal(why)),
        }
    }

    /// Shows the failing branch of a rule's counterexample from its beginning, beside the correct
    /// one.
    #[inline(never)]
    fn open_counterexample(&mut self, place: usize) {
        let Some(counterexample) = COUNTEREXAMPLES.get(place) else { return };
        let archive = counterexample.archive().map_err(|why| sentence(&why.to_string()));
        let result = archive.and_then(|archive| self.open_at_once(archive, ViewMode::SplitView));
        let result = result.and_then(|()| self.apply(Input::Compare(Some(1))));
        if let Err(why) = result {
            self.show_problem(why);
        }
    }

    /// Opens a short run, which plays in one or two calls.
    fn open_at_once(&mut self, archive: Archive, view_mode: ViewMode) -> Result<(), String> {
        self.apply_for_user(Input::Open(Box::new(archive)))?;
        while self.playground.opening_id().is_some() {
            self.apply(Input::Advance(RealTime::ZERO))?;
        }
        self.main_view.update(MainViewMessage::View(view_mode));
        self.focus(".stage");
        Ok(())
    }

    /// Focuses the card of a node, or else of the leader. Switches to the stage if the current view
    /// has no cards.
    fn go_to_card(&mut self, node: Option<NodeId>) {
        let view = self.shown().view();
        let node = node.or(view.summary.leader);
        let Some(node) = node.filter(|id| view.nodes.iter().any(|node| node.id == *id)) else {
            return;
        };
        if !matches!(self.main_view.view_mode, ViewMode::Cluster | ViewMode::SplitView) {
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        }
        self.focus(&format!("#card-{}", node.0));
    }

    fn go_to_tab(&mut self, tab: Tab, focus: &str) {
        self.change_panels(PanelMessage::ShowTab(tab));
        self.focus(focus);
    }

    /// Pins the current instant. A note confirms it, unless the view of differences shows the pin.
    #[inline(never)]
    fn pin(&mut self) {
        if let Err(why) = self.apply(Input::Pin(true)) {
            self.show_problem(why);
        }
        if let Some(pin) = self.playground.pin()
            && pin.is_shown
            && self.main_view.view_mode != ViewMode::Difference
        {
            let at = clock_text(pin.at);
            self.main_view.note =
                format!("Pinned {at}. Press Shift+d to compare other moments with it.").into();
        }
    }
}

/// Restarts a node that is down, or resumes one that is paused.
fn revival(node: &NodeView) -> Option<Action> {
    match node.status {
        Status::Down => Some(Action::Restart(node.id)),
        Status::Paused => Some(Action::Resume(node.id)),
        Status::Running => None,
    }
}

/// The next faster or slower of [`SPEEDS`].
fn next_speed(scale: TimeScale, is_faster: bool) -> Speed {
    let position = nearest(SPEEDS, u64::from(scale.get()));
    let next = if is_faster { position + 1 } else { position.saturating_sub(1) };
    fixed_speed(SPEEDS[next.min(SPEEDS.len() - 1)])
}
