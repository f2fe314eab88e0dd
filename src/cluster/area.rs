//! The cluster view, which the code calls the *stage*.
//!
//! It shows the nodes' cards, the clients, the network links, and the messages in flight, along
//! with buttons for adding a node and partitioning the network.
//!
//! The component measures the available space and lays out the cards to fit. Once they're in place,
//! only the messages move. Pointer gestures are handled in [`crate::cluster::gestures`].

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_render::data::log_marks::LogMarks;
use kvorum_render::display::stage::Network;
use kvorum_render::format::words::side_letter;
use kvorum_render::geometry::layout::{Density, Layout};
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html, use_callback, use_node_ref};

use crate::cluster::buttons::Buttons;
use crate::cluster::callouts::callouts;
use crate::cluster::cards::card::Card;
use crate::cluster::cards::explanation::Explanation;
use crate::cluster::cards::menu::{self, Menu};
use crate::cluster::cards::staggered_updates::{Content, use_staggered_updates};
use crate::cluster::clients::clients;
use crate::cluster::gestures::{Gesture, StageContent, use_gestures};
use crate::cluster::network::link_card::{LinkCard, LinkList, direction_of};
use crate::cluster::network::links::Links;
use crate::cluster::network::message_card::{MessageCard, MessageList};
use crate::cluster::placement::{Placement, use_placement};
use crate::cluster::props::{ClusterCallbacks, MarkedNodes, Overlay, StageView};
use crate::model::layout::main_view::Popup;
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) view: StageView,
    pub(crate) marked: MarkedNodes,
    pub(crate) overlay: Overlay,
    pub(crate) callbacks: ClusterCallbacks,
    /// Whether the inspector is beside the stage, so that a click on a card's name can lead there.
    pub(crate) has_inspector: bool,
    /// Whether the nodes run a program that the user can leave.
    pub(crate) leads_back: bool,
    /// The size of the stage until it is measured.
    pub(crate) unmeasured: (i32, i32),
    /// Whether the log table is visible, so that the cards don't need to show their logs.
    pub(crate) has_log_table: bool,
    /// On a projector, readable cards matter more than long paths for the messages.
    pub(crate) is_projector: bool,
}

#[component]
pub(crate) fn ClusterArea(props: &Props) -> Html {
    let Props { session, frame, view, overlay, callbacks, .. } = props;
    let stage = use_node_ref();
    let is_readable = props.has_log_table || props.is_projector;
    let placement = use_placement(&stage, view, props.unmeasured, is_readable);
    let layout = Rc::clone(&placement.layout);
    frame.change(|rendered| rendered.stage = placement.output(view));
    let latest =
        view.nodes.iter().cloned().zip(view.stores(&layout, props.has_log_table)).collect();
    let contents = use_staggered_updates(latest, view.takes_turns());
    let on_act =
        use_callback(session.clone(), |action: Action, session| session.send(Input::Act(action)));
    // Recreate the callback only when the popup changes, since a new callback makes every card
    // render again.
    let on_menu =
        use_callback((overlay.opened, callbacks.on_open.clone()), |node, (open, on_open)| {
            let menu = Some(Popup::Menu(node));
            on_open.emit(if *open == menu { None } else { menu });
        });
    let gestures = {
        let on_gesture = on_gesture(callbacks, &on_act);
        let (session, frame) = (session.clone(), frame.clone());
        let content = StageContent {
            session,
            frame,
            layout: Rc::clone(&layout),
            links: view.network.lines(&layout),
        };
        use_gestures(&stage, content, on_gesture)
    };
    // While a line is drawn, the cards show the sides of the partition that it would make.
    let preview = gestures.preview.filter(|sides| !sides.iter().any(Vec::is_empty));
    let is_preview = preview.is_some();
    let sides = preview.map_or_else(|| view.network.sides.clone(), Vec::from);
    let opened = overlay.opened.and_then(|opened| popup(opened, props, &layout, &on_act));
    html! {
        <main
            class="stage"
            ref={stage}
            aria-label="Cluster view"
            tabindex="-1"
            data-drawing={is_preview.then_some("true")}
            onpointerdown={gestures.on_down}
            onpointermove={gestures.on_move}
            onpointerup={gestures.on_up}
            onpointercancel={gestures.on_cancel}
        >
            <h2 class="hidden">{ "Cluster view" }</h2>
            { links(props, &placement) }
            if layout.width > 0.0 {
                { clients(view, &layout, Some((session, &callbacks.on_request))) }
                { buttons(props, &layout, &on_act) }
            }
            <canvas
                id="stage-canvas"
                class="stage-canvas"
                aria-hidden="true"
                data-in-rows={layout.in_rows.then_some("true")}
            />
            // In one list with their siblings, a new card would make Yew replace the button that
            // has the focus.
            { cards(props, contents, &placement, &sides, (&on_act, &on_menu)).collect::<Html>() }
            { callouts() }
            <div key={format!("{:?}", overlay.opened)} class="opened">
                { opened.unwrap_or_else(|| html! { <div hidden=true /> }) }
            </div>
        </main>
    }
}

