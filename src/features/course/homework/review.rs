//! Opens the answers to a practice set on the Practice screen.

use kvorum_course::PracticeSubmission;

use crate::features::practice::state::PracticeEvent;
use crate::features::practice::state::review::{Review, Reviewer};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::close_now;

/// The review starts with the problem at `position`, counting from 0.
pub(super) fn open_review(
    session: &Session,
    submission: PracticeSubmission,
    reviewer: Reviewer,
    position: usize,
) {
    close_now(session);
    match Review::new(submission.variant(), submission.responses, reviewer) {
        Ok(review) => session.send(PracticeEvent::OpenReview { review: review.into(), position }),
        Err(error) => session.show_error(&error),
    }
}
