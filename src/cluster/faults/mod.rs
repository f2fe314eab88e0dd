//! The drawer for faults: the cluster's network, its timing, its background clients.
//!
//! Every change is an action like any other. If the cluster refuses one, the reason appears beside
//! the control.

pub(crate) mod chaos;
pub(crate) mod held;
pub(crate) mod partition;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_playground::Input;
use kvorum_playground::view::NetworkView;
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Consistency, LinkChange, Timing, Workload};
use kvorum_sim::counts::counted;
use yew::{Callback, Html, Properties, UseStateSetter, component, html, use_state};

use crate::cluster::faults::chaos::Chaos;
use crate::cluster::faults::partition::Partition;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::settings::{CHANCES, LATENCIES, chance, percent, range, single, span};
use crate::ui::widgets::text::marked_text::{problem_alert, text_with_marks};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) network: NetworkView,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) leader: Option<NodeId>,
    pub(crate) sides: Vec<Vec<NodeId>>,
    pub(crate) is_cut: bool,
    /// Whether any fault is active.
    pub(crate) is_broken: bool,
    pub(crate) is_open: bool,
}

/// Milliseconds.
const TIMEOUTS: [u64; 15] =
    [50, 75, 100, 150, 200, 250, 300, 400, 500, 600, 800, 1_000, 1_500, 2_000, 3_000];
/// Milliseconds.
const HEARTBEATS: [u64; 12] = [5, 10, 20, 30, 40, 50, 75, 100, 150, 200, 300, 500];
const CLIENTS: [u64; 9] = [0, 1, 2, 3, 5, 8, 10, 15, 20];

#[component]
pub(crate) fn Controls(props: &Props) -> Html {
    html! {
        <aside
            class="panel controls"
            id="sheet-controls"
            tabindex="-1"
            aria-label="Faults"
            data-open={props.is_open.to_string()}
        >
            { limits(&props.session) }
            <Network session={props.session.clone()} network={props.network} />
            <Partition
                session={props.session.clone()}
                nodes={props.nodes.clone()}
                leader={props.leader}
                sides={props.sides.clone()}
                is_cut={props.is_cut}
            />
            <Chaos
                session={props.session.clone()}
                level={props.network.chaos}
                is_broken={props.is_broken}
            />
            <TimingControls session={props.session.clone()} network={props.network} />
            <Clients session={props.session.clone()} network={props.network} />
            <section class="group new-cluster">
                <button
                    type="button"
                    class="button"
                    onclick={props.session.on_click(Shortcut::NewCluster)}
                    aria-label="New cluster (Faults drawer)"
                >
                    { "New cluster…" }
                </button>
            </section>
        </aside>
    }
}

/// Explains why a cluster that is seen only through its API has no controls.
fn limits(session: &Session) -> Html {
    let is_asked = session.page().is_live()
        && session.observed().is_some_and(|observed| observed.system.is_endpoints());
    let why = session
        .shown()
        .permission()
        .filter(|_| is_asked)
        .map(|permission| sentence(&permission.to_string()));
    let Some(why) = why else { return html! { <div hidden=true /> } };
    html! {
        <section class="group">
            <h2>{ "API access only" }</h2>
            <p class="quiet">{ text_with_marks(&why) }</p>
            <p class="quiet">
                { "Kvorum can't show votes, entries, or messages because it can't see the traffic \
                   between members." }
            </p>
            <p class="quiet">
                { "Each member shows the term of its last applied entry. During an election, its \
                   actual term is higher." }
            </p>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct PartProps {
    session: Session,
    network: NetworkView,
}

#[component]
fn Network(props: &PartProps) -> Html {
    let problem = use_state(|| None::<String>);
    let network = &props.network;
    let (shortest, longest) = network.latency;
    let latency = |latency| LinkChange { latency: Some(latency), ..LinkChange::default() };
    let on_min = act(&props.session, problem.setter(), move |min: Duration| {
        Action::Network(latency((min, min.max(longest))))
    });
    let on_max = act(&props.session, problem.setter(), move |max: Duration| {
        Action::Network(latency((max.min(shortest), max)))
    });
    let on_loss = act(&props.session, problem.setter(), |percent| {
        Action::Network(LinkChange { loss: chance(percent), ..LinkChange::default() })
    });
    let on_duplicate = act(&props.session, problem.setter(), |percent| {
        Action::Network(LinkChange { duplicate: chance(percent), ..LinkChange::default() })
    });
    let (lost, doubled) = (percent(network.loss), percent(network.duplicate));
    html! {
        <section class="group">
            <h2>{ "Network" }</h2>
            <Permit action={Action::Network(LinkChange::default())}>
                { range("Latency", network.latency, &LATENCIES, &on_min, &on_max) }
                { single("Loss", &CHANCES, lost, &format!("{lost} %"), on_loss) }
                { single("Duplicates", &CHANCES, doubled, &format!("{doubled} %"), on_duplicate) }
            </Permit>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}

#[component]
fn TimingControls(props: &PartProps) -> Html {
    let problem = use_state(|| None::<String>);
    let network = &props.network;
    let (shortest, longest) = network.election_timeout;
    let election = |timeouts| Timing { election: Some(timeouts), ..Timing::default() };
    let on_min = act(&props.session, problem.setter(), move |min: Duration| {
        Action::Timing(election((min, min.max(longest))))
    });
    let on_max = act(&props.session, problem.setter(), move |max: Duration| {
        Action::Timing(election((max.min(shortest), max)))
    });
    let heartbeat = act(&props.session, problem.setter(), |heartbeat| {
        Action::Timing(Timing { heartbeat: Some(heartbeat), ..Timing::default() })
    });
    let beat = format!("{} ms", network.heartbeat.as_millis());
    html! {
        <section class="group">
            <h2>{ "Timing" }</h2>
            <Permit action={Action::Timing(Timing::default())}>
                { range("Election timeout", network.election_timeout, &TIMEOUTS, &on_min, &on_max) }
                { span("Heartbeat", &HEARTBEATS, network.heartbeat, &beat, &heartbeat) }
            </Permit>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}

#[component]
fn Clients(props: &PartProps) -> Html {
    let problem = use_state(|| None::<String>);
    let on_change =
        act(&props.session, problem.setter(), |clients| Action::Clients(workload(clients)));
    let clients = props.network.workload_clients;
    let words = match clients {
        0 => "off".to_string(),
        clients => counted(clients.into(), "client", "clients"),
    };
    html! {
        <section class="group">
            <h2>{ "Clients" }</h2>
            <Permit action={Action::Clients(None)}>
                { single("Workload", &CLIENTS, u64::from(clients), &words, on_change) }
            </Permit>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}

/// Clients that read and write a few keys, each a few times a second.
fn workload(clients: u64) -> Option<Workload> {
    let clients = u32::try_from(clients).ok().filter(|clients| *clients > 0)?;
    let writes = chance(50).unwrap_or(Chance::NEVER);
    let (every, reads) = (Duration::from_millis(100), Consistency::Linearizable);
    Some(Workload { clients, keys: 5, writes, every, reads })
}

/// A callback that performs an action, and stores why it was refused.
fn act<T: 'static>(
    session: &Session,
    problem: UseStateSetter<Option<String>>,
    make: impl Fn(T) -> Action + 'static,
) -> Callback<T> {
    let session = session.clone();
    Callback::from(move |value| problem.set(session.apply(Input::Act(make(value))).err()))
}
