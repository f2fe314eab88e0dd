//! Collects a class's homework answers from files that the user opens or drops.

use kvorum_course::{MAX_SUBMISSION_BYTES, Submissions};
use kvorum_handout::is_handout;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::read_bytes;
use crate::model::homework::Arrival;
use crate::state::session::Session;

/// Reads files, finds the answers in them, and passes these on to be graded.
pub(crate) fn collect(session: Session, files: Vec<File>) {
    let length: f64 = files.iter().map(|file| file.size()).sum();
    if length > MAX_SUBMISSION_BYTES as f64 {
        return session.show_problem("These files are too large to be the answers of a class.");
    }
    spawn_local(async move {
        let mut collected = Submissions::default();
        for file in files {
            let name = file.name();
            match read_bytes(file).await {
                Some(bytes) if str::from_utf8(&bytes).is_ok_and(is_handout) => {
                    let why = "it is Kvorum as a web page, which contains no answer";
                    collected.skipped.push((name, why.to_string()));
                }
                Some(bytes) => collected.add(&name, &bytes),
                None => collected.skipped.push((name, "it can't be read".to_string())),
            }
        }
        grade(&session, collected);
    });
}

/// Passes answers on to be graded, or says why there are none.
pub(crate) fn grade(session: &Session, mut collected: Submissions) {
    collected.complete();
    if !collected.answers.is_empty() {
        return session.send(Arrival::Class(collected));
    }
    let passed_over = collected.skipped.first().map(|(file, why)| format!("{file}: {why}."));
    let why = passed_over.unwrap_or_else(|| "There is no answer in these files.".to_string());
    session.show_problem(why);
}
