//! Collects a class's homework answers from files that the user opens or drops.

use kvorum_course::{Assignment, Handouts, MAX_SUBMISSION_BYTES, Submissions};
use kvorum_handout::is_handout;
use kvorum_script::text::decode;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::read_bytes;
use crate::features::course::homework::state::HomeworkEvent;
use crate::ui::session::Session;

/// Reads files, finds the answers and the assignment in them, and passes these on to be graded.
pub(crate) fn collect(session: Session, files: Vec<File>) {
    let length: f64 = files.iter().map(|file| file.size()).sum();
    if length > MAX_SUBMISSION_BYTES as f64 {
        return session.show_problem("These files are too large to be a class's submissions.");
    }
    spawn_local(async move {
        let (mut collected, mut handouts) = (Submissions::default(), Handouts::default());
        for file in files {
            let name = file.name();
            let Some(bytes) = read_bytes(file).await else {
                collected.skipped.push((name, "the file couldn't be read".to_string()));
                continue;
            };
            let text = (!Submissions::is_archive(&bytes)).then(|| decode(&bytes).0);
            match text.filter(|text| is_handout(text) || Handouts::is_assignment_link(text)) {
                Some(text) => handouts.add(&name, &text, &mut collected),
                None => collected.add(&name, &bytes),
            }
        }
        let assignment = handouts.choose(&mut collected);
        grade(&session, collected, assignment.as_ref());
    });
}

/// Passes answers on to be graded, or says why there are none.
pub(crate) fn grade(
    session: &Session,
    mut collected: Submissions,
    assignment: Option<&Assignment>,
) {
    collected.complete();
    let has_desk = session.state().homework.class_submissions.is_some();
    if !collected.answers.is_empty() || (has_desk && assignment.is_some()) {
        let assignment_link = assignment.map(Assignment::to_fragment);
        return session
            .send(HomeworkEvent::AddSubmissions { submissions: collected, assignment_link });
    }
    let passed_over = collected.skipped.first().map(|(file, why)| format!("{file}: {why}."));
    let why =
        passed_over.unwrap_or_else(|| "No submissions were found in these files.".to_string());
    session.show_problem(why);
}
