//! Decides which rows get a grade, and tells the teacher about everything that needs a look.
//!
//! A group has a row for each member, so the warnings are written for each submitter rather than
//! for each row.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::lists::and_list;
use kvorum_playground::formats::csv_table::CsvStyle;

use super::layout::{GradeColumn, SheetStudent};
use super::matching::{RowFinder, RowMatch};
use super::numbers::{is_number, parse_points};
use super::rows::row_list;
use super::scaling::Scale;
use super::{FillOptions, GradeSheet, NO_VALUE, Platform};
use crate::gradebook::Gradebook;
use crate::student::Student;
use crate::submissions::score::Points;

/// The checkbox on Moodle's upload form, as it's labeled in English.
const MOODLE_OVERWRITE_OPTION: &str = "Allow updating records that have been modified more recently \
    in Moodle than in the spreadsheet";

/// What happens to the grade in one row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome<'a> {
    Entered,
    Replaced {
        old: &'a str,
    },
    AlreadyRight,
    /// The teacher may have given this other grade by hand, such as half credit for late work.
    Kept {
        old: &'a str,
    },
    /// Text such as Canvas's "EX" for an excused student is the teacher's own decision.
    KeptText(&'a str),
    Locked,
    AwaitsMarkers,
    AboveMaximum,
}

/// The changes to one column of a sheet. The points come from the [`Gradebook`], so this only
/// decides which rows receive them.
pub(super) struct NewGrades<'a> {
    sheet: &'a GradeSheet,
    column: &'a GradeColumn,
    scale: Option<Scale>,
    options: FillOptions,
    style: CsvStyle,

    /// The new text for each grade that the upload will change, keyed by its row's index.
    pub(super) new_cells: BTreeMap<usize, String>,
    /// The indexes of the rows that had the right grade already.
    already_right: BTreeSet<usize>,
    /// The indexes of the rows whose different grade stays.
    kept: BTreeSet<usize>,
    /// The number of grades that depend on [`FillOptions::replaces_grades`].
    pub(super) differing_count: usize,
    /// The students whose grades depend on [`FillOptions::replaces_zeros`] instead.
    automatic_zeros: Vec<&'a SheetStudent>,
    /// The numbers of the rows with a new grade of 0 that Moodle may skip.
    zero_rows: Vec<usize>,
    pub(super) warnings: Vec<String>,
}

impl<'a> NewGrades<'a> {
    /// Finds each submitter's rows and enters their points, collecting warnings along the way.
    pub(super) fn new(
        sheet: &'a GradeSheet,
        column: &'a GradeColumn,
        gradebook: &Gradebook,
        scale: Option<Scale>,
        options: FillOptions,
    ) -> Self {
        let mut grades = Self {
            sheet,
            column,
            scale,
            options,
            style: CsvStyle { decimal_comma: sheet.uses_decimal_comma(), delimiter: None },
            new_cells: BTreeMap::new(),
            already_right: BTreeSet::new(),
            kept: BTreeSet::new(),
            differing_count: 0,
            automatic_zeros: Vec::new(),
            zero_rows: Vec::new(),
            warnings: sheet.layout.warnings.clone(),
        };

        let finder = RowFinder::new(&sheet.layout);
        let submitters = gradebook.students.iter().filter(|submitter| submitter.has_submitted);
        let matches: Vec<_> =
            submitters.map(|submitter| (submitter, finder.find(submitter))).collect();
        let contested_rows = grades.report_contested_rows(&matches);

        for (submitter, found) in &matches {
            let grade = grades.style.format_number(grades.grade_of(submitter));
            grades.warnings.extend(match_warning(submitter, found, &grade));

            let mut students = found.students().to_vec();
            students.retain(|student| !contested_rows.contains(&student.row_number));
            if !students.is_empty() {
                grades.enter(submitter, &students);
            }
        }

        grades.report_unchanged_rows();
        grades.report_omitted_values();
        if sheet.platform() == Platform::Moodle {
            grades.report_zeros();
            grades.report_regrades();
        }
        grades
    }

    /// Counts the grades that the platform is going to add or change.
    pub(super) fn entered_count(&self) -> usize {
        self.new_cells.len() - self.zero_rows.len()
    }

