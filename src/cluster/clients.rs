//! The boxes that represent clients in the cluster view. One is for the user, and the other is for
//! all remaining clients. Each box shows its latest request and the response, and accounts for the
//! requests that are still pending.

use kvorum_playground::view::MessageEnd;
use kvorum_render::content::LastRequest;
use kvorum_render::format::columns::{has_right_to_left, truncate_to_columns};
use kvorum_render::geometry::clients::{
    Lines, MIN_WIDTH_FOR_TEXT, columns_beside_response, columns_without_response,
};
use kvorum_render::geometry::layout::{Layout, Rect};
use yew::{Callback, Html, html};

use crate::cluster::placement::control_style;
use crate::cluster::props::ClusterSnapshot;
use crate::ui::session::Session;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::request_trace::tone_attribute;
use crate::ui::widgets::value::dir_attribute;

/// What the client boxes need to be interactive. A read-only cluster view goes without.
#[derive(Clone, Copy)]
pub(super) struct ClientControls<'a> {
    pub(super) session: &'a Session,
    /// Opens the bar for sending a request.
    pub(super) on_request: &'a Callback<()>,
}

/// Renders the *You* and *Clients* boxes. With `controls`, *You* is a button for sending a request.
pub(super) fn clients(
    view: &ClusterSnapshot,
    layout: &Layout,
    controls: Option<ClientControls<'_>>,
) -> Html {
    let [user_request, other_request, earlier_other_request] =
        view.last_requests.each_ref().map(Option::as_ref);

    let is_highlighted = |request: Option<&LastRequest>| {
        view.subject.client && request.is_some_and(|request| request.is_subject)
    };
    let client_name = |client| match controls {
        _ if client == MessageEnd::You => "You".to_string(),
        Some(controls) => controls.session.state().client_name(client),
        None => client.to_string(),
    };

    // A box shows only its icon and label if it has no request or is too narrow for one.
    let user_content = match user_request {
        Some(request) if layout.you.width >= MIN_WIDTH_FOR_TEXT => {
            request_summary(request, None, &layout.you, &client_name)
        }
        _ => icon_with_label(icons::PERSON, "You"),
    };
    let others_content = match other_request {
        Some(request) if layout.clients.width >= MIN_WIDTH_FOR_TEXT => {
            request_summary(request, earlier_other_request, &layout.clients, &client_name)
        }
        _ => icon_with_label(icons::PEOPLE, "Clients"),
    };

    // A slide leaves out the user's box until it has a request to show.
    let has_user_box = layout.you.width > 0.0;

    html! {
        <>
            if !has_user_box {
                <div hidden=true />
            } else if let Some(controls) = controls {
                <button
                    type="button"
                    class="client"
                    data-client="you"
                    data-named={is_highlighted(user_request).then_some("true")}
                    style={control_style(&layout.you)}
                    title={layout.slide.is_none().then_some("Set or get a key (k)")}
                    disabled={layout.slide.is_some()}
                    onclick={controls.on_request.reform(|_| ())}
                >
                    { user_content }
                </button>
            } else {
                <div class="client" data-client="you" style={control_style(&layout.you)}>
                    { user_content }
                </div>
            }
            <div
                class="client"
                data-client="clients"
                data-named={is_highlighted(other_request).then_some("true")}
                style={control_style(&layout.clients)}
                hidden={!view.settings.has_other_clients()}
            >
                { others_content }
            </div>
        </>
    }
}

fn icon_with_label(icon_path: &'static str, label: &'static str) -> Html {
    html! { <>{ icon(icon_path) }<span>{ label }</span></> }
}

/// Renders the contents of a client's box. If there's room, the latest request and a pending one,
/// or another client's, get one line each. Otherwise, the latest request takes as few lines as the
/// box's width allows.
#[inline(never)]
fn request_summary(
    latest: &LastRequest,
    earlier: Option<&LastRequest>,
    rect: &Rect,
    client_name: &dyn Fn(MessageEnd) -> String,
) -> Html {
    let operation = |request: &LastRequest, max_columns: usize| {
        let name =
            request.anonymous_sender().map_or_else(|| client_name(request.client), String::from);
        let text = fitted_operation(&request.operation, max_columns);
        html! { <><b>{ name + ":" }</b><span translate="no">{ text }</span></> }
    };

    let (second, note) = latest.companions(earlier, rect.width);
    if let Some(second) = second {
        let single_line = |request, note: Option<String>| {
            let content = html! {
                <>
                    { operation(request, columns_beside_response(rect)) }
                    { response(request) }
                    { warning(request) }
                    if let Some(note) = note { <small>{ note }</small> }
                </>
            };
            line_with_tooltip(request, content)
        };
        return [single_line(second, note), single_line(latest, None)].into_iter().collect();
    }

    let arrangement = Lines::fitting(rect, &latest.operation, latest.missed.is_some());
    let request = match arrangement {
        Lines::One | Lines::MissedWriteBelow => operation(latest, columns_beside_response(rect)),
        Lines::ResponseBelow | Lines::Three => operation(latest, columns_without_response(rect)),
    };
    // The node's name gives way to the count of pending requests, and remains in the tooltip.
    let detail = note.unwrap_or_else(|| latest.source.clone());
    let response = html! { <>{ response(latest) }<small>{ detail }</small></> };
    // Naming the write that a stale read missed replaces the shorter warning.
    let explanation = match &latest.missed {
        Some(missed) => {
            Some(html! { <em class="missed-write">{ format!("stale: {missed}") }</em> })
        }
        None => warning(latest),
    };

    let lines = match arrangement {
        Lines::One => vec![html! { <>{ request }{ response }{ explanation }</> }],
        Lines::MissedWriteBelow => {
            vec![html! { <>{ request }{ response }</> }, explanation.unwrap_or_default()]
        }
        Lines::ResponseBelow => vec![request, html! { <>{ response }{ warning(latest) }</> }],
        Lines::Three => vec![request, response, explanation.unwrap_or_default()],
    };
    lines.into_iter().map(|content| line_with_tooltip(latest, content)).collect()
}

/// Wraps one line of a client's box. The line may be cut off, so its tooltip has the full text.
fn line_with_tooltip(request: &LastRequest, content: Html) -> Html {
    let title = format!("{}: {} {}", request.operation, request.answer, request.source);
    html! { <span class="client-line" {title}>{ content }</span> }
}

/// Renders the response to a request, colored according to its outcome.
fn response(request: &LastRequest) -> Html {
    let tone = if request.missed.is_some() {
        "stale"
    } else if request.breaks_linearizability {
        "violation"
    } else {
        request.kind.map_or("waiting", tone_attribute)
    };
    let dir = dir_attribute(&request.answer);
    html! {
        <span
            class="client-answer"
            {dir}
            data-tone={tone}
            data-acknowledged={request.is_acknowledged_write().then_some("true")}
            data-arrow={request.needs_arrow().then_some("true")}
            translate="no"
        >
            { &request.answer }
        </span>
    }
}

/// Labels an incorrect response, so that its color isn't the only sign.
fn warning(request: &LastRequest) -> Option<Html> {
    if request.missed.is_some() {
        Some(html! { <em>{ "stale" }</em> })
    } else if request.breaks_linearizability {
        Some(html! { <em title="This response violates linearizability">{ "wrong" }</em> })
    } else {
        None
    }
}

/// CSS cuts off the right end of a request, which is where an Arabic or Hebrew value begins, so
/// such a request is shortened here instead.
fn fitted_operation(operation: &str, max_columns: usize) -> String {
    if has_right_to_left(operation) {
        truncate_to_columns(operation, max_columns)
    } else {
        operation.to_string()
    }
}
