//! Opens and closes the drawers, popups, and explanations around the cluster.
//!
//! None of this changes the run. Anything that pauses playback so that the user can read either
//! says so or resumes it afterward.

use kvorum_playground::Input;
use kvorum_playground::director::{Beat, Director};
use kvorum_raft::NodeId;
use kvorum_script::Question;

use crate::model::features::class::HostFocus;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, Note, Popup, PopupChange, ViewMode};
use crate::model::layout::panels::{PanelMessage, Sheet, Tab};
use crate::model::layout::screen::{Drawer, Mode, Screen};
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppearanceMessage {
    /// Opens or closes a drawer.
    Drawer(Drawer),
    /// Opens or closes a drawer on a narrow screen, where it's a sheet and only one fits at a time.
    Sheet(Drawer),
    /// Opens or closes the editor.
    Code,
    /// Hides or shows the log table.
    LogTable,
}

pub(crate) struct Appearance {
    pub(crate) screen: Screen,
    pub(crate) hides_log_table: bool,
    /// The mode to return to when the active lesson or challenge ends.
    mode_before_lesson: Option<Mode>,
    /// The mode to return to when the editor closes.
    pub(in crate::model) before_code: Mode,
    /// Set while the answer to *Why?* is open, until the user closes it or resumes playback.
    pub(in crate::model) before_why: Option<BeforeWhy>,
    /// Whether the mode was chosen explicitly, whether in the URL, on an earlier visit, or just
    /// now.
    is_mode_chosen: bool,
}

/// The state to restore when the user closes the answer to *Why?*.
pub(in crate::model) struct BeforeWhy {
    mode: Mode,
    was_playing: bool,
    /// The answer that's shown in the caption, until the user asks to see the events behind it.
    short_answer: Option<ShortAnswer>,
}

struct ShortAnswer {
    text: String,
    /// The caption that the answer explains.
    caption: Beat,
}

/// The mode to start in, or `None` to use the one in the URL or the default.
fn initial_mode(startup: &StartupContext) -> Option<Mode> {
    let stored_mode = |key| startup.stored(key).and_then(Mode::named);

    // After a reload, the tab keeps its mode, no matter what the URL says.
    let tab_mode = stored_mode(StorageKey::TabMode);
    if startup.is_reload && tab_mode.is_some() {
        return tab_mode;
    }
    if startup.parameter("mode").is_some() {
        return None;
    }

    // A real cluster starts without drawers, even if the user had them open in other tabs.
    if matches!(startup.role, Role::Observer) {
        return tab_mode;
    }
    // `?stage=` opens a *Build it* exercise, which needs the editor.
    if startup.parameter("stage").is_some() {
        return Some(Mode::Code);
    }
    stored_mode(StorageKey::Mode)
}

impl Appearance {
    /// The appearance at startup, based on the URL and the stored settings.
    pub(in crate::model) fn from_startup(startup: &StartupContext) -> Self {
        let mut screen = Screen::from_query(&startup.query);
        if let Some(mode) = initial_mode(startup) {
            screen.mode = mode;
        }

        let has_stored_mode = startup.stored(StorageKey::Mode).and_then(Mode::named).is_some();
        Self {
            screen,
            hides_log_table: startup.stored(StorageKey::HidesLogTable).is_some(),
            mode_before_lesson: None,
            before_code: Mode::Watch,
            before_why: None,
            is_mode_chosen: startup.parameter("mode").is_some() || has_stored_mode,
        }
    }

    /// Switches to Lesson mode and remembers the mode to return to. If `keeps_drawers` is set and a
    /// drawer is open, the mode stays as it is.
    pub(in crate::model) fn begin_lesson(&mut self, keeps_drawers: bool) {
        self.mode_before_lesson.get_or_insert(self.screen.mode);
        if !keeps_drawers || !self.screen.mode.has_drawer() {
            self.screen.mode = Mode::Lesson;
        }
    }

    /// Whether the app is laid out for a lesson, a challenge, or following a class.
    pub(crate) fn has_lesson(&self) -> bool {
        self.mode_before_lesson.is_some()
    }

    /// Whether to show the caption below the cluster. Lessons have their own text instead.
    pub(crate) fn has_caption(&self) -> bool {
        self.screen.embed.is_none() && !self.has_lesson()
    }

    /// The short answer to *Why?*, if it's open and there's a caption to show it in.
    pub(crate) fn short_answer_text(&self) -> Option<&str> {
        let answer = self.short_answer()?;
        self.has_caption().then_some(&answer.text)
    }

