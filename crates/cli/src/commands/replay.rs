//! `kvorum replay`: plays a run that the page shared or saved, or judges a trace.

use kvorum_diagnosis::{Explanation, explain_stall};
use kvorum_playground::Playground;
use kvorum_playground::view::{RaftDeviation, Verdict};
use kvorum_sim::check::{Property, WrongStep};
use serde_json::{Value, json};

use crate::files::program_override;
use crate::files::saved_run::{OpenedRun, difference, open};
use crate::output::exit::CommandResult;
use crate::output::{print, say};
use crate::report::checks;
use crate::report::run::{Report, instant, is_sound, node_line, state};
use crate::report::wrong_step::{ExplainedStep, lines_in_words, with_explanation};

/// Plays the run or the trace, and prints the result. The exit status reflects the judges'
/// verdicts.
pub(crate) fn replay(run: &str, program: Option<&str>, end: bool, json: bool) -> CommandResult {
    let (words, object, is_sound) = match program_override::apply(open(run, end)?, program)? {
        OpenedRun::Run(playground) => {
            (to_text(&playground), to_json(&playground), is_sound(&*playground))
        }
        OpenedRun::Trace(observation) => {
            let report = Report::new(*observation);
            (report.to_string(), report.to_json(), report.is_sound())
        }
    };
    if json {
        say!("{object}")
    } else {
        print(format_args!("{words}"))
    }
    Ok(checks::exit_status(!is_sound, false))
}

fn to_json(playground: &Playground) -> Value {
    let mut object = state(playground);
    object["digest"] = json!(playground.digest().to_string());
    object["modified"] = json!(playground.view().summary.modified.to_string());
    object["wrong_step"] =
        json!(playground.wrong_step().map(|step| explained(playground, &step).to_json()));
    if let Some(stall) = stall(playground) {
        object["stall"] = with_explanation(json!({}), &stall);
    }
    if let Some(event) = playground.differs_from() {
        object["differs_from_event"] = json!(event);
    }
    object
}

fn to_text(playground: &Playground) -> String {
    let view = playground.view();
    let mut text = format!("{}\ndigest {}\n", instant(playground), playground.digest());
    text.extend(difference(playground).map(|warning| format!("{warning}\n")));
    if playground.is_paper() {
        text += "Raft as in Figure 2 of the paper\n";
    }
    if view.summary.modified != RaftDeviation::No {
        text += &format!("modified: {}\n", view.summary.modified);
    }
    text.extend(view.nodes.iter().map(|node| node_line(node, true)));
    text += &checks::to_text(&playground.judgments());
    if let Some(stall) = stall(playground) {
        text +=
            &format!("possible causes of the stall:\n{}", lines_in_words(Vec::new(), &stall, None));
    }
    let step = playground.wrong_step().or_else(|| playground.forbidden_step());
    text + &step.map(|step| explained(playground, &step).to_text()).unwrap_or_default()
}

/// The causes of a failure of liveness, unless a wrong step explains it.
fn stall(playground: &Playground) -> Option<Explanation> {
    let is_stall = |verdict: &Verdict| {
        verdict.property == Property::Liveness.name() && verdict.broken.is_some()
    };
    if !playground.verdicts().iter().any(is_stall) {
        return None;
    }
    let stall = explain_stall(playground.recording(), playground.view().clock.events);
    (!stall.causes.is_empty()).then_some(stall)
}

fn explained(playground: &Playground, step: &WrongStep) -> ExplainedStep {
    ExplainedStep::new(step, playground.recording(), playground.view().clock.events)
}
