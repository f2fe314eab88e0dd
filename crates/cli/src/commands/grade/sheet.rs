//! `kvorum grade --sheet`: fills in a grade sheet from Canvas or Moodle.

use std::path::Path;

use anyhow::{Error, Result, anyhow, bail, ensure};
use clap::Args;
use kvorum_grading::{FillOptions, GradeSheet, Gradebook, Scaling, ScalingQuestion, SheetError};
use kvorum_script::text::InvalidText;

use super::table::printable;
use super::warn;
use crate::files;

#[derive(Args, Debug)]
pub(super) struct SheetArgs {
    /// Put the grades in this column of the sheet
    ///
    /// By default, Kvorum uses Moodle's grade column, or the Canvas assignment that has the same
    /// title as yours.
    #[arg(long, value_name = "HEADER", requires = "sheet")]
    column: Option<String>,
    /// Scale the points to the column's maximum
    ///
    /// This is the default if you don't use `--points`.
    #[arg(long, requires = "sheet")]
    scale: bool,
    /// Enter the points as they are, whatever the column's maximum is
    #[arg(long, requires = "sheet", conflicts_with = "scale")]
    no_scale: bool,
    /// Replace the grades that are already in the sheet
    #[arg(long, requires = "sheet")]
    replace_grades: bool,
    /// Replace only the zeros that Canvas may have given automatically to late work
    #[arg(long, requires = "sheet")]
    replace_zeros: bool,
    /// Keep the zeros that Canvas may have given automatically to late work
    #[arg(long, requires = "sheet", conflicts_with = "replace_zeros")]
    keep_zeros: bool,
}

impl SheetArgs {
    fn options(&self) -> FillOptions {
        let scaling = match (self.scale, self.no_scale) {
            (true, _) => Some(Scaling::ToMaximum),
            (_, true) => Some(Scaling::Unscaled),
            _ => None,
        };
        let replaces_zeros = if self.keep_zeros {
            Some(false)
        } else {
            (self.replace_zeros || self.replace_grades).then_some(true)
        };
        FillOptions { scaling, replaces_grades: self.replace_grades, replaces_zeros }
    }
}

/// A sheet and the column that will receive the grades.
pub(super) struct TargetSheet {
    sheet: GradeSheet,
    column: String,
    options: FillOptions,
}

impl TargetSheet {
    pub(super) fn open(file: &Path, args: &SheetArgs, assignment_title: &str) -> Result<Self> {
        let sheet = files::parse(file, GradeSheet::parse).map_err(|error| {
            match error.downcast_ref::<InvalidText>() {
                Some(invalid) => anyhow!("{}: {}", file.display(), invalid.for_spreadsheet()),
                None => error,
            }
        })?;
        let column = args.column.as_deref().or_else(|| sheet.default_column(assignment_title));
        let Some(column) = column else {
            let advice = column_advice(&sheet);
            bail!("It isn't clear which column is for this assignment. {advice}");
        };

        Ok(Self { column: column.to_string(), sheet, options: args.options() })
    }

    /// Checks the column and the points, which doesn't require any grades in `gradebook`.
    pub(super) fn check(&self, gradebook: &Gradebook) -> Result<()> {
        let filled = self.sheet.fill(gradebook, &self.column, self.options);
        filled.map(drop).map_err(|error| self.with_advice(&error))
    }

    /// Returns the text of the completed sheet, and reports on it to standard error.
    pub(super) fn fill(&self, gradebook: &Gradebook) -> Result<String> {
        let filled = self
            .sheet
            .fill(gradebook, &self.column, self.options)
            .map_err(|error| self.with_advice(&error))?;

        if let Some(question) = &filled.zero_question
            && self.options.replaces_zeros.is_none()
        {
            bail!(
                "{} Add --replace-zeros to enter what they earned, or --keep-zeros.",
                printable(question)
            );
        }

        for warning in &filled.warnings {
            warn(warning);
        }
        if filled.differing_grades > 0 && !self.options.replaces_grades {
            warn("To replace the grades that are already in the sheet, add --replace-grades.");
        }

        ensure!(filled.changed_grades > 0, "No grades were entered, so there's nothing to upload.");
        warn(&filled.summary);
        Ok(filled.text)
    }

    fn with_advice(&self, error: &SheetError) -> Error {
        let advice = match error {
            SheetError::UnclearScaling(question) => scaling_advice(*question).to_string(),
            SheetError::UnknownColumn(_) | SheetError::AmbiguousColumn(_) => {
                column_advice(&self.sheet)
            }
            _ => return anyhow!("{error}"),
        };
        anyhow!("{error} {advice}")
    }
}

fn scaling_advice(question: ScalingQuestion) -> &'static str {
    match question {
        ScalingQuestion::NoMaximum | ScalingQuestion::NoPoints => {
            "To enter the points as they are, add --no-scale."
        }
        ScalingQuestion::OtherTotal { .. } => {
            "Change --points, add --scale to scale them, or add --no-scale to enter them as they are."
        }
    }
}

fn column_advice(sheet: &GradeSheet) -> String {
    format!("Choose one of these with --column:\n  {}", sheet.grade_column_headers().join("\n  "))
}