    /// The caption that the short answer to *Why?* explains. It stays up while that answer is open.
    pub(crate) fn explained_caption(&self) -> Option<&Beat> {
        self.short_answer().map(|answer| &answer.caption)
    }

    fn short_answer(&self) -> Option<&ShortAnswer> {
        self.before_why.as_ref()?.short_answer.as_ref()
    }

    /// The current mode, if it was chosen explicitly. Lesson mode never counts, because lessons
    /// select it automatically.
    pub(crate) fn chosen_mode(&self) -> Option<Mode> {
        let mode = self.screen.mode;
        (self.is_mode_chosen && mode != Mode::Lesson).then_some(mode)
    }
}

impl AppState {
    pub(in crate::model) fn change_appearance(&mut self, message: AppearanceMessage) {
        match message {
            AppearanceMessage::Drawer(drawer) => self.toggle_drawer(drawer),
            AppearanceMessage::Sheet(drawer) => self.toggle_sheet(drawer),
            AppearanceMessage::Code if self.appearance.screen.mode == Mode::Code => {
                self.close_editor()
            }
            AppearanceMessage::Code => self.open_editor(),
            AppearanceMessage::LogTable => {
                self.appearance.hides_log_table = !self.appearance.hides_log_table;
                let stored = self.appearance.hides_log_table.then(|| "yes".to_string());
                self.store(StorageKey::HidesLogTable, stored);
            }
        }
    }

    /// Closes a drawer, or opens and focuses it.
    fn toggle_drawer(&mut self, drawer: Drawer) {
        let old_mode = self.appearance.screen.mode;
        self.set_mode(old_mode.toggled(drawer, self.appearance.has_lesson()));
        if !old_mode.has(drawer) {
            self.focus(drawer.selector());
        }
    }

    /// Opens or closes a drawer on a narrow screen. Only one fits there, so opening it closes the
    /// other.
    fn toggle_sheet(&mut self, drawer: Drawer) {
        let sheet = Sheet::of(drawer);
        let has_lesson = self.appearance.has_lesson();
        let all_closed = Mode::without_drawers(has_lesson);

        let is_open = self.panels.sheet == Some(sheet) && self.appearance.screen.mode.has(drawer);
        if is_open {
            self.panels.sheet = None;
            self.set_mode(all_closed);
        } else {
            self.panels.sheet = Some(sheet);
            self.set_mode(all_closed.toggled(drawer, has_lesson));
            self.focus(drawer.selector());
        }
    }

    /// Switches to a mode and remembers the choice.
    pub(in crate::model) fn set_mode(&mut self, mode: Mode) {
        let old_mode = std::mem::replace(&mut self.appearance.screen.mode, mode);
        self.store(StorageKey::TabMode, Some(mode.name().into()));
        // A choice made during a lesson shouldn't become the default for future visits.
        if !self.appearance.has_lesson() {
            self.appearance.is_mode_chosen = true;
            self.store(StorageKey::Mode, Some(mode.name().into()));
        }

        let opens_editor = mode == Mode::Code && old_mode != Mode::Code;
        let closes_editor = mode != Mode::Code && old_mode == Mode::Code;
        if opens_editor {
            self.appearance.before_code = old_mode;
        }
        if opens_editor || closes_editor {
            self.on_code_mode_change();
        }

        if !mode.has(Drawer::Details) {
            self.close_why();
        }
    }

    /// Switches to Lesson mode during a lesson, a challenge, or a demonstration with clients, or while
    /// following a class. Afterward, restores the earlier mode unless the user has chosen another.
    pub(in crate::model) fn reconcile_lesson_mode(&mut self) {
        let is_guided = self.activity.is_course() || self.is_mirror() || self.shows_story();
        if is_guided {
            if !self.appearance.has_lesson() {
                self.appearance.begin_lesson(false);
            }
            return;
        }

        let Some(earlier_mode) = self.appearance.mode_before_lesson.take() else { return };
        if self.appearance.screen.mode == Mode::Lesson {
            self.appearance.screen.mode = earlier_mode;
        }
        self.store(StorageKey::TabMode, Some(self.appearance.screen.mode.name().into()));
        self.on_code_mode_change();
    }

