//! Opens the files that the user chooses or drops, which arrive at [`open_all`].
//!
//! Most kinds of file are recognized by their contents rather than their names, in [`open_text`].

use kvorum_course::{ANSWER_MARK, BadHomework, CourseFile, SubmittedWork, homework_in};
use kvorum_grading::Submissions;
use kvorum_handout::is_handout;
use kvorum_import::{is_log, is_trace};
use kvorum_playground::{Archive, Bookmark, Input, MAX_SAVED_RUN_BYTES, RUN_MARK, SavedRun};
use kvorum_render::format::address::BoardLink;
use kvorum_script::parse_script;
use kvorum_script::text::{decode, decode_lossy};
use kvorum_trace::simulated::embedded_trace;
use kvorum_trace::{Observation, format};
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::{UNREADABLE, read_bytes};
use crate::browser::{handout, url};
use crate::features::course::answer_files::{
    is_gradebooks_assignment, read_submission_files, send_to_gradebook,
};
use crate::features::course::walkthrough::mistakes::mistakes_notice;
use crate::features::course::walkthrough::stored;
use crate::features::programs::module_runs;
use crate::features::runs::{logs, modules};
use crate::model::Event;
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::editor::EditorEvent;
use crate::model::features::observed::ObservedEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::run::origin::RunSource;
use crate::ui::session::Session;

const MAX_PROGRAM_BYTES: usize = 1_000_000;

const EMPTY_FILE: &str = "This file is empty, so there's nothing to open.";

/// Tables and emails with these extensions may hold a class's submissions.
const SUBMISSION_EXTENSIONS: [&str; 3] = [".csv", ".tsv", ".eml"];

/// Opens the files that the user chose or dropped. Go modules are loaded first, because the other
/// files may need them. If there are no other files, the last module is run.
#[inline(never)]
pub(super) fn open_all(session: Session, files: Vec<File>) {
    let (module_files, other_files): (Vec<_>, Vec<_>) =
        files.into_iter().partition(modules::is_module);
    if module_files.is_empty() {
        return open_non_modules(session, other_files);
    }

    let run_ids_before = session.state().run_ids();
    spawn_local(async move {
        let mut last_module = None;
        for file in &module_files {
            let Some(module) = modules::open(&session, file).await else { return };
            last_module = Some(module);
        }

        // Don't replace a run that was opened in the meantime, unless it's waiting for a module.
        let has_run_changed = session.state().run_ids() != run_ids_before;
        if has_run_changed && !session.state().awaits_module() {
            return;
        }

        match last_module {
            Some(module) if other_files.is_empty() => module_runs::supply_or_run(&session, module),
            _ => open_non_modules(session, other_files),
        }
    });
}

/// Opens a single file of any kind, or several files as a cluster's logs or a class's submissions.
fn open_non_modules(session: Session, mut files: Vec<File>) {
    if files.len() > 1 {
        logs::merge_or_grade(session, files);
    } else if let Some(file) = files.pop() {
        open_single_file(session, file);
    }
}

/// Reads a file in the background, and opens it as a program, as submissions to grade, or as text.
fn open_single_file(session: Session, file: File) {
    // A saved run can hold all the keys of a store, which makes it larger than any trace.
    let is_saved_run = file.name().ends_with(".kvorum");
    let max_bytes = if is_saved_run { MAX_SAVED_RUN_BYTES } else { format::MAX_TRACE_BYTES };
    if file.size() > max_bytes as f64 {
        let limit = max_bytes >> 20;
        session.show_problem(format!("This file is too large to open. The limit is {limit} MiB."));
        return;
    }

    let name = file.name();
    let run_ids_before = session.state().run_ids();
    let has_gradebook = session.state().homework.class_submissions.is_some();

    // The current notice may be about an earlier version of this file.
    session.dismiss_notice();

    spawn_local(async move {
        let Some(bytes) = read_bytes(file.clone()).await else {
            return session.show_problem(UNREADABLE);
        };

        // Don't replace a run that the user opened or started in the meantime.
        if session.state().run_ids() != run_ids_before {
            return;
        }

        if name.to_ascii_lowercase().ends_with(".js") {
            open_program(&session, &bytes);
        } else if is_gradebooks_assignment(&session, &bytes) {
            read_submission_files(session, vec![file]);
        } else if let Some(submissions) = submissions_to_grade(&name, &bytes, has_gradebook) {
            send_to_gradebook(&session, submissions);
        } else {
            open_text_file(&session, &bytes);
        }
    });
}

/// Opens a file by its contents. Only a log or a submission may have invalid bytes.
fn open_text_file(session: &Session, bytes: &[u8]) {
    let (text, invalid) = decode_lossy(bytes);
    let Some(invalid) = invalid else { return open_text(session, &text) };

    if is_log(&text) || SubmittedWork::parse(&text).is_ok() {
        open_text(session, &text);
        session.show_problem(format!("In this file, {}.", invalid.as_warning()));
    } else {
        session.show_problem(format!("This file can't be opened: {invalid}."));
    }
}

/// Loads a JavaScript program into the editor, which reports any errors in it.
fn open_program(session: &Session, bytes: &[u8]) {
    if bytes.len() > MAX_PROGRAM_BYTES {
        let limit = MAX_PROGRAM_BYTES / 1_000_000;
        session.show_problem(format!("This program is too large. The limit is {limit} MB."));
        return;
    }

    match decode(bytes) {
        Ok(text) if text.trim().is_empty() => session.show_problem(EMPTY_FILE),
        Ok(text) => {
            module_runs::close_module(session);
            session.send(EditorEvent::File(text.into_owned()));
        }
        Err(invalid) => session.show_problem(format!("This program can't be opened: {invalid}.")),
    }
}

