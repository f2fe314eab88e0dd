//! The main component of the cluster view.
//!
//! It shows the nodes' cards, the clients, the network links, and the messages in flight, along
//! with buttons for adding a node or a client and for partitioning the network.
//!
//! The component measures the available space and lays out the cards to fit. Once they're in place,
//! only the messages move. Pointer gestures are handled in [`crate::cluster::gestures`].

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_render::content::log_marks::LogMarks;
use kvorum_render::display_list::cluster_view::Network;
use kvorum_render::format::words::side_letter;
use kvorum_render::geometry::layout::{Density, Layout};
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html, use_callback, use_node_ref};

use crate::cluster::buttons::Buttons;
use crate::cluster::callouts::callouts;
use crate::cluster::cards::card::Card;
use crate::cluster::cards::explanation::Explanation;
use crate::cluster::cards::menu::{self, Menu};
use crate::cluster::cards::staggered_updates::{CardContent, use_staggered_updates};
use crate::cluster::client_cards::menu::ClientPopup;
use crate::cluster::client_cards::{self, CardControls, Clients, cuts};
use crate::cluster::clients::{ClientControls, clients};
use crate::cluster::gestures::{Division, Gesture, GestureContext, use_gestures};
use crate::cluster::network::link_card::{Direction, LinkCard, LinkList};
use crate::cluster::network::links::Links;
use crate::cluster::network::message_card::{MessageCard, MessageList};
use crate::cluster::placement::{Placement, use_placement};
use crate::cluster::props::{ClusterCallbacks, ClusterSnapshot, MarkedNodes, Overlay};
use crate::cluster::slide;
use crate::model::layout::main_view::{CardPart, Popup};
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) view: ClusterSnapshot,
    pub(crate) marked: MarkedNodes,
    pub(crate) overlay: Overlay,
    pub(crate) callbacks: ClusterCallbacks,
    /// Whether the inspector is available, so that clicking a card's name can open it.
    pub(crate) has_inspector: bool,
    /// Whether to offer *Back to Raft*, because the nodes run a program that the user can leave.
    pub(crate) offers_back_to_raft: bool,
    /// The width and height to assume until the view has been measured.
    pub(crate) initial_size: (i32, i32),
    /// Whether the log table is visible, so that the cards don't need to show their logs.
    pub(crate) has_log_table: bool,
    /// On a projector, readable cards matter more than long paths for the messages.
    pub(crate) is_projector: bool,
    /// Whether a lesson's styles hide *Add node* and *Split network*.
    pub(crate) hides_buttons: bool,
}

/// Renders the cluster view in layers: the links at the back, then the clients, the message canvas,
/// the cards, and any open popup.
#[component]
pub(crate) fn ClusterArea(props: &Props) -> Html {
    let Props { session, frame, view, overlay, callbacks, .. } = props;

    // Lay out the cards, and share their positions with the animation loop.
    let container = use_node_ref();
    let prefers_readable_cards = props.has_log_table || props.is_projector;
    let placement = use_placement(
        &container,
        view,
        props.initial_size,
        prefers_readable_cards,
        props.hides_buttons,
    );
    let layout = Rc::clone(&placement.layout);
    frame.change(|rendered| rendered.cluster = placement.animation_data(view));

    let latest_contents =
        view.nodes.iter().cloned().zip(view.store_rows(&layout, props.has_log_table)).collect();
    let card_contents = use_staggered_updates(latest_contents, view.should_stagger_updates());

    // These callbacks are memoized because a new callback makes every card render again.
    let on_action =
        use_callback(session.clone(), |action: Action, session| session.send(Input::Act(action)));
    let on_toggle_menu =
        use_callback((overlay.opened, callbacks.on_open.clone()), |node, (opened, on_open)| {
            let menu = Some(Popup::Menu(node));
            on_open.emit(if *opened == menu { None } else { menu });
        });

    let gesture_context = GestureContext {
        session: session.clone(),
        frame: frame.clone(),
        layout: Rc::clone(&layout),
        links: view.network.lines(&layout),
    };
    let gestures = use_gestures(&container, gesture_context, on_gesture(props));

    // While the user drags a line between the cards, they preview the partition it would create.
    let line = gestures.preview.as_ref();
    let preview = line.filter(|line| line.splits_nodes());
    let is_preview = preview.is_some();
    let sides = preview.map_or_else(|| view.network.sides.clone(), |line| line.nodes.to_vec());

    let open_popup = overlay.opened.and_then(|opened| popup(opened, props, &layout, &on_action));
    let client_controls = ClientControls { session, on_request: &callbacks.on_request };

    html! {
        <main
            class="stage"
            ref={container}
            aria-label="Cluster view"
            tabindex="-1"
            data-drawing={is_preview.then_some("true")}
            data-client-cards={view.clients.is_some().then_some("true")}
            onpointerdown={gestures.on_down}
            onpointermove={gestures.on_move}
            onpointerup={gestures.on_up}
            onpointercancel={gestures.on_cancel}
        >
            <h2 class="hidden">{ "Cluster view" }</h2>
            { links(props, &placement) }
            if layout.width > 0.0 {
                { clients(view, &layout, Some(client_controls)) }
                if layout.slide.is_none() { { corner_buttons(props, &layout, &on_action) } }
            }
            <canvas
                id="stage-canvas"
                class="stage-canvas"
                aria-hidden="true"
                data-in-rows={layout.in_rows.then_some("true")}
            />
            // The cards need their own list. If they shared one with their siblings, adding a card
            // would make Yew replace the focused button.
            { cards(props, card_contents, &placement, &sides, &on_action, &on_toggle_menu) }
            if let Some(clients) = &view.clients {
                { client_cards::row(clients, &layout, &view.subject.clients, line, Some(card_controls(props, &on_action))) }
            }
            if let Some(place) = layout.slide.and_then(|slide| slide.logs) {
                { slide::logs(props, place) }
            }
            { callouts() }
            <div key={format!("{:?}", overlay.opened)} class="opened">
                { open_popup.unwrap_or_else(|| html! { <div hidden=true /> }) }
            </div>
        </main>
    }
}

