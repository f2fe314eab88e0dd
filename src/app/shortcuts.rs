//! Runs the commands of keyboard shortcuts, the command palette and the header's buttons.

use std::rc::Rc;

use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Input, Speed};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_sim::cluster::Action;
use yew::prelude::Context;

use crate::app::state::appearance::AppearanceMessage;
use crate::app::{App, Message};
use crate::browser::page;
use crate::panels::{notices, sheets};
use crate::state::counterexamples;
use crate::state::explore::Topic;
use crate::state::guide_request::GuideRequest;
use crate::state::keys::Shortcut;
use crate::state::page::middle::{MiddleMessage, Popup, ViewMode};
use crate::state::page::panels::{Dialog, PanelMessage, Sheet, Tab};
use crate::state::page::timeline::TimelineMessage;
use crate::state::playback::{apply_or_notify, change_speed};
use crate::state::screen::Drawer;

impl App {
    /// Runs a command, or reports that it only works with a simulated cluster.
    pub(super) fn run_shortcut_if_supported(&mut self, ctx: &Context<Self>, shortcut: Shortcut) {
        if self.handles.session.observed().is_none() || shortcut.is_for_observed() {
            return self.run_shortcut(ctx, shortcut);
        }
        let why =
            "That only works with simulated clusters. “Save recording” keeps what you see here.";
        self.handles.session.show_problem(why);
    }

    fn run_shortcut(&mut self, ctx: &Context<Self>, shortcut: Shortcut) {
        let apply = |input| apply_or_notify(&self.handles.session, input);
        let ask_guide = |request| ctx.link().send_message(Message::Guide(request));
        let (playing, scale) =
            (self.handles.session.shown().is_playing(), self.handles.session.shown().time_scale());
        match shortcut {
            Shortcut::PlayOrPause => apply(if playing { Input::Pause } else { Input::Play }),
            Shortcut::Step => apply(Input::Step),
            Shortcut::StepBack => apply(Input::StepBack),
            Shortcut::Undo => apply(Input::Undo),
            Shortcut::End => apply(Input::SeekEnd),
            Shortcut::Faster => change_speed(&self.handles.session, scale, true),
            Shortcut::AutomaticSpeed => apply(Input::Speed(Speed::Automatic)),
            Shortcut::Slower => change_speed(&self.handles.session, scale, false),
            Shortcut::AddNode => {
                let next = self.handles.session.shown().next_node();
                apply(Input::Act(Action::Add(next)));
            }
            Shortcut::Messages => self.update_middle(MiddleMessage::Open(Some(Popup::Messages))),
            Shortcut::Heal => apply(Input::Act(Action::Heal)),
            Shortcut::Key => self.show_request(),
            Shortcut::Console => self.go_to_tab(Tab::Console, "#console"),
            Shortcut::Events => self.go_to_tab(Tab::Events, "#panel-events"),
            Shortcut::Inspector => self.go_to_tab(Tab::Inspector, "#panel-inspector"),
            Shortcut::Verdicts => self.go_to_tab(Tab::Verdicts, "#panel-verdicts"),
            Shortcut::Next => apply(Input::Next(self.timeline.landmark())),
            Shortcut::Previous => apply(Input::Previous(self.timeline.landmark())),
            Shortcut::Closer => ctx.link().send_message(Message::Timeline(TimelineMessage::ZoomIn)),
            Shortcut::Wider => ctx.link().send_message(Message::Timeline(TimelineMessage::ZoomOut)),
            Shortcut::Share => self.open_dialog(Dialog::Share),
            Shortcut::Runs => self.open_runs(),
            Shortcut::Branches => self.go_to_tab(Tab::Branches, "#panel-branches"),
            Shortcut::Theme => self.appearance.update(AppearanceMessage::NextTheme),
            Shortcut::Node(node) => self.go_to_card(node),
            Shortcut::Leader => {
                self.snapshot.leader().into_iter().for_each(|leader| self.go_to_card(leader));
            }
            Shortcut::RestartLeader => self.restart_leader(),
            Shortcut::ReviveAll => self.revive_all(),
            Shortcut::Search => self.go_to_tab(Tab::Events, "#event-search"),
            Shortcut::Commands => self.open_dialog(Dialog::Commands),
            Shortcut::View(view_mode) => {
                ctx.link().send_message(Message::Middle(MiddleMessage::View(view_mode)));
                if view_mode == ViewMode::Rules {
                    // The view of rules is a form: focus it, so that the next Tab enters it.
                    page::focus_soon(".laboratory");
                }
            }
            Shortcut::Pin => self.pin(),
            Shortcut::Counterexample(place) => self.open_counterexample(place),
            Shortcut::Course(id) => ask_guide(GuideRequest::Begin(id)),
            Shortcut::Lessons => self.open_dialog(Dialog::Lessons),
            Shortcut::Explore => self.open_dialog(Dialog::Explore),
            Shortcut::Topic(topic) => self.explore(topic),
            Shortcut::Incident(place) => self.open_incident(place),
            Shortcut::Exercise(id) => ask_guide(GuideRequest::Build(id)),
            Shortcut::CompareProtocols => ask_guide(GuideRequest::CompareProtocols),
            Shortcut::Projector => self.appearance.update(AppearanceMessage::ToggleProjector),
            Shortcut::Mode => {
                let next = self.appearance.screen().mode.next(self.appearance.has_lesson());
                self.appearance.update(AppearanceMessage::Mode(next));
            }
            Shortcut::Code => self.open_code(),
            Shortcut::Spotlight => self.appearance.update(AppearanceMessage::ToggleSpotlight),
            Shortcut::Class => self.open_dialog(Dialog::Class),
            Shortcut::Homework(homework) => {
                self.open_dialog(Dialog::Homework(homework));
            }
            Shortcut::Settings => self.open_dialog(Dialog::Settings),
            Shortcut::Help => self.open_dialog(Dialog::Help),
        }
    }

