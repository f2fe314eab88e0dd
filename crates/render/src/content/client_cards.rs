//! The words and marks on a client's card that the app and the exports share.

use kvorum_playground::view::labels::revision_label;
use kvorum_playground::view::{
    ActivityView, BeliefView, ClientView, MessageEnd, NetworkView, RequestFacts, Status, Tone,
};
use kvorum_raft::NodeId;
use kvorum_raft::store::Revision;

use crate::format::words::side_letter;

/// Tells the viewer what the client doesn't know about its belief.
pub const OUTDATED: &str = "No longer true";

/// The badge that tells a client from the others. Every hue already has a meaning, so badges differ
/// in shape, which also works for clients with the same initial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Face {
    pub initial: char,
    pub is_square: bool,
    pub is_hollow: bool,
}

impl Face {
    /// The face of the client at this position in the view's list.
    pub fn of(client: &ClientView, position: usize) -> Self {
        Self {
            initial: client.name.chars().flat_map(char::to_uppercase).next().unwrap_or('?'),
            is_square: position % 4 >= 2,
            is_hollow: position % 2 == 1,
        }
    }
}

/// Which nodes a client can talk to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Connection {
    Everyone,
    /// Exactly the side of the partition with this index.
    Side(usize),
    /// Some nodes that don't make up a side.
    Partial,
    Nobody,
}

impl Connection {
    pub fn of(client: &ClientView, node_count: usize, sides: &[Vec<NodeId>]) -> Self {
        let cut_count = client.unreachable.len();
        if cut_count == 0 {
            return Self::Everyone;
        }
        if cut_count >= node_count {
            return Self::Nobody;
        }

        let is_reached = |side: &Vec<NodeId>| {
            side.len() + cut_count == node_count
                && !side.iter().any(|node| client.unreachable.contains(node))
        };
        sides.iter().position(is_reached).map_or(Self::Partial, Self::Side)
    }

    /// The label on the card's edge, if the client can't reach every node.
    pub fn label(self) -> Option<String> {
        match self {
            Self::Everyone => None,
            Self::Side(side) => Some(format!("Side {}", side_letter(side))),
            Self::Partial => Some("Partly cut off".to_string()),
            Self::Nobody => Some("Cut off".to_string()),
        }
    }
}

/// The word beside a client's name, unless it's running.
pub fn status_word(status: Status) -> Option<&'static str> {
    match status {
        Status::Running => None,
        Status::Paused => Some("Paused"),
        Status::Down => Some("Down"),
    }
}

/// The card's first line. What a real program believes is unknown, so it shows what it holds.
pub fn belief_line(client: &ClientView) -> Option<BeliefView> {
    if client.belief.is_some() || !client.is_real {
        return client.belief.clone();
    }

    let held = client.holds.first()?;
    let text = format!("{} ({})", held.key, revision_label(Revision(held.revision)));
    Some(BeliefView { lead: "Holds ", text, is_true: true })
}

/// The request that takes the card's first line, which it does if a simulated client has neither a
/// belief nor a routine to show there.
pub fn request_line(client: &ClientView) -> Option<&str> {
    let is_line_free = !client.is_real && client.belief.is_none() && client.routine.is_none();
    let request = &client.activity.as_ref()?.request;
    (is_line_free && !request.is_empty()).then_some(request)
}

/// The card's second line, which leaves out a request that's on the first.
pub fn activity_line(client: &ClientView) -> Option<ActivityView> {
    let mut activity = client.activity.clone()?;
    if request_line(client).is_some() {
        activity.request.clear();
    }
    Some(activity)
}

/// The state of a request, with a mark so that its color isn't the only sign.
pub fn marked_state(activity: &ActivityView) -> String {
    let mark = match activity.tone {
        Tone::Waiting => "",
        Tone::Success => "✓\u{a0}",
        Tone::Failure => "✕\u{a0}",
    };
    format!("{mark}{}", activity.state)
}

/// Removes the clients with cards from what the shared *Clients* box shows.
pub fn without_card_owners(
    clients: &[ClientView],
    requests: &[RequestFacts],
    network: NetworkView,
) -> (Vec<RequestFacts>, NetworkView) {
    let has_card = |end: MessageEnd| clients.iter().any(|client| end == client.id.into());
    let requests: Vec<RequestFacts> =
        requests.iter().filter(|request| !has_card(request.client)).cloned().collect();

    // Real programs send their requests as named clients.
    let is_named = |request: &RequestFacts| matches!(request.client, MessageEnd::Named(_));
    let named_clients = if requests.iter().any(is_named) { network.named_clients } else { 0 };
    (requests, NetworkView { named_clients, ..network })
}
