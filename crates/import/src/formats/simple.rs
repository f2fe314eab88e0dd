//! Reads the simple trace format, in which a program prints one JSON object for each state change,
//! message, or client operation. `docs/test-your-system/logs.md` describes the fields.

use std::collections::BTreeMap;

use kvorum_determinism::text::counts::grouped;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::Operation;
use kvorum_trace::format::{Fate, Report, Role, TraceAnswer};
use kvorum_trace::{MAX_CLIENTS, parse_request};
use serde_json::{Map, Value};

use crate::statement::{Fact, NameId, ParsedLogs, SourceLine};
use crate::{LogFile, lines, timestamp};

/// Numeric times below this are plain seconds. Larger ones are Unix times, in any unit.
const MIN_UNIX_TIME: f64 = 1.4e9;

type Object = Map<String, Value>;

const FROM: &[&str] = &["from", "src"];
const TO: &[&str] = &["to", "dest"];
const STATE: &[&str] = &["state", "role"];

/// Returns the field with the first of `names` that is present. Case and underscores in keys are
/// ignored, so `commitindex` finds `commit_index`, `commitIndex`, and `CommitIndex`.
fn field<'a>(line: &'a Object, names: &[&str]) -> Option<&'a Value> {
    let is_spelling_of = |key: &str, name: &str| {
        key.bytes()
            .filter(|byte| *byte != b'_')
            .map(|byte| byte.to_ascii_lowercase())
            .eq(name.bytes())
    };
    let named = |name: &&str| {
        line.iter().find(|(key, _)| is_spelling_of(key, name)).map(|(_, value)| value)
    };
    names.iter().find_map(named)
}

/// Returns a string or a number as text, since names and stored values can be either.
fn scalar_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Parses the JSON in a trace line, or returns `None` for a program's other output. Invalid JSON is
/// an error only if it makes up the whole line.
fn parse_object(line: &str) -> Option<serde_json::Result<Object>> {
    let json = &line[line.find('{')?..];
    let keys = ["\"node\"", "\"from\"", "\"src\"", "\"client\""];
    let is_trace_line = keys.iter().any(|key| json.contains(key)) && !json.contains("\"@message\"");
    let parsed = is_trace_line.then(|| serde_json::from_str(json))?;
    (parsed.is_ok() || json.len() == line.len()).then_some(parsed)
}

/// Whether this line is enough to identify its file as a simple trace.
pub(super) fn recognizes(source_line: SourceLine<'_>) -> bool {
    // Scripts and saved runs can contain similar JSON, but their lines begin with a word.
    let has_no_other_prefix =
        source_line.text.starts_with('{') || lines::host_in_prefix(source_line.text).is_some();
    if !has_no_other_prefix {
        return false;
    }
    let Some(Ok(line)) = parse_object(source_line.text) else { return false };

    let has = |names: &[&str]| field(&line, names).and_then(scalar_text).is_some();
    let is_message = has(FROM) && has(TO) && (line.contains_key("body") || has(&["type"]));
    let is_about_node = has(&["node"]) && (has(STATE) || has(&["term", "currentterm", "request"]));
    is_message || is_about_node
}

/// Reads the files into `logs`, stopping at the first invalid line.
pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let mut reader = SimpleReader { logs, clients: BTreeMap::new(), request_count: 0 };
    for source_line in reader.logs.lines(files) {
        let why = match parse_object(source_line.text) {
            None => continue,
            Some(Ok(line)) => match reader.read_line(source_line, &line) {
                Ok(()) => continue,
                Err(why) => why,
            },
            // The program may have been killed while it was printing its last line.
            Some(Err(error)) if error.is_eof() && lines::is_last(source_line, files) => continue,
            Some(Err(error)) => format!("invalid JSON at column {}", error.column()),
        };
        return reader.logs.record_error(source_line, why);
    }
}

struct SimpleReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    clients: BTreeMap<String, Client>,
    request_count: u64,
}

struct Client {
    number: usize,
    pending: Option<PendingRequest>,
}

