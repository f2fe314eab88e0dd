//! A row of four suggested actions. The buttons never move, so a fault is undone by the button that caused it.

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_sim::cluster::{Action, Operation};
use yew::prelude::{Callback, Html, Properties, component, html, use_state_eq};

use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// The tour offers one of these at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SuggestedAction {
    Write,
    Kill,
    Cut,
    Begin,
}

/// The values that the write button cycles through.
const CITIES: [&str; 6] = ["Oslo", "Rome", "Lima", "Cairo", "Tokyo", "Quito"];

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) leader: Option<NodeId>,
    pub(crate) nodes: Vec<NodeId>,
    /// The nodes that are down.
    pub(crate) down: Vec<NodeId>,
    /// Whether the network is cut now.
    pub(crate) is_cut: bool,
    /// The actions that are enabled. The other buttons keep their places.
    pub(crate) offered: Vec<SuggestedAction>,
    /// Writes a note about what was done.
    pub(crate) on_note: Callback<String>,
}

#[component]
pub(crate) fn Suggestions(props: &Props) -> Html {
    let written = use_state_eq(|| 0_usize);
    let city = CITIES[*written % CITIES.len()];
    let on_write = {
        let written = written.clone();
        send(props, move || {
            written.set(*written + 1);
            write(city)
        })
    };
    html! {
        <div class="invitations" role="group" aria-label="Try this">
            { invitation(props, SuggestedAction::Write, format!("Write city = {city}"), true, on_write) }
            { kill(props) }
            { cut(props) }
            { begin(props) }
        </div>
    }
}

fn invitation(
    props: &Props,
    deed: SuggestedAction,
    words: String,
    is_possible: bool,
    onclick: Callback<web_sys::MouseEvent>,
) -> Html {
    let is_offered = props.offered.contains(&deed);
    html! {
        <button key={format!("{deed:?}")} type="button" class="invitation" data-offered={is_offered.to_string()}
            disabled={!is_offered || !is_possible} {onclick}>{ words }</button>
    }
}

fn write(city: &str) -> Option<Input> {
    let (key, value) = (Key::new("city").ok()?, Value::new(city).ok()?);
    let operation = Operation::Write(Command::Set { key, value });
    Some(Input::Act(Action::Request { client: ClientId::YOU, operation, via: None }))
}

/// Kills the leader, or restarts the nodes that are down.
fn kill(props: &Props) -> Html {
    let words = match props.down.as_slice() {
        [] => "Kill the leader".to_string(),
        [_] => "Restart the node".to_string(),
        nodes => format!("Restart {} nodes", nodes.len()),
    };
    let actions: Vec<Action> = match props.down.as_slice() {
        [] => props.leader.map(Action::Kill).into_iter().collect(),
        nodes => nodes.iter().copied().map(Action::Restart).collect(),
    };
    let is_possible = !actions.is_empty();
    let onclick = send(props, move || Some(Input::Together(actions.clone())));
    invitation(props, SuggestedAction::Kill, words, is_possible, onclick)
}

/// Cuts off the leader, or another node while there is none; or heals the network.
fn cut(props: &Props) -> Html {
    if props.is_cut {
        let onclick = send(props, || Some(Input::Act(Action::Heal)));
        return invitation(props, SuggestedAction::Cut, "Heal".to_string(), true, onclick);
    }
    let alone = props.leader.or(props.nodes.first().copied());
    let others = props.nodes.iter().copied().filter(|node| Some(*node) != alone);
    let groups = vec![alone.into_iter().collect(), others.collect()];
    let is_possible = props.nodes.len() > 1;
    let act = send(props, move || Some(Input::Act(Action::Partition(groups.clone()))));
    let on_note = props.on_note.clone();
    let onclick = Callback::from(move |event: web_sys::MouseEvent| {
        act.emit(event);
        let how = "You can also drag a line across the stage, between the cards, to cut the network there.";
        on_note.emit(how.to_string());
    });
    let words = alone.map_or("Cut the network".to_string(), |alone| format!("Cut off {alone}"));
    invitation(props, SuggestedAction::Cut, words, is_possible, onclick)
}

/// Starts another cluster of the same size. The previous one stays among the saved runs.
fn begin(props: &Props) -> Html {
    let nodes = u32::try_from(props.nodes.len().max(1)).unwrap_or(5);
    let onclick = send(props, move || Some(Input::Restart { nodes, seed: page::random_seed() }));
    invitation(props, SuggestedAction::Begin, "New cluster".to_string(), true, onclick)
}

/// Applies the input and resumes playback so that its effect is visible, or reports the refusal. Ignores the second
/// click of a double click, which would undo the first.
fn send(
    props: &Props,
    input: impl Fn() -> Option<Input> + 'static,
) -> Callback<web_sys::MouseEvent> {
    let session = props.session.clone();
    Callback::from(move |event: web_sys::MouseEvent| {
        if event.detail() < 2
            && let Some(input) = input()
            && let Err(problem) = session.apply(input).and_then(|()| session.apply(Input::Play))
        {
            session.show_notice(Notice::problem(problem));
        }
    })
}
