//! `kvorum replay`: plays a run that the page shared or saved.

use std::collections::BTreeMap;
use std::process::ExitCode;

use kvorum::counts::{counted, grouped};
use kvorum::course::{ANSWER_MARK, Answer};
use kvorum::playground::view::{Modified, NodeView, Part, Status, Verdict};
use kvorum::playground::{Archive, BadLink, Bookmark, Input, MARK, Playground, RealTime};
use kvorum::script::{Failure, Runner};
use serde_json::{Value, json};

use super::output::{print, say};
use super::run::bookmark;
use super::{files, wrong_step};

/// Plays the run, prints the result, and exits by the judges' verdicts.
pub(super) fn replay(run: &str, end: bool, json: bool) -> ExitCode {
    let played = read(run).and_then(|archive| play(archive, end));
    let playground = match played {
        Ok(playground) => playground,
        Err(why) => {
            eprintln!("{why}");
            return ExitCode::from(2);
        }
    };
    if json {
        say!("{}", object(&playground));
    } else {
        print(format_args!("{}", words(&playground)));
    }
    let is_sound = playground.verdicts().iter().all(|verdict| verdict.broken.is_none());
    if is_sound { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Reads a link, or a file with a link, a saved run or a script.
pub(super) fn read(run: &str) -> Result<Archive, String> {
    const IS_ANSWER: &str = "this is an answer: grade it with `kvorum grade`";
    if run.contains(ANSWER_MARK) {
        return Err(IS_ANSWER.to_string());
    }
    if run.contains(MARK) {
        return Bookmark::parse(run).map(Archive::from).map_err(|bad| bad.to_string());
    }
    let text = files::read(run.as_ref()).map_err(|why| format!("{run}: {why}"))?;
    let failed = |why: &dyn std::fmt::Display| format!("{run}: {why}");
    if text.trim().is_empty() {
        return Err(failed(&"this file is empty"));
    }
    if Archive::is_meant(&text) {
        return Archive::parse(&text).map_err(|why| failed(&why));
    }
    match Bookmark::parse(&text) {
        Ok(bookmark) => return Ok(bookmark.into()),
        Err(BadLink::NoLink) if Answer::parse(&text).is_ok() => return Err(failed(&IS_ANSWER)),
        Err(BadLink::NoLink) => {}
        Err(why) => return Err(failed(&why)),
    }
    let mut runner = Runner::default();
    match runner.run_script(&text) {
        Ok(()) => {}
        Err(Failure::Mistake(why)) => {
            return Err(failed(&format!(
                "this is not a link, a saved run or a valid script: {why}"
            )));
        }
        Err(why) => eprintln!("{run}: {why}"),
    }
    Ok(bookmark(&runner).into())
}

/// Plays a run up to where it was left, or to its end. One that plays differently now is played by its times.
pub(super) fn play(archive: Archive, end: bool) -> Result<Playground, String> {
    let mut playground = Playground::new(1, 0);
    let inputs = [Input::Open(Box::new(archive))].into_iter().chain(end.then_some(Input::SeekEnd));
    for input in inputs {
        playground.apply(input).map_err(|problem| problem.to_string())?;
        while playground.progress().is_some() {
            playground
                .apply(Input::Advance(RealTime::from_millis(1)))
                .map_err(|problem| problem.to_string())?;
        }
    }
    Ok(playground)
}

fn object(playground: &Playground) -> Value {
    let view = playground.view();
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
    let mut object = json!({
        "at_us": playground.now().as_micros(),
        "events": view.clock.events,
        "digest": playground.digest().to_string(),
        "leader": view.summary.leader.map(|leader| leader.to_string()),
        "modified": view.summary.modified.to_string(),
        "nodes": view.nodes.iter().map(node).collect::<Vec<_>>(),
        "wrong_step": playground.wrong_step().as_ref().map(wrong_step::object),
        "verdicts": playground.verdicts().iter().map(verdict).collect::<serde_json::Map<_, _>>(),
    });
    if let Some(event) = playground.differs_from() {
        object["differs_from_event"] = json!(event);
    }
    object
}

/// What is said of a run that plays differently than when it was made.
pub(super) fn difference(playground: &Playground) -> Option<String> {
    let event = grouped(playground.differs_from()?);
    Some(format!(
        "this version of Kvorum plays the run differently, from event {event} on: each action is done at its time"
    ))
}

fn words(playground: &Playground) -> String {
    let view = playground.view();
    let micros = playground.now().as_micros();
    let mut text = format!(
        "at {}.{:06} s, after {}\ndigest {}\n",
        micros / 1_000_000,
        micros % 1_000_000,
        counted(view.clock.events, "event", "events"),
        playground.digest()
    );
    text.extend(difference(playground).map(|told| format!("{told}\n")));
    if view.summary.modified != Modified::No {
        text += &format!("modified: {}\n", view.summary.modified);
    }
    for node in &view.nodes {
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
            (Part::Store, format!("; {store}")),
        ];
        let parts: String =
            parts.into_iter().filter_map(|(part, words)| node.has(part).then_some(words)).collect();
        text += &format!("{id}: {state}{parts}\n");
    }
    for Verdict { property, broken, .. } in playground.verdicts() {
        text += &match broken {
            None => format!("{property}: holds\n"),
            Some((at, how)) => format!("{property}: BROKEN at {} us: {how}\n", at.as_micros()),
        };
    }
    text + &playground.wrong_step().as_ref().map(wrong_step::words).unwrap_or_default()
}
