//! The student's assignment, the submissions that a teacher is grading, and the function that
//! updates them.
//!
//! [`HomeworkState::update`] knows nothing about the rest of the app. It returns [`Request`]s,
//! which `model/features/homework/mod.rs` carries out.

use kvorum_course::{ASSIGNMENT_MARK, Assignment, BadHomework, PracticeSubmission, SubmittedWork};
#[cfg(feature = "extras")]
use kvorum_grading::Submissions;

use crate::rc_by_pointer::RcByPointer;

pub(crate) enum HomeworkEvent {
    /// Opens a link to an assignment or a submission.
    OpenLink(String),
    /// Adds several submission links that the teacher pasted together.
    PasteSubmissions(Vec<String>),
    /// Adds the submissions that were found in the teacher's files.
    #[cfg(feature = "extras")]
    AddSubmissions(Submissions),
    ClearSubmissions,
}

/// Something that homework needs the rest of the app to do.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    OpenDialog(HomeworkDialog),
    /// Saves the assignment's link for the student's next visit.
    SaveAssignment(String),
    ShowError(BadHomework),
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct HomeworkState {
    /// The assignment that the student opened most recently, or an empty string.
    pub(crate) assignment_link: String,
    /// The submission that's being graded on its own, without the gradebook, or an empty string.
    pub(crate) submission_link: String,
    /// The submissions in the gradebook.
    #[cfg(feature = "extras")]
    pub(crate) class_submissions: Option<RcByPointer<Submissions>>,
}

impl HomeworkState {
    /// Starts with the assignment that was saved during an earlier visit, if there is one.
    pub(crate) fn new(saved_link: Option<&str>) -> Self {
        Self { assignment_link: saved_link.unwrap_or_default().to_string(), ..Self::default() }
    }

    /// Opens an assignment for the student, or changes which submissions the teacher is grading.
    pub(crate) fn update(&mut self, event: HomeworkEvent) -> Vec<Request> {
        if let HomeworkEvent::OpenLink(link) = &event
            && link.contains(ASSIGNMENT_MARK)
        {
            return self.open_assignment(link.clone());
        }

        #[cfg(feature = "extras")]
        self.update_submissions(event);
        vec![Request::OpenDialog(HomeworkDialog::Grade)]
    }

    /// Submissions may arrive one at a time, so new ones join those already in the gradebook.
    #[cfg(feature = "extras")]
    fn update_submissions(&mut self, event: HomeworkEvent) {
        // The components compare the submissions by pointer, so they notice only a new copy.
        let mut class_submissions = self.class_submissions.as_deref().cloned();
        let mut submission_link = String::new();

        match event {
            HomeworkEvent::OpenLink(link) => {
                if class_submissions.is_some() || needs_gradebook(&link) {
                    class_submissions.get_or_insert_default().paste(&link);
                } else {
                    submission_link = link;
                }
            }
            HomeworkEvent::PasteSubmissions(links) => {
                class_submissions.get_or_insert_default().paste_all(&links);
            }
            HomeworkEvent::AddSubmissions(submissions) => {
                class_submissions.get_or_insert_default().merge(submissions);
            }
            HomeworkEvent::ClearSubmissions => class_submissions = None,
        }

        self.submission_link = submission_link;
        self.class_submissions = class_submissions.map(RcByPointer::new);
    }

    /// Makes `link` the student's assignment. An invalid link doesn't replace the current one.
    fn open_assignment(&mut self, link: String) -> Vec<Request> {
        if let Err(error) = Assignment::parse(&link) {
            return vec![Request::ShowError(error)];
        }

        self.assignment_link.clone_from(&link);
        vec![Request::SaveAssignment(link), Request::OpenDialog(HomeworkDialog::Assignment)]
    }
}

