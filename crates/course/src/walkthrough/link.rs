//! Packs a walkthrough into the fragment of a link, and unpacks it again.

use kvorum_playground::formats::packed::{UnpackError, pack, unpack};

/// The prefix that identifies a walkthrough in a link's fragment.
pub const WALKTHROUGH_MARK: &str = "talk=";

const VERSION: &str = "1";

/// Packs a walkthrough's file into a link fragment, without the leading `#`.
pub fn walkthrough_fragment(text: &str) -> String {
    pack(WALKTHROUGH_MARK, VERSION, text)
}

/// Unpacks the file from the first walkthrough link in `text`. Returns `None` if there is no such
/// link, or a message for the user if the link can't be read.
pub fn walkthrough_from_link(text: &str) -> Option<Result<String, &'static str>> {
    Some(match unpack(WALKTHROUGH_MARK, VERSION, text) {
        Ok(lesson) => Ok(lesson),
        Err(UnpackError::NoMark) => return None,
        Err(UnpackError::Version(_)) => {
            Err("You need a newer version of Kvorum to open this lesson.")
        }
        Err(UnpackError::TooLong | UnpackError::Damaged) => {
            Err("This lesson link is damaged. Check that you copied all of it.")
        }
    })
}
