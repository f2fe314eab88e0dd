//! The timers and messages that wait while the cluster is run by hand.

use kvorum_playground::{HeldEvents, Input};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use yew::{Callback, Html, MouseEvent, Properties, component, html};

use crate::browser::focus;
use crate::ui::session::Session;

/// The most messages that get buttons. The others move up.
const MAX_SHOWN: usize = 40;

/// Selects the first message, or else the first timer, but only once `handled` has left the list.
/// Otherwise, a slow render would leave the focus on a button that is about to be removed.
fn first_button_after(handled: MessageId) -> String {
    let panel = format!(".held:not(:has([data-message='{}']))", handled.0);
    format!("{panel} .held-message button, {panel}:not(:has(.held-message)) button")
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) events: HeldEvents,
}

#[component]
pub(crate) fn Held(props: &Props) -> Html {
    let Props { session, events: HeldEvents { timers, messages } } = props;
    let timer = |&(node, leads): &(NodeId, bool)| {
        let words = format!("{node} {}", if leads { "sends heartbeats" } else { "times out" });
        html! {
            <button
                key={node.0}
                type="button"
                class="button"
                onclick={session.on_click(Input::Act(Action::Timeout(node)))}
            >
                { words }
            </button>
        }
    };
    // The button goes with its message, so the focus has to move on.
    let handle = |ids: Vec<MessageId>, handling| -> Callback<MouseEvent> {
        session.sender().reform(move |_| {
            if let Some(handled) = ids.first() {
                focus::set_when_rendered(first_button_after(*handled));
            }
            let mail = |id: &MessageId| Action::Mail { which: MessageRef::Numbered(*id), handling };
            Input::Together(ids.iter().map(mail).collect())
        })
    };
    let message = |(id, words): &(MessageId, String)| {
        html! {
            <span key={id.0} class="held-message" data-message={id.0.to_string()}>
                <button
                    type="button"
                    class="button"
                    title="Deliver this message"
                    aria-label={format!("Deliver: {words}")}
                    onclick={handle(vec![*id], MessageAction::Deliver)}
                >
                    { words }
                </button>
                <button
                    type="button"
                    class="button square"
                    title="Drop this message"
                    aria-label={format!("Drop: {words}")}
                    onclick={handle(vec![*id], MessageAction::Drop)}
                >
                    { "✕" }
                </button>
            </span>
        }
    };
    let all = |words: &'static str, handling| {
        let onclick = handle(messages.iter().map(|(id, _)| *id).collect(), handling);
        html! {
            <button type="button" class="button" disabled={messages.is_empty()} {onclick}>
                { words }
            </button>
        }
    };
    html! {
        <section class="held" aria-label="Manual mode">
            <h2>{ "Timers" }</h2>
            <div class="held-list">{ timers.iter().map(timer).collect::<Html>() }</div>
            <h2>{ "Messages" }</h2>
            <div class="held-list">
                if messages.is_empty() { <span class="quiet">{ "No messages are waiting." }</span> }
                { messages.iter().take(MAX_SHOWN).map(message).collect::<Html>() }
            </div>
            <div class="held-all">
                { all("Deliver all", MessageAction::Deliver) }
                { all("Drop all", MessageAction::Drop) }
            </div>
        </section>
    }
}