/// Returns the submissions in a file if they belong in the gradebook. A single submission normally
/// opens on its own instead, unless the teacher is already grading a class.
fn submissions_to_grade(name: &str, bytes: &[u8], has_gradebook: bool) -> Option<Submissions> {
    let is_archive = Submissions::is_archive(bytes);
    let text = if is_archive { "".into() } else { decode_lossy(bytes).0 };
    let has_submission_link = SubmittedWork::parse(&text) != Err(BadHomework::NoLink);

    // Even without links, a table may list uploaded files or the students in the class.
    let lowercase_name = name.to_ascii_lowercase();
    let is_table_or_email =
        SUBMISSION_EXTENSIONS.iter().any(|extension| lowercase_name.ends_with(extension));
    if !is_archive && !has_submission_link && !is_table_or_email {
        return None;
    }

    let mut submissions = Submissions::default();
    submissions.add(name, bytes);

    // If a reply quotes the assignment's link, `open_text` would open the assignment rather than
    // the submission, so such a reply has to go to the gradebook.
    let opens_as_one_submission = submissions.answers.len() <= 1
        && homework_in(&text).is_some_and(|link| link.starts_with(ANSWER_MARK));
    let needs_gradebook = is_archive
        || submissions.has_uploads()
        || (has_submission_link && !opens_as_one_submission);
    if needs_gradebook || has_gradebook { Some(submissions) } else { None }
}

/// Works out what kind of file `text` came from, and opens it accordingly. The order of the checks
/// matters, because one kind can contain another. For example, a saved run's note may hold a link.
fn open_text(session: &Session, text: &str) {
    if text.trim().is_empty() {
        session.show_problem(EMPTY_FILE);
    } else if is_handout(text) {
        open_standalone_file(session, text);
    } else if let Some(link) = BoardLink::from_url(text) {
        open_blackboard(session, link);
    } else if SavedRun::has_base(text) {
        open_run_with_base(session, text);
    } else if is_trace(text) {
        open_trace(session, text);
    } else if Archive::is_meant(text) {
        match Archive::parse(text) {
            Ok(archive) => open_archive(session, archive, text),
            Err(error) => session.show_error(&error),
        }
    } else if let Some(link) = homework_in(text) {
        url::open_fragment(&link);
    } else if CourseFile::is_meant(text) {
        open_lesson_or_challenge(session, text);
    } else {
        open_link_or_script(session, text);
    }
}

/// Opens the homework in a standalone HTML file, or else tells the user how to open the file.
fn open_standalone_file(session: &Session, html: &str) {
    if let Some(link) = homework_in(html) {
        url::open_fragment(&link);
    } else {
        session.show_problem("This is a standalone copy of Kvorum. Double-click it to open it.");
    }
}

fn open_blackboard(session: &Session, BoardLink { logs, hides_answers }: BoardLink) {
    session.send(BoardEvent::Type(logs));
    session.send(BoardEvent::Migrate);
    session.send(BoardEvent::Hide([hides_answers; 3]));
    session.send(BoardEvent::Open);
}

fn open_run_with_base(session: &Session, text: &str) {
    match SavedRun::parse(text) {
        Ok(run) => session.send(Event::open(run, RunSource::File(None))),
        Err(error) => session.show_error(&error),
    }
}

fn open_trace(session: &Session, text: &str) {
    match kvorum_import::open(text) {
        Ok(recording) => session.send(ObservedEvent::Recording(Box::new(recording))),
        Err(error) => session.show_error(&error),
    }
}

fn open_lesson_or_challenge(session: &Session, text: &str) {
    if !CourseFile::is_challenge(text) {
        return stored::open_file(session, text);
    }
    match CourseFile::parse(text) {
        Ok(challenge) => session.send(GuideRequest::BeginFile(challenge.into(), 1)),
        Err(error) => session.send(mistakes_notice(&error.into())),
    }
}

/// Opens the link to a recording or a run in `text`, or else runs the text as a script.
fn open_link_or_script(session: &Session, text: &str) {
    // A valid script is run even if it contains a link, such as in a comment.
    let is_valid_script = || session.playground().mistake_in(text).is_none();

    if Observation::has_link(text) && !is_valid_script() {
        session.send(Event::Link(text.to_string()));
    } else if text.contains(RUN_MARK) && !is_valid_script() {
        match Bookmark::parse(text.trim()) {
            Ok(bookmark) => open_archive(session, Archive::from(bookmark), text),
            Err(error) => session.show_error(&error),
        }
    } else {
        run_script(session, text);
    }
}

/// Opens a run that was parsed from `file_text`. A run with an introduction or a program goes
/// through the model rather than straight to the playground, along with any trace that the file
/// includes.
fn open_archive(session: &Session, archive: Archive, file_text: &str) {
    if archive.introduction.is_empty() && archive.programs().is_empty() {
        session.send(Input::open(archive));
    } else {
        session.send(Event::open(archive, RunSource::File(embedded_trace(file_text))));
    }
}

/// Runs a script in the console, which shows the result of each line.
fn run_script(session: &Session, text: &str) {
    if parse_script(text).is_ok_and(|commands| commands.is_empty()) {
        session.show_problem("This file contains only comments, so there's nothing to run.");
    } else if let Err(problem) = session.apply(Input::Console(text.to_string())) {
        session.show_problem(problem);
    }
}

/// If the app is a standalone HTML file with a run or a trace packed into it, opens that content.
pub(crate) async fn open_embedded_content(session: Session) {
    if let Some(text) = handout::embedded_content().await {
        open_text(&session, &text);
    }
}