    pub(super) fn zero_question(&self) -> Option<String> {
        if self.automatic_zeros.is_empty() {
            return None;
        }

        let students = and_list(self.automatic_zeros.iter().copied().map(describe_student));
        Some(format!(
            "The sheet has a 0 for {students}. Canvas can give a 0 automatically when work is \
             missing, and it stays even if the work comes in later."
        ))
    }

    pub(super) fn summary(&self) -> String {
        let grades = counted(self.entered_count() as u64, "grade", "grades");
        let scaling = self.scale.map(|Scale { total, maximum }| {
            self.style.format_number(format!(", scaled from a total of {total} to {maximum}"))
        });
        format!("Entered {grades} under “{}”{}.", self.column.header, scaling.unwrap_or_default())
    }

    fn grade_of(&self, submitter: &Student) -> Points {
        self.scale.map_or(submitter.points, |scale| scale.apply(submitter.exact_points))
    }

    /// Whether the row ends up with the grade that Kvorum calculated.
    fn is_graded(&self, student: &SheetStudent) -> bool {
        self.new_cells.contains_key(&student.row) || self.already_right.contains(&student.row)
    }

    /// Returns the grade that's already in the student's row, or an empty string if there is none.
    fn old_grade(&self, student: &SheetStudent) -> &'a str {
        match self.sheet.rows[student.row].cell(self.column.index) {
            NO_VALUE => "",
            grade => grade,
        }
    }

    /// Reports the rows that more than one submitter matches, and returns their numbers.
    fn report_contested_rows(&mut self, matches: &[(&Student, RowMatch)]) -> BTreeSet<usize> {
        let mut submitters_by_row: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for (submitter, found) in matches {
            for student in found.students() {
                submitters_by_row
                    .entry(student.row_number)
                    .or_default()
                    .push(submitter_label(submitter));
            }
        }
        submitters_by_row.retain(|_, submitters| submitters.len() > 1);

        // Rows that are contested by the same submitters share one warning.
        let mut rows_by_submitters: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (row, submitters) in &submitters_by_row {
            rows_by_submitters.entry(and_list(submitters)).or_default().push(*row);
        }
        for (submitters, rows) in rows_by_submitters {
            let rows = row_list(rows);
            self.warnings.push(format!("{submitters} each match {rows}, so no grade was entered."));
        }
        submitters_by_row.into_keys().collect()
    }

    /// Enters the grade of one student or group in each of their rows that can take it, and warns
    /// about anything unusual.
    fn enter(&mut self, submitter: &Student, students: &[&'a SheetStudent]) {
        let subject = format!("{} in {}", submitter_label(submitter), describe_rows(students));
        if !submitter.has_graded_work {
            let warning =
                format!("Nothing from {subject} could be graded, so no grade was entered.");
            self.warnings.push(warning);
            return;
        }

        let points = self.grade_of(submitter);
        let grade = self.style.format_number(points);
        let mut by_outcome: BTreeMap<Outcome, Vec<&SheetStudent>> = BTreeMap::new();
        for &student in students {
            let outcome = self.enter_in_row(submitter, student, points);
            by_outcome.entry(outcome).or_default().push(student);
        }

        // Group members with the same outcome share one warning.
        for (outcome, students) in by_outcome {
            self.warnings.extend(outcome.warning(
                &submitter_label(submitter),
                &grade,
                &describe_rows(&students),
            ));
        }

        if !submitter.flagged.is_empty() && students.iter().any(|student| self.is_graded(student)) {
            let warning = format!("The grade for {subject} doesn't include a flagged submission.");
            self.warnings.push(warning);
        }
        if submitter.is_late {
            self.warnings.push(format!(
                "{subject} submitted late. Kvorum doesn't lower the grade for that, but {} may \
                 apply your late policy.",
                self.sheet.platform()
            ));
        }
    }

    fn enter_in_row(
        &mut self,
        submitter: &Student,
        student: &'a SheetStudent,
        points: Points,
    ) -> Outcome<'a> {
        let is_automatic_zero = self.may_be_automatic_zero(submitter, student);
        let replaces = if is_automatic_zero {
            self.options.replaces_zeros == Some(true)
        } else {
            self.options.replaces_grades
        };

        let outcome = self.outcome(student, points, replaces);
        match outcome {
            Outcome::Entered | Outcome::Replaced { .. } => self.set_grade(student, points),
            Outcome::Kept { .. } => {
                self.kept.insert(student.row);
            }
            Outcome::AlreadyRight => {
                self.already_right.insert(student.row);
            }
            Outcome::KeptText(_)
            | Outcome::Locked
            | Outcome::AwaitsMarkers
            | Outcome::AboveMaximum => {}
        }

        let differs = matches!(outcome, Outcome::Replaced { .. } | Outcome::Kept { .. });
        if differs && is_automatic_zero {
            self.automatic_zeros.push(student);
        } else if differs {
            self.differing_count += 1;
        }
        outcome
    }

    /// Whether the row's grade may come from Canvas's policy for missing work. A file from Canvas
    /// shows whether the work was late, whereas work that arrived in another way may have been.
    fn may_be_automatic_zero(&self, submitter: &Student, student: &SheetStudent) -> bool {
        self.sheet.platform() == Platform::Canvas
            && (submitter.is_late || submitter.accounts.is_empty())
            && parse_points(self.old_grade(student)) == Some(Points::ZERO)
    }

    fn set_grade(&mut self, student: &SheetStudent, points: Points) {
        self.new_cells.insert(student.row, self.style.format_number(points));

        // Recent versions of Moodle's importer take 0 for an empty cell. The row stays in the file
        // for the older ones.
        if points == Points::ZERO && self.sheet.platform() == Platform::Moodle {
            self.zero_rows.push(student.row_number);
        }
    }

    /// Decides whether `points` can be entered in the student's row.
    fn outcome(&self, student: &SheetStudent, points: Points, replaces: bool) -> Outcome<'a> {
        let old = self.old_grade(student);
        if !old.is_empty() && !is_number(old) {
            return Outcome::KeptText(old);
        }
        if parse_points(old) == Some(points) {
            return Outcome::AlreadyRight;
        }
        if student.is_locked {
            return Outcome::Locked;
        }
        if student.awaits_markers {
            return Outcome::AwaitsMarkers;
        }

        // Canvas allows extra credit, but Moodle silently skips the row.
        let is_too_high =
            parse_points(&self.column.maximum).is_some_and(|maximum| points > maximum);
        if is_too_high && self.sheet.platform() == Platform::Moodle {
            return Outcome::AboveMaximum;
        }

        if old.is_empty() {
            Outcome::Entered
        } else if replaces {
            Outcome::Replaced { old }
        } else {
            Outcome::Kept { old }
        }
    }

    /// Tells the teacher how many students already had a grade, and how many got none.
    fn report_unchanged_rows(&mut self) {
        if !self.already_right.is_empty() {
            let students = counted(self.already_right.len() as u64, "student", "students");
            self.warnings.push(format!("The sheet already had the right grade for {students}."));
        }

        if !self.kept.is_empty() {
            let grades = counted(self.kept.len() as u64, "grade", "grades");
            self.warnings.push(format!("Kept {grades} that the sheet already had."));
        }

        let without_our_grade =
            self.sheet.layout.students.iter().filter(|row| !self.is_graded(row)).count();
        let ungraded = without_our_grade - self.kept.len();
        if ungraded > 0 {
            let students = counted(ungraded as u64, "student", "students");
            self.warnings.push(format!("No grade was entered for {students} in the sheet."));
        }
    }

    /// Warns about values in the rows that the platform won't receive, because the teacher may have
    /// typed them in after exporting the sheet.
    fn report_omitted_values(&mut self) {
        let mut omitted: Vec<_> = self.sheet.layout.students.iter().collect();
        omitted.retain(|student| {
            !self.new_cells.contains_key(&student.row) && !self.old_grade(student).is_empty()
        });
        if omitted.is_empty() {
            return;
        }

        self.warnings.push(format!(
            "The new file leaves out what your sheet has in {}. If you typed that in yourself, \
             enter it in {}.",
            describe_rows(&omitted),
            self.sheet.platform()
        ));
    }

    fn report_zeros(&mut self) {
        if self.zero_rows.is_empty() {
            return;
        }

        // The teacher has to visit every one of them, so this list isn't shortened.
        self.zero_rows.sort_unstable();
        let students = self.sheet.layout.students.iter();
        let zeros = students.filter(|row| self.zero_rows.binary_search(&row.row_number).is_ok());
        let zeros: Vec<String> = zeros.map(describe_student).collect();

        self.warnings.push(format!(
            "Recent versions of Moodle skip a grade of 0, so enter it by hand for {}.",
            and_list(zeros)
        ));
    }

    /// Warns about new grades for students whom Moodle has already graded. Moodle skips a row if
    /// its own grade is newer than the row's date. It can't parse dates in most languages, and then
    /// even a fresh worksheet counts as outdated.
    fn report_regrades(&mut self) {
        let mut regraded: Vec<_> = self.sheet.layout.students.iter().collect();
        regraded.retain(|student| {
            let was_graded = student.was_graded || !self.old_grade(student).is_empty();
            was_graded && self.new_cells.contains_key(&student.row)
        });
        if regraded.is_empty() {
            return;
        }

        self.warnings.push(format!(
            "Moodle may skip the new grade in {} because it already has a grade or feedback there. \
             Download a fresh worksheet to fill in, and select “{MOODLE_OVERWRITE_OPTION}” when \
             you upload it.",
            describe_rows(&regraded)
        ));
    }
}