/// Whether a submission has to be graded as a class of one, because only the gradebook can run
/// programs and check practice sets.
fn needs_gradebook(link: &str) -> bool {
    let Ok(submission) = SubmittedWork::parse(link) else { return false };

    let is_coding_exercise = submission.exercise().is_some();
    is_coding_exercise || PracticeSubmission::from_answer(&submission).is_some()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HomeworkDialog {
    /// Shows students their assignment and how much of it they've completed.
    Assignment,
    /// Lets a student hand in a solution.
    HandIn,
    /// Lets a teacher make an assignment from lessons and challenges.
    NewAssignment,
    /// Lets a teacher build a challenge.
    ChallengeBuilder,
    /// Grades one submission or those of a whole class.
    Grade,
    /// Prints a lesson's questions as a worksheet.
    Worksheets,
    /// Saves, imports, or resets the student's progress.
    Progress,
}

impl HomeworkDialog {
    /// Each dialog with the title and description of its menu item.
    pub(crate) const MENU: [(Self, &str, &str); 7] = [
        (Self::Assignment, "My assignment", "See your assignment and how much you've completed."),
        (
            Self::HandIn,
            "Hand in a solution",
            "Get a file or a link with your work to give to your teacher.",
        ),
        (
            Self::NewAssignment,
            "Make an assignment",
            "Pick lessons and challenges, then share them as a single link or file.",
        ),
        (
            Self::ChallengeBuilder,
            "Build a challenge",
            "Turn this cluster into a challenge by choosing a starting point and a goal.",
        ),
        (
            Self::Grade,
            "Grade submissions",
            "Replay submissions from one student or a whole class to see which ones pass.",
        ),
        (
            Self::Worksheets,
            "Printable worksheets",
            "Print a lesson's questions along with an answer key.",
        ),
        (
            Self::Progress,
            "Progress as a file",
            "Save your progress, import it from another browser, or reset it.",
        ),
    ];
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assignment_link() -> String {
        Assignment { title: "Week 1".into(), ..Assignment::default() }.to_fragment()
    }

    fn gradebook_size(homework: &HomeworkState) -> Option<usize> {
        homework.class_submissions.as_ref().map(|submissions| submissions.answers.len())
    }

    #[test]
    fn an_assignment_is_saved_and_shown() {
        let mut homework = HomeworkState::default();

        let requests = homework.update(HomeworkEvent::OpenLink(assignment_link()));

        let expected = [
            Request::SaveAssignment(assignment_link()),
            Request::OpenDialog(HomeworkDialog::Assignment),
        ];
        assert_eq!(requests, expected);
        assert_eq!(homework.assignment_link, assignment_link());
    }

    #[test]
    fn a_damaged_assignment_does_not_replace_the_current_one() {
        let mut homework = HomeworkState::new(Some(&assignment_link()));

        let requests = homework.update(HomeworkEvent::OpenLink(format!("{ASSIGNMENT_MARK}1.x")));

        assert!(matches!(requests[..], [Request::ShowError(_)]), "{requests:?}");
        assert_eq!(homework.assignment_link, assignment_link());
    }

    #[test]
    fn a_submission_is_graded_alone_unless_the_gradebook_is_open() {
        let mut homework = HomeworkState::default();

        let requests = homework.update(HomeworkEvent::OpenLink("answer=a".into()));
        assert_eq!(requests, [Request::OpenDialog(HomeworkDialog::Grade)]);
        assert_eq!(homework.submission_link, "answer=a");
        assert_eq!(gradebook_size(&homework), None);

        let links = vec!["answer=b".into(), "answer=c".into()];
        homework.update(HomeworkEvent::PasteSubmissions(links));
        homework.update(HomeworkEvent::OpenLink("answer=d".into()));
        assert_eq!(homework.submission_link, "");
        assert_eq!(gradebook_size(&homework), Some(3));
    }

    #[test]
    fn clearing_the_gradebook_closes_it() {
        let mut homework = HomeworkState::default();
        homework.update(HomeworkEvent::AddSubmissions(Submissions::default()));
        assert_eq!(gradebook_size(&homework), Some(0));

        homework.update(HomeworkEvent::ClearSubmissions);

        assert_eq!(gradebook_size(&homework), None);
    }
}