    pub(super) fn open_dialog(&mut self, dialog: Dialog) {
        self.panels.update(PanelMessage::OpenDialog(dialog));
    }

    fn open_runs(&mut self) {
        if self.saved_run.is_listed() {
            self.open_dialog(Dialog::Runs);
        } else {
            self.panels.update(PanelMessage::CloseDialog);
        }
    }

    fn explore(&mut self, topic: Topic) {
        self.topic = topic;
        self.open_dialog(Dialog::Explore);
    }

    /// Opens the counterexample of the rule at this index of the table, with both branches side by side.
    #[inline(never)]
    pub(super) fn open_counterexample(&mut self, place: usize) {
        let result = counterexamples::open_counterexample(&self.handles.session, place);
        self.show_opened(result, ViewMode::SplitView);
    }

    /// Opens the incident at this index of the list, on the stage.
    #[inline(never)]
    fn open_incident(&mut self, place: usize) {
        let result = counterexamples::open_incident(&self.handles.session, place);
        self.show_opened(result, ViewMode::Stage);
    }

    fn show_opened(&mut self, result: Result<(), String>, view_mode: ViewMode) {
        match result {
            Ok(()) => {
                self.middle.update(MiddleMessage::View(view_mode));
                self.reset_for_new_cluster();
                page::focus_soon(".stage");
            }
            Err(problem) => self.handles.session.show_problem(problem),
        }
    }

    /// Shows in the inspector what led to the part of a node's state that the caption speaks of.
    #[inline(never)]
    pub(super) fn explain_caption(&mut self) {
        let (session, caption) = (&self.handles.session, self.caption());
        let Some(node) = caption.node_to_explain() else { return };
        let question = caption.question(node, &*session.shown());
        if !session.is_live() {
            apply_or_notify(session, Input::Pause);
        }
        apply_or_notify(session, Input::Why(question));
        let mode =
            self.appearance.screen().mode.toggled(Drawer::Details, self.appearance.has_lesson());
        self.appearance.update(AppearanceMessage::Mode(mode));
        self.panels.update(PanelMessage::Inspect(node));
        page::focus_soon("#panel-inspector");
    }

    /// Moves the focus to the bar for requests, and shows it if it is hidden.
    pub(super) fn show_request(&mut self) {
        self.update_panels(PanelMessage::ShowSheet(Sheet::Request));
        page::focus_soon("#key");
    }

    /// Focuses the card of a node, if the node exists. Switches to the stage if the current view has no cards.
    fn go_to_card(&mut self, node: NodeId) {
        let card = format!("#card-{}", node.0);
        if !self.snapshot.has(node) {
            return;
        }
        if !page::has(&card) {
            self.update_middle(MiddleMessage::View(ViewMode::Stage));
        }
        page::focus_soon(card);
    }

    /// Shows a tab and focuses the element with this selector.
    fn go_to_tab(&mut self, tab: Tab, focus: &'static str) {
        self.update_panels(PanelMessage::ShowTab(tab));
        page::focus_soon(focus);
    }

    /// Closes the topmost of: a popup on the stage, a sheet on a phone, a notice.
    pub(super) fn close_top(&mut self) {
        if self.middle.opened().is_none() {
            if let Some(sheet) = self.panels.sheet().filter(|_| sheets::covers_stage()) {
                return self.update_panels(PanelMessage::ToggleSheet(sheet));
            }
            if self.notice().is_some() {
                return notices::dismiss(&self.handles.session);
            }
        }
        self.update_middle(MiddleMessage::Open(None));
    }

    /// Pins the current instant. A note confirms it, unless the view of differences shows the pin.
    fn pin(&mut self) {
        if let Err(problem) = self.handles.session.apply_quietly(Input::Pin(true)) {
            self.handles.session.show_problem(problem);
        }
        let pin = self.handles.session.look().pin().filter(|pin| pin.is_shown);
        if let Some(pin) = pin.filter(|_| self.middle.view_mode() != ViewMode::Difference) {
            let at = clock_text(pin.at);
            let note = format!("{at} is pinned: Shift+d shows what differs from it.");
            self.middle.update(MiddleMessage::Note(note.into()));
        }
    }

    /// Kills the leader and restarts it.
    fn restart_leader(&self) {
        if let Some(leader) = self.snapshot.leader() {
            let actions = vec![Action::Kill(leader), Action::Restart(leader)];
            apply_or_notify(&self.handles.session, Input::Together(actions));
        }
    }

    /// Restarts the nodes that are down, and resumes those that are paused.
    fn revive_all(&self) {
        let revive = |node: &Rc<NodeView>| match node.status {
            Status::Down => Some(Action::Restart(node.id)),
            Status::Paused => Some(Action::Resume(node.id)),
            Status::Running => None,
        };
        let actions = self.snapshot.nodes.iter().filter_map(revive).collect();
        apply_or_notify(&self.handles.session, Input::Together(actions));
    }
}
