//! `kvorum grade`: grades the answers of a class.

mod sources;
mod table;
mod trials;

use std::path::PathBuf;
use std::process::ExitCode;
use std::rc::Rc;

use clap::Args;
use kvorum_course::{
    ANSWER_MARK, ASSIGNMENT_MARK, Assignment, Challenge, ClassGrader, GradeRow, Gradebook, Part,
    grades_as_csv, grades_as_json, gradescope_results, listed_answers,
};
use kvorum_process::worker;

use super::judgments::exit_status;
use super::output::{Progress, print};
use super::{CommandResult, files, search};

#[derive(Args, Debug)]
pub(super) struct GradeArgs {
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
    /// also lists missing submissions.
    #[arg(long, value_name = "LINK_OR_FILE")]
    assignment: Option<String>,
    /// Print just one row per student
    ///
    /// Each row includes the student's email address, their ID, and any suspected copies. You can
    /// combine this option with `--csv` or `--json`.
    #[arg(long)]
    students: bool,
    /// Print the grades as CSV, for use in a spreadsheet
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Print the grades as a JSON array
    #[arg(long)]
    json: bool,
    /// Print a results.json file for a Gradescope autograder
    ///
    /// All submissions are treated as the work of a single student. Each task is worth one point,
    /// and practice sets can earn partial credit.
    #[arg(long, requires = "assignment", conflicts_with_all = ["students", "csv", "json"])]
    gradescope: bool,
}

/// Grades all answers. Exits with 0 if all pass, 1 if any fails, and 2 if there are none. For
/// Gradescope, a submission without points is a result like any other, and exits with 0.
pub(super) fn grade(arguments: &GradeArgs) -> CommandResult {
    if worker::is_worker() {
        return Ok(trials::serve());
    }
    let (collected, found) = sources::collect(&arguments.answers, arguments.assignment.is_none())?;
    let (mut judge, assignment) = judge(arguments, found)?;
    for (file, why) in &collected.skipped {
        eprintln!("{file} was skipped: {why}");
    }
    for (file, why) in &collected.doubts {
        eprintln!("{file}: {why}");
    }
    if collected.answers.is_empty() && !arguments.gradescope {
        return Err("No submissions were found in these files.".to_string());
    }
    judge.identify(&collected);
    let (progress, all) = (Progress::begin(), collected.answers.len());
    let programs = judge.trials(&collected.answers);
    // Gradescope's container has the memory for one worker, however many cores it sees.
    let workers = if arguments.gradescope { 1 } else { search::threads() };
    for (program, verdict) in trials::play_all(&programs, workers, &progress)? {
        judge.learn(program, verdict);
    }
    let rows = collected.answers.iter().zip(1..).map(|(answer, number)| {
        progress.say(format_args!("grading submission {number} of {all}"));
        judge.begin(answer).finish()
    });
    let mut rows: Vec<GradeRow> = rows.collect();
    drop(progress);
    let gradebook = Gradebook::of(&rows, &collected.columns, assignment.as_ref());
    for warning in gradebook.warnings() {
        eprintln!("{warning}");
    }
    if let Some(assignment) = assignment.filter(|_| arguments.gradescope) {
        if gradebook.identities.iter().filter(|student| student.is_unique()).count() > 1 {
            eprintln!(
                "These files come from several students, but --gradescope counts them as one."
            );
        }
        print(format_args!("{:#}\n", gradescope_results(&rows, &collected.skipped, &assignment)));
        return Ok(ExitCode::SUCCESS);
    }
    rows.extend(judge.missing(&rows));
    let listed = listed_answers(&rows, &collected.columns);
    let text = match arguments {
        GradeArgs { students: true, json: true, .. } => format!("{:#}\n", gradebook.to_json()),
        GradeArgs { students: true, csv: true, .. } => gradebook.to_csv(collected.delimiter),
        GradeArgs { students: true, .. } => table::students(&gradebook),
        GradeArgs { json: true, .. } => format!("{:#}\n", grades_as_json(&rows, &collected)),
        GradeArgs { csv: true, .. } => grades_as_csv(&rows, &collected),
        GradeArgs { .. } => table::report(&listed, &gradebook),
    };
    print(format_args!("{text}"));
    Ok(exit_status(listed.iter().any(|listing| !listing.row.passed), false))
}

/// Builds the grader from an assignment, or else from the answers' own challenges; both with the
/// teacher's own challenges. Also returns the assignment. `found` came with the answers.
fn judge(
    arguments: &GradeArgs,
    found: Option<Assignment>,
) -> Result<(ClassGrader, Option<Assignment>), String> {
    let challenge = |file: &PathBuf| files::parse(file, Challenge::parse).map(Rc::new);
    let own = arguments.challenges.iter().map(challenge).collect::<Result<Vec<_>, _>>()?;
    let given = arguments.assignment.as_deref();
    let failed = |why: String| format!("{}: {why}", given.unwrap_or("the assignment"));
    let Some(mut assignment) = given.map(read_assignment).transpose().map_err(failed)?.or(found)
    else {
        return Ok((ClassGrader::new(own), None));
    };
    assignment.parts.extend(own.iter().map(|challenge| Part::Own(challenge.text.clone())));
    Ok((ClassGrader::of(&assignment).map_err(|why| failed(why.to_string()))?, Some(assignment)))
}

fn read_assignment(link_or_file: &str) -> Result<Assignment, String> {
    let text = if sources::is_link(link_or_file) {
        link_or_file.to_string()
    } else {
        files::read(link_or_file.as_ref())?
    };
    if text.contains(ANSWER_MARK) {
        Err("this is a submission, not an assignment".to_string())
    } else if text.contains(ASSIGNMENT_MARK) {
        Assignment::parse(&text).map_err(|why| why.to_string())
    } else {
        // The file is a single challenge.
        Ok(Assignment { parts: vec![Part::Own(text)], ..Assignment::default() })
    }
}
