//! Collects a class's homework submissions from files that the user opens or drops.

use kvorum_course::MAX_SUBMISSION_BYTES;
use kvorum_grading::{SkipReason, Submissions};
use kvorum_handout::is_handout;
use kvorum_script::text::decode_lossy;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::read_bytes;
use crate::model::features::homework::state::{HomeworkDialog, HomeworkEvent};
use crate::model::layout::panels::Dialog;
use crate::ui::session::Session;

/// Reads `files` in the background, and sends what they contain to the gradebook.
pub(crate) fn read_submission_files(session: Session, files: Vec<File>) {
    let total_bytes: f64 = files.iter().map(|file| file.size()).sum();
    if total_bytes > MAX_SUBMISSION_BYTES as f64 {
        let mut submissions = Submissions::default();
        submissions.skip("Your selection", SkipReason::TooLarge);
        return send_to_gradebook(&session, submissions);
    }

    spawn_local(async move {
        let mut submissions = Submissions::default();
        for file in files {
            let name = file.name();
            let Some(bytes) = read_bytes(file).await else {
                submissions.skip(&name, SkipReason::Unusable("the file couldn't be read"));
                continue;
            };
            match handout_text(&bytes) {
                Some(text) => submissions.add_handout(&name, &text),
                None => submissions.add(&name, &bytes),
            }
        }

        send_to_gradebook(&session, submissions);
    });
}

/// Whether a file is an assignment that the teacher wants to grade, rather than to work on.
pub(crate) fn is_gradebooks_assignment(session: &Session, bytes: &[u8]) -> bool {
    let has_gradebook = session.state().homework.class_submissions.is_some();
    (has_gradebook || is_grading_dialog_open(session)) && handout_text(bytes).is_some()
}

fn is_grading_dialog_open(session: &Session) -> bool {
    session.state().panels.dialog == Some(Dialog::Homework(HomeworkDialog::Grade))
}

/// Returns a file's text if it's a handout or a link to an assignment.
fn handout_text(bytes: &[u8]) -> Option<String> {
    if Submissions::is_archive(bytes) {
        return None;
    }
    let text = decode_lossy(bytes).0;
    if is_handout(&text) || Submissions::is_assignment_link(&text) {
        Some(text.into())
    } else {
        None
    }
}

/// Sends submissions to the gradebook, or tells the user why there are none.
pub(crate) fn send_to_gradebook(session: &Session, mut submissions: Submissions) {
    submissions.complete();

    // A notice would be hidden behind the dialog, so the gradebook lists the skipped files instead.
    let has_contents = !submissions.answers.is_empty() || !submissions.handouts.is_empty();
    if has_contents || is_grading_dialog_open(session) {
        session.send(HomeworkEvent::AddSubmissions(submissions));
        return;
    }

    let problem = match submissions.skipped.first() {
        Some((file_name, reason)) => format!("{file_name}: {reason}."),
        None => "No submissions were found in these files.".to_string(),
    };
    session.show_problem(problem);
}
