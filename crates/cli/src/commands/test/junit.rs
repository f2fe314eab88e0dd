//! The report as JUnit XML: one suite for the target, and one test case for each property.

use anyhow::Result;
use kvorum_sim::check::Judgment;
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

pub(super) fn write_report(args: &TestArgs, report: &TestReport) -> Result<()> {
    let whole = text::plain(report);
    let problem = |kind, message: &str, details: &str| {
        Some(Problem { kind, message: message.to_owned(), details: details.to_owned() })
    };
    let case = |(name, judgment): &(&'static str, Judgment)| Case {
        name,
        problem: match judgment {
            Judgment::Holds { .. } => None,
            Judgment::Broken { how, .. } => problem("failure", how, &whole),
            Judgment::NotJudged(missing) => problem("skipped", &missing.reason, missing.advice),
        },
    };
    let inconclusive = report.inconclusive.iter().map(|missing| Case {
        name: WHOLE_TEST,
        problem: problem("error", &format!("inconclusive: {}", missing.reason), &whole),
    });
    let forbidden = report.warning().filter(|_| report.is_strict).map(|step| Case {
        name: "strict",
        problem: problem("failure", &step.to_headline(), &whole),
    });
    let cases = report.judgments.iter().map(case).chain(forbidden).chain(inconclusive);
    write(args, &cases.collect::<Vec<_>>(), &whole)
}

/// Writes the file for a test that could not be carried out.
pub(super) fn write_error(args: &TestArgs, why: &str) -> Result<()> {
    let message = why.lines().next().unwrap_or_default().to_owned();
    let problem = Some(Problem { kind: "error", message, details: why.to_owned() });
    write(args, &[Case { name: WHOLE_TEST, problem }], why)
}

fn write(args: &TestArgs, cases: &[Case<'_>], output: &str) -> Result<()> {
    let Some(file) = &args.junit else { return Ok(()) };
    let xml = |text: &str| escape(printable(text)).into_owned();
    let count = |kind| {
        cases.iter().flat_map(|case| &case.problem).filter(|problem| problem.kind == kind).count()
    };
    let [failures, errors, skipped] = ["failure", "error", "skipped"].map(count);
    let (suite, tests) = (xml(&args.target_name()), cases.len());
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
        let (name, inner) = (xml(name), inner.collect::<String>());
        lines
            .push(format!(r#"    <testcase classname="{suite}" name="{name}">{inner}</testcase>"#));
    }
    lines.push(format!("    <system-out>{}</system-out>", xml(output)));
    lines.push("  </testsuite>\n</testsuites>\n".to_owned());
    OutputOption::Junit.write(file, [lines.join("\n")])
}
