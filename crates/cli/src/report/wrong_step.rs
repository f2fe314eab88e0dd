//! The first wrong step of a program, as text and as JSON.

use kvorum_diagnosis::{Cause, Explanation, explain};
use kvorum_playground::Program;
use kvorum_script::recording::Recording;
use kvorum_search::ShrunkRun;
use kvorum_sim::check::WrongStep;
use kvorum_sim::program::Source;
use serde_json::{Value, json};

/// A wrong step with the lines that have caused it.
pub(crate) struct ExplainedStep {
    step: WrongStep,
    explanation: Explanation,
    program: Option<Source>,
    /// The size of the cluster.
    nodes: u32,
}

/// A line of a program, as its author finds it.
pub(crate) struct SourceLine {
    /// Only a module has several files.
    pub(crate) file: Option<String>,
    pub(crate) number: u32,
    pub(crate) text: String,
}

impl SourceLine {
    /// `line` counts through all files of the program.
    pub(crate) fn new(program: Option<&Source>, line: u32, text: String) -> Self {
        let listing = program.and_then(Source::listing);
        match listing.as_ref().and_then(|listing| listing.locate(line)) {
            Some((file, number)) => Self { file: Some(file.name.clone()), number, text },
            None => Self { file: None, number: line, text },
        }
    }

    /// `12`, or `raft.go:12`.
    pub(crate) fn place(&self) -> String {
        self.file.iter().fold(self.number.to_string(), |number, file| format!("{file}:{number}"))
    }

    pub(crate) fn to_json(&self) -> Value {
        let mut object = json!({ "line": self.number, "text": self.text });
        if let Some(file) = &self.file {
            object["file"] = json!(file);
        }
        object
    }
}

impl ExplainedStep {
    /// Plays the first `events` of the step's run again, to find the causes.
    pub(crate) fn new(step: &WrongStep, recording: &Recording, events: u64) -> Self {
        let program = Program::of(recording).map(|program| program.source);
        let explanation = explain(recording, events, step);
        let lines = explanation.origin.iter().chain(&step.lines).cloned().collect();
        let nodes = recording.cluster_config.nodes;
        Self { step: WrongStep { lines, ..step.clone() }, explanation, program, nodes }
    }

    pub(crate) fn of_shrunk(small: &ShrunkRun) -> Option<Self> {
        Some(Self::new(small.wrong_step.as_ref()?, &small.recording, small.shown.events))
    }

    /// `raft.go:12: n2 votes for n3 in term 4, but has already voted for n1 (paper 5.2, Figure 2)`.
    pub(crate) fn to_line(&self) -> String {
        let line = self.step.lines.first().zip(self.program.as_ref());
        let place = line.map(|((line, _), program)| format!("{}: ", program.place(*line)));
        format!("{}{}", place.unwrap_or_default(), self.step)
    }

    /// The step in the first line of a report.
    pub(crate) fn to_headline(&self) -> String {
        format!(
            "Raft forbids a step that was taken in a cluster of {} nodes: {}",
            self.nodes, self.step
        )
    }

    pub(crate) fn to_text(&self) -> String {
        to_text(&self.step, &self.explanation, self.program.as_ref())
    }

    pub(crate) fn to_json(&self) -> Value {
        with_explanation(to_json(&self.step, self.program.as_ref()), &self.explanation)
    }
}

/// Adds the fields `causes` and `background` to an object.
pub(crate) fn with_explanation(mut object: Value, explanation: &Explanation) -> Value {
    let cause =
        |cause: &Cause| json!({ "line": cause.line, "text": cause.text, "part": cause.part });
    object["causes"] = explanation.causes.iter().map(cause).collect();
    object["background"] = json!(explanation.background);
    object
}

/// The step as text: a sentence, the offending line of the program, its callers and causes, the
/// event, and the node's memory.
pub(crate) fn to_text(
    step: &WrongStep,
    explanation: &Explanation,
    program: Option<&Source>,
) -> String {
    let mut text = format!("first wrong step, at {}: {step}\n", step.at);
    text += &lines_in_words(explanation.shown_stack(step), explanation, program);
    text += &format!("  it handled {}\n", step.handled);
    for (place, (field, value)) in step.knew.iter().enumerate() {
        let label = if place == 0 { "it knew" } else { "" };
        text += &format!("  {label:10} {field}: {value}\n");
    }
    text
}

/// A line for each place of a call stack and for each cause, and then the background.
pub(crate) fn lines_in_words(
    stack: Vec<&(u32, String)>,
    explanation: &Explanation,
    program: Option<&Source>,
) -> String {
    let stack = stack.into_iter().filter(|(_, code)| !code.is_empty());
    let stack = stack.enumerate().map(|(place, (line, code))| {
        (if place == 0 { "line" } else { "called by" }, line, code.clone())
    });
    let causes = explanation.causes.iter();
    let causes =
        causes.map(|cause| ("because", &cause.line, format!("{}  <- {}", cause.text, cause.part)));
    let located =
        |(label, line, code): (_, &u32, _)| (label, SourceLine::new(program, *line, code));
    let rows: Vec<_> = stack.chain(causes).map(located).collect();
    let width = rows.iter().map(|(_, line)| line.place().len()).max().unwrap_or(0);
    let mut text = String::new();
    for (label, line) in rows {
        text += &format!("  {label:9} {:>width$}:  {}\n", line.place(), line.text);
    }
    text.extend(explanation.background.iter().map(|background| format!("  {background}\n")));
    text
}

pub(crate) fn to_json(step: &WrongStep, program: Option<&Source>) -> Value {
    let line =
        |(line, code): &(u32, String)| SourceLine::new(program, *line, code.clone()).to_json();
    // A process has no lines, since its source is unknown.
    let lines = step.lines.iter().filter(|(_, code)| !code.is_empty());
    let known = |(field, value): &(String, String)| json!({ "field": field, "value": value });
    json!({
        "at_us": step.at.as_micros(),
        "events": step.events,
        "node": step.node.to_string(),
        "what": step.what,
        "handled": step.handled,
        "knew": step.knew.iter().map(known).collect::<Vec<_>>(),
        "section": step.section,
        "lines": lines.map(line).collect::<Vec<_>>(),
    })
}
