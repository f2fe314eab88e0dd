//! Notes about a student's work that the points alone don't show.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kvorum_course::names::could_be_same_person;

use crate::submissions::graded::GradedSubmission;
use crate::submissions::practice::Authorship;
use crate::tasks::task_title;

pub(super) enum Remark<'a> {
    /// The app keeps only the first answer to each problem. If two submissions of one attempt
    /// disagree, the student started over elsewhere, perhaps after seeing the solutions.
    ChangedAnswers { source: &'a str, earlier_source: &'a str },
    /// The name in the set uses a different writing system from the class list.
    UncheckedName { source: &'a str, typed_name: &'a str },
    /// A link has a name that's unrelated to the one that the rest of its file was handed in under.
    OtherName { source: &'a str, typed_name: &'a str },
    /// The student corrected their name to an unrelated one after starting the set.
    Renamed { source: &'a str, typed_name: &'a str },
    /// The teacher accepted a set that had been flagged.
    Accepted { task: &'a str },
    /// The student handed in the same task with different seeds.
    SeveralAttempts { task: &'a str, count: usize },
}

impl Remark<'_> {
    /// Whether the student may have received points that they didn't earn.
    pub(super) fn is_urgent(&self) -> bool {
        matches!(
            self,
            Self::ChangedAnswers { .. }
                | Self::UncheckedName { .. }
                | Self::OtherName { .. }
                | Self::Renamed { .. }
        )
    }
}

impl fmt::Display for Remark<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ChangedAnswers { source, earlier_source } => write!(
                f,
                "{source}: the first answers differ from those in {earlier_source}, although the \
                 problems are the same"
            ),
            Self::UncheckedName { source, typed_name } => write!(
                f,
                "{source}: the name “{typed_name}” couldn't be verified because your class list \
                 uses a different writing system"
            ),
            Self::OtherName { source, typed_name } => {
                write!(f, "{source}: this link in the same file has the name “{typed_name}”")
            }
            Self::Renamed { source, typed_name } => {
                write!(f, "{source}: this practice set was started under the name “{typed_name}”")
            }
            Self::Accepted { task } => write!(f, "{}: accepted by the teacher", task_title(task)),
            Self::SeveralAttempts { task, count } => {
                write!(f, "{}: the best of {count} attempts counts", task_title(task))
            }
        }
    }
}

/// Returns the remarks about one student's submissions.
pub(super) fn remarks<'a>(work: &[&'a GradedSubmission]) -> Vec<Remark<'a>> {
    let mut remarks = changed_answers(work);
    remarks.extend(work.iter().copied().filter_map(other_name));

    // Each attempt has its own seed. Flagged sets earn no points, so they aren't counted.
    let mut seeds_by_task: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
    for submission in work {
        let Some(practice) = submission.practice() else { continue };
        let source = &submission.source;
        match practice.authorship {
            Authorship::Flagged(_) => continue,
            Authorship::Plausible => {}
            Authorship::Accepted => remarks.push(Remark::Accepted { task: &submission.task }),
            Authorship::Renamed => {
                remarks.push(Remark::Renamed { source, typed_name: &practice.typed_name });
            }
            Authorship::DifferentScript => {
                remarks.push(Remark::UncheckedName { source, typed_name: &practice.typed_name });
            }
        }
        seeds_by_task.entry(&submission.task).or_default().insert(practice.seed);
    }

    for (task, seeds) in seeds_by_task {
        if seeds.len() > 1 {
            remarks.push(Remark::SeveralAttempts { task, count: seeds.len() });
        }
    }
    remarks
}

/// Points out a link that counts for its file's sender, although it may be someone else's.
fn other_name(submission: &GradedSubmission) -> Option<Remark<'_>> {
    let typed_name = &submission.name;
    if !submission.is_graded()
        || !submission.is_signed
        || could_be_same_person(typed_name, submission.student_name())
    {
        return None;
    }
    Some(Remark::OtherName { source: &submission.source, typed_name })
}

/// Finds the submissions that answer a problem differently from the student's first response to
/// it. A problem is identified by its set's seed and its own number.
fn changed_answers<'a>(work: &[&'a GradedSubmission]) -> Vec<Remark<'a>> {
    let mut remarks = Vec::new();
    let mut first_answers = BTreeMap::new();

    for submission in work {
        let Some(practice) = submission.practice() else { continue };
        let source = submission.source.as_str();

        let mut conflicting_source = None;
        for answer in &practice.answers {
            // Skipping unanswered problems lets a student hand in a set and finish it later.
            let Some(response) = &answer.response else { continue };
            let (first_response, first_source) =
                *first_answers.entry((practice.seed, answer.problem)).or_insert((response, source));
            if first_response != response {
                conflicting_source = Some(first_source);
            }
        }

        if let Some(earlier_source) = conflicting_source {
            remarks.push(Remark::ChangedAnswers { source, earlier_source });
        }
    }
    remarks
}
