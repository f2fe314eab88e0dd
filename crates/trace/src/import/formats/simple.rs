//! Reads the trace that is easiest to write: a JSON object for each state or message.
//! `docs/test-your-system/logs.md` describes it.

use std::collections::BTreeMap;

use kvorum_raft::store::Command;
use kvorum_sim::cluster::{Action, Operation};
use serde_json::{Map, Value};

use crate::cluster::events::action_of;
use crate::format::{Fate, Report, Role, TraceAnswer};
use crate::import::statement::{Fact, Name, ParsedLogs, SourceLine};
use crate::import::{LogFile, lines, timestamp};

type Object = Map<String, Value>;

const FROM: &[&str] = &["from", "src"];
const TO: &[&str] = &["to", "dest"];
const STATE: &[&str] = &["state", "role"];

/// A field by one of its names, which may be written like `commit_index`, `commitIndex` or
/// `CommitIndex`.
fn field<'a>(line: &'a Object, names: &[&str]) -> Option<&'a Value> {
    let is = |key: &str, name: &str| {
        key.bytes()
            .filter(|byte| *byte != b'_')
            .map(|byte| byte.to_ascii_lowercase())
            .eq(name.bytes())
    };
    let named = |name: &&str| line.iter().find(|(key, _)| is(key, name)).map(|(_, value)| value);
    names.iter().find_map(named)
}

/// A name or a value of the store: a text, or a number.
fn word(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// The JSON of a line that is meant for this reader, even if it can't be read.
fn object(line: &str) -> Option<serde_json::Result<Object>> {
    let json = &line[line.find('{')?..];
    let keys = ["\"node\"", "\"from\"", "\"src\"", "\"client\""];
    let is_meant = keys.iter().any(|key| json.contains(key)) && !json.contains("\"@message\"");
    let parsed = is_meant.then(|| serde_json::from_str(json))?;
    (parsed.is_ok() || json.len() == line.len()).then_some(parsed)
}

pub(super) fn is_line(place: SourceLine<'_>) -> bool {
    // A run that has a program in it, and a script, begin their lines with words.
    let is_alone = place.text.starts_with('{') || lines::origin(place.text).is_some();
    let Some(Ok(line)) = object(place.text).filter(|_| is_alone) else { return false };
    let has = |names: &[&str]| field(&line, names).and_then(word).is_some();
    (has(FROM) && has(TO) && (line.contains_key("body") || has(&["type"])))
        || (has(&["node"]) && (has(STATE) || has(&["term", "currentterm", "request"])))
}

pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let mut reader = SimpleReader { logs, clients: BTreeMap::new(), requests: 0 };
    for place in reader.logs.lines(files) {
        let why = match object(place.text) {
            None => continue,
            Some(Ok(line)) => match reader.take(place, &line) {
                Ok(()) => continue,
                Err(why) => why,
            },
            Some(Err(error)) if error.is_eof() && lines::is_last(place, files) => continue,
            Some(Err(error)) => format!("invalid JSON at column {}", error.column()),
        };
        return reader.logs.refuse(place, why);
    }
}

struct SimpleReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    clients: BTreeMap<String, Client>,
    requests: u64,
}

struct Client {
    number: usize,
    /// The pending request: its number, the node that was asked, and the operation.
    waits: Option<(u64, Name, Operation)>,
}

