//! Carries out the effects that `AppState::update` returns.
//!
//! The model does no I/O, so it relies on this module for work that needs the browser, such as
//! triggering a render, saving a run, or sending a message to the server.

pub(crate) mod announcer;
pub(super) mod background;
pub(super) mod keyboard;
pub(super) mod painter;
mod slide;
pub(super) mod sounds;
pub(crate) mod startup;
pub(super) mod warm_up;

use std::cell::RefCell;
use std::rc::Rc;

use web_sys::HtmlElement;
use yew::Callback;
use yew::html::Scope;

use crate::app::{App, Message};
use crate::browser::preferences::THEME;
use crate::browser::style_changes::StyleChanges;
use crate::browser::{deferred, deferred_styles, dev_server, dom, focus, history, storage, url};
use crate::features::class::connections::{Connections, open_second_window};
use crate::features::class::lost_tab;
use crate::features::course::guide;
use crate::features::course::walkthrough::stored;
use crate::features::observed::Observer;
use crate::features::programs::program_loader;
use crate::features::runs::backup;
use crate::features::runs::storage::Storage;
use crate::features::search::worker_pool::WorkerPool;
use crate::model::layout::main_view::{MainViewMessage, PopupChange, ViewMode};
use crate::model::startup::StorageKey;
use crate::model::{Effect, Event};
use crate::ui::handles::Handles;

/// Performs effects, and owns the app's connections to storage, the server, and web workers.
pub(super) struct Runtime {
    handles: Handles,
    app: Scope<App>,
    pub(super) storage: Storage,
    pub(super) connections: Connections,
    /// Tells the code editor to catch up with the run. The editor sets this when it's rendered.
    pub(super) on_editor_sync: Rc<RefCell<Callback<()>>>,
    pub(super) pool: WorkerPool,
    /// Notifies the painter when the styles change.
    pub(super) styles: StyleChanges,
    /// The connection to a real cluster, if the app is observing one.
    observer: Option<Observer>,
    /// The element that had the focus before a popup opened in the cluster view.
    focus_before_popup: RefCell<Option<HtmlElement>>,
}

impl Runtime {
    /// Starts the app and attaches a new runtime to its session, which then sends it every effect.
    pub(super) fn start(handles: &Handles, app: &Scope<App>) -> Rc<Self> {
        let session = &handles.session;
        session.send(Event::Start);

        let show_cluster = session.sender().reform(|()| MainViewMessage::View(ViewMode::Cluster));
        let observes_real_cluster = session.state().is_live();
        let runtime = Rc::new(Self {
            handles: handles.clone(),
            app: app.clone(),
            storage: Storage::new(session.clone()),
            connections: Connections::default(),
            on_editor_sync: Rc::default(),
            pool: WorkerPool::new(session.clone(), show_cluster),
            styles: StyleChanges::listen(),
            observer: observes_real_cluster.then(|| Observer::start(session)),
            focus_before_popup: RefCell::default(),
        });

        let on_effect = {
            let runtime = Rc::clone(&runtime);
            move |effect| runtime.perform(effect)
        };
        session.set_effect_handler(Some(on_effect.into()));
        runtime
    }

    /// Saves the focus when a popup opens, and restores it when the popup closes.
    fn on_popup_change(&self, change: PopupChange) {
        match change {
            PopupChange::Opened => *self.focus_before_popup.borrow_mut() = focus::current(),
            // The popup hasn't been removed yet, so we can still check whether it has the focus.
            PopupChange::Closed if dom::exists(".opened :focus") => {
                focus::restore(self.focus_before_popup.take())
            }
            PopupChange::Closed => {}
        }
    }

    /// Tells the code editor that the run, the exercise, or the file has changed.
    fn sync_editor(&self) {
        // Release the borrow first. The callback may render another panel, which would replace it.
        let on_sync = self.on_editor_sync.borrow().clone();
        on_sync.emit(());
    }

