//! Shows the path that each recent request took through the cluster.

use kvorum_playground::view::RequestTraceView;
use yew::{Html, Properties, component, html};

use crate::ui::session::Session;
use crate::ui::widgets::request_trace::RequestTrace;

/// The *Requests* panel may have to share its column with *Details*, so it shows only this many.
const MAX_TRACES_IN_PANEL: usize = 2;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) request_traces: Vec<RequestTraceView>,
    pub(crate) is_open: bool,
}

/// The *Requests* panel, for the layouts that don't have the *Requests* tab.
#[component]
pub(crate) fn RequestsPanel(props: &Props) -> Html {
    let count = props.request_traces.len().min(MAX_TRACES_IN_PANEL);

    html! {
        <section
            class="panel request"
            id="sheet-request"
            aria-label="Request"
            data-open={props.is_open.to_string()}
        >
            <h2>{ "Requests" }</h2>
            { trace_list(&props.session, &props.request_traces[..count]) }
        </section>
    }
}

/// Traces the given requests, or invites the user to send one if there are none.
pub(crate) fn trace_list(session: &Session, request_traces: &[RequestTraceView]) -> Html {
    if request_traces.is_empty() {
        let invitation = session
            .observed()
            .and_then(|observed| observed.invitation())
            .unwrap_or("Set a key and watch the request travel through the cluster.");
        return html! { <p class="empty-state">{ invitation }</p> };
    }

    let traces = request_traces.iter().map(|request_trace| {
        html! { <RequestTrace key={request_trace.id} request_trace={request_trace.clone()} /> }
    });
    html! {
        // The list can have the focus, so that the keyboard can scroll it.
        <div class="journeys lined-list" role="group" tabindex="0" aria-label="Latest requests">
            { for traces }
        </div>
    }
}
