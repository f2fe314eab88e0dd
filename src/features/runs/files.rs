//! Saves the run as a file, and opens files that are chosen or dropped.

use gloo_events::{EventListener, EventListenerOptions};
use kvorum_course::{ANSWER_MARK, Answer, BadHomework, CourseFile, Submissions, homework_in};
use kvorum_handout::is_handout;
use kvorum_playground::{Archive, Bookmark, Chain, Input, RUN_MARK, SavedRun};
use kvorum_render::format::address::BoardLink;
use kvorum_script::text::decode;
use kvorum_trace::import::is_trace;
use kvorum_trace::simulated::{embedded_trace, with_trace};
use kvorum_trace::{Observation, format};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::DragEvent;

use crate::browser::download::{download, file_name};
use crate::browser::files::{UNREADABLE, files_in, read_bytes};
use crate::browser::{deferred, dom, handout, opened_link, tab, url};
use crate::features::blackboard::state::BoardEvent;
use crate::features::course::answer_files::{collect, grade};
use crate::features::course::homework::state::HomeworkEvent;
use crate::features::course::walkthrough::stored;
use crate::features::programs::module_runs;
use crate::features::runs::{logs, modules};
use crate::model::Event;
use crate::model::editor::EditorEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::run::observed::ObservedEvent;
use crate::model::run::origin::RunSource;
use crate::ui::session::Session;

/// Offers the whole run as a file. A run of a Go module gets its trace too, which opens without the
/// module.
pub(crate) fn save(session: &Session, name: &str) {
    let playground = session.playground();
    let run = playground.saved_run();
    let (archive, mut text) = (&run.archive, run.to_string());
    if let Some(shown) = session.state().module().and(archive.branches.get(archive.current)) {
        text = with_trace(text, &shown.recording, playground.behavior(), shown.played);
    }
    download(&file_name(name, "kvorum"), &text);
}

/// Opens files that were dropped or chosen. A Go module is run, unless it comes with a run that may
/// need it.
pub(super) fn open_all(session: Session, files: Vec<web_sys::File>) {
    let (go_files, others): (Vec<_>, Vec<_>) = files.into_iter().partition(modules::is_module);
    if go_files.is_empty() {
        return open_others(session, others);
    }
    let ids_before = session.state().run_ids();
    spawn_local(async move {
        let mut last = None;
        for file in &go_files {
            let Some(program) = modules::open(&session, file).await else { return };
            last = Some(program);
        }
        match last.filter(|_| others.is_empty()) {
            // Something else was opened or begun meanwhile.
            _ if session.state().run_ids() != ids_before && !session.state().awaits_module() => {}
            Some(program) => module_runs::supply_or_run(&session, program),
            None => open_others(session, others),
        }
    });
}

/// Several files are the logs of a cluster, or the answers of a class.
fn open_others(session: Session, mut files: Vec<web_sys::File>) {
    if files.len() > 1 {
        logs::open_several(session, files);
    } else if let Some(file) = files.pop() {
        open(session, file);
    }
}

/// Opens a file according to its kind: a saved run, a trace, a link, a program, a lesson or
/// challenge, a script to run, or answers to grade.
pub(crate) fn open(session: Session, file: web_sys::File) {
    if file.size() > format::MAX_TRACE_BYTES as f64 {
        session.show_problem("This file is too large to open as a run.");
        return;
    }
    let name = file.name();
    let ids_before = session.state().run_ids();
    let has_desk = session.state().homework.class_submissions.is_some();
    // The notice may be about an earlier version of this file.
    session.forget_notice();
    spawn_local(async move {
        match read_bytes(file.clone()).await {
            // Something else was opened or begun meanwhile.
            Some(_) if session.state().run_ids() != ids_before => {}
            Some(bytes) if name.to_ascii_lowercase().ends_with(".js") => {
                open_program(&session, &bytes)
            }
            Some(bytes) if has_desk && is_handout(&decode(&bytes).0) => {
                collect(session, vec![file])
            }
            Some(bytes) => match answers(&name, &bytes, has_desk) {
                Some(collected) => grade(&session, collected, None),
                None => open_text(&session, &decode(&bytes).0),
            },
            None => session.show_problem(UNREADABLE),
        }
    });
}

/// Shows a program in the editor, which also explains what is wrong with it.
fn open_program(session: &Session, bytes: &[u8]) {
    const MAX_PROGRAM_BYTES: usize = 1_000_000;
    match bytes.len() {
        ..=MAX_PROGRAM_BYTES => {
            module_runs::leave(session);
            session.send(EditorEvent::File(decode(bytes).0.to_string()));
        }
        _ => session.show_problem("This file is too large to open as a program."),
    }
}

/// The answers in a file, if it has several or also the assignment, is an archive, or adds to a
/// class that is being graded. A table without answers counts if it lists uploaded files, or the
/// students of that class.
fn answers(name: &str, bytes: &[u8], has_desk: bool) -> Option<Submissions> {
    let is_archive = Submissions::is_archive(bytes);
    let text = if is_archive { "".into() } else { decode(bytes).0 };
    let has_answer = Answer::parse(&text) != Err(BadHomework::NoLink);
    let is_listed =
        [".csv", ".tsv", ".eml"].iter().any(|end| name.to_ascii_lowercase().ends_with(end));
    if !is_archive && !has_answer && !is_listed {
        return None;
    }
    let mut collected = Submissions::default();
    collected.add(name, bytes);
    // Opened as a text, a reply that quotes the assignment would lead to the assignment.
    let is_lone_answer = collected.answers.len() <= 1
        && homework_in(&text).is_some_and(|link| link.starts_with(ANSWER_MARK));
    let is_class = (has_answer && !is_lone_answer) || collected.has_uploads();
    (is_archive || is_class || has_desk).then_some(collected)
}

