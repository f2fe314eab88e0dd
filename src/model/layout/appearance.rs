//! What is open around the stage. None of it changes the run: whatever pauses it for reading says
//! so, or lets it go on.

use kvorum_playground::Input;
use kvorum_playground::director::{Beat, Director};
use kvorum_raft::NodeId;
use kvorum_script::Question;

use crate::model::layout::main_view::{MainViewMessage, Note, Popup, PopupChange, ViewMode};
use crate::model::layout::panels::{PanelMessage, Sheet, Tab};
use crate::model::layout::screen::{Drawer, Mode, Screen};
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppearanceMessage {
    /// Opens or closes a drawer.
    Drawer(Drawer),
    /// Opens a drawer as a sheet, of which a narrow page shows one, or closes it.
    Sheet(Drawer),
    /// Opens or closes the editor.
    Code,
    /// Hides or shows the log table.
    LogTable,
}

pub(crate) struct Appearance {
    pub(crate) screen: Screen,
    pub(crate) hides_log_table: bool,
    /// The mode before the active lesson or challenge, during which it is Lesson unless the user
    /// chooses another.
    before_lesson: Option<Mode>,
    pub(in crate::model) before_code: Mode,
    /// What *Why?* has changed, until the user closes its answer or plays on.
    pub(in crate::model) before_why: Option<BeforeWhy>,
    /// Whether the address, an earlier visit or the user chose the mode.
    is_mode_chosen: bool,
}

pub(in crate::model) struct BeforeWhy {
    mode: Mode,
    was_playing: bool,
    /// The short answer and the sentence that it explains, until the user asks for the events.
    reason: Option<(String, Beat)>,
}

impl Appearance {
    /// The mode is the one that this tab had before a reload, or that the address asks for, or that
    /// was chosen last.
    pub(in crate::model) fn of(visit: &StartupContext) -> Self {
        let stored = |key| visit.stored(key).and_then(Mode::named);
        let mut screen = Screen::from_query(&visit.query);
        let is_asked = visit.parameter("mode").is_some();
        let usual = match visit.role {
            _ if is_asked => None,
            // A real cluster starts without drawers.
            Role::Observer => stored(StorageKey::TabMode),
            _ => visit.parameter("stage").map(|_| Mode::Code).or(stored(StorageKey::Mode)),
        };
        let of_tab = stored(StorageKey::TabMode).filter(|_| visit.is_reload);
        screen.mode = of_tab.or(usual).unwrap_or(screen.mode);
        let is_mode_chosen = is_asked || stored(StorageKey::Mode).is_some();
        Self {
            screen,
            hides_log_table: visit.stored(StorageKey::HidesLogTable).is_some(),
            before_lesson: None,
            before_code: Mode::Watch,
            before_why: None,
            is_mode_chosen,
        }
    }

    /// Records that a lesson or a challenge has begun. Unless `keeps_drawers`, the mode becomes
    /// Lesson.
    pub(in crate::model) fn begin_lesson(&mut self, keeps_drawers: bool) {
        self.before_lesson.get_or_insert(self.screen.mode);
        if !keeps_drawers || !self.screen.mode.has_drawer() {
            self.screen.mode = Mode::Lesson;
        }
    }

    pub(crate) fn has_lesson(&self) -> bool {
        self.before_lesson.is_some()
    }

    /// Whether one sentence below the stage says what happens. A lesson has its own text.
    pub(crate) fn has_caption(&self) -> bool {
        self.screen.embed.is_none() && !self.has_lesson()
    }

    /// The short answer to *Why?*, while it is open.
    pub(crate) fn reason(&self) -> Option<&str> {
        let (reason, _) = self.before_why.as_ref()?.reason.as_ref()?;
        self.has_caption().then_some(reason)
    }

    /// The sentence that the caption keeps while that answer is open.
    pub(crate) fn explained(&self) -> Option<&Beat> {
        self.before_why.as_ref()?.reason.as_ref().map(|(_, beat)| beat)
    }

    /// The mode, if it was chosen explicitly. Never Lesson, which a lesson sets itself.
    pub(crate) fn chosen_mode(&self) -> Option<Mode> {
        Some(self.screen.mode).filter(|mode| self.is_mode_chosen && *mode != Mode::Lesson)
    }
}