    /// Stores the view, the tab, the selected node, projector mode, and the place in a
    /// demonstration, so that they survive a reload.
    pub(in crate::model) fn store_view(&mut self) {
        let view_index = self.main_view.view_mode as u8;
        let tab_index = self.panels.tab as u8;
        // Node IDs start at 1, so 0 means that nothing is selected.
        let node_id = self.panels.selected.map_or(0, |node| node.0);
        let projector = u8::from(self.appearance.screen.projector);
        let text = format!("{view_index} {tab_index} {node_id} {projector}");
        self.store(StorageKey::View, Some(text));

        // While the run is loading, its demonstration has yet to come back.
        if !self.is_loading() {
            self.store(StorageKey::Demonstration, self.story_place());
        }
    }

    /// Restores what [`Self::store_view`] stored, using the default for anything that's missing or
    /// invalid.
    pub(in crate::model) fn restore_view(&mut self) {
        let stored = self.startup.stored(StorageKey::View).unwrap_or_default();
        let mut fields = stored.split(' ');
        let mut next_number = || fields.next()?.parse::<usize>().ok();

        let view_mode = next_number().and_then(|index| ViewMode::ALL.get(index));
        let tab = next_number().and_then(|index| Tab::ALL.get(index));
        let node_id = next_number().and_then(|id| id.try_into().ok());

        self.main_view.view_mode = view_mode.copied().unwrap_or_default();
        self.panels.tab = tab.copied().unwrap_or_default();
        self.panels.selected = node_id.filter(|id| *id > 0).map(NodeId);
        if let Some(projector) = next_number() {
            self.appearance.screen.projector = projector != 0;
        }
    }

    /// Turns projector mode on or off. During a lesson, this also closes any open drawers.
    pub(in crate::model) fn toggle_projector(&mut self) {
        self.appearance.screen.projector = !self.appearance.screen.projector;
        self.withdraw_projector_offer();
        if self.appearance.has_lesson() {
            self.appearance.screen.mode = Mode::Lesson;
        }
    }

    /// Switches to the host's view without moving the keyboard focus. If `shows_details` is set,
    /// also opens the drawers at the host's tab, except in projector mode.
    pub(in crate::model) fn follow_host(&mut self, host: &HostFocus, shows_details: bool) {
        let opens_drawers = shows_details && !self.appearance.screen.projector;
        self.appearance.screen.mode = if opens_drawers { Mode::Study } else { Mode::Lesson };

        if self.main_view.view_mode != host.view_mode {
            self.main_view.update(MainViewMessage::View(host.view_mode));
        }
        self.main_view.compared = host.compared;

        if opens_drawers {
            if let Some(node) = host.inspected {
                self.panels.update(PanelMessage::Inspect(node));
            }
            self.panels.update(PanelMessage::SelectTab(host.tab));
        }
    }

    /// Applies a message to the panels. If it asks to show a tab, first makes that possible by
    /// leaving projector mode and opening the Details drawer.
    pub(in crate::model) fn change_panels(&mut self, message: PanelMessage) {
        if message.shows_a_tab() {
            if self.appearance.screen.projector {
                self.toggle_projector();
            }
            if !self.appearance.screen.mode.has(Drawer::Details) {
                // The user wants to see more of this run, so keep it even if it's only a preview
                // of a program.
                self.editor.forget_preview();
                self.set_mode(Mode::Study);
            }
        }

        self.panels.update(message);
    }

    /// Applies a message to the main view, and pauses playback for popups that need time to read.
    pub(in crate::model) fn change_main_view(&mut self, message: MainViewMessage) {
        match message {
            MainViewMessage::View(view_mode) => {
                if let Some(cluster) = self.observed()
                    && let Some(reason) =
                        view_mode.unavailable_reason(cluster.source, cluster.system)
                {
                    return self.show_problem(reason);
                }
                if view_mode == ViewMode::SplitView {
                    // A real cluster needs a simulated twin to be compared with.
                    self.begin_twin();
                }
                self.emit(Effect::Highlight(None));
            }
            // An embedded app has no view switcher, so the user couldn't get back to the cluster.
            MainViewMessage::ShowKey(_) if self.appearance.screen.embed.is_some() => return,
            MainViewMessage::ShowKey(_) => self.focus(".view"),
            // A card's explanation pauses playback only for as long as it's open.
            MainViewMessage::Open(Some(Popup::Part(..))) if self.can_pause_for_reading() => {
                self.main_view.resumes_on_close = self.apply(Input::Pause).is_ok();
            }
            _ => {}
        }

        let needs_pause =
            matches!(message, MainViewMessage::Open(Some(popup)) if popup.wants_a_pause());
        let change = self.main_view.update(message);
        self.on_popup_change(change);

        if needs_pause && self.can_pause_for_reading() && self.apply(Input::Pause).is_ok() {
            self.main_view.note = "Paused to give you time to read.".to_string().into();
        }
    }

