//! `kvorum grade` grades a class's submissions, or a single student's upload to Gradescope.

mod adjustments;
mod gradescope;
mod sheet;
mod sources;
mod table;
mod trials;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::rc::Rc;

use anyhow::{Context, Error, Result, anyhow, ensure};
use clap::Args;
use kvorum_course::{ANSWER_MARK, ASSIGNMENT_MARK, Assignment, Challenge, Part};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_grading::{
    Gradebook, GradedSubmission, PointValues, SubmissionGrader, Submissions, assigned_tasks,
    gradescope_results, listed_submissions, submissions_as_csv, submissions_as_json,
};
use kvorum_playground::formats::csv_table::CsvStyle;
use kvorum_process::system::interrupt;
use kvorum_process::worker;

use self::adjustments::Adjustments;
use self::sheet::{SheetArgs, TargetSheet};
use crate::output::exit::CommandResult;
use crate::output::{Progress, print, try_print_error};
use crate::report::checks::exit_status;
use crate::{bug_search, files};

#[derive(Args, Debug)]
pub(crate) struct GradeArgs {
    /// The submissions to grade
    ///
    /// You can pass links directly, or pass text files, documents, emails, and spreadsheets that
    /// contain links. Spreadsheets can be in CSV or Excel format and should have one student per
    /// row. You can also pass a folder or archive of these files, such as a download from Moodle or
    /// Canvas.
    #[arg(required = true, value_name = "LINK_OR_FILE")]
    answers: Vec<String>,
    /// Grade a challenge that you wrote yourself
    ///
    /// The file must be exactly the same as the one you gave to the class. You can use this option
    /// more than once.
    #[arg(long = "challenge", value_name = "FILE")]
    challenges: Vec<PathBuf>,
    /// Grade the submissions against this assignment
    ///
    /// Kvorum grades only the tasks in the assignment and any that you add with `--challenge`. It
    /// also lists missing submissions. Without this option, Kvorum checks each submission, but gives
    /// no totals or points.
    #[arg(long, value_name = "LINK_OR_FILE")]
    assignment: Option<String>,
    /// Print just one row per student
    ///
    /// Each row includes the student's email address, their ID, and any suspected copies. You can
    /// combine this option with `--csv` or `--json`.
    #[arg(long)]
    students: bool,
    /// Print the grades as CSV, for use in a spreadsheet
    #[arg(long, group = "spreadsheet", conflicts_with = "json")]
    csv: bool,
    /// Print the grades as a JSON array
    #[arg(long)]
    json: bool,
    /// Print a results.json file for a Gradescope autograder
    ///
    /// All submissions are treated as the work of a single student. The name in a practice set is
    /// checked against Gradescope's submission_metadata.json.
    #[arg(long, requires = "assignment", conflicts_with_all = ["students", "csv", "json"])]
    gradescope: bool,
    /// Print the grades as a file that you can upload to Canvas or Moodle
    ///
    /// Pass the gradebook or grading worksheet that you exported as CSV, and use `--output` to save
    /// the result under a new name. If no grade can be entered, the exit status is 2.
    #[arg(long, value_name = "FILE", group = "spreadsheet")]
    #[arg(conflicts_with_all = ["students", "json", "gradescope"])]
    sheet: Option<PathBuf>,
    #[command(flatten)]
    sheet_args: SheetArgs,
    /// Write 1,75 instead of 1.75 in the output of `--csv`
    #[arg(long, requires = "spreadsheet")]
    decimal_comma: bool,
    #[command(flatten)]
    adjustments: Adjustments,
}

/// The submissions, and everything that's needed to grade them.
struct GradingJob {
    submissions: Submissions,
    assignment: Option<Assignment>,
    grader: SubmissionGrader,
    point_values: PointValues,
}