impl Outcome<'_> {
    fn warning(self, submitter: &str, grade: &str, rows: &str) -> Option<String> {
        let earned = format!("{submitter} earned {grade}");
        Some(match self {
            Self::Entered | Self::AlreadyRight => return None,
            Self::Replaced { old } => {
                format!("The grade for {submitter} in {rows} was changed from {old} to {grade}.")
            }
            Self::Kept { old } => format!("{earned}, but keeps the grade of {old} in {rows}."),
            Self::KeptText(text) => {
                format!("{earned}, but the sheet has “{text}” in {rows}, so it wasn't entered.")
            }
            Self::Locked => format!(
                "{earned}, but Moodle has locked the grade in {rows}, so it wasn't entered."
            ),
            Self::AwaitsMarkers => format!(
                "{earned}, but Moodle accepts no grade in {rows} until all the markers have given \
                 their marks, so it wasn't entered."
            ),
            Self::AboveMaximum => {
                format!("{earned}, which is above the maximum, so nothing was entered in {rows}.")
            }
        })
    }
}

/// Explains an uncertain or failed search for the submitter's row. A clear match needs no warning.
fn match_warning(submitter: &Student, found: &RowMatch, grade: &str) -> Option<String> {
    let label = submitter_label(submitter);
    let not_entered = format!("so their grade of {grade} wasn't entered");
    let describe =
        |student: &SheetStudent| format!("“{}” in row {}", student.name, student.row_number);

    Some(match found {
        RowMatch::Found(_) => return None,
        RowMatch::NameOnly(student) => {
            format!("{label} was matched to row {} by name only.", student.row_number)
        }
        RowMatch::IdOnly(student) => format!(
            "{label} was matched to {} by ID, although the names differ. That's normal for a \
             group's work.",
            describe(student)
        ),
        RowMatch::OtherStudent(student) => format!(
            "{label} has the same ID as {} but a different name, {not_entered}.",
            describe(student)
        ),
        RowMatch::Ambiguous(students) => {
            format!("{label} could belong in {}, {not_entered}.", describe_rows(students))
        }
        RowMatch::Missing => format!("{label} isn't in the sheet, {not_entered}."),
    })
}

fn describe_student(student: &SheetStudent) -> String {
    match &*student.name {
        "" => format!("participant {} in row {}", student.id, student.row_number),
        name => format!("{name} in row {}", student.row_number),
    }
}

fn describe_rows(students: &[&SheetStudent]) -> String {
    row_list(students.iter().map(|student| student.row_number))
}

/// Names a submitter in a warning, adding any email address or ID to tell namesakes apart.
fn submitter_label(submitter: &Student) -> String {
    let identity = &submitter.identity;
    if identity.is_unique() {
        format!("{} ({})", identity.name, identity.contact())
    } else {
        identity.name.clone()
    }
}