impl<'a> SimpleReader<'a, '_> {
    fn take(&mut self, place: SourceLine<'a>, line: &Object) -> Result<(), String> {
        let at = field(line, &["time", "ts"]).map(|time| match time.as_f64() {
            Some(seconds) if seconds < 1.4e9 => timestamp::scaled(seconds, 1e6),
            _ => timestamp::of_json(time),
        });
        let at =
            at.map(|at| at.ok_or("`time` must be a number of seconds or a date")).transpose()?;
        let name = |names: &[&str]| field(line, names).and_then(word);
        let (speaker, facts) = match (name(&["client"]), name(&["node"]), name(FROM), name(TO)) {
            (Some(client), _, None, _) => self.client(client, line)?,
            (_, _, Some(from), Some(to)) if is_client(&from) || is_client(&to) => return Ok(()),
            (_, _, Some(from), Some(to)) => {
                let (from, to) = (self.logs.name(&from), self.logs.name(&to));
                let whole = || Value::Object(line.clone()).to_string();
                let body = line.get("body").map_or_else(whole, Value::to_string);
                let is_lost = line.get("lost") == Some(&Value::Bool(true));
                let fate = if is_lost { Fate::Dropped } else { Fate::Arrived };
                (from, vec![Fact::Writes { to, body, fate }])
            }
            (_, Some(node), ..) => (self.logs.name(&node), self.state(line)?),
            _ if line.contains_key("body") => return Err("a message needs `from` and `to`".into()),
            _ => return Ok(()),
        };
        self.logs.add_facts((place, at), speaker, facts);
        Ok(())
    }

    fn state(&mut self, line: &Object) -> Result<Vec<Fact>, String> {
        let number = |names: &[&str], shown: &str| match field(line, names) {
            None | Some(Value::Null) => Ok(None),
            // A log that counts from 0 has the index -1 while it is empty.
            Some(value) => {
                match word(value).and_then(|text| text.trim_end_matches(".0").parse::<i64>().ok()) {
                    Some(number) => Ok(u64::try_from(number).ok()),
                    None => Err(format!("`{shown}` must be a whole number")),
                }
            }
        };
        let mut name = |names: &[&str]| {
            let name = field(line, names).and_then(word);
            name.filter(|name| !name.is_empty() && name != "-1").map(|name| self.logs.name(&name))
        };
        let mut report = Report {
            term: number(&["term", "currentterm"], "term")?,
            vote: name(&["vote", "votedfor"]),
            leader: name(&["leader", "leaderid"]),
            commit_index: number(&["commit", "commitindex"], "commit")?,
            last_applied: number(&["applied", "lastapplied"], "applied")?,
            last_index: number(&["lastindex", "lastlogindex"], "last_index")?,
            ..Report::default()
        };
        let mut facts = Vec::new();
        let state = field(line, STATE).filter(|value| !value.is_null());
        let state = state.map(|value| word(value).unwrap_or_default().trim().to_lowercase());
        match state.as_deref() {
            None => {}
            Some("follower") => report.role = Some(Role::Follower),
            Some("pre-candidate" | "precandidate") => report.role = Some(Role::PreCandidate),
            Some("candidate") => report.role = Some(Role::Candidate),
            Some("leader") => report.role = Some(Role::Leader),
            Some("started") => facts.push(Fact::Starts { is_empty: false }),
            Some("stopped") => return Ok(vec![Fact::Ends]),
            Some(_) => {
                let all = "follower, pre-candidate, candidate, leader, started, or stopped";
                return Err(format!("`state` must be {all}"));
            }
        }
        if report.term.is_none() && report.role == Some(Role::Leader) {
            return Err("a `leader` line must include `term`".to_string());
        }
        let words = field(line, &["print", "msg"]).and_then(word);
        facts.extend(words.map(|words| Fact::Prints(lines::printable(&words))));
        if report != Report::default() {
            facts.push(Fact::state(report));
        }
        Ok(facts)
    }

    /// A client's request, or the answer to its last one.
    fn client(&mut self, name: String, line: &Object) -> Result<(Name, Vec<Fact>), String> {
        let number = self.clients.len() + 1;
        let client = self.clients.entry(name).or_insert(Client { number, waits: None });
        if let Some(answer) = line.get("answer") {
            let waited = client
                .waits
                .take()
                .ok_or("this line has an `answer`, but the client has no pending request")?;
            let (request, node, operation) = waited;
            let answer = parse_answer(&operation, answer)?;
            return Ok((node, vec![Fact::Answered { request, answer }]));
        }
        let name = |key| line.get(key).and_then(word);
        let (Some(request), Some(node)) = (name("request"), name("node")) else {
            return Err(
                "a `client` line must include either `answer` or both `request` and `node`"
                    .to_string(),
            );
        };
        let action = format!("as c{} {request}", client.number);
        let Some(Action::Request { operation, .. }) = action_of(&action) else {
            return Err(NO_REQUEST.to_string());
        };
        let node = self.logs.name(&node);
        self.requests += 1;
        client.waits = Some((self.requests, node, operation));
        Ok((node, vec![Fact::Asked { request: self.requests, action }]))
    }
}

const NO_REQUEST: &str = "`request` must look like `get x`, `set x 1`, `cas x 1 2`, or `delete x`";

fn parse_answer(operation: &Operation, answer: &Value) -> Result<TraceAnswer, String> {
    let command = match operation {
        Operation::Write(command) => command,
        Operation::Read { .. } if answer.is_null() || word(answer).is_some() => {
            return Ok(TraceAnswer::Value(word(answer)));
        }
        Operation::Read { .. } => {
            return Err("the `answer` for a `get` must be a value or null".into());
        }
        Operation::Change(_) => return Err(NO_REQUEST.to_string()),
    };
    Ok(match (command, answer.as_bool().ok_or("the `answer` for a write must be true or false")?) {
        (Command::Set { .. } | Command::Cas { .. }, true) => TraceAnswer::Written,
        (Command::Set { .. }, false) => TraceAnswer::Failed("refused".to_string()),
        (Command::Cas { .. }, false) => TraceAnswer::Differed,
        (Command::Delete { .. }, true) => TraceAnswer::Deleted,
        (Command::Delete { .. }, false) => TraceAnswer::NotFound,
    })
}

/// Maelstrom calls its clients `c1`, `c2` and so on.
fn is_client(name: &str) -> bool {
    name.strip_prefix('c').is_some_and(|number| number.parse::<u32>().is_ok())
}
