//! Carries out the effects that `AppState::update` returns.
//!
//! The model does no I/O, so it relies on this module for work that needs the browser, such as
//! triggering a render, saving a run, or sending a message to the server.

use std::cell::RefCell;
use std::rc::Rc;

use web_sys::HtmlElement;
use yew::Callback;
use yew::html::Scope;

use crate::app::{App, Message};
use crate::browser::preferences::THEME;
use crate::browser::style_changes::StyleChanges;
use crate::browser::{deferred, deferred_styles, dev_server, focus, history, page};
use crate::features::class::connections::{Connections, open_window};
use crate::features::class::lost_tab;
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
use crate::ui::practice_responses;

/// The connections to the world outside of the page.
pub(super) struct Runtime {
    handles: Handles,
    app: Scope<App>,
    pub(super) storage: Storage,
    pub(super) connections: Connections,
    /// The callback of the editor, once that is rendered.
    pub(super) on_editor_sync: Rc<RefCell<Callback<()>>>,
    pub(super) pool: WorkerPool,
    /// Notifies the painter when the styles change.
    pub(super) styles: StyleChanges,
    observer: Option<Observer>,
    /// The element that had the focus before a popup opened on the stage.
    focus_before_popup: RefCell<Option<HtmlElement>>,
}

impl Runtime {
    pub(super) fn start(handles: &Handles, app: &Scope<App>) -> Rc<Self> {
        let session = &handles.session;
        session.send(Event::Start);
        let on_found = session.sender().reform(|()| MainViewMessage::View(ViewMode::Cluster));
        let is_live = session.page().is_live();
        let runtime = Rc::new(Self {
            handles: handles.clone(),
            app: app.clone(),
            storage: Storage::new(session.clone()),
            connections: Connections::default(),
            on_editor_sync: Rc::default(),
            pool: WorkerPool::new(session.clone(), on_found),
            styles: StyleChanges::listen(),
            observer: is_live.then(|| Observer::start(session)),
            focus_before_popup: RefCell::default(),
        });
        let performer = Rc::clone(&runtime);
        session.attach(Some((move |effect| performer.perform(effect)).into()));
        runtime
    }

    fn move_focus(&self, change: PopupChange) {
        match change {
            PopupChange::Opened => *self.focus_before_popup.borrow_mut() = focus::current(),
            // The popup is still in the document.
            PopupChange::Closed if page::has(".opened :focus") => {
                focus::restore(self.focus_before_popup.take())
            }
            PopupChange::Closed => {}
        }
    }

    fn sync_editor(&self) {
        // The message may render another panel, which replaces the callback.
        let on_sync = self.on_editor_sync.borrow().clone();
        on_sync.emit(());
    }

    fn perform(&self, effect: Effect) {
        let session = self.handles.session.clone();
        let connections = &self.connections;
        match effect {
            Effect::Render => {
                // The user may have opened anything.
                deferred_styles::need();
                self.app.send_message(Message::Changed);
            }
            Effect::Refused(_) => {}
            Effect::NewRun => self.app.send_message(Message::NewRun),
            Effect::Focus(selector) => focus::set_when_rendered(selector),
            Effect::EnterGuide => history::enter_lesson(),
            Effect::LeaveGuide if page::has(".guide :focus") || focus::current().is_none() => {
                focus::set_when_rendered("#lessons");
            }
            Effect::LeaveGuide => {}
            Effect::Popup(change) => self.move_focus(change),
            Effect::Point(item) => self.handles.pointer.point(item),
            Effect::SyncEditor => self.sync_editor(),
            Effect::NextTheme => {
                THEME.choose_next();
                self.styles.note();
            }
            Effect::Store(key, value) => store(key, value),
            Effect::UnlinkTrace => {
                page::take_fragment(kvorum_trace::TRACE_MARK);
            }
            Effect::LoadDeferred { is_awaited: true } => deferred::load_or_retry(),
            Effect::LoadDeferred { is_awaited: false } => deferred::ask(),
            Effect::LoadEngine => program_loader::load_engine(session),
            Effect::FetchModules { needed, of_branches } => {
                program_loader::fetch_modules(session, needed, of_branches);
            }
            Effect::Search(program, weakness) => {
                self.pool.begin_for_program(&program, &weakness.search())
            }
            Effect::OpenStorage(lookup) => self.storage.clone().open(lookup),
            Effect::Save(run) => self.storage.clone().save(run),
            Effect::Tidy(new) => self.storage.clone().tidy(new),
            Effect::Backup(runs) => backup::write(&runs),
            Effect::Connect => connections.connect(session),
            Effect::Disconnect => connections.upstream.disconnect(),
            Effect::ToHub(message) => connections.upstream.send(&message),
            Effect::ToHost(message) => connections.upstream.send(&message),
            Effect::ListenToWindows(id) => connections.listen_to_windows(&id, session),
            Effect::OpenWindow(id) => open_window(&id, &session),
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
            Effect::FindTalk(position) => stored::resume(&session, position),
            Effect::BeginsLesson(lesson) => {
                crate::features::course::guide::note_beginning(&session, lesson.as_ref())
            }
            Effect::LinkTalk(text) => stored::link(&text),
            Effect::KeepTalk(talk) => stored::keep(&session, &talk),
            Effect::SavePracticeResponse(set, position, response) => {
                practice_responses::save(&self.handles.practice_responses, set, position, response);
            }
        }
    }
}

fn store(key: StorageKey, value: Option<String>) {
    match value {
        None => page::session_remove(key.name()),
        Some(value) if key.is_of_tab() => page::session_set(key.name(), &value),
        Some(value) => {
            let _ = page::local_set(key.name(), &value);
        }
    }
}