pub(crate) fn grade(args: &GradeArgs, output_file: Option<&Path>) -> CommandResult {
    // To test a submitted program, this command starts itself again as a worker process.
    if worker::is_worker() {
        return Ok(trials::run_worker());
    }

    interrupt::install_handler().context("Couldn't set up Ctrl-C")?;
    let job = GradingJob::load(args, output_file)?;
    for (file, reason) in &job.submissions.skipped {
        warn(&format!("{file} was skipped: {reason}"));
    }
    for (file, doubt) in &job.submissions.warnings {
        warn(&format!("{file}: {doubt}"));
    }

    let (text, status) =
        if args.gradescope { grade_upload(args, job)? } else { grade_class(args, job)? };
    print(format_args!("{text}"));
    Ok(status)
}

/// Grades a whole class, and returns the output and the exit status. The status is 1 if any
/// submission failed or is missing.
fn grade_class(args: &GradeArgs, mut job: GradingJob) -> Result<(String, ExitCode)> {
    ensure!(!job.submissions.answers.is_empty(), "No submissions were found in these files.");

    // Grading programs can take minutes, so problems with the sheet are reported first.
    let sheet =
        args.sheet.as_deref().map(|file| job.open_sheet(file, &args.sheet_args)).transpose()?;
    if sheet.is_some() && args.decimal_comma {
        warn("--decimal-comma doesn't apply to --sheet, which keeps the platform's own style.");
    }

    let mut graded = job.run(bug_search::thread_count())?;
    let columns = &job.submissions.columns;
    args.adjustments.accept_in_class(&mut graded, columns)?;
    let gradebook = job.summarize(&graded);
    if graded.iter().any(GradedSubmission::can_be_accepted) {
        warn("To give credit for a flagged submission, add --accept STUDENT or --accept-all.");
    }

    graded.extend(job.grader.missing(&graded));
    let text = match sheet {
        Some(sheet) => sheet.fill(&gradebook)?,
        None => format_grades(args, &job, &graded, &gradebook),
    };

    let has_failures = listed_submissions(&graded, columns).iter().any(|row| !row.graded.passed());
    Ok((text, exit_status(has_failures, false)))
}

/// Grades one student's upload for Gradescope. Even a score of zero counts as success.
fn grade_upload(args: &GradeArgs, mut job: GradingJob) -> Result<(String, ExitCode)> {
    let uploaders = gradescope::uploaders(&args.answers)?;
    job.grader.set_uploaders(uploaders.clone());

    // Gradescope's container only has enough memory for one worker, however many cores it sees.
    let mut graded = job.run(1)?;
    args.adjustments.accept_in_upload(&mut graded, &uploaders);

    let gradebook = job.summarize(&graded);
    if gradebook.students.iter().filter(|student| student.identity.is_unique()).count() > 1 {
        warn("These files come from several students, but --gradescope counts them as one.");
    }

    let assignment = job.assignment.context("--gradescope requires --assignment.")?;
    let results =
        gradescope_results(&graded, &job.submissions.skipped, &assignment, &job.point_values);
    Ok((format!("{results:#}\n"), ExitCode::SUCCESS))
}

fn format_grades(
    args: &GradeArgs,
    job: &GradingJob,
    graded: &[GradedSubmission],
    gradebook: &Gradebook,
) -> String {
    let columns = &job.submissions.columns;
    let style =
        CsvStyle { delimiter: job.submissions.delimiter, decimal_comma: args.decimal_comma };
    let values = gradebook.has_assignment.then_some(&job.point_values);

    match args {
        GradeArgs { students: true, json: true, .. } => format!("{:#}\n", gradebook.to_json()),
        GradeArgs { students: true, csv: true, .. } => gradebook.to_csv(style),
        GradeArgs { students: true, .. } => table::students_with_notes(gradebook),
        GradeArgs { json: true, .. } => {
            format!("{:#}\n", submissions_as_json(graded, columns, values))
        }
        GradeArgs { csv: true, .. } => submissions_as_csv(graded, columns, values, style),
        GradeArgs { .. } => table::report(&listed_submissions(graded, columns), gradebook),
    }
}

