//! The clients on the stage: the user, and all others if there are some. Each keeps its last
//! request and the answer.

use kvorum_playground::view::MessageEnd;
use kvorum_render::data::LastRequest;
use kvorum_render::format::columns::{fitted, has_right_to_left};
use kvorum_render::geometry::clients::{MIN_WIDTH_FOR_TEXT, MIN_WIDTH_FOR_TWO, TALL};
use kvorum_render::geometry::layout::{Layout, Rect};
use yew::{Callback, Html, html};

use crate::cluster::props::StageView;
use crate::ui::session::Session;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::request_trace::tone;
use crate::ui::widgets::value::direction;

/// `user` has the callback that opens the form for requests. The stage of another branch has none.
pub(super) fn clients(
    view: &StageView,
    layout: &Layout,
    user: Option<(&Session, &Callback<()>)>,
) -> Html {
    let [own, others, earlier] = view.last_requests.each_ref().map(Option::as_ref);
    let mark = |last: Option<&LastRequest>| {
        (view.subject.client && last.is_some_and(|last| last.is_subject)).then_some("true")
    };
    let name = |client| match user {
        _ if client == MessageEnd::You => "You".to_string(),
        Some((session, _)) => session.page().client_name(client),
        None => client.to_string(),
    };
    let content =
        |label: &'static str, path, place: &Rect, last: Option<&LastRequest>, earlier| match last
            .filter(|_| place.width >= MIN_WIDTH_FOR_TEXT)
        {
            Some(last) => requests(last, earlier, place, &name),
            None => html! { <>{ icon(path) }<span>{ label }</span></> },
        };
    let you = content("You", icons::PERSON, &layout.you, own, None);
    html! {
        <>
            if let Some((_, on_request)) = user {
                <button
                    type="button"
                    class="client"
                    data-client="you"
                    data-named={mark(own)}
                    style={layout.you.style()}
                    title="Set or get a key (k)"
                    onclick={on_request.reform(|_| ())}
                >
                    { you }
                </button>
            } else {
                <div class="client" data-client="you" style={layout.you.style()}>{ you }</div>
            }
            <div
                class="client"
                data-client="clients"
                data-named={mark(others)}
                style={layout.clients.style()}
                hidden={!view.settings.has_other_clients()}
            >
                { content("Clients", icons::PEOPLE, &layout.clients, others, earlier) }
            </div>
        </>
    }
}

/// One request in two or three lines, or those of two clients in a line each.
#[inline(never)]
fn requests(
    last: &LastRequest,
    earlier: Option<&LastRequest>,
    place: &Rect,
    name: &dyn Fn(MessageEnd) -> String,
) -> Html {
    let line = |it: &LastRequest, content: Html| {
        let title = format!("{}: {} {}", it.operation, it.answer, it.source);
        html! { <span class="client-line" {title}>{ content }</span> }
    };
    let request = |it: &LastRequest| {
        let operation = fitted_operation(&it.operation, place.width);
        html! { <><b>{ name(it.client) + ":" }</b><span translate="no">{ operation }</span></> }
    };
    let answer = |it: &LastRequest| {
        let tone = if it.missed.is_some() {
            "stale"
        } else if it.breaks_linearizability {
            "violation"
        } else {
            it.kind.map_or("waiting", tone)
        };
        let dir = direction(&it.answer);
        html! {
            <span class="client-answer" {dir} data-tone={tone} translate="no">{ &it.answer }</span>
        }
    };
    if let Some(earlier) =
        earlier.filter(|_| place.width >= MIN_WIDTH_FOR_TWO && last.missed.is_none())
    {
        let whole = |it| line(it, html! { <>{ request(it) }{ answer(it) }{ warning(it) }</> });
        return [earlier, last].into_iter().map(whole).collect();
    }
    let missed = last.missed.as_ref().filter(|_| place.height >= TALL);
    let mark = warning(last).filter(|_| missed.is_none());
    let second = html! { <>{ answer(last) }<small>{ &last.source }</small>{ mark }</> };
    let third = missed.map(|missed| html! { <em>{ format!("stale: {missed}") }</em> });
    [request(last), second].into_iter().chain(third).map(|content| line(last, content)).collect()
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
fn fitted_operation(operation: &str, box_width: f64) -> String {
    // In pixels.
    const NAME_WIDTH: f64 = 56.0;
    const CHAR_WIDTH: f64 = 8.0;

    if !has_right_to_left(operation) {
        return operation.to_string();
    }
    fitted(operation, ((box_width - NAME_WIDTH) / CHAR_WIDTH) as usize)
}
