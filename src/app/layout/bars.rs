//! Renders the bars at the bottom of the app: the request bar and the playback controls.
//!
//! The method marked `#[inline(never)]` is listed in `later.txt`, which keeps its code out of the
//! first download.

use kvorum_playground::projection::request_trace::last_node;
use kvorum_playground::view::{MessageEnd, RequestTraceView};
use yew::{Html, html};

use crate::app::App;
use crate::browser::deferred;
use crate::cluster::requests::bar::RequestBar;
use crate::cluster::requests::draft::example_overwrites;
use crate::features::timeline::navigation::Navigation;
use crate::features::timeline::transport::PlaybackControls;
use crate::model::AppState;

fn is_from_real_program(trace: &RequestTraceView) -> bool {
    trace.sender_name.is_some() && matches!(trace.client, MessageEnd::Named(_))
}

impl App {
    /// Renders the bar for sending requests, which also shows the result of the latest one.
    pub(crate) fn request_bar(&self, state: &AppState) -> Html {
        let view = &self.view_cache.view;
        let traces = self.own_request_traces(state).into_iter();
        let requests: Vec<_> = traces
            .filter(|trace| !is_from_real_program(trace))
            .map(|trace| {
                let node = state.shown().request(trace.id).and_then(last_node);
                (trace, node)
            })
            .collect();

        // A student in a class has only their own client.
        let can_give_orders = state.observation().is_none() && !state.playground.is_mirror();
        let actors = if can_give_orders { state.playground.cluster().actors() } else { &[] };
        let named_clients: Vec<_> = actors.iter().map(|actor| actor.name.clone()).collect();

        // The example request must not overwrite a store's real data.
        let is_example_harmful =
            state.server.shows_store() && example_overwrites(&state.playground);

        html! {
            <RequestBar
                session={self.session().clone()}
                nodes={self.view_cache.node_ids()}
                {named_clients}
                {requests}
                is_paused={!view.clock.playing && !state.appearance.has_caption()}
                has_programs={view.summary.has_programs}
                is_loaded={deferred::is_loaded()}
                example_overwrites={is_example_harmful}
            />
        }
    }

    /// Renders the play button, the speed control, and the timeline.
    pub(crate) fn playback_bar(&self, state: &AppState) -> Html {
        let view = &self.view_cache.view;
        let has_tools = state.appearance.screen.shows_details() && deferred::is_loaded();

        html! {
            <PlaybackControls
                session={self.session().clone()}
                frame={self.handles.frame.clone()}
                is_playing={view.clock.playing}
                speed={view.clock.speed}
                is_in_past={view.clock.past}
                span={self.handles.frame.span()}
                is_own_cluster={state.is_editor_available()}
                has_discarded_history={state.playground.base().is_some() && state.observation().is_none()}
                tools={has_tools.then(|| self.timeline_tools(state))}
            />
        }
    }

    /// Renders the buttons that jump along the timeline and zoom it.
    #[inline(never)]
    pub(crate) fn timeline_tools(&self, state: &AppState) -> Html {
        html! {
            <Navigation
                session={self.session().clone()}
                landmark={state.timeline.landmark()}
                is_zoomed={self.handles.frame.span().hides_some(self.view_cache.view.clock.end)}
            />
        }
    }

    /// The user's latest requests, newest first.
    pub(crate) fn own_request_traces(&self, state: &AppState) -> Vec<RequestTraceView> {
        let mut traces = self.view_cache.view.request_traces.clone();
        let Some(own_client) = state.own_client() else { return traces };

        // In a class, the user is one of many clients of the host's cluster. Keep only that
        // client's requests, and label it as "you".
        traces.retain(|trace| trace.client == MessageEnd::Named(own_client));
        for trace in &mut traces {
            trace.client = MessageEnd::You;
            if let Some(first_hop) = trace.hops.first_mut() {
                first_hop.label = "you".to_string();
            }
        }
        traces
    }
}
