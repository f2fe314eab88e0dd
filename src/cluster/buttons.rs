//! The buttons in the lower corners of the cluster view.

use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Rect;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html};

use crate::cluster::cards::buttons::on_single_click;
use crate::cluster::placement::control_style;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The positions of the *Add node* and *Split network* buttons.
    pub(crate) rects: [Rect; 2],
    /// The position of *Add client*, which has no width if the button isn't offered.
    pub(crate) add_client_rect: Rect,
    /// The sides of the partition that *Split network* creates.
    pub(crate) suggested_partition: Vec<Vec<NodeId>>,
    pub(crate) has_cut_links: bool,
    /// Whether *Back to Raft* replaces *Add node*, because the nodes are running a program.
    pub(crate) offers_back_to_raft: bool,
    pub(crate) on_action: Callback<Action>,
}

/// The width in pixels below which "Split network" is shortened to "Split".
const MIN_WIDTH_FOR_FULL_LABEL: f64 = 66.0;
const MIN_WIDTH_FOR_ANY_LABEL: f64 = 50.0;

#[component]
pub(crate) fn Buttons(props: &Props) -> Html {
    let [add_rect, partition_rect] = props.rects;
    html! {
        <>
            if props.offers_back_to_raft {
                <button
                    type="button"
                    class="button stage-button"
                    style={control_style(&add_rect)}
                    onclick={props.session.on_click(Shortcut::Back)}
                    title="The nodes are running a custom program. Go back to your cluster, which \
                        runs Kvorum's own Raft"
                >
                    { "Back to Raft" }
                </button>
            } else {
                <Permit action={Action::Add(NodeId(1))}>
                    <button
                        type="button"
                        class="button stage-button"
                        data-adds="true"
                        style={control_style(&add_rect)}
                        onclick={props.session.on_single_click(Shortcut::AddNode)}
                    >
                        { "Add node" }
                    </button>
                </Permit>
            }
            { partition_button(props, partition_rect) }
            if props.add_client_rect.width > 0.0 { { add_client_button(props) } }
        </>
    }
}

/// Renders *Add client*, which is only an icon while the clients' boxes need its room.
fn add_client_button(props: &Props) -> Html {
    let rect = props.add_client_rect;
    html! {
        <button
            type="button"
            class="button stage-button"
            data-adds="client"
            aria-label="Add client"
            style={control_style(&rect)}
            title="Add a client that can count, take a lock, or watch a key"
            onclick={props.session.on_single_click(Shortcut::AddClient)}
        >
            if rect.width < MIN_WIDTH_FOR_ANY_LABEL {
                { "+" }
                { icon(icons::PERSON) }
            } else {
                { "Add client" }
            }
        </button>
    }
}

/// Renders the *Split network* button, which turns into *Heal* while any link is cut.
fn partition_button(props: &Props, rect: Rect) -> Html {
    let (label, title, action) = if props.has_cut_links {
        ("Heal", "Reconnect all nodes", Action::Heal)
    } else {
        (
            "Split network",
            "Separate the leader from the majority. To split the network somewhere else, drag a \
             line between the cards",
            Action::Partition(props.suggested_partition.clone()),
        )
    };
    let onclick = on_single_click(&props.on_action, &action);

    let is_split_button = !props.has_cut_links;
    let has_empty_side = props.suggested_partition.iter().any(Vec::is_empty);
    let is_narrow = rect.width < MIN_WIDTH_FOR_FULL_LABEL;

    html! {
        <Permit {action}>
            <button
                type="button"
                class="button stage-button"
                data-verb={label}
                aria-label={label}
                style={control_style(&rect)}
                {title}
                disabled={is_split_button && has_empty_side}
                {onclick}
            >
                { if is_split_button && is_narrow { "Split" } else { label } }
            </button>
        </Permit>
    }
}
