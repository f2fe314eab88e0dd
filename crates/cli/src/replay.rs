//! `kvorum replay`: plays a run that the page shared or saved, or judges a trace.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_course::{ANSWER_MARK, Answer};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::Time;
use kvorum_diagnosis::{Explanation, explain_stall};
use kvorum_playground::history::operation_history::Bar;
use kvorum_playground::view::{
    Contradiction, ContraryFact, NodeView, Part, RaftDeviation, Status, Verdict,
};
use kvorum_playground::{
    Archive, BadLink, Bookmark, Chain, Input, Playground, RUN_MARK, SavedRun, ViewSource,
};
use kvorum_script::{Failure, Question, Runner, parse_script};
use kvorum_sim::check::{Judgments, Property, WrongStep};
use kvorum_trace::Observation;
use kvorum_trace::import::is_trace;
use kvorum_trace::simulated::embedded_trace;
use serde_json::{Value, json};

use super::output::{note, print, say};
use super::wrong_step::{ExplainedStep, lines_in_words, with_explanation};
use super::{CommandResult, files, judgments, leader_changes, other_program, saved_modules};

/// A run or a trace, played up to the requested instant.
pub(super) enum OpenedRun {
    Run(Box<Playground>),
    Trace(Box<Observation>),
}

/// Plays the run or the trace, and prints the result. The exit status reflects the judges'
/// verdicts.
pub(super) fn replay(run: &str, program: Option<&str>, end: bool, json: bool) -> CommandResult {
    let (words, object, is_sound) = match other_program::apply(open(run, end)?, program)? {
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
    Ok(judgments::exit_status(!is_sound, false))
}

const IS_ANSWER: &str = "this is a homework submission, so use `kvorum grade` to check it";

/// Opens a link or a file, and plays it up to the instant that it names, or to its end.
pub(super) fn open(run: &str, end: bool) -> Result<OpenedRun, String> {
    let of_run = |saved: SavedRun| {
        saved_modules::load(&saved.archive)?;
        play(saved, end).map(|playground| OpenedRun::Run(Box::new(playground)))
    };
    let of_trace =
        |trace: Observation| OpenedRun::Trace(Box::new(if end { trace.at_end() } else { trace }));
    if run.contains(ANSWER_MARK) {
        return Err(IS_ANSWER.to_string());
    }
    if run.contains(RUN_MARK) {
        return of_run(Archive::from(Bookmark::parse(run).map_err(|bad| bad.to_string())?).into());
    }
    if Observation::has_link(run) {
        return Observation::of_link(run).map(of_trace);
    }
    let failed = |why: &dyn fmt::Display| format!("{run}: {why}");
    let text = files::read(run.as_ref()).map_err(|why| failed(&why))?;
    if SavedRun::has_base(&text) {
        return of_run(SavedRun::parse(&text).map_err(|why| failed(&why))?);
    }
    if is_trace(&text) {
        let trace = Observation::of_file(&text).map_err(|why| failed(&why))?;
        return Ok(of_trace(trace.at_end()));
    }
    if Observation::has_link(&text) && !Archive::is_meant(&text) && parse_script(&text).is_err() {
        return Observation::of_link(&text).map(of_trace).map_err(|why| failed(&why));
    }
    let archive = read(run, &text)?;
    if let Err(why) = saved_modules::load(&archive) {
        let trace = embedded_trace(&text).ok_or_else(|| failed(&why))?;
        note!("{}. Opening the run as a trace instead.", failed(&why));
        let trace = Observation::of_file(&trace).map_err(|why| failed(&why))?;
        return Ok(of_trace(trace.at_end()));
    }
    of_run(archive.into())
}

/// Reads the text of a file with a link, a saved run or a script.
fn read(run: &str, text: &str) -> Result<Archive, String> {
    let failed = |why: &dyn fmt::Display| format!("{run}: {why}");
    if text.trim().is_empty() {
        return Err(failed(&"this file is empty"));
    }
    if Archive::is_meant(text) {
        return Archive::parse(text).map_err(|why| failed(&why));
    }
    match Bookmark::parse(text) {
        Ok(bookmark) => return Ok(bookmark.into()),
        Err(BadLink::NoLink) if Answer::parse(text).is_ok() => return Err(failed(&IS_ANSWER)),
        Err(BadLink::NoLink) => {}
        Err(why) => return Err(failed(&why)),
    }
    let mut runner = Runner::default();
    match runner.run_script(text) {
        Ok(()) => {}
        Err(Failure::Mistake(why)) => {
            let why = format!("this is not a link, a saved run, or a valid script: {why}");
            return Err(failed(&why));
        }
        Err(why) => note!("{run}: {why}"),
    }
    Ok(Bookmark::of(&runner).into())
}

/// Plays a run up to its saved position, or to its end. If the replay diverges from the recording,
/// the actions are performed at their recorded times.
fn play(run: SavedRun, end: bool) -> Result<Playground, String> {
    let mut playground = Playground::new(1, 0);
    playground.open_at_once(run).map_err(|problem| problem.to_string())?;
    if end {
        playground.apply_and_finish(Input::SeekEnd).map_err(|problem| problem.to_string())?;
    }
    Ok(playground)
}

/// The contradictions of a run that breaks this property at its saved position.
pub(super) fn explain(archive: Archive, property: Property) -> Result<Vec<Contradiction>, String> {
    let mut playground = play(archive.into(), false)?;
    let question = Input::Why(Question::Broken(property.name()));
    playground.apply_and_finish(question).map_err(|problem| problem.to_string())?;
    Ok(playground.contradictions())
}

fn is_sound(source: &dyn ViewSource) -> bool {
    source.verdicts().iter().all(|verdict| verdict.broken.is_none())
}

/// The instant, the nodes and the verdicts of a run or a trace, as JSON.
fn state(source: &dyn ViewSource) -> Value {
    let view = source.view();
    let node = |node: &NodeView| {
        json!({
            "node": node.id.to_string(),
            "status": node.status.to_string(),
            "role": node.role.map(|role| role.to_string()),
            "term": node.term,
            "log": node.log_len,
            "commit_index": node.commit_index,
            "store": node.store.iter().cloned().collect::<BTreeMap<_, _>>(),
        })
    };
    let verdict = |verdict: &Verdict| match &verdict.broken {
        None => (verdict.property.to_string(), json!("holds")),
        Some((at, how)) => {
            (verdict.property.to_string(), json!({ "broken_at_us": at.as_micros(), "how": how }))
        }
    };
    json!({
        "at_us": source.now().as_micros(),
        "events": view.clock.events,
        "leader": view.summary.leader.map(|leader| leader.to_string()),
        "nodes": view.nodes.iter().map(node).collect::<Vec<_>>(),
        "verdicts": source.verdicts().iter().map(verdict).collect::<serde_json::Map<_, _>>(),
        "judgments": judgments::to_json(&source.judgments()),
    })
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

/// A warning if the replay diverges from the recording.
pub(super) fn difference(playground: &Playground) -> Option<String> {
    let event = grouped(playground.differs_from()?);
    Some(format!(
        "this version of Kvorum replays the run differently starting at event {event}, so each \
         action is performed at its recorded time"
    ))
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
    text += &judgments::to_text(&playground.judgments());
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

/// `at 1.500000 s, after 12 events`.
fn instant(source: &dyn ViewSource) -> String {
    let events = counted(source.view().clock.events, "event", "events");
    format!("at {}, after {events}", seconds(source.now()))
}

/// `1.500000 s`.
fn seconds(at: Time) -> String {
    format!("{}.{:06} s", at.as_micros() / 1_000_000, at.as_micros() % 1_000_000)
}

/// The state of a node, with its store if that is known.
fn node_line(node: &NodeView, with_store: bool) -> String {
    let state = match (node.status, node.role) {
        (Status::Running, Some(role)) => role.to_string().to_lowercase(),
        (status, _) => status.to_string(),
    };
    let store: Vec<String> =
        node.store.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    let (id, term, log, commit) = (node.id, node.term, node.log_len, node.commit_index);
    let store = if store.is_empty() { "empty".to_string() } else { store.join(", ") };
    let log = counted(log, "entry", "entries");
    let parts = [
        (Part::Term, format!(", term {term}")),
        (Part::Log, format!(", {log}")),
        (Part::Commit, format!(", {commit} committed")),
        (Part::Store, if with_store { format!("; {store}") } else { String::new() }),
    ];
    let parts: String =
        parts.into_iter().filter_map(|(part, words)| node.has(part).then_some(words)).collect();
    format!("{id}: {state}{parts}\n")
}

/// The result of a trace, as of the instant that it shows: the states of the nodes, the verdicts,
/// and the facts that contradict each other.
pub(super) struct Report {
    trace: Observation,
    contradictions: Vec<Contradiction>,
    without_order: Vec<Bar>,
}

impl Report {
    pub(super) fn new(trace: Observation) -> Self {
        let (contradictions, without_order) =
            (trace.contradictions(), trace.operations_without_order());
        Self { trace, contradictions, without_order }
    }

    /// Whether no property is broken.
    pub(super) fn is_sound(&self) -> bool {
        is_sound(&self.trace)
    }

    pub(super) fn judgments(&self) -> Judgments {
        self.trace.judgments()
    }

    pub(super) fn contradictions(&self) -> &[Contradiction] {
        &self.contradictions
    }

    /// The report as JSON.
    pub(super) fn to_json(&self) -> Value {
        let fact = |ContraryFact { title, made_by }: &ContraryFact| {
            let (at, node) = (made_by.at.as_micros(), made_by.node.map(|node| node.to_string()));
            json!({
                "at_us": at,
                "event": made_by.events,
                "node": node,
                "fact": title,
                "seen": made_by.text,
            })
        };
        let operation = |bar: &Bar| {
            json!({
                "client": bar.client.to_string(),
                "operation": bar.operation,
                "began_us": bar.began.as_micros(),
                "ended_us": bar.ended.map(Time::as_micros),
                "answer": bar.answer,
            })
        };
        let mut object = state(&self.trace);
        object["engine"] = json!(self.trace.engine());
        for (place, node) in self.trace.view().nodes.iter().enumerate() {
            if !has_store(node) {
                object["nodes"][place]["store"] = Value::Null;
            }
        }
        for verdict in self.trace.verdicts().iter().filter(|verdict| verdict.broken.is_some()) {
            object["verdicts"][verdict.property]["facts"] = self.facts(verdict).map(fact).collect();
        }
        leader_changes::add_json(&self.trace, &mut object);
        object["notes"] = json!(self.trace.notes());
        object["without_order"] = self.without_order.iter().map(operation).collect();
        object
    }

    /// The facts that contradict a property, if it is broken by now.
    fn facts(&self, verdict: &Verdict) -> impl Iterator<Item = &ContraryFact> {
        let mut all = self.contradictions.iter().filter(|_| verdict.broken.is_some());
        all.find(|contradiction| contradiction.property == verdict.property)
            .into_iter()
            .flat_map(|contradiction| &contradiction.facts)
    }
}

/// The alternate form, `{:#}`, leaves out the stores.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.trace.notes().iter().try_for_each(|note| writeln!(f, "{note}"))?;
        f.write_str(&leader_changes::to_text(&self.trace))?;
        writeln!(f, "trace of {}, {}", self.trace.engine(), instant(&self.trace))?;
        for node in &self.trace.view().nodes {
            f.write_str(&node_line(node, has_store(node) && !f.alternate()))?;
        }
        let verdicts = self.trace.verdicts();
        let fact = |ContraryFact { title, made_by }: &ContraryFact| {
            format!("  {}  {title}. {}\n", seconds(made_by.at), made_by.text)
        };
        let facts = |property: &str| {
            let verdict = verdicts.iter().filter(|verdict| verdict.property == property);
            verdict.flat_map(|verdict| self.facts(verdict)).map(fact).collect()
        };
        f.write_str(&judgments::with_details(&self.trace.judgments(), facts))?;
        if !self.without_order.is_empty() {
            writeln!(
                f,
                "Given the earlier operations, there is no way to order the following ones that \
                 explains their responses:"
            )?;
        }
        for Bar { client, operation, began, ended, answer, .. } in &self.without_order {
            let until = ended.map_or("onward".to_string(), |at| format!("to {}", seconds(at)));
            let answer = answer.as_deref().unwrap_or("no response yet");
            writeln!(f, "  from {} {until}  {client}: `{operation}`: {answer}", seconds(*began))?;
        }
        Ok(())
    }
}

/// Whether the store of an observed node was seen.
fn has_store(node: &NodeView) -> bool {
    node.digest.is_some() || node.store_len > 0
}