    /// Whether the cluster is playing and pausing would stop it. A live cluster would keep running.
    fn can_pause_for_reading(&self) -> bool {
        !self.is_live() && self.shown().is_playing()
    }

    /// Moves the focus after a popup opens or closes, and resumes playback if the popup paused it.
    fn on_popup_change(&mut self, change: Option<PopupChange>) {
        let Some(change) = change else { return };

        if change == PopupChange::Closed && self.main_view.resumes_on_close {
            self.main_view.resumes_on_close = false;
            self.apply_or_notify(Input::Play);
        }
        self.emit(Effect::Popup(change));
        self.emit(Effect::Render);
    }

    /// Closes the popup if the node, client, or message that it describes no longer exists.
    pub(in crate::model) fn close_stale_popup(&mut self) {
        if self.main_view.popup.is_none() {
            return;
        }

        // Work on a clone, because `shown` borrows all of `self`.
        let mut main_view = self.main_view.clone();
        let shown = self.shown();
        let node_exists = |id| shown.view().nodes.iter().any(|node| node.id == id);
        let client_exists = |id| shown.view().clients.iter().any(|client| client.id == id);
        let is_in_flight = |id| shown.message(id).is_some();
        let change = main_view.close_stale_popup(node_exists, client_exists, is_in_flight);

        self.main_view = main_view;
        self.on_popup_change(change);
    }

    /// Toggles the short answer to *Why?*, which pauses playback and appears in the caption. If the
    /// caption has no short answer, shows the full explanation in the inspector instead.
    #[inline(never)]
    pub(in crate::model) fn explain_briefly(&mut self, node: NodeId, question: Question) {
        if self.appearance.short_answer_text().is_some() {
            return self.close_why();
        }

        let caption = self.shown().director().and_then(Director::read_beat).cloned();
        let Some((text, caption)) = self.shown().reason().zip(caption) else {
            return self.explain(node, question);
        };

        let before = self.take_before_why();
        self.apply_or_notify(Input::Pause);
        let short_answer = Some(ShortAnswer { text, caption });
        self.appearance.before_why = Some(BeforeWhy { short_answer, ..before });
        self.focus(".caption-reason");
    }

    /// The state to restore when *Why?* closes. If an answer is already open, that's the state from
    /// before it opened.
    fn take_before_why(&mut self) -> BeforeWhy {
        let current = BeforeWhy {
            mode: self.appearance.screen.mode,
            was_playing: self.can_pause_for_reading(),
            short_answer: None,
        };
        self.appearance.before_why.take().unwrap_or(current)
    }

    /// Answers *Why?* in full by pausing and showing, in the inspector, the events that led to part
    /// of a node's state.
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
        self.appearance.before_why = Some(BeforeWhy { short_answer: None, ..before });
        self.panels.update(PanelMessage::Inspect(node));
        self.focus("#panel-inspector");
    }

    /// Closes the answer to *Why?*, and resumes playback if asking paused it.
    fn close_why(&mut self) {
        let before = self.appearance.before_why.take();
        if before.is_some_and(|before| before.was_playing) {
            // Cancel the search for causes, or playback would wait for it to finish.
            self.apply_or_notify(Input::GiveUp);
            self.apply_or_notify(Input::Play);
        }
    }

    /// Handles the Escape key by closing the topmost layer: a dialog, a popup, the answer to
    /// *Why?*, a sheet on a phone, the tour, a notice, or the note. It never ends a lesson or a
    /// demonstration, because a presenter's remote sends it too.
    pub(in crate::model) fn close_topmost(&mut self, has_sheet: bool) {
        // Dialogs normally handle Escape themselves, but this one may not have rendered yet.
        if self.panels.dialog.is_some() {
            self.panels.dialog = None;
            return;
        }
        if self.main_view.popup.is_some() {
            return self.change_main_view(MainViewMessage::Open(None));
        }

        if let Some(before) = &self.appearance.before_why {
            self.set_mode(before.mode);
            self.close_why();
            self.panels.sheet = None;
            return self.focus(".why");
        }

        if has_sheet {
            self.panels.sheet = None;
        } else if matches!(self.activity, Activity::Tour(_)) {
            self.run_guide_request(GuideRequest::Leave);
        } else if self.notice().is_some() {
            self.dismiss_notice();
        } else {
            self.main_view.note = Note::default();
        }
    }
}