fn links(Props { view, overlay, .. }: &Props, placement: &Placement) -> Html {
    let opened = match overlay.opened {
        Some(Popup::Link(a, b)) => Some((a, b)),
        _ => None,
    };
    let network = Network { opened, is_apart: placement.is_apart(), ..view.network.clone() };
    html! { <Links layout={Rc::clone(&placement.layout)} {network} /> }
}

fn buttons(props: &Props, layout: &Layout, on_act: &Callback<Action>) -> Html {
    let Props { session, view, .. } = props;
    html! {
        <Buttons
            session={session.clone()}
            places={layout.buttons()}
            partition={view.partition()}
            is_cut={!view.network.cuts.is_empty()}
            leads_back={props.leads_back}
            on_act={on_act.clone()}
        />
    }
}

/// Renders the open menu, list or card, beside its subject.
#[inline(never)]
fn popup(
    popup: Popup,
    props: &Props,
    layout: &Rc<Layout>,
    on_act: &Callback<Action>,
) -> Option<Html> {
    let Props { session, frame, view, overlay, callbacks, .. } = props;
    let (layout, on_act, on_open) = (Rc::clone(layout), on_act.clone(), callbacks.on_open.clone());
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
                {on_act}
                on_inspect={callbacks.on_inspect.clone()}
                {on_open}
                {on_close}
            />
        },
        Popup::Part(id, part) => {
            let mut contents =
                view.nodes.iter().cloned().zip(view.stores(&layout, props.has_log_table));
            let (node, store) = contents.find(|(node, _)| node.id == id)?;
            html! {
                <Explanation
                    {node}
                    {store}
                    {part}
                    {layout}
                    on_inspect={callbacks.on_inspect.clone()}
                    {on_close}
                />
            }
        }
        Popup::Links(node) => html! {
            <LinkList
                {layout}
                {node}
                cuts={view.network.cuts.clone()}
                links={view.network.links.clone()}
                {on_open}
            />
        },
        Popup::Link(a, b) => {
            let way = |(from, to)| {
                let is_cut = view.network.cuts.contains(&(from, to));
                (direction_of(&view.network.links, &view.settings, from, to), is_cut)
            };
            let ways = [(a, b), (b, a)].map(way);
            html! { <LinkCard {layout} {ways} network={view.settings} {on_act} {on_close} /> }
        }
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
                    {on_act}
                    {on_close}
                />
            }
        }
    })
}

/// The callback that turns a gesture into an action or a popup.
fn on_gesture(callbacks: &ClusterCallbacks, on_act: &Callback<Action>) -> Callback<Gesture> {
    let (on_act, ClusterCallbacks { on_open, on_note, .. }) = (on_act.clone(), callbacks.clone());
    let nobody =
        "That line doesn't split the network, because every node is on the same side of it.";
    Callback::from(move |gesture| match gesture {
        Gesture::Message(id) => on_open.emit(Some(Popup::Message(id))),
        Gesture::Link(a, b) => on_open.emit(Some(Popup::Link(a, b))),
        Gesture::Nothing => on_open.emit(None),
        Gesture::Line(sides) if sides.iter().any(Vec::is_empty) => {
            on_note.emit(nobody.to_string());
        }
        Gesture::Line(sides) => {
            on_note.emit(String::new());
            on_act.emit(Action::Partition(sides.into()));
        }
    })
}

fn cards<'a>(
    props: &'a Props,
    contents: Vec<Content>,
    placement: &'a Placement,
    sides: &'a [Vec<NodeId>],
    (on_act, on_menu): (&'a Callback<Action>, &'a Callback<NodeId>),
) -> impl Iterator<Item = Html> + 'a {
    let (several, layout) = (sides.len() > 1, &placement.layout);
    let Props { view, marked, overlay, callbacks, .. } = props;
    let has_logs = !props.has_log_table && layout.density != Density::Compact;
    contents.into_iter().filter_map(move |(node, store)| {
        let place = *layout.node(node.id)?;
        let side = sides.iter().position(|side| side.contains(&node.id)).filter(|_| several);
        Some(html! {
            <Card
                key={node.id.0}
                node={Rc::clone(&node)}
                {place}
                shift={placement.shift(node.id)}
                density={layout.density}
                has_inspector={props.has_inspector}
                has_log_table={props.has_log_table}
                log_marks={if has_logs { view.log_marks(&node) } else { LogMarks::default() }}
                {store}
                notes={view.notes(node.id)}
                membership={view.membership(node.id)}
                side={side.map(side_letter)}
                selected={marked.selected == Some(node.id)}
                named={marked.named.contains(&node.id)}
                tally={marked.tallies.iter().find(|tally| tally.node == node.id).copied()}
                menu_open={overlay.opened == Some(Popup::Menu(node.id))}
                on_act={on_act.clone()}
                on_menu={on_menu.clone()}
                on_click={callbacks.on_card_click.clone()}
                on_inspect={callbacks.on_inspect.clone()}
            />
        })
    })
}
