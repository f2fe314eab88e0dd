//! The report as JUnit XML: one suite for the target, and one test case for each property.

use anyhow::Result;
use kvorum_sim::check::CheckResult;
use quick_xml::escape::escape;

use super::TestArgs;
use super::report::TestReport;
use super::text::{self, printable};
use crate::files::output::OutputOption;

/// The name of the case that reports the result of the whole test.
const WHOLE_TEST: &str = "test";

struct Case<'a> {
    name: &'a str,
    /// `None` if the case has passed.
    problem: Option<Problem>,
}

struct Problem {
    /// The name of the element: `failure`, `error` or `skipped`.
    kind: &'static str,
    message: String,
    details: String,
}

impl Problem {
    fn new(kind: &'static str, message: &str, details: &str) -> Self {
        Self { kind, message: message.to_owned(), details: details.to_owned() }
    }
}

/// Writes a case for each property. An extra case is added if a wrong step fails the test or the
/// result is inconclusive.
pub(super) fn write_report(args: &TestArgs, report: &TestReport) -> Result<()> {
    let full_text = text::plain(report);

    let mut cases = Vec::new();
    for (name, check_result) in &report.check_results {
        let problem = match check_result {
            CheckResult::Holds { .. } => None,
            CheckResult::Broken { how, .. } => Some(Problem::new("failure", how, &full_text)),
            CheckResult::NotChecked(missing) => {
                Some(Problem::new("skipped", &missing.reason, missing.advice))
            }
        };
        cases.push(Case { name, problem });
    }

    if report.has_fatal_step()
        && let Some(step) = report.warning()
    {
        let problem = Problem::new("failure", &step.to_headline(), &full_text);
        cases.push(Case { name: "strict", problem: Some(problem) });
    }
    if let Some(missing) = &report.inconclusive {
        let message = format!("inconclusive: {}", missing.reason);
        let problem = Problem::new("error", &message, &full_text);
        cases.push(Case { name: WHOLE_TEST, problem: Some(problem) });
    }
    write(args, &cases, &full_text)
}

/// Writes a single case for a test that couldn't run.
pub(super) fn write_error(args: &TestArgs, why: &str) -> Result<()> {
    let first_line = why.lines().next().unwrap_or_default();
    let problem = Some(Problem::new("error", first_line, why));
    write(args, &[Case { name: WHOLE_TEST, problem }], why)
}

/// Writes the file for `--junit`, if the user asked for one. `output` goes in `<system-out>`.
fn write(args: &TestArgs, cases: &[Case<'_>], output: &str) -> Result<()> {
    let Some(file) = &args.junit else { return Ok(()) };
    let xml = |text: &str| escape(printable(text)).into_owned();

    let count = |kind| {
        cases.iter().flat_map(|case| &case.problem).filter(|problem| problem.kind == kind).count()
    };
    let [failures, errors, skipped] = ["failure", "error", "skipped"].map(count);
    let tests = cases.len();
    let suite = xml(&args.target_name());

    let mut lines = vec![
        r#"<?xml version="1.0" encoding="UTF-8"?>"#.to_owned(),
        "<testsuites>".to_owned(),
        format!(
            r#"  <testsuite name="{suite}" tests="{tests}" failures="{failures}" errors="{errors}" skipped="{skipped}">"#
        ),
    ];
    for Case { name, problem } in cases {
        let inner = problem.iter().map(|Problem { kind, message, details }| {
            format!(r#"<{kind} message="{}">{}</{kind}>"#, xml(message), xml(details))
        });
        let inner: String = inner.collect();
        let name = xml(name);
        lines
            .push(format!(r#"    <testcase classname="{suite}" name="{name}">{inner}</testcase>"#));
    }
    lines.push(format!("    <system-out>{}</system-out>", xml(output)));
    lines.push("  </testsuite>\n</testsuites>\n".to_owned());

    OutputOption::Junit.write(file, [lines.join("\n")])
}