impl AppState {
    pub(in crate::model) fn change_appearance(&mut self, message: AppearanceMessage) {
        let (mode, with_lesson) = (self.appearance.screen.mode, self.appearance.has_lesson());
        match message {
            AppearanceMessage::Drawer(drawer) => {
                self.set_mode(mode.toggled(drawer, with_lesson));
                if !mode.has(drawer) {
                    self.focus(drawer.selector());
                }
            }
            AppearanceMessage::Sheet(drawer) => {
                let (sheet, closed) = (Sheet::of(drawer), Mode::choices(with_lesson)[0]);
                if self.panels.sheet == Some(sheet) && mode.has(drawer) {
                    self.panels.sheet = None;
                    return self.set_mode(closed);
                }
                self.panels.sheet = Some(sheet);
                self.set_mode(closed.toggled(drawer, with_lesson));
                self.focus(drawer.selector());
            }
            AppearanceMessage::Code if mode == Mode::Code => self.close_code(),
            AppearanceMessage::Code => self.open_code(),
            AppearanceMessage::LogTable => {
                self.appearance.hides_log_table ^= true;
                let stored = self.appearance.hides_log_table.then(|| "yes".to_string());
                self.store(StorageKey::HidesLogTable, stored);
            }
        }
    }

    /// Switches to this mode, and remembers the choice.
    pub(in crate::model) fn set_mode(&mut self, mode: Mode) {
        let before = std::mem::replace(&mut self.appearance.screen.mode, mode);
        self.store(StorageKey::TabMode, Some(mode.name().into()));
        if !self.appearance.has_lesson() {
            self.appearance.is_mode_chosen = true;
            self.store(StorageKey::Mode, Some(mode.name().into()));
        }
        if mode == Mode::Code && before != Mode::Code {
            self.appearance.before_code = before;
        }
        if (mode == Mode::Code) != (before == Mode::Code) {
            self.follow_code();
        }
        if !mode.has(Drawer::Details) {
            self.end_why();
        }
    }

    /// A participant has the mode of a lesson too. After either, the earlier mode returns, unless
    /// the user has chosen another.
    pub(in crate::model) fn follow_lesson(&mut self) {
        let is_guided = self.activity.is_course() || self.follows();
        if is_guided && !self.appearance.has_lesson() {
            self.appearance.begin_lesson(false);
        } else if !is_guided && let Some(before) = self.appearance.before_lesson.take() {
            let mode = &mut self.appearance.screen.mode;
            if *mode == Mode::Lesson {
                *mode = before;
            }
            let name = mode.name().into();
            self.store(StorageKey::TabMode, Some(name));
            self.follow_code();
        }
    }

    /// Stores the view, the tab and the inspected node for a reload.
    pub(in crate::model) fn store_view(&mut self) {
        let node = self.panels.selected.map_or(0, |node| node.0);
        let text = format!("{} {} {node}", self.main_view.view_mode as u8, self.panels.tab as u8);
        self.store(StorageKey::View, Some(text));
    }

    pub(in crate::model) fn recall_view(&mut self) {
        let stored = self.visit.stored(StorageKey::View).unwrap_or_default();
        let mut numbers = stored.split(' ').map(|number| number.parse::<usize>().ok());
        let mut next = || numbers.next().flatten();
        self.main_view.view_mode =
            next().and_then(|index| ViewMode::ALL.get(index)).copied().unwrap_or_default();
        self.panels.tab = next().and_then(|index| Tab::ALL.get(index)).copied().unwrap_or_default();
        self.panels.selected =
            next().and_then(|id| id.try_into().ok()).filter(|id| *id > 0).map(NodeId);
    }

    pub(in crate::model) fn toggle_projector(&mut self) {
        self.appearance.screen.projector ^= true;
        self.withdraw_projector_offer();
        if self.appearance.has_lesson() {
            self.appearance.screen.mode = Mode::Lesson;
        }
    }

    /// Shows what the host of the class shows, without moving the focus. With a tab, that includes
    /// the drawers.
    pub(in crate::model) fn follow_host(
        &mut self,
        view_mode: ViewMode,
        details: Option<(Tab, Option<NodeId>)>,
    ) {
        let details = details.filter(|_| !self.appearance.screen.projector);
        self.appearance.screen.mode = if details.is_some() { Mode::Study } else { Mode::Lesson };
        if self.main_view.view_mode != view_mode {
            self.main_view.update(MainViewMessage::View(view_mode));
        }
        if let Some((tab, inspected)) = details {
            if let Some(node) = inspected {
                self.panels.update(PanelMessage::Inspect(node));
            }
            self.panels.update(PanelMessage::SelectTab(tab));
        }
    }

    /// A request for a tab opens the details and turns the projector off, so that the tab is
    /// visible.
    pub(in crate::model) fn change_panels(&mut self, message: PanelMessage) {
        if message.shows_a_tab() && self.appearance.screen.projector {
            self.toggle_projector();
        }
        if message.shows_a_tab() && !self.appearance.screen.mode.has(Drawer::Details) {
            // The user wants to see more of this run, also if it is only a preview of a program.
            self.editor.forget_preview();
            self.set_mode(Mode::Study);
        }
        self.panels.update(message);
    }