impl GradingJob {
    /// Reads the submissions, the assignment, and any extra challenges that `args` names.
    fn load(args: &GradeArgs, output_file: Option<&Path>) -> Result<Self> {
        let submissions = sources::collect(&args.answers, args.assignment.as_deref(), output_file)?;
        let mut assignment = None;
        if let Some(source) = &args.assignment {
            assignment = Some(read_assignment(source).with_context(|| source.clone())?);
        }

        let mut challenges = Vec::new();
        for file in &args.challenges {
            challenges.push(Rc::new(files::parse(file, Challenge::parse)?));
        }

        let grader = match &mut assignment {
            Some(assignment) => {
                let parts = challenges.iter().map(|challenge| Part::Own(challenge.text.clone()));
                assignment.parts.extend(parts);

                let source = args.assignment.as_deref().unwrap_or("the assignment");
                SubmissionGrader::of(assignment).with_context(|| source.to_owned())?
            }
            None => SubmissionGrader::new(challenges),
        };

        let tasks = assignment.as_ref().map(assigned_tasks).unwrap_or_default();
        let point_values = args.adjustments.point_values(&tasks)?;
        Ok(Self { submissions, assignment, grader, point_values })
    }

    /// Opens the file for `--sheet`, and checks that it can take this assignment's grades.
    fn open_sheet(&self, file: &Path, args: &SheetArgs) -> Result<TargetSheet> {
        let assignment = self.assignment.as_ref();
        let assignment =
            assignment.context("--sheet needs to know your tasks, so add --assignment.")?;

        let sheet = TargetSheet::open(file, args, &assignment.title)?;
        sheet.check(&Gradebook::new(&[], &[], Some(assignment), &self.point_values))?;
        Ok(sheet)
    }

    /// Grades every submission, testing up to `workers` programs at a time.
    fn run(&mut self, workers: usize) -> Result<Vec<GradedSubmission>> {
        let progress = Progress::begin();
        let submissions = &self.submissions.answers;
        self.grader.identify(&self.submissions);

        let programs = self.grader.trials(submissions);
        let verdicts = trials::test_programs(&programs, workers, &progress)?;
        if verdicts.len() < programs.len() {
            let total = counted(programs.len() as u64, "program", "programs");
            return Err(interruption_error(verdicts.len(), &total));
        }
        for (program, verdict) in verdicts {
            self.grader.learn(program, verdict);
        }

        let mut graded = Vec::new();
        for (number, submission) in (1..).zip(submissions) {
            if interrupt::is_requested() {
                let total = counted(submissions.len() as u64, "submission", "submissions");
                return Err(interruption_error(graded.len(), &total));
            }

            progress.say(format_args!("grading submission {number} of {}", submissions.len()));
            graded.push(self.grader.begin(submission).finish());
        }
        Ok(graded)
    }

    /// Builds the gradebook and prints its warnings.
    fn summarize(&self, graded: &[GradedSubmission]) -> Gradebook {
        let assignment = self.assignment.as_ref();
        let gradebook =
            Gradebook::new(graded, &self.submissions.columns, assignment, &self.point_values);
        for warning in gradebook.warnings() {
            warn(&warning);
        }
        gradebook
    }
}

/// The error after Ctrl-C. No grades are written, because the remaining students would look as if
/// they hadn't submitted anything.
fn interruption_error(finished: usize, total: &str) -> Error {
    let finished = grouped(finished as u64);
    anyhow!("Grading was interrupted after {finished} of {total}. No grades were written.")
}

/// Prints a line to standard error. It may quote a student, so control characters are removed.
fn warn(message: &str) {
    try_print_error(format_args!("{}", table::printable(message)));
}

/// Reads the value of `--assignment`, which can also be a file with a single challenge.
fn read_assignment(link_or_file: &str) -> Result<Assignment> {
    let text = if sources::is_link(link_or_file) {
        link_or_file.to_string()
    } else {
        files::read(link_or_file.as_ref())?
    };
    ensure!(!text.contains(ANSWER_MARK), "this is a submission, not an assignment");

    if text.contains(ASSIGNMENT_MARK) {
        Ok(Assignment::parse(&text)?)
    } else {
        Ok(Assignment { parts: vec![Part::Own(text)], ..Assignment::default() })
    }
}
