//! Several files at once: the logs of a cluster's nodes become one recording.

use kvorum_course::Submissions;
use kvorum_script::text::decode;
use kvorum_trace::Observation;
use kvorum_trace::format::MAX_TRACE_BYTES;
use kvorum_trace::import::{LogFile, import_dropped};
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use crate::browser::files::read_bytes;
use crate::features::course::answer_files::collect;
use crate::model::run::observed::ObservedEvent;
use crate::ui::session::Session;

/// Merges the files if they are logs, and else grades the answers in them.
pub(super) fn open_several(session: Session, files: Vec<File>) {
    if files.iter().map(|file| file.size()).sum::<f64>() > MAX_TRACE_BYTES as f64 {
        if files.iter().any(|file| file.name().contains(".log")) {
            let why = "These logs are too large to open here. Merge them with `kvorum import`.";
            return session.show_problem(why);
        }
        return collect(session, files);
    }
    let ids_before = session.state().run_ids();
    spawn_local(async move {
        let mut texts = Vec::new();
        for file in &files {
            let bytes =
                read_bytes(file.clone()).await.filter(|bytes| !Submissions::is_archive(bytes));
            texts.extend(bytes.map(|bytes| (file.name(), decode(&bytes).0.into_owned())));
        }
        let logs: Vec<_> = texts.iter().map(|(name, text)| LogFile { name, text }).collect();
        let merged = import_dropped(&logs)
            .map(|import| Observation::of_import(import?).map_err(|why| why.to_string()));
        match merged {
            None => collect(session, files),
            // Something else was opened or begun meanwhile.
            Some(_) if session.state().run_ids() != ids_before => {}
            Some(Ok(recording)) => session.send(ObservedEvent::Recording(Box::new(recording))),
            Some(Err(why)) => session.show_problem(format!("These files can't be merged: {why}.")),
        }
    });
}
