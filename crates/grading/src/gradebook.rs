//! Adds up each student's points and collects everything that the teacher should check.

use std::collections::BTreeSet;

use kvorum_course::Assignment;
use kvorum_course::names::unordered_key;
use kvorum_determinism::text::counts::counted;

use crate::hard_tasks::{HardTask, hard_tasks};
use crate::misconceptions::{CommonMisconception, common_misconceptions};
use crate::student::Student;
use crate::submissions::graded::{GradedSubmission, is_practice_set};
use crate::submissions::roster::roster;
use crate::submissions::score::{PointValues, Points};
use crate::tasks::{Task, assigned_tasks, submitted_tasks};

/// Limits the table's width, because a submission can name any task and each task becomes a column.
const MAX_TASKS: usize = 60;

/// A class's results by student, after a [`SubmissionGrader`](crate::SubmissionGrader) has graded
/// them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    /// The tasks in the assignment's order, or in the course's order if there's no assignment.
    pub tasks: Vec<Task>,
    /// The students, sorted by name.
    pub students: Vec<Student>,
    /// The tasks that someone didn't pass without help, starting with the most failed one.
    pub hard_tasks: Vec<HardTask>,
    /// The misconceptions in the class's practice sets, starting with the most common one.
    pub misconceptions: Vec<CommonMisconception>,
    /// Whether there are points that say more than the number of passed tasks does.
    pub shows_points: bool,
    pub max_points: Points,
    pub(super) point_values: PointValues,
    /// Without one, any task may be another week's, so nobody gets a total or any points.
    pub has_assignment: bool,
    /// The number of submissions that brought their own challenge.
    unsupplied_count: usize,
    has_too_many_tasks: bool,
}

impl Gradebook {
    /// Groups the submissions by student. `columns` are the headers for the submissions' cells.
    /// Without an assignment, the gradebook includes every task that anyone handed in.
    pub fn new(
        graded: &[GradedSubmission],
        columns: &[String],
        assignment: Option<&Assignment>,
        values: &PointValues,
    ) -> Self {
        let has_assignment = assignment.is_some();
        let mut tasks = assignment.map_or_else(|| submitted_tasks(graded), assigned_tasks);
        let has_too_many_tasks = !has_assignment && tasks.len() > MAX_TASKS;
        if has_too_many_tasks {
            tasks.truncate(MAX_TASKS);
        }

        let roster = roster(graded, columns);
        let students: Vec<Student> =
            roster.iter().map(|entry| Student::new(entry, graded, &tasks, values)).collect();
        let has_practice = tasks.iter().any(|task| is_practice_set(&task.id));

        Self {
            hard_tasks: hard_tasks(tasks.len(), &students, graded, has_assignment),
            misconceptions: common_misconceptions(&roster, graded),
            shows_points: has_assignment && (has_practice || values.is_customized()),
            max_points: tasks.iter().map(|task| values.of(&task.id)).sum(),
            point_values: values.clone(),
            has_assignment,
            unsupplied_count: graded.iter().filter(|work| work.is_unsupplied()).count(),
            has_too_many_tasks,
            tasks,
            students,
        }
    }

    /// How many of the assigned tasks a student has passed, or `None` without an assignment.
    pub fn passed_count(&self, student: &Student) -> Option<usize> {
        self.has_assignment.then_some(student.passed)
    }

    /// Lists what the teacher should check before publishing the grades.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.unreadable_warning());
        warnings.extend(self.flagged_warning());
        warnings.extend(self.unsupplied_warning());
        warnings.extend(self.split_name_warning());
        if self.has_too_many_tasks {
            warnings.push(format!(
                "Only the first {MAX_TASKS} tasks are shown. Add your assignment to choose the tasks."
            ));
        }

        for student in &self.students {
            for remark in &student.urgent_remarks {
                warnings.push(format!("Check {}'s work in {remark}.", student.identity.name));
            }
        }
        warnings
    }

    fn unsupplied_warning(&self) -> Option<String> {
        if self.unsupplied_count == 0 {
            return None;
        }

        let submissions = counted(self.unsupplied_count as u64, "submission", "submissions");
        Some(format!(
            "{submissions} earned no points because the challenge isn't part of the course. If \
             you wrote it, add your assignment."
        ))
    }

    fn unreadable_warning(&self) -> Option<String> {
        let submissions = self.students.iter().flat_map(|student| &student.unreadable).count();
        if submissions == 0 {
            return None;
        }

        let students =
            self.students.iter().filter(|student| !student.unreadable.is_empty()).count();
        Some(format!(
            "{} from {} couldn't be read and earned no points.",
            counted(submissions as u64, "submission", "submissions"),
            counted(students as u64, "student", "students")
        ))
    }

    fn flagged_warning(&self) -> Option<String> {
        let count = self.students.iter().flat_map(|student| &student.flagged).count();
        if count == 0 {
            return None;
        }

        let subject = counted(count as u64, "practice submission was", "practice submissions were");
        Some(format!("{subject} flagged and earned no points."))
    }

    /// Warns about names that appear both with and without a submission, which happens when a
    /// mistyped ID splits a student into two rows.
    fn split_name_warning(&self) -> Option<String> {
        let (submitters, non_submitters): (Vec<_>, Vec<_>) =
            self.students.iter().partition(|student| student.has_submitted);
        let submitter_names: BTreeSet<_> =
            submitters.iter().map(|student| unordered_key(&student.identity.name)).collect();

        let split_names: Vec<&str> = non_submitters
            .iter()
            .map(|student| &*student.identity.name)
            .filter(|name| submitter_names.contains(&unordered_key(name)))
            .collect();
        if split_names.is_empty() {
            return None;
        }

        Some(format!(
            "These names appear both with and without a submission: {}. If two rows belong to the \
             same student, the ID or email address differs between your files.",
            split_names.join("; ")
        ))
    }
}
