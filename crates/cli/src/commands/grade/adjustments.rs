//! The options that let a teacher weight tasks and overrule flags.

use std::str::FromStr;

use anyhow::{Result, bail, ensure};
use clap::Args;
use kvorum_grading::{
    GradedSubmission, Identity, InvalidPoints, PointValues, Points, Task, listed_submissions,
};

#[derive(Args, Debug)]
pub(super) struct Adjustments {
    /// Set how many points each task is worth
    ///
    /// List the points in the order of the assignment's tasks, as in `40,60`, and leave out its
    /// lessons. You can also name individual tasks, as in `quiet-election=2.5`. By default, each
    /// task is worth one point.
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    points: Vec<TaskPoints>,
    /// Give a student credit for a flagged practice set
    ///
    /// Identify the student or group by name, email address, or ID. You can use this option more
    /// than once.
    #[arg(long, value_name = "STUDENT")]
    accept: Vec<String>,
    /// Give credit for every practice set that was flagged because of its name
    #[arg(long, conflicts_with = "accept")]
    accept_all: bool,
}

/// One item in the list for `--points`.
#[derive(Clone, Debug)]
struct TaskPoints {
    task_id: Option<String>,
    points: Points,
}

impl FromStr for TaskPoints {
    type Err = InvalidPoints;

    fn from_str(text: &str) -> Result<Self, InvalidPoints> {
        Ok(match text.split_once('=') {
            Some((id, points)) => Self { task_id: Some(id.trim().into()), points: points.parse()? },
            None => Self { task_id: None, points: text.parse()? },
        })
    }
}

impl Adjustments {
    /// Matches `--points` with the assignment's tasks.
    pub(super) fn point_values(&self, tasks: &[Task]) -> Result<PointValues> {
        if tasks.is_empty() && !self.points.is_empty() {
            bail!("--points needs to know your tasks, so add --assignment.");
        }

        let ids: Vec<&str> = tasks.iter().map(|task| &*task.id).collect();
        let task_list = format!("The tasks are: {}", ids.join(", "));

        // Unnamed points are matched by position, so they must cover every task by themselves.
        let unnamed_count = self.points.iter().filter(|item| item.task_id.is_none()).count();
        if unnamed_count > 0 && (unnamed_count != ids.len() || self.points.len() != ids.len()) {
            bail!("--points needs exactly one number for each task. {task_list}");
        }

        let mut values = PointValues::default();
        for (position, item) in self.points.iter().enumerate() {
            let id = item.task_id.as_deref().unwrap_or_else(|| ids[position]);
            ensure!(ids.contains(&id), "The assignment has no task named `{id}`. {task_list}");
            values.set(id, item.points);
        }
        Ok(values)
    }

    /// Accepts the flagged submissions that the teacher chose.
    pub(super) fn accept_in_class(
        &self,
        graded: &mut [GradedSubmission],
        columns: &[String],
    ) -> Result<()> {
        let flagged: Vec<(usize, Identity)> = listed_submissions(graded, columns)
            .into_iter()
            .filter(|answer| answer.graded.can_be_accepted())
            .map(|answer| (answer.index, answer.student))
            .collect();

        let mut chosen = Vec::new();
        for name in &self.accept {
            chosen.push(find_student(name, flagged.iter().map(|(_, student)| student))?);
        }

        for (index, student) in &flagged {
            if self.accept_all || chosen.contains(&student) {
                graded[*index].accept();
            }
        }
        Ok(())
    }

    /// Accepts a Gradescope upload if it's from a chosen student. The same command runs for every
    /// student, so it isn't an error if nobody matches.
    pub(super) fn accept_in_upload(&self, graded: &mut [GradedSubmission], uploaders: &[Identity]) {
        let is_chosen = |student: &Identity| self.accept.iter().any(|name| student.is_called(name));
        if self.accept_all || uploaders.iter().any(is_chosen) {
            graded.iter_mut().for_each(GradedSubmission::accept);
        }
    }
}

/// Finds the student that a value of `--accept` refers to. Fails unless exactly one matches.
fn find_student<'a>(
    name: &str,
    flagged_students: impl Iterator<Item = &'a Identity>,
) -> Result<&'a Identity> {
    let mut matches = flagged_students.filter(|student| student.is_called(name));
    let Some(student) = matches.next() else {
        bail!(
            "There's no submission from “{name}” that can be accepted. Use --students without \
             --accept to see who was flagged."
        );
    };

    if let Some(namesake) = matches.find(|other| *other != student) {
        bail!(
            "“{name}” matches several students, including {} and {}. Pass an ID or email address \
             to --accept instead.",
            student.contact(),
            namesake.contact()
        );
    }
    Ok(student)
}
