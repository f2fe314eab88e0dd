//! What the cluster view needs on a slide, where it also holds the logs.

use std::rc::Rc;

use kvorum_playground::view::NodeView;
use kvorum_render::geometry::clients::ClientNeeds;
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::slide::{
    CardRows, LOG_FONT_SIZE, SlideNeeds, log_columns_for, log_row_height,
};
use kvorum_solver::Naming;
use web_sys::PointerEvent;
use yew::{Callback, Html, Properties, component, html, use_callback};

use crate::cluster::area;
use crate::cluster::log_list::LogListRows;
use crate::cluster::log_table::{LogTable, Logs, Sizes, no_logs_message, use_throttled};
use crate::cluster::props::ClusterSnapshot;
use crate::model::layout::main_view::{CardPart, MainViewMessage, Popup};

/// What a slide asks of the cluster view.
#[derive(PartialEq, Eq)]
pub(crate) struct SlideOptions {
    pub(crate) logs_matter: bool,
    pub(crate) follows_lesson: bool,
    /// The blackboard's names for the nodes and indexes, if the cluster was set up from one.
    pub(crate) naming: Option<Naming>,
}

/// Works out what the slide has to make room for.
#[inline(never)]
pub(super) fn needs(
    view: &ClusterSnapshot,
    options: &SlideOptions,
    boxes: Option<ClientNeeds>,
) -> SlideNeeds {
    let nodes: Vec<&NodeView> = view.nodes.iter().map(Rc::as_ref).collect();
    let has_note = nodes.iter().any(|node| !view.notes(node.id, false).is_empty());
    // A step can introduce the user's box before it has a request to show.
    let idle_boxes = ClientNeeds {
        has_user_request: view.subject.client && view.clients.is_none(),
        has_other_clients: view.settings.has_other_clients(),
        has_stale_read: false,
    };

    // A blackboard is about the whole logs, and its entries have no values worth reading.
    let (key_count, min_log_columns) = if options.naming.is_some() {
        let longest_log = nodes.iter().map(|node| node.log_len as usize).max().unwrap_or_default();
        // One more column leaves room for the blackboard's names.
        (0, longest_log + 1)
    } else {
        let stores = view.store_rows_up_to(CardRows::MAX_KEYS);
        let key_count = stores.iter().map(|store| store.rows.len()).max().unwrap_or_default();
        // A run's captions change too often to resize the logs for each one.
        (key_count, if options.follows_lesson { log_columns_for(&view.subject) } else { 0 })
    };

    SlideNeeds {
        has_logs: options.logs_matter && no_logs_message(&view.nodes).is_none(),
        min_log_columns,
        card_rows: CardRows::new(&nodes, key_count, has_note),
        boxes: boxes.unwrap_or(idle_boxes),
    }
}

/// Renders the logs in their `place` beside the cards.
#[inline(never)]
pub(super) fn logs(area: &area::Props, place: Rect) -> Html {
    html! { <SlideLogs area={area.clone()} {place} /> }
}

#[derive(Properties, PartialEq)]
struct Props {
    area: area::Props,
    place: Rect,
}

/// Lists the commands while the subject is the clients, and shows the table otherwise.
#[component]
fn SlideLogs(Props { area, place }: &Props) -> Html {
    let view = &area.view;
    let latest_logs = Logs {
        nodes: view.nodes.clone(),
        sides: view.network.sides.clone(),
        failed_checks: view.failed_checks.clone(),
        initial_size: area.session.shown().initial_size(),
    };
    let logs = use_throttled(latest_logs, view.settings.workload_clients > 0 && !view.is_paused);
    let on_click = use_callback(area.callbacks.on_card_click.clone(), |(node, index), on_click| {
        on_click.emit(MainViewMessage::Open(Some(Popup::Part(node, CardPart::Entry(index)))));
    });

    let subject = view.subject.clone();
    let content = match &view.clients {
        Some(clients) if clients.log_list.is_some() && !subject.prefers_table() => {
            html! { <LogListRows clients={Rc::clone(clients)} {subject} /> }
        }
        _ => {
            let row_height = log_row_height(place, view.nodes.len()) as usize;
            let sizes = Sizes { row_height, font_size: LOG_FONT_SIZE };
            let naming = view.slide.as_ref().and_then(|options| options.naming.clone());
            // The table has no room for the leader's progress, so the cards show it.
            let mut subject = subject;
            subject.progress = false;
            html! { <LogTable {logs} {subject} {sizes} {naming} {on_click} /> }
        }
    };

    // The cluster view would take a press for the start of a line that splits the network.
    let onpointerdown = Callback::from(|event: PointerEvent| event.stop_propagation());
    html! {
        <section class="slide-logs" aria-label="Logs" style={place.style()} {onpointerdown}>
            { content }
        </section>
    }
}
