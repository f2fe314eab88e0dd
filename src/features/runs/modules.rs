//! Loads a compiled Go module from a file that the user chose or dropped.

use js_sys::Uint8Array;
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::JsFuture;
use web_sys::File;

use crate::browser::files::UNREADABLE;
use crate::features::programs::program_loader::open_module;
use crate::model::notice::Notice;
use crate::ui::session::Session;

/// Larger files are truncated. This is above the size limit for modules, so a truncated file is
/// still rejected as too large.
const MAX_READ_BYTES: i32 = 40 << 20;

pub(super) fn is_module(file: &File) -> bool {
    file.name().to_ascii_lowercase().ends_with(".wasm")
}

/// Loads a module without running it. If that fails, tells the user why and returns `None`.
pub(super) async fn open(session: &Session, file: &File) -> Option<ModuleRef> {
    let progress_notice = Notice::info("Opening the Go module…");
    session.send(progress_notice.clone());

    let result = match read_truncated(file).await {
        Some(bytes) => open_module(session, &bytes).await,
        None => Err(UNREADABLE.into()),
    };

    // Another notice may have replaced ours in the meantime, and that one should stay.
    if session.state().notice() == Some(progress_notice) {
        session.dismiss_notice();
    }

    result.map_err(|problem| session.show_problem(problem)).ok()
}

async fn read_truncated(file: &File) -> Option<Uint8Array> {
    let blob = file.slice_with_i32_and_i32(0, MAX_READ_BYTES).ok()?;
    let buffer = JsFuture::from(blob.array_buffer()).await.ok()?;
    Some(Uint8Array::new(&buffer))
}
