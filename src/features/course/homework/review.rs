//! Lets a student or a teacher review the responses to a practice set.

use kvorum_course::PracticeSubmission;

use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::review::{Review, Reviewer};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::close_now;

/// Closes the dialog and shows a submission on the Practice screen, starting with the problem at
/// `position`, which counts from 0.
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
