//! Recognizes the content that the URL asks the app to open.
//!
//! A shared link carries its content in the fragment, after a marker that says what kind it is.

use kvorum_course::{ASSIGNMENT_MARK, WALKTHROUGH_MARK, homework_in};
use kvorum_playground::RUN_MARK;
use kvorum_trace::TRACE_MARK;

use crate::browser::{dom, handout, url};
use crate::model::startup::has_content_parameter;

/// The marker before the token in the link that lets you host a class.
pub(crate) const HOST_TOKEN_MARK: &str = "host=";

/// Whether the user came for something specific, in which case the app doesn't offer the tour.
pub(crate) fn asks_for_content() -> bool {
    run_or_trace().is_some()
        || walkthrough().is_some()
        || homework().is_some()
        || dom::exists(handout::CONTENT_LINK)
        || has_content_parameter(&url::query())
}

/// Whether this is a handout that opens an example, such as a run, a walkthrough, or a blackboard,
/// rather than an assignment or a new cluster.
pub(crate) fn is_example_handout() -> bool {
    let is_example = |link: String| !link.is_empty() && !link.contains(ASSIGNMENT_MARK);
    dom::exists(handout::CONTENT_LINK) || handout::start_link().is_some_and(is_example)
}

/// Returns the URL's fragment if it contains a run or a trace.
pub(crate) fn run_or_trace() -> Option<String> {
    let fragment = url::fragment()?;
    (fragment.contains(RUN_MARK) || fragment.contains(TRACE_MARK)).then_some(fragment)
}

/// Returns the URL's fragment if it contains a trace.
pub(crate) fn trace() -> Option<String> {
    run_or_trace().filter(|fragment| fragment.contains(TRACE_MARK))
}

/// Returns the URL's fragment if it contains a walkthrough.
pub(crate) fn walkthrough() -> Option<String> {
    url::fragment().filter(|fragment| fragment.contains(WALKTHROUGH_MARK))
}

/// Returns the link to an assignment or a submission, if the URL's fragment contains one.
pub(crate) fn homework() -> Option<String> {
    let fragment = url::fragment()?;

    // The parser is in the deferred module. This check keeps an ordinary visit from having to wait
    // for that download.
    let may_be_homework = ["assignment", "answer"].iter().any(|name| fragment.contains(name));
    if !may_be_homework {
        return None;
    }
    homework_in(&fragment)
}