    pub(in crate::model) fn change_main_view(&mut self, message: MainViewMessage) {
        if let MainViewMessage::View(view_mode) = message {
            if let Some(cluster) = self.observed()
                && let Some(why) = view_mode.refuses(cluster.source, cluster.system)
            {
                return self.show_problem(why);
            }
            if view_mode == ViewMode::SplitView {
                self.begin_twin();
            }
            self.emit(Effect::Point(None));
        }
        match message {
            // An embedded page has no switch that would lead back to the stage.
            MainViewMessage::ShowKey(_) if self.appearance.screen.embed.is_some() => return,
            MainViewMessage::ShowKey(_) => self.focus(".view"),
            MainViewMessage::Open(Some(Popup::Part(..)))
                if !self.is_live() && self.shown().is_playing() =>
            {
                self.main_view.resumes_on_close = self.apply(Input::Pause).is_ok();
            }
            _ => {}
        }
        let wants_a_pause =
            matches!(message, MainViewMessage::Open(Some(popup)) if popup.wants_a_pause());
        let change = self.main_view.update(message);
        self.report_popup(change);
        let pauses = wants_a_pause && !self.is_live() && self.shown().is_playing();
        if pauses && self.apply(Input::Pause).is_ok() {
            self.main_view.note = "Paused to give you time to read.".to_string().into();
        }
    }

    fn report_popup(&mut self, change: Option<PopupChange>) {
        if change == Some(PopupChange::Closed) && self.main_view.resumes_on_close {
            self.main_view.resumes_on_close = false;
            self.apply_or_notify(Input::Play);
        }
        if let Some(change) = change {
            self.emit(Effect::Popup(change));
            self.emit(Effect::Render);
        }
    }

    /// Closes the popup of a node or a message that is gone.
    pub(in crate::model) fn close_what_is_gone(&mut self) {
        if self.main_view.opened.is_none() {
            return;
        }
        let (mut main_view, shown) = (self.main_view.clone(), self.shown());
        let has = |node| shown.view().nodes.iter().any(|known| known.id == node);
        let change = main_view.close_what_is_gone(has, |id| shown.message(id).is_some());
        self.main_view = main_view;
        self.report_popup(change);
    }

    /// Pauses, and explains the caption in place.
    #[inline(never)]
    pub(in crate::model) fn explain_briefly(&mut self, node: NodeId, question: Question) {
        if self.appearance.reason().is_some() {
            return self.end_why();
        }
        let beat = self.shown().director().and_then(Director::read_beat).cloned();
        let Some(reason) = self.shown().reason().zip(beat) else {
            return self.explain(node, question);
        };
        let before = self.take_before_why();
        self.apply_or_notify(Input::Pause);
        self.appearance.before_why = Some(BeforeWhy { reason: Some(reason), ..before });
        self.focus(".caption-reason");
    }

    /// The state to which the page returns after *Why?*.
    fn take_before_why(&mut self) -> BeforeWhy {
        let mode = self.appearance.screen.mode;
        let was_playing = self.shown().is_playing() && !self.is_live();
        self.appearance.before_why.take().unwrap_or(BeforeWhy { mode, was_playing, reason: None })
    }

    /// Pauses, and shows in the inspector what led to a part of a node's state.
    #[inline(never)]
    pub(in crate::model) fn explain(&mut self, node: NodeId, question: Question) {
        let mode = self.appearance.screen.mode;
        let before = self.take_before_why();
        if !self.is_live() {
            self.apply_or_notify(Input::Pause);
        }
        self.apply_or_notify(Input::Why(question));
        self.editor.forget_preview();
        if !mode.has(Drawer::Details) {
            self.set_mode(mode.toggled(Drawer::Details, self.appearance.has_lesson()));
        }
        self.appearance.before_why = Some(BeforeWhy { reason: None, ..before });
        self.panels.update(PanelMessage::Inspect(node));
        self.focus("#panel-inspector");
    }

    fn end_why(&mut self) {
        let before = self.appearance.before_why.take();
        if before.is_some_and(|before| before.was_playing) {
            // The search for the causes may not have ended, and time would wait for it.
            self.apply_or_notify(Input::GiveUp);
            self.apply_or_notify(Input::Play);
        }
    }

    /// Closes the topmost of: a popup on the stage, the answer to *Why?*, a sheet on a phone, a
    /// notice.
    pub(in crate::model) fn close_top(&mut self, has_sheet: bool) {
        // The key may come before the dialog is rendered.
        if self.panels.dialog.is_some() {
            self.panels.dialog = None;
            return;
        }
        if self.main_view.opened.is_some() {
            return self.change_main_view(MainViewMessage::Open(None));
        }
        if let Some(before) = &self.appearance.before_why {
            self.set_mode(before.mode);
            self.end_why();
            self.panels.sheet = None;
            return self.focus(".why");
        }
        if has_sheet {
            self.panels.sheet = None;
        } else if self.notice().is_some() {
            self.dismiss();
        } else {
            self.main_view.note = Note::default();
        }
    }
}
