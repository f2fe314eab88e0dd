//! The middle of the page by default: the cards, and the log table next to them where it fits.

use kvorum_raft::NodeId;
use kvorum_render::geometry::log_panel::{LogPanel, PanelSide};
use yew::{Callback, Html, Properties, component, html, use_callback, use_node_ref, use_state_eq};

use crate::cluster::area::{self, ClusterArea};
use crate::cluster::log_table::{LogTable, Logs, Sizes, legend, no_logs, use_throttled};
use crate::features::course::guide::TableNeeds;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::main_view::{CardPart, MainViewMessage, Popup};
use crate::ui::widgets::size::use_size;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) stage: area::Props,
    /// Whether the user has hidden the table.
    pub(super) is_collapsed: bool,
    /// Whether the table may go below the cards. With open drawers, the cards need that room.
    pub(super) allows_below: bool,
    pub(super) needs: TableNeeds,
}

#[component]
pub(super) fn ClusterView(props: &Props) -> Html {
    let area = use_node_ref();
    let size = use_state_eq(|| props.stage.unmeasured);
    use_size(&area, size.setter());
    let nodes = &props.stage.view.nodes;
    let rows = nodes.len().max(props.needs.rows);
    let panel = LogPanel::new(
        (size.0.max(0) as usize, size.1.max(0) as usize),
        rows,
        props.needs.is_essential,
    )
    .filter(|panel| panel.side == PanelSide::Right || props.allows_below)
    .filter(|_| no_logs(nodes).is_none());
    let placement = panel.map(|panel| match panel.side {
        _ if props.is_collapsed => "collapsed",
        PanelSide::Right => "right",
        PanelSide::Below => "below",
    });
    let has_table = panel.is_some() && !props.is_collapsed;
    let view = &props.stage.view;
    // While the captions follow a user's request, the table has to keep up with them.
    let is_busy = view.settings.workload_clients > 0 && !view.is_paused && !view.has_request;
    let logs = use_throttled(
        if has_table { logs_of(&props.stage) } else { Logs::default() },
        has_table && is_busy,
    );
    // A new callback would make the table render again.
    let on_click =
        use_callback(props.stage.callbacks.on_card_click.clone(), |(node, index), on_click| {
            on_click.emit(MainViewMessage::Open(Some(Popup::Part(node, CardPart::Entry(index)))));
        });
    html! {
        <div class="cluster" ref={area} data-logs={placement}>
            <ClusterArea has_log_table={has_table} ..props.stage.clone() />
            { panel.map(|panel| log_panel(props, (panel, rows), &logs, on_click)) }
        </div>
    }
}

fn logs_of(area::Props { view, session, .. }: &area::Props) -> Logs {
    Logs {
        nodes: view.nodes.clone(),
        sides: view.network.sides.clone(),
        failed_checks: view.failed_checks.clone(),
        initial_size: session.shown().initial_size(),
    }
}

fn log_panel(
    props: &Props,
    (panel, rows): (LogPanel, usize),
    logs: &Logs,
    on_click: Callback<(NodeId, u64)>,
) -> Html {
    let Props { stage, is_collapsed, .. } = props;
    let sizes = Sizes { row: panel.row_height, font: if stage.is_projector { 16 } else { 14 } };
    // The button is the same element in both states, so that it keeps the focus.
    html! {
        <section class="log-panel" aria-label="Log table" style={format!("--rows:{rows}")}>
            <h2 hidden={*is_collapsed}>{ "Logs" }</h2>
            <button
                type="button"
                class="button log-toggle"
                aria-label={if *is_collapsed { "Show logs" } else { "Hide logs" }}
                onclick={stage.session.on_click(AppearanceMessage::LogTable)}
            >
                { if *is_collapsed { "Show logs" } else { "Hide" } }
            </button>
            if !is_collapsed {
                <LogTable
                    logs={logs.clone()}
                    subject={stage.view.subject.clone()}
                    {sizes}
                    {on_click}
                />
                { legend(logs, &stage.view.subject) }
            }
        </section>
    }
}
