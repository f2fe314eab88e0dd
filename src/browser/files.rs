//! Reads the files that the user chooses or drops.

use gloo_file::Blob;
use web_sys::{Event, File, FileList, HtmlInputElement};
use yew::TargetCast;

pub(crate) const UNREADABLE: &str = "Couldn't read this file.";

pub(crate) fn files_of(list: Option<FileList>) -> Vec<File> {
    let Some(list) = list else { return Vec::new() };
    (0..list.length()).filter_map(|place| list.get(place)).collect()
}

/// The files that were chosen in an input. Empties the input, so that the same file can be chosen
/// again.
pub(crate) fn take_chosen(event: &Event) -> Vec<File> {
    let input = event.target_unchecked_into::<HtmlInputElement>();
    let files = files_of(input.files());
    input.set_value("");
    files
}

pub(crate) async fn read_bytes(file: File) -> Option<Vec<u8>> {
    gloo_file::futures::read_as_bytes(&Blob::from(web_sys::Blob::from(file))).await.ok()
}
