//! Opens several files at once, either as a cluster's logs or as a class's submissions.

use kvorum_grading::Submissions;
use kvorum_import::{LogFile, import_dropped};
use kvorum_script::text::{InvalidText, decode_lossy};
use kvorum_trace::format::MAX_TRACE_BYTES;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::read_bytes;
use crate::features::course::answer_files::read_submission_files;
use crate::model::features::observed::ObservedEvent;
use crate::ui::session::Session;

/// Merges the files into one recording if they're logs, and otherwise sends them to the gradebook.
pub(super) fn merge_or_grade(session: Session, files: Vec<File>) {
    // If the files are too large to read as logs, only their names can show what they are.
    let total_bytes: f64 = files.iter().map(|file| file.size()).sum();
    if total_bytes > MAX_TRACE_BYTES as f64 {
        if files.iter().any(|file| file.name().contains(".log")) {
            let problem = format!(
                "The app can open at most {} MiB of logs. Merge them with `kvorum import`.",
                MAX_TRACE_BYTES >> 20
            );
            return session.show_problem(problem);
        }
        return read_submission_files(session, files);
    }

    let run_ids_before = session.state().run_ids();
    spawn_local(async move {
        let texts = read_texts(&files).await;
        let logs: Vec<_> =
            texts.iter().map(|TextFile { name, text, .. }| LogFile { name, text }).collect();
        let Some(import) = import_dropped(&logs) else {
            return read_submission_files(session, files);
        };
        let merged = import.and_then(|import| import.open().map_err(|error| error.to_string()));

        // Don't replace a run that the user opened or started in the meantime.
        if session.state().run_ids() != run_ids_before {
            return;
        }

        match merged {
            Ok(recording) => session.send(ObservedEvent::Recording(Box::new(recording))),
            Err(reason) => {
                return session.show_problem(format!("These files can't be merged: {reason}."));
            }
        }

        let warning = |file: &TextFile| {
            Some(format!("In {}, {}.", file.name, file.invalid.as_ref()?.as_warning()))
        };
        let warnings: Vec<String> = texts.iter().filter_map(warning).collect();
        if !warnings.is_empty() {
            session.show_problem(warnings.join(" "));
        }
    });
}

struct TextFile {
    name: String,
    text: String,
    invalid: Option<InvalidText>,
}

/// Decodes each file, skipping archives and files that can't be read.
async fn read_texts(files: &[File]) -> Vec<TextFile> {
    let mut texts = Vec::new();
    for file in files {
        if let Some(bytes) = read_bytes(file.clone()).await
            && !Submissions::is_archive(&bytes)
        {
            let (text, invalid) = decode_lossy(&bytes);
            texts.push(TextFile { name: file.name(), text: text.into_owned(), invalid });
        }
    }
    texts
}