struct PendingRequest {
    id: u64,
    node: NameId,
    operation: Operation,
}

impl<'a> SimpleReader<'a, '_> {
    /// Adds the facts in a line, which describes a client operation, a message, or a node's state.
    fn read_line(&mut self, source_line: SourceLine<'a>, line: &Object) -> Result<(), String> {
        let at = field(line, &["time", "ts"]).map(parse_time).transpose()?;
        let name = |keys: &[&str]| field(line, keys).and_then(scalar_text);
        let (writer, facts) = if let Some(client) = name(&["client"])
            && name(FROM).is_none()
        {
            self.client_facts(client, line)?
        } else if let (Some(from), Some(to)) = (name(FROM), name(TO)) {
            // Only the messages between nodes are part of Raft.
            if is_client(&from) || is_client(&to) {
                return Ok(());
            }
            (self.logs.intern_name(&from), vec![self.message_fact(&to, line)])
        } else if let Some(node) = name(&["node"]) {
            (self.logs.intern_name(&node), self.state_facts(line)?)
        } else if line.contains_key("body") {
            return Err("a message needs `from` and `to`".into());
        } else {
            return Ok(());
        };
        self.logs.add_facts(source_line, at, writer, facts);
        Ok(())
    }

    fn message_fact(&mut self, to: &str, line: &Object) -> Fact {
        let whole_line = || Value::Object(line.clone()).to_string();
        let body = line.get("body").map_or_else(whole_line, Value::to_string);
        let is_lost = line.get("lost") == Some(&Value::Bool(true));
        let fate = if is_lost { Fate::Dropped } else { Fate::Arrived };
        Fact::SendsJson { to: self.logs.intern_name(to), body, fate }
    }

    fn state_facts(&mut self, line: &Object) -> Result<Vec<Fact>, String> {
        let mut report = self.report_without_role(line)?;
        let mut facts = Vec::new();

        let state = field(line, STATE).filter(|value| !value.is_null());
        let state = state.map(|value| scalar_text(value).unwrap_or_default().trim().to_lowercase());
        match state.as_deref() {
            None => {}
            Some("follower") => report.role = Some(Role::Follower),
            Some("pre-candidate" | "precandidate") => report.role = Some(Role::PreCandidate),
            Some("candidate") => report.role = Some(Role::Candidate),
            Some("leader") => report.role = Some(Role::Leader),
            Some("started") => facts.push(Fact::Starts { is_empty: false }),
            Some("stopped") => return Ok(vec![Fact::Stops]),
            Some(_) => {
                let all = "follower, pre-candidate, candidate, leader, started, or stopped";
                return Err(format!("`state` must be {all}"));
            }
        }
        if report.term.is_none() && report.role == Some(Role::Leader) {
            return Err("a `leader` line must include `term`".to_string());
        }

        let text = field(line, &["print", "msg"]).and_then(scalar_text);
        facts.extend(text.map(|text| Fact::Prints(lines::printable(&text))));
        if report != Report::default() {
            facts.push(Fact::state(report));
        }
        Ok(facts)
    }

    fn report_without_role(&mut self, line: &Object) -> Result<Report, String> {
        let mut node_in = |keys: &[&str]| {
            let name = field(line, keys).and_then(scalar_text)?;
            // An empty name or -1 means that there is no vote or no leader.
            let is_nobody = name.is_empty() || name == "-1";
            if is_nobody { None } else { Some(self.logs.intern_name(&name)) }
        };

        Ok(Report {
            term: whole_number(line, &["term", "currentterm"], "term")?,
            vote: node_in(&["vote", "votedfor"]),
            leader: node_in(&["leader", "leaderid"]),
            commit_index: whole_number(line, &["commit", "commitindex"], "commit")?,
            last_applied: whole_number(line, &["applied", "lastapplied"], "applied")?,
            last_index: whole_number(line, &["lastindex", "lastlogindex"], "last_index")?,
            ..Report::default()
        })
    }

    /// Reads a client's request, or the response to its pending one. Returns the node that the
    /// client asked, along with the facts.
    fn client_facts(&mut self, name: String, line: &Object) -> Result<(NameId, Vec<Fact>), String> {
        let number = self.clients.len() + 1;
        let client = self.clients.entry(name).or_insert(Client { number, pending: None });
        if let Some(answer) = line.get("answer") {
            let request = client
                .pending
                .take()
                .ok_or("this line has an `answer`, but the client has no pending request")?;
            let answer = parse_answer(&request.operation, answer)?;
            return Ok((request.node, vec![Fact::Answered { request: request.id, answer }]));
        }
        let text_field = |key| line.get(key).and_then(scalar_text);
        let (Some(request), Some(node)) = (text_field("request"), text_field("node")) else {
            return Err(
                "a `client` line must include either `answer` or both `request` and `node`"
                    .to_string(),
            );
        };
        if client.number > MAX_CLIENTS as usize {
            return Err(format!(
                "a trace can have at most {} clients",
                grouped(MAX_CLIENTS.into())
            ));
        }

        // A request is written in the script language, so its parser can validate it.
        let action = format!("as c{} {request}", client.number);
        let (_, operation) = parse_request(&action).ok_or(INVALID_REQUEST)?;

        let node = self.logs.intern_name(&node);
        self.request_count += 1;
        client.pending = Some(PendingRequest { id: self.request_count, node, operation });
        Ok((node, vec![Fact::Asked { request: self.request_count, action }]))
    }
}

