//! One suggestion of what to try next. Those who follow the suggestions write a key, kill the leader, see a restarted
//! node catch up, and make the two sides of a partition disagree.

use std::rc::Rc;

use kvorum_playground::view::{NodeView, RoleView, Status};
use kvorum_playground::{Input, Permission};
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::trace::System;
use web_sys::MouseEvent;
use yew::prelude::{Callback, Html, Properties, component, html, use_context, use_state_eq};

use crate::model::guide_request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::state::cut::{is_voter, partition};
use crate::state::session::Session;
use crate::widgets::permit::PermissionContext;

/// The values that the suggested writes cycle through.
const CITIES: [&str; 6] = ["Oslo", "Rome", "Lima", "Cairo", "Tokyo", "Quito"];

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) leader: Option<NodeId>,
    /// The sides of a partition.
    pub(crate) sides: Vec<Vec<NodeId>>,
    pub(crate) cuts: Vec<(NodeId, NodeId)>,
    /// Whether this is a first visit.
    pub(crate) offers_tour: bool,
    /// Whether something has replaced the user's cluster.
    pub(crate) offers_way_back: bool,
    /// The requests that have no answer yet, as lines.
    pub(crate) pending: Vec<String>,
    /// Whether a property is broken.
    pub(crate) is_broken: bool,
}

/// The suggestions that the user has taken.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct History {
    next_city: usize,
    /// The writes since the last other suggestion.
    writes_in_a_row: usize,
    has_killed: bool,
}

impl History {
    fn after(self, action: &Action) -> Self {
        match action {
            Action::Request { operation: Operation::Write(Command::Set { value, .. }), .. } => {
                let city =
                    CITIES.iter().position(|city| *city == value.as_str()).unwrap_or_default();
                Self { next_city: city + 1, writes_in_a_row: self.writes_in_a_row + 1, ..self }
            }
            Action::Kill(_) => Self { writes_in_a_row: 0, has_killed: true, ..self },
            Action::Heal => Self { writes_in_a_row: 0, has_killed: false, ..self },
            _ => Self { writes_in_a_row: 0, ..self },
        }
    }
}

/// Whether a cluster has no key, no cut link and no dead node.
fn is_untouched(cuts: &[(NodeId, NodeId)], nodes: &[Rc<NodeView>]) -> bool {
    cuts.is_empty() && nodes.iter().all(|it| it.store_len == 0 && it.status != Status::Down)
}

#[component]
pub(crate) fn Suggestion(props: &Props) -> Html {
    let history = use_state_eq(History::default);
    let permission = use_context::<PermissionContext>().flatten();
    if props.offers_way_back {
        return html! {
            <div class="suggestion" data-way-back="">
                <button type="button" class="pill" aria-label="Back to your cluster" onclick={props.session.on_click(Shortcut::Back)}>{ "Back" }<span class="long">{ " to your cluster" }</span></button>
            </div>
        };
    }
    let is_untouched = is_untouched(&props.cuts, &props.nodes);
    let is_allowed =
        |(_, action): &(String, Action)| permission.iter().all(|it: &Permission| it.allows(action));
    let (words, onclick) = match next(props, *history).filter(is_allowed) {
        _ if props.is_broken => {
            ("A new cluster…".to_string(), props.session.on_click(Shortcut::NewCluster))
        }
        _ if props.offers_tour && is_untouched => {
            ("Take the tour".to_string(), props.session.on_click(GuideRequest::Tour))
        }
        Some((words, action)) => {
            let session = props.session.clone();
            let onclick = Callback::from(move |event: MouseEvent| {
                // The second click of a double click would take the next suggestion.
                if event.detail() < 2 {
                    history.set(history.after(&action));
                    match session.apply(Input::Act(action.clone())) {
                        Ok(()) => session.send(Input::Play),
                        Err(problem) => session.show_problem(problem),
                    }
                }
            });
            (words, onclick)
        }
        None => return html! { <div class="suggestion" /> },
    };
    html! {
        <div class="suggestion">
            <span>{ "Try next:" }</span>
            <button type="button" class="pill" {onclick}>{ words }</button>
        </div>
    }
}

/// The label and the action of the next suggestion.
fn next(props: &Props, history: History) -> Option<(String, Action)> {
    let Props { nodes, leader, sides, .. } = props;
    let write = |via: Option<NodeId>| {
        // A value that is stored or on its way already would change nothing.
        let is_new = |city: &&&str| {
            !nodes.iter().any(|node| node.store.iter().any(|(_, value)| value == **city))
                && !props.pending.iter().any(|line| line.ends_with(**city))
        };
        let mut cities = CITIES.iter().cycle().skip(history.next_city).take(CITIES.len());
        let city = *cities.find(is_new).unwrap_or(&CITIES[0]);
        let command = Command::Set { key: Key::new("city").ok()?, value: Value::new(city).ok()? };
        let request =
            Action::Request { client: ClientId::YOU, operation: Operation::Write(command), via };
        Some((
            format!("Set city = {city}{}", via.map_or(String::new(), |via| format!(" on {via}"))),
            request,
        ))
    };
    let running = || nodes.iter().filter(|node| node.status == Status::Running);
    let is_in_majority = |node: &&Rc<NodeView>| {
        let side = sides.iter().find(|side| side.contains(&node.id));
        let is_beside = |other: &&Rc<NodeView>| side.is_some_and(|side| side.contains(&other.id));
        let votes = running().filter(is_beside).filter(|other| is_voter(other)).count();
        2 * votes > nodes.iter().filter(|other| is_voter(other)).count()
    };
    if !props.cuts.is_empty() {
        let leads = |node: &&Rc<NodeView>| {
            matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader))
        };
        let stranded = running().filter(leads).find(|node| !is_in_majority(node));
        let majority = running().find(is_in_majority);
        let new_leader = running().filter(leads).find(is_in_majority);
        let mut others = running().filter(|node| !is_in_majority(node));
        let disagree =
            new_leader.is_some_and(|leader| others.any(|node| node.store != leader.store));
        return match (history.writes_in_a_row, stranded, majority.filter(|_| !disagree)) {
            (0, Some(node), Some(_)) | (0 | 1, _, Some(node)) => write(Some(node.id)),
            _ => Some(("Heal the network".to_string(), Action::Heal)),
        };
    }
    // Maelstrom's protocol has no cities.
    let has_cities = props.session.observed().is_none_or(|it| it.system != System::Program);
    let down = nodes.iter().find(|node| node.status == Status::Down);
    let is_empty = nodes.iter().all(|node| node.store_len == 0);
    match (down, leader) {
        _ if has_cities
            && history.writes_in_a_row == 0
            && (is_empty || down.is_some() && history.has_killed) =>
        {
            write(None)
        }
        (Some(node), _) => Some((format!("Bring {} back", node.id), Action::Restart(node.id))),
        (None, Some(leader)) if !history.has_killed => {
            Some(("Kill the leader".to_string(), Action::Kill(*leader)))
        }
        _ if nodes.len() > 1 => {
            Some(("Cut the network".to_string(), Action::Partition(partition(nodes, *leader))))
        }
        _ => write(None).filter(|_| has_cities),
    }
}