fn open_text(session: &Session, text: &str) {
    if is_handout(text) {
        return match homework_in(text) {
            Some(link) => url::open_fragment(&link),
            None => session
                .show_problem("This is a standalone copy of Kvorum. Double-click it to open it."),
        };
    }
    if let Some(BoardLink { logs, hides_answers }) = BoardLink::find(text) {
        session.send(BoardEvent::Type(logs));
        session.send(BoardEvent::Migrate);
        session.send(BoardEvent::Hide([hides_answers; 3]));
        return session.send(BoardEvent::Open);
    }
    if SavedRun::has_base(text) {
        return match SavedRun::parse(text) {
            Ok(run) => session.send(Event::open(run, RunSource::File(None))),
            Err(why) => session.show_error(&why),
        };
    }
    if is_trace(text) {
        return match Observation::of_file(text) {
            Ok(observation) => session.send(ObservedEvent::Recording(Box::new(observation))),
            Err(why) => session.show_error(&why),
        };
    }
    let is_run = Archive::is_meant(text);
    if let Some(link) = homework_in(text).filter(|_| !is_run) {
        return url::open_fragment(&link);
    }
    if !is_run && CourseFile::is_meant(text) {
        return match CourseFile::parse(text) {
            Ok(CourseFile::Lesson(lesson)) => stored::open_file(session, text, lesson),
            Ok(challenge) => session.send(GuideRequest::BeginFile(challenge.into(), 1)),
            Err(why) => session.show_error(&why),
        };
    }
    if !is_run && Observation::has_link(text) && session.playground().mistake_in(text).is_some() {
        return session.send(Event::Link(text.to_string()));
    }
    let archive = if is_run {
        Archive::parse(text).map_err(|why| why.to_string())
    } else if text.contains(RUN_MARK) && session.playground().mistake_in(text).is_some() {
        let bookmark = Bookmark::parse(text.trim());
        bookmark.map(Archive::from).map_err(|why| why.to_string())
    } else {
        return run_script(session, text);
    };
    match archive {
        Ok(archive) if archive.introduction.is_empty() && archive.programs().is_empty() => {
            session.send(Input::Open(Box::new(archive)));
        }
        Ok(archive) => session.send(Event::open(archive, RunSource::File(embedded_trace(text)))),
        Err(why) => session.show_error(&why),
    }
}

/// Runs a script in the console, which shows the result of each line.
fn run_script(session: &Session, text: &str) {
    if let Err(why) = session.apply(Input::Console(text.to_string())) {
        session.show_problem(why);
    }
}

/// Opens the run or the trace that is packed into this page, if there is one.
pub(crate) async fn open_packed(session: Session) {
    if let Some(text) = handout::embedded_content().await {
        open_text(&session, &text);
    }
}

/// Opens the homework in the address, if there is some.
#[inline(never)]
pub(crate) fn open_homework(session: &Session) {
    if let Some(link) = opened_link::homework() {
        session.send(HomeworkEvent::OpenLink(link));
    }
}

/// Opens a link that was put into the address.
#[inline(never)]
fn open_fragment(session: &Session) {
    if url::fragment().is_some_and(|fragment| {
        fragment.trim_start_matches('#').starts_with(opened_link::HOST_TOKEN_MARK)
    }) {
        // The class was restarted, and has a new token. A page reads that at its start.
        return tab::reload();
    }
    open_homework(session);
    match opened_link::run_or_trace() {
        _ if opened_link::walkthrough().is_some() => stored::begin_linked(session, false),
        Some(link) => session.send(Event::Link(link)),
        None => {}
    }
}

/// Listens for files that are dropped on the page, and for links that are put into its address.
pub(crate) fn listen(session: &Session) -> Vec<EventListener> {
    let Some(window) = dom::window() else { return Vec::new() };
    let options = EventListenerOptions::enable_prevent_default();
    let over = EventListener::new_with_options(&window, "dragover", options, |event| {
        if event.dyn_ref::<DragEvent>().is_some_and(has_files) {
            event.prevent_default();
        }
    });
    let dropping = session.clone();
    let drop = EventListener::new_with_options(&window, "drop", options, move |event| {
        let Some(event) = event.dyn_ref::<DragEvent>().filter(|event| has_files(event)) else {
            return;
        };
        event.prevent_default();
        let files = event.data_transfer().and_then(|transfer| transfer.files());
        let (session, files) = (dropping.clone(), files_in(files));
        deferred::load_then(move || open_all(session, files));
    });
    let session = session.clone();
    let linked = EventListener::new(&window, "hashchange", move |_| {
        let session = session.clone();
        deferred::load_then(move || open_fragment(&session));
    });
    vec![over, drop, linked]
}

fn has_files(event: &DragEvent) -> bool {
    let types = event.data_transfer().map(|transfer| transfer.types());
    types.is_some_and(|types| types.includes(&wasm_bindgen::JsValue::from_str("Files"), 0))
}