fn card_controls(props: &Props, on_action: &Callback<Action>) -> CardControls {
    CardControls {
        on_action: on_action.clone(),
        on_open: props.callbacks.on_open.clone(),
        opened: props.overlay.opened,
    }
}

/// Renders the network links, highlighting the one whose popup is open.
fn links(Props { view, overlay, .. }: &Props, placement: &Placement) -> Html {
    let open_link = match overlay.opened {
        Some(Popup::Link(a, b)) => Some((a, b)),
        _ => None,
    };
    let network =
        Network { open_link, is_apart: placement.are_sides_apart, ..view.network.clone() };
    html! { <Links layout={Rc::clone(&placement.layout)} {network} /> }
}

fn corner_buttons(props: &Props, layout: &Layout, on_action: &Callback<Action>) -> Html {
    let Props { session, view, .. } = props;
    html! {
        <Buttons
            session={session.clone()}
            rects={layout.buttons()}
            add_client_rect={layout.add_client}
            suggested_partition={view.suggested_partition()}
            has_cut_links={view.has_cuts()}
            offers_back_to_raft={props.offers_back_to_raft}
            on_action={on_action.clone()}
        />
    }
}

/// Renders the open popup. Returns `None` if the node or message that it's about no longer exists.
#[inline(never)]
fn popup(
    popup: Popup,
    props: &Props,
    layout: &Rc<Layout>,
    on_action: &Callback<Action>,
) -> Option<Html> {
    let Props { session, frame, view, overlay, callbacks, .. } = props;
    let layout = Rc::clone(layout);
    let on_action = on_action.clone();
    let on_open = callbacks.on_open.clone();
    let on_close = on_open.reform(|()| None);

    Some(match popup {
        Popup::Menu(id) => html! {
            <Menu
                session={session.clone()}
                has_demonstrations={menu::has_demonstrations(session, id)}
                node={Rc::clone(view.node(id)?)}
                membership={view.membership(id)}
                has_leader={view.network.leader.is_some()}
                {layout}
                {on_action}
                on_inspect={callbacks.on_inspect.clone()}
                {on_open}
                {on_close}
            />
        },
        Popup::Part(id, part) => explanation(id, part, props, layout, on_close)?,
        Popup::Links(node) => html! {
            <LinkList
                {layout}
                {node}
                cuts={view.network.cuts.clone()}
                custom_links={view.network.links.clone()}
                {on_open}
            />
        },
        Popup::Link(a, b) => {
            let directions = [Direction::new(view, a, b), Direction::new(view, b, a)];
            html! {
                <LinkCard {layout} {directions} defaults={view.settings} {on_action} {on_close} />
            }
        }
        Popup::Client(_) | Popup::MoreClients => html! {
            <ClientPopup
                session={session.clone()}
                clients={view.clients.clone()?}
                {layout}
                controls={card_controls(props, &on_action)}
            />
        },
        Popup::Messages => html! {
            <MessageList session={session.clone()} revision={overlay.revision} {on_open} />
        },
        Popup::Message(id) => {
            let message = session.shown().message(id)?;
            html! {
                <MessageCard
                    session={session.clone()}
                    frame={frame.clone()}
                    {layout}
                    {message}
                    {on_action}
                    {on_close}
                />
            }
        }
    })
}

