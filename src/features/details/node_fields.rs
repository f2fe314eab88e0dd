//! The inspector's list of a node's fields. Raft's own fields have the names that they have in
//! Figure 2 of the paper.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::view::{NodeView, Part, Status};
use kvorum_raft::NodeId;
use kvorum_render::format::durations::span;
use kvorum_render::format::words::{role_words, vote_count};
use kvorum_script::Question;
use yew::{Html, html};

use crate::features::details::causes::why_button;
use crate::ui::session::Session;
use crate::ui::widgets::text::glossary_term::name_with_glossary_link;

struct Field {
    name: &'static str,
    value: String,
    /// Small print below the value, which may be empty.
    note: &'static str,
    /// What the field's *Why?* button asks, and how screen readers describe the value in it.
    question: Option<(Question, String)>,
}

impl Field {
    fn new(name: &'static str, value: String) -> Self {
        Self { name, value, note: "", question: None }
    }

    fn with_note(self, note: &'static str) -> Self {
        Self { note, ..self }
    }

    fn with_question(self, question: Question, subject: String) -> Self {
        Self { question: Some((question, subject)), ..self }
    }

    fn render(self, session: &Session) -> Html {
        let button =
            self.question.map(|(question, subject)| why_button(session, question, &subject));

        html! {
            <div key={self.name}>
                <dt>{ name_with_glossary_link(self.name) }</dt>
                <dd><b>{ self.value }</b>{ button }<small>{ self.note }</small></dd>
            </div>
        }
    }
}

pub(super) fn node_fields(session: &Session, node: &NodeView) -> Html {
    let fields = [election_fields(node), log_fields(node), occasional_fields(node)];
    let fields = fields.into_iter().flatten().map(|field| field.render(session));

    html! { <dl class="node-fields">{ for fields }</dl> }
}

/// The node's role, term, and vote, and the leader that it knows.
fn election_fields(node: &NodeView) -> Vec<Field> {
    let id = node.id;
    let disk_note = if node.settled { "" } else { "not on disk yet" };
    let name_of = |other: Option<NodeId>| match other {
        Some(other) => other.to_string(),
        None => unobserved_text(node).unwrap_or("nobody").to_string(),
    };

    let role = role_words(node);
    let subject = format!("{role} on {id}");
    let name = if node.has(Part::Role) { "Role" } else { "Program" };
    let mut fields = vec![Field::new(name, role).with_question(Question::Role(id.0), subject)];
    fields.extend(vote_count(node).map(|votes| Field::new("Votes", votes)));

    if node.has(Part::Term) {
        // etcd's API doesn't report the current term.
        let is_polled = node.process.as_ref().is_some_and(|process| !process.has_wire);
        let name =
            if is_polled && node.program.is_none() { "Applied term" } else { Part::Term.field() };
        let subject = format!("term {} on {id}", node.term);
        let field = Field::new(name, node.term.to_string()).with_note(disk_note);
        fields.push(field.with_question(Question::Term(id.0), subject));
    }

    if node.has(Part::Vote) {
        let vote = name_of(node.voted_for);
        let subject = format!("vote for {vote} on {id}");
        let field = Field::new(Part::Vote.field(), vote).with_note(disk_note);
        fields.push(field.with_question(Question::Vote(id.0), subject));
    }

    if node.program.is_none() && node.has(Part::Role) {
        fields.push(Field::new("Known leader", name_of(node.leader)));
    }
    fields
}

/// The length of the node's log, how much of it is committed and applied, and the resulting store.
fn log_fields(node: &NodeView) -> Vec<Field> {
    let process = node.process.as_deref();
    let is_built_in = node.program.is_none();
    let index_text = |index: u64| match index {
        0 => unobserved_text(node).unwrap_or("0").to_string(),
        _ => index.to_string(),
    };
    let mut fields = Vec::new();

    if node.has(Part::Log) {
        let note = if process.is_some() { "observed so far" } else { "" };
        fields.push(Field::new("Log", counted(node.log_len, "entry", "entries")).with_note(note));
    }
    if node.has(Part::Commit) {
        let index = index_text(node.commit_index);
        let subject = format!("commit index {index} on {}", node.id);
        let field = Field::new(Part::Commit.field(), index);
        fields.push(field.with_question(Question::Commit(node.id.0), subject));
    }
    let knows_last_applied = process.map_or(is_built_in, |process| process.reports);
    if knows_last_applied {
        fields.push(Field::new("lastApplied", index_text(node.last_applied)));
    }

    if node.has(Part::Store) {
        fields.push(Field::new("Store", counted(node.store_len as u64, "key", "keys")));
    }
    if let Some(digest) = &node.digest {
        fields.push(Field::new("Digest", format!("#{digest}")));
    } else if is_built_in && node.has(Part::Store) {
        let is_unknown = process.is_some() && node.status != Status::Down;
        fields.push(Field::new("Digest", if is_unknown { "unknown" } else { "off" }.to_string()));
    }
    fields
}

/// What to show for a value that a real node may have without our knowing it. Returns `None` for a
/// simulated node.
fn unobserved_text(node: &NodeView) -> Option<&'static str> {
    let process = node.process.as_ref()?;
    Some(if process.has_wire { "not seen" } else { "unknown" })
}

/// The fields that only some nodes have, or only at some times.
fn occasional_fields(node: &NodeView) -> Vec<Field> {
    let nonzero = |count: u64| (count > 0).then(|| count.to_string());
    let nonempty = |text: &str| (!text.is_empty()).then(|| text.to_string());
    let snapshot_progress =
        |(last, bytes)| format!("up to {last}: {}", counted(bytes, "byte", "bytes"));
    let process = node.process.as_deref();

    // Each field has a name, a value if it applies, and a note.
    let fields = [
        ("Name", process.and_then(|process| nonempty(&process.name)), ""),
        ("URL", process.and_then(|process| nonempty(&process.url)), ""),
        ("Blocked", node.blocked.as_ref().map(ToString::to_string), ""),
        ("Configuration", node.config.as_ref().map(ToString::to_string), ""),
        ("Snapshot up to entry", nonzero(node.snapshot), ""),
        ("Receiving snapshot", node.incoming.map(snapshot_progress), ""),
        ("Lease until", node.lease_end.map(|end| span(end.since(Time::ZERO))), ""),
        (
            "Handing over to",
            node.transfer.map(|to| to.to_string()),
            "not accepting commands until then",
        ),
        ("Client sessions", nonzero(node.sessions as u64), ""),
        ("Clock", nonempty(&node.clock), ""),
        (
            "Waiting messages",
            nonzero(node.waiting as u64),
            "will be processed when the node resumes",
        ),
    ];
    fields
        .into_iter()
        .filter_map(|(name, value, note)| Some(Field::new(name, value?).with_note(note)))
        .collect()
}
