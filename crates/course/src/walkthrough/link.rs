//! A talk in the fragment of a link.

use kvorum_playground::formats::packed::{UnpackError, pack, unpack};

pub const TALK_MARK: &str = "talk=";

const VERSION: &str = "1";

/// The fragment of a link to the lesson with this text, without the `#`.
pub fn talk_fragment(text: &str) -> String {
    pack(TALK_MARK, VERSION, text)
}

/// The text of the lesson in the first such link of a text, or why that can't be read. `None` if
/// there is no such link.
pub fn talk_in(text: &str) -> Option<Result<String, &'static str>> {
    Some(match unpack(TALK_MARK, VERSION, text) {
        Ok(lesson) => Ok(lesson),
        Err(UnpackError::NoMark) => return None,
        Err(UnpackError::Version(_)) => {
            Err("You need a newer version of Kvorum to open this walkthrough.")
        }
        Err(UnpackError::TooLong | UnpackError::Damaged) => {
            Err("This walkthrough link is damaged. Check that you copied all of it.")
        }
    })
}