    /// Carries out one of the effects that updating the app's state asked for.
    fn perform(&self, effect: Effect) {
        let session = self.handles.session.clone();
        let connections = &self.connections;

        match effect {
            Effect::Render => {
                // The user may have opened something whose styles haven't been loaded yet.
                deferred_styles::require();
                self.app.send_message(Message::Changed);
            }
            // The session has already returned the reason to whoever sent the input.
            Effect::Refused(_) => {}
            Effect::NewRun => self.app.send_message(Message::Changed),

            Effect::Focus(selector) => focus::set_when_rendered(selector),
            Effect::EnterGuide => history::enter_lesson(),
            Effect::LeaveGuide => move_focus_out_of_guide(),
            Effect::Popup(change) => self.on_popup_change(change),
            Effect::Highlight(item) => self.handles.pointer.set_highlight(item),
            Effect::SyncEditor => self.sync_editor(),
            Effect::NextTheme => {
                THEME.choose_next();
                self.styles.mark_changed();
            }
            Effect::Store(key, value) => write_to_storage(key, value),
            Effect::UnlinkTrace => {
                url::take_fragment(kvorum_trace::TRACE_MARK);
            }
            Effect::ReplaceQuery(query) => url::replace_query(&query),
            Effect::SlideReady => slide::connect(session, self.styles.clone()),

            Effect::LoadDeferred { is_awaited: true } => deferred::load_or_retry(),
            Effect::LoadDeferred { is_awaited: false } => deferred::request(),
            Effect::LoadEngine => program_loader::load_engine(session),
            Effect::FetchModules { needed, for_all_branches } => {
                program_loader::fetch_modules(session, needed, for_all_branches);
            }
            Effect::Search(program, weakness) => {
                self.pool.start_for_program(&program, &weakness.search())
            }

            Effect::OpenStorage(lookup) => self.storage.clone().open(lookup),
            Effect::Save(run) => self.storage.clone().save(run),
            Effect::PruneSavedRuns(new) => self.storage.clone().tidy(new),
            Effect::DeleteSavedRuns(runs) => self.storage.clone().tidy_after_student(runs),
            Effect::Backup(runs) => backup::write(&runs),

            Effect::Connect => connections.connect(session),
            Effect::Disconnect => connections.upstream.disconnect(),
            Effect::ToServer(message) => connections.upstream.send(&message),
            Effect::ToHost(message) => connections.upstream.send(&message),
            Effect::ToOpener(message) => connections.upstream.send(&message),
            Effect::ListenToWindows(id) => connections.listen_to_windows(&id, session),
            Effect::OpenWindow(id) => open_second_window(&id, &session),
            Effect::ToWindows(message) => connections.windows.send(&message),
            Effect::ShareFocus { with, is_first } => {
                connections.share_focus(with, is_first, self.handles.pointer.highlight());
            }
            Effect::Joined => {
                lost_tab::remove_note();
                dev_server::report_joined();
            }
            Effect::NoteLostTab => lost_tab::leave_note(),
            Effect::ToCluster(command) => {
                if let Some(observer) = &self.observer {
                    observer.send(command);
                }
            }

            Effect::FindWalkthrough(position) => stored::resume(&session, position),
            Effect::BeginsLesson(lesson) => guide::on_guide_started(&session, lesson.as_ref()),
            Effect::LinkWalkthrough(text) => stored::put_in_url(&text),
            Effect::SaveWalkthrough(walkthrough) => stored::save(&session, &walkthrough),
        }
    }
}

/// Moves the focus to the *Lessons* button when the guide closes, unless it's already somewhere
/// else. Otherwise, a keyboard user would lose their place.
fn move_focus_out_of_guide() {
    if dom::exists(".guide :focus") || focus::current().is_none() {
        focus::set_when_rendered("#lessons");
    }
}

/// Writes a value to session storage if its key belongs to this tab, and to local storage
/// otherwise. `None` removes the key.
fn write_to_storage(key: StorageKey, value: Option<String>) {
    let name = key.name();
    match value {
        Some(value) if key.is_per_tab() => storage::session_set(name, &value),
        Some(value) => {
            let _ = storage::local_set(name, &value);
        }
        None if key.is_per_tab() => storage::session_remove(name),
        None => storage::local_remove(name),
    }
}
