//! Shows the full logs of a cluster that was created from the blackboard, using the blackboard's
//! node names, along with a button that leads back to it.

use std::rc::Rc;

use kvorum_board::Draft;
use kvorum_playground::view::NodeView;
use yew::{Html, html};

use super::squares::size_style;
use crate::cluster::log_table::LogsView;
use crate::model::features::blackboard::state::BoardEvent;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;

/// Puts the full logs beside the cluster view, because a card has room for only the end of its log.
pub(crate) fn logs_beside_cluster(
    cluster_view: Html,
    board_text: &str,
    nodes: &[Rc<NodeView>],
    session: &Session,
) -> Html {
    let draft = Draft::parse(board_text);
    html! {
        <div class="staged-board" style={size_style(&draft)}>
            { cluster_view }
            <aside class="played-logs" aria-label="Logs from the blackboard">
                <LogsView nodes={nodes.to_vec()} naming={draft.naming()} />
                <div class="board-back">{ back_button(session) }</div>
            </aside>
        </div>
    }
}

/// Shows the full logs on their own, for the *Logs* view.
pub(crate) fn logs_alone(board_text: &str, nodes: &[Rc<NodeView>], session: &Session) -> Html {
    let draft = Draft::parse(board_text);
    html! {
        <div class="played-logs" style={size_style(&draft)}>
            <LogsView nodes={nodes.to_vec()} naming={draft.naming()} />
            <div class="board-back">
                <p class="quiet">
                    { "A square is filled once the node knows that the entry is committed. After a \
                       restart, the node has to learn this again." }
                </p>
                { back_button(session) }
            </div>
        </div>
    }
}

fn back_button(session: &Session) -> Html {
    let on_back = session.on_click(BoardEvent::Open);
    html! {
        if session.state().offers_blackboard() {
            { plain_button("button compact", "Back to the blackboard", on_back) }
        }
    }
}
