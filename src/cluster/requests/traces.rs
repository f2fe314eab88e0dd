//! The panel that shows the path that each recent request took through the cluster.

use kvorum_playground::view::RequestTraceView;
use kvorum_trace::trace::System;
use yew::{Html, Properties, component, html};

use crate::ui::session::Session;
use crate::ui::widgets::request_trace::RequestTrace;

const MAX_TRACES: usize = 2;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) request_traces: Vec<RequestTraceView>,
    pub(crate) is_open: bool,
}

/// The *Requests* panel, which traces the most recent requests or invites the user to send one.
#[component]
pub(crate) fn RequestTraces(props: &Props) -> Html {
    let traces = props.request_traces.iter().take(MAX_TRACES).map(|request_trace| {
        html! { <RequestTrace key={request_trace.id} request_trace={request_trace.clone()} /> }
    });

    html! {
        <section
            class="panel request"
            id="sheet-request"
            tabindex="0"
            aria-label="Request"
            data-open={props.is_open.to_string()}
        >
            <h2>{ "Requests" }</h2>
            <div class="journeys">
                { for traces }
                if props.request_traces.is_empty() {
                    <p class="quiet">{ empty_panel_text(&props.session) }</p>
                }
            </div>
        </section>
    }
}

/// Suggests a first request, depending on what kind of access Kvorum has to the cluster.
fn empty_panel_text(session: &Session) -> &'static str {
    match session.observed().map(|observed| observed.system) {
        Some(System::Endpoints) => {
            "Try getting a key. Kvorum has read-only access to this cluster."
        }
        Some(System::WritableEndpoints) => {
            "Set or get a key. Your request will go to the real cluster."
        }
        _ => "Set a key and watch the request travel through the cluster.",
    }
}
