//! Reads the files that the user chooses or drops.

use gloo_file::Blob;
use web_sys::{Event, File, FileList, HtmlInputElement};
use yew::TargetCast;

pub(crate) const UNREADABLE: &str = "Couldn't read this file.";

pub(crate) fn files_in(list: Option<FileList>) -> Vec<File> {
    let Some(list) = list else { return Vec::new() };
    (0..list.length()).filter_map(|index| list.get(index)).collect()
}

/// Returns the files that the user chose in a file input. Also clears the input, so that choosing
/// the same file again fires another event.
pub(crate) fn take_chosen(event: &Event) -> Vec<File> {
    let input = event.target_unchecked_into::<HtmlInputElement>();
    let files = files_in(input.files());
    input.set_value("");
    files
}

pub(crate) async fn read_bytes(file: File) -> Option<Vec<u8>> {
    gloo_file::futures::read_as_bytes(&Blob::from(web_sys::Blob::from(file))).await.ok()
}