/// Renders the popup that explains one part of a node's card.
fn explanation(
    id: NodeId,
    part: CardPart,
    props: &Props,
    layout: Rc<Layout>,
    on_close: Callback<()>,
) -> Option<Html> {
    let Props { view, callbacks, has_log_table, .. } = props;
    let mut cards = view.nodes.iter().cloned().zip(view.store_rows(&layout, *has_log_table));
    let (node, store) = cards.find(|(node, _)| node.id == id)?;

    let on_inspect = callbacks.on_inspect.clone();
    Some(html! { <Explanation {node} {store} {part} {layout} {on_inspect} {on_close} /> })
}

/// Creates the gesture handler. A click opens or closes a popup, and a line partitions the network.
fn on_gesture(props: &Props) -> Callback<Gesture> {
    const NO_SPLIT_NOTE: &str =
        "That line doesn't split the network, because every node is on the same side of it.";

    let ClusterCallbacks { on_open, on_note, .. } = props.callbacks.clone();
    let session = props.session.clone();
    let clients = props.view.clients.clone();
    Callback::from(move |gesture| match gesture {
        Gesture::ClickMessage(id) => on_open.emit(Some(Popup::Message(id))),
        Gesture::ClickLink(a, b) => on_open.emit(Some(Popup::Link(a, b))),
        Gesture::ClickBackground => on_open.emit(None),
        Gesture::DrawLine(line) => match input_for_line(&line, clients.as_deref()) {
            Some(input) => {
                // Clear any note that's left from an earlier attempt.
                on_note.emit(String::new());
                session.send(input);
            }
            None => on_note.emit(NO_SPLIT_NOTE.to_string()),
        },
    })
}

/// The input that cuts the network along a line, or `None` if the line separates nothing.
fn input_for_line(line: &Division, clients: Option<&Clients>) -> Option<Input> {
    let partition = line.splits_nodes().then(|| Action::Partition(line.nodes.to_vec()));
    let Some(clients) = clients else { return partition.map(Input::Act) };

    let mut actions = Vec::from_iter(partition);
    actions.append(&mut cuts::actions_for_line(clients, line));
    (!actions.is_empty()).then_some(Input::Together(actions))
}

/// Renders a card for each node that has a position in the layout. If the network is partitioned
/// into several `sides`, each card is labeled with the letter of its side.
fn cards(
    props: &Props,
    contents: Vec<CardContent>,
    placement: &Placement,
    sides: &[Vec<NodeId>],
    on_action: &Callback<Action>,
    on_toggle_menu: &Callback<NodeId>,
) -> Html {
    let Props { view, marked, overlay, callbacks, .. } = props;
    let layout = &placement.layout;
    let is_partitioned = sides.len() > 1;
    let is_on_slide = layout.slide.is_some();
    let omits_log = is_on_slide || props.has_log_table || view.prefers_key_to_logs(layout);
    let shows_logs = !omits_log && layout.density != Density::Compact;

    let card = |(node, store): CardContent| {
        let rect = *layout.node(node.id)?;
        let side = if is_partitioned {
            sides.iter().position(|side| side.contains(&node.id))
        } else {
            None
        };
        Some(html! {
            <Card
                key={node.id.0}
                node={Rc::clone(&node)}
                {rect}
                partition_offset={placement.partition_offset(node.id)}
                density={layout.density}
                has_inspector={props.has_inspector}
                {omits_log}
                {is_on_slide}
                log_marks={if shows_logs { view.log_marks(&node) } else { LogMarks::default() }}
                {store}
                notes={view.notes(node.id, props.has_log_table)}
                membership={view.membership(node.id)}
                side={side.map(side_letter)}
                is_side_labeled={!placement.are_sides_apart || sides != view.network.sides}
                selected={marked.selected == Some(node.id)}
                highlighted={marked.highlighted.contains(&node.id)}
                tally={marked.tallies.iter().find(|tally| tally.node == node.id).copied()}
                menu_open={overlay.opened == Some(Popup::Menu(node.id))}
                on_action={on_action.clone()}
                on_menu={on_toggle_menu.clone()}
                on_click={callbacks.on_card_click.clone()}
                on_inspect={callbacks.on_inspect.clone()}
            />
        })
    };
    contents.into_iter().filter_map(card).collect()
}