fn parse_time(time: &Value) -> Result<u64, &'static str> {
    let micros = match time.as_f64() {
        Some(seconds) if seconds < MIN_UNIX_TIME => timestamp::to_micros(seconds, 1e6),
        _ => timestamp::from_json(time),
    };
    micros.ok_or("`time` must be a number of seconds or a date")
}

/// Reads an optional term or index. A negative value counts as missing, because a log that counts
/// from 0 has index -1 while it's empty.
fn whole_number(line: &Object, names: &[&str], name_in_error: &str) -> Result<Option<u64>, String> {
    let Some(value) = field(line, names).filter(|value| !value.is_null()) else { return Ok(None) };
    match scalar_text(value).and_then(|text| text.trim_end_matches(".0").parse::<i64>().ok()) {
        Some(number) => Ok(u64::try_from(number).ok()),
        None => Err(format!("`{name_in_error}` must be a whole number")),
    }
}

const INVALID_REQUEST: &str =
    "`request` must look like `get x`, `set x 1`, `cas x 1 2`, or `delete x`";

/// Interprets an `answer` field, whose meaning depends on the operation that it responds to.
fn parse_answer(operation: &Operation, answer: &Value) -> Result<TraceAnswer, String> {
    let command = match operation {
        Operation::Write(command) => command,
        Operation::Read { .. } if answer.is_null() || scalar_text(answer).is_some() => {
            return Ok(TraceAnswer::Value(scalar_text(answer)));
        }
        Operation::Read { .. } => {
            return Err("the `answer` for a `get` must be a value or null".into());
        }
        Operation::Change(_) | Operation::Watch { .. } => return Err(INVALID_REQUEST.to_string()),
    };

    let succeeded = answer.as_bool().ok_or("the `answer` for a write must be true or false")?;
    Ok(match (command, succeeded) {
        (Command::Set { .. } | Command::Cas { .. }, true) => TraceAnswer::Written,
        (Command::Set { .. }, false) => TraceAnswer::Failed("refused".to_string()),
        (Command::Cas { .. }, false) => TraceAnswer::Differed,
        (Command::Delete { .. }, true) => TraceAnswer::Deleted,
        (Command::Delete { .. }, false) => TraceAnswer::NotFound,
        (Command::Txn(_) | Command::Renew { .. } | Command::Expire(_), _) => {
            return Err(INVALID_REQUEST.to_string());
        }
    })
}

/// Maelstrom calls its clients `c1`, `c2` and so on.
fn is_client(name: &str) -> bool {
    name.strip_prefix('c').is_some_and(|number| number.parse::<u32>().is_ok())
}
