//! The request that each client's box shows, and its answer.

use kvorum_playground::view::{AnswerKind, MessageEnd, RequestFacts};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastRequest {
    pub id: u64,
    pub client: MessageEnd,
    /// `get city`, or `set city = Oslo`.
    pub operation: String,
    pub is_read: bool,
    /// `Rome`, `saved`, `waiting`.
    pub answer: String,
    /// `None` while the client waits.
    pub kind: Option<AnswerKind>,
    /// `from n1`, `by n1` for a write, or `for n1` while the client waits; empty if no answer came.
    pub source: String,
    /// For a stale answer: `Oslo was saved`.
    pub missed: Option<String>,
    pub breaks_linearizability: bool,
    /// Whether it's the request that the caption is about, or else the newest one.
    pub is_subject: bool,
}

impl LastRequest {
    /// Whether the request changed something and was acknowledged, which earns it a check mark.
    pub fn is_acknowledged_write(&self) -> bool {
        !self.is_read && self.kind == Some(AnswerKind::Success) && !self.breaks_linearizability
    }
}

/// The last request of the user, and those of the two other clients that asked last. The request
/// with the ID `subject` counts as the newest, even if its client has sent another since.
#[inline(never)]
pub fn last_requests(requests: &[RequestFacts], subject: Option<u64>) -> [Option<LastRequest>; 3] {
    let chosen = requests.iter().find(|request| Some(request.id) == subject);
    let in_order = || chosen.into_iter().chain(requests);
    let mut others = in_order().map(|it| it.client).filter(|it| *it != MessageEnd::You);
    let latest = others.next();
    [Some(MessageEnd::You), latest, others.find(|it| Some(*it) != latest)].map(|client| {
        let (place, request) = in_order().enumerate().find(|(_, it)| Some(it.client) == client)?;
        let (kind, answer) = request.answer.clone().unzip();
        let preposition = match kind {
            None => Some("for"),
            Some(AnswerKind::Unknown) => None,
            Some(AnswerKind::Negative) => Some("on"),
            Some(AnswerKind::Success) => Some(if request.is_read { "from" } else { "by" }),
        };
        let source = preposition.zip(request.node).map(|(word, node)| format!("{word} {node}"));
        Some(LastRequest {
            id: request.id,
            client: request.client,
            operation: request.operation.clone(),
            is_read: request.is_read,
            answer: answer.unwrap_or_else(|| "waiting".to_string()),
            kind,
            source: source.unwrap_or_default(),
            missed: request.missed.clone(),
            breaks_linearizability: request.breaks_linearizability,
            is_subject: place == 0,
        })
    })
}
