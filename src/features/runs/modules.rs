//! Opens the file of a Go module that is chosen or dropped.

use js_sys::Uint8Array;
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::JsFuture;
use web_sys::File;

use crate::browser::files::UNREADABLE;
use crate::features::programs::program_loader::open_module;
use crate::model::notice::Notice;
use crate::ui::session::Session;

/// How much of a file is read. It is more than a module may have, so the host still refuses a
/// larger one.
const MAX_READ_BYTES: i32 = 40 << 20;

pub(super) fn is_module(file: &File) -> bool {
    file.name().to_ascii_lowercase().ends_with(".wasm")
}

/// Opens the module without running it, or tells the user why not.
pub(super) async fn open(session: &Session, file: &File) -> Option<ModuleRef> {
    let waiting = Notice::info("Opening the Go module…");
    session.send(waiting.clone());
    let opened = match read(file).await {
        Some(bytes) => open_module(session, &bytes).await,
        None => Err(UNREADABLE.into()),
    };
    if session.state().notice() == Some(waiting) {
        session.forget_notice();
    }
    opened.map_err(|why| session.show_problem(why)).ok()
}

async fn read(file: &File) -> Option<Uint8Array> {
    let blob = file.slice_with_i32_and_i32(0, MAX_READ_BYTES).ok()?;
    Some(Uint8Array::new(&JsFuture::from(blob.array_buffer()).await.ok()?))
}
