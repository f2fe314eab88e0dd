//! Wrappers for the browser APIs that the page uses, apart from drawing: time, address, storage,
//! elements.
//!
//! Any API may be missing (no storage in a private window, no window in a worker). The wrapper then
//! returns a default and does not fail.

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{TALK_MARK, homework_in};
use kvorum_playground::RUN_MARK;
use kvorum_render::format::address;
use kvorum_trace::TRACE_MARK;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{
    Document, Element, HtmlElement, MouseEvent, Node, NodeList, VisibilityState, Window,
};

pub(crate) use kvorum_render::format::address::MAX_START_NODES;

/// Precedes the token in the fragment of the address of a class's host.
pub(crate) const TOKEN_MARK: &str = "host=";

/// The window. There is none in a worker, and none where the page is rendered without a browser.
pub(crate) fn window() -> Option<Window> {
    if cfg!(target_arch = "wasm32") { web_sys::window() } else { None }
}

pub(crate) fn document() -> Option<Document> {
    window()?.document()
}

/// Whether the address asks for specific content. Such a page does not offer the tour.
pub(crate) fn address_asks_for_content() -> bool {
    link().is_some()
        || talk_link().is_some()
        || homework_link().is_some()
        || has(super::handout::CONTENT)
        || ["seed", "paused", "embed", "lesson", "challenge", "stage", "logs", "raft", "practice"]
            .iter()
            .any(|name| has_parameter(name))
}

pub(crate) fn random() -> u64 {
    getrandom::u64().unwrap_or_else(|_| now().to_bits())
}

/// A random seed that is short enough to say aloud.
pub(crate) fn random_seed() -> u64 {
    random() % 1_000_000
}

/// A random, unique id.
pub(crate) fn random_id() -> String {
    format!("{:016x}", random())
}

/// The fragment of the address, with its `#`.
pub(crate) fn fragment() -> Option<String> {
    window()?.location().hash().ok()
}

/// The link to a run or a trace in the address of this page, if there is one.
pub(crate) fn link() -> Option<String> {
    let hash = fragment()?;
    (hash.contains(RUN_MARK) || hash.contains(TRACE_MARK)).then_some(hash)
}

/// The link in the address, if it is a link to a trace.
pub(crate) fn trace_link() -> Option<String> {
    link().filter(|link| link.contains(TRACE_MARK))
}

/// The link to a talk in the address, if there is one.
pub(crate) fn talk_link() -> Option<String> {
    fragment().filter(|hash| hash.contains(TALK_MARK))
}

/// Whether this page was opened by a reload, *Back* or *Forward*, rather than by a link or its
/// address.
pub(crate) fn is_reloaded() -> bool {
    let performance = window().and_then(|window| window.performance());
    let entries = performance.map(|performance| performance.get_entries_by_type("navigation"));
    let kind =
        entries.and_then(|entries| js_sys::Reflect::get(&entries.get(0), &"type".into()).ok());
    kind.and_then(|kind| kind.as_string()).is_some_and(|kind| kind != "navigate")
}

/// The link to an assignment or an answer in the address of this page, if there is one.
pub(crate) fn homework_link() -> Option<String> {
    let hash = fragment()?;
    // Check cheaply first: a first visit has no such link, and must not wait for the parser in the
    // deferred module.
    let may_have = ["assignment", "answer"].iter().any(|name| hash.contains(name));
    may_have.then(|| homework_in(&hash)).flatten()
}

/// Puts a link's fragment into the address, where the `hashchange` listener opens it.
pub(crate) fn open_here(fragment: &str) {
    if let Some(window) = window() {
        // Clear it first, since setting the same fragment again fires no event. Neither call can
        // fail.
        let _ = window.location().set_hash("");
        let _ = window.location().set_hash(fragment);
    }
}

/// Sets the window's title. An empty title leaves only "Kvorum".
pub(crate) fn set_window_title(title: &str) {
    let name = if title.is_empty() { "Kvorum".to_string() } else { format!("{title} · Kvorum") };
    if let Some(document) = document() {
        document.set_title(&name);
    }
}

/// The query of the address, with its `?`.
pub(crate) fn query() -> String {
    let location = window().map(|window| window.location());
    location.and_then(|location| location.search().ok()).unwrap_or_default()
}

/// The value of a parameter of this page's address.
pub(crate) fn parameter(name: &str) -> Option<String> {
    address::parameter(&query(), name)
}

pub(crate) fn has_parameter(name: &str) -> bool {
    parameter(name).is_some()
}

/// The address of this page without its query and its fragment.
pub(crate) fn address() -> String {
    // A local file has no origin to build it from.
    let whole = window().and_then(|window| window.location().href().ok()).unwrap_or_default();
    whole.split(['?', '#']).next().unwrap_or_default().to_string()
}

/// The kind of server that serves this page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServerKind {
    /// A static host.
    Nothing,
    /// A hub on this machine, whose live run any page can host.
    Hub,
    /// A hub with a class.
    Class,
    /// A hub that watches a real cluster, of etcd or of other processes.
    Real,
}

/// Reads the kind of server from the meta element that a hub adds. Without that element, the page
/// contacts no hub.
pub(crate) fn server_kind() -> ServerKind {
    match () {
        () if has("meta[name=kvorum-hub][content=here]") => ServerKind::Hub,
        () if has("meta[name=kvorum-hub][content=class]") => ServerKind::Class,
        () if has("meta[name=kvorum-hub][content=etcd]") => ServerKind::Real,
        () => ServerKind::Nothing,
    }
}

/// The id of the release's build; `None` under `trunk serve`.
pub(crate) fn release_build() -> Option<String> {
    attribute("meta[name=kvorum-build]", "content")
}

/// If the fragment starts with `name`, returns the rest and removes the fragment from the address
/// and the history.
pub(crate) fn take_fragment(name: &str) -> Option<String> {
    let window = window()?;
    let hash = window.location().hash().ok()?;
    let value = hash.strip_prefix('#')?.strip_prefix(name)?.to_owned();
    replace_address(&query())?;
    Some(value)
}

/// Replaces the query and the fragment of the address, without loading anything.
pub(crate) fn replace_address(rest: &str) -> Option<()> {
    let whole = format!("{}{rest}", address());
    let history = window()?.history().ok()?;
    history.replace_state_with_url(&history.state().ok()?, "", Some(&whole)).ok()
}

pub(crate) fn reload() {
    // A page may always reload itself.
    let _ = window().map(|window| window.location().reload());
}

/// Opens this page in another window, with this query. Returns whether the browser allowed it.
pub(crate) fn open_window(query: &str) -> bool {
    let address = format!("{}{query}", address());
    let opened = window().map(|window| {
        window.open_with_url_and_target_and_features(
            &address,
            "_blank",
            "popup,width=1280,height=720",
        )
    });
    matches!(opened, Some(Ok(Some(_))))
}

fn session_storage() -> Option<web_sys::Storage> {
    window()?.session_storage().ok().flatten()
}

/// Reads a value from the tab's session storage, which survives a reload.
pub(crate) fn session_get(name: &str) -> Option<String> {
    session_storage()?.get_item(name).ok()?
}

/// Writes a value to the tab's session storage, if possible.
pub(crate) fn session_set(name: &str, value: &str) {
    if let Some(storage) = session_storage() {
        // If the storage is full or blocked, the value is just lost.
        let _ = storage.set_item(name, value);
    }
}

/// Removes a value from the tab's session storage.
pub(crate) fn session_remove(name: &str) {
    if let Some(storage) = session_storage() {
        // An inaccessible storage has nothing to remove.
        let _ = storage.remove_item(name);
    }
}

/// Returns `None` if there is no local storage, as when the user blocks it. (`gloo-storage` panics
/// then.)
fn local_storage() -> Option<web_sys::Storage> {
    window()?.local_storage().ok().flatten()
}

/// Reads a value from local storage.
pub(crate) fn local_get(name: &str) -> Option<String> {
    local_storage()?.get_item(name).ok()?
}

/// Writes a value to local storage. Returns `false` if the storage is full or blocked.
pub(crate) fn local_set(name: &str, value: &str) -> bool {
    local_storage().is_some_and(|storage| storage.set_item(name, value).is_ok())
}

/// Removes a value from local storage.
pub(crate) fn local_remove(name: &str) {
    // An inaccessible storage has nothing to remove.
    let _ = local_storage().map(|storage| storage.remove_item(name));
}

/// Whether local storage takes a value.
pub(crate) fn can_store() -> bool {
    const PROBE_KEY: &str = "kvorum-probe";
    let is_stored = local_set(PROBE_KEY, "");
    local_remove(PROBE_KEY);
    is_stored
}

/// Records the visit, and returns whether it is the first. Without storage no visit is the first,
/// so that nobody gets the same offer twice. Without a browser every visit is the first.
pub(crate) fn record_first_visit() -> bool {
    const VISITED_KEY: &str = "kvorum-visited";
    let Some(storage) = local_storage() else { return cfg!(not(target_arch = "wasm32")) };
    let is_first = storage.get_item(VISITED_KEY).is_ok_and(|visited| visited.is_none());
    is_first && storage.set_item(VISITED_KEY, "yes").is_ok()
}

/// Milliseconds since the page was opened.
pub(crate) fn now() -> f64 {
    let performance = window().and_then(|window| window.performance());
    performance.map_or(0.0, |performance| performance.now())
}

/// Formats milliseconds since 1970 as a date and time in the browser's locale.
pub(crate) fn local_time(millis: f64) -> String {
    js_sys::Date::new(&millis.into()).to_locale_string("default", &JsValue::UNDEFINED).into()
}

/// The number of cores that the browser reports.
pub(crate) fn cores() -> u32 {
    let navigator = window().map(|window| window.navigator());
    // A small whole number.
    navigator.map_or(1, |navigator| navigator.hardware_concurrency().max(1.0) as u32)
}

/// Whether nobody can see the page.
pub(crate) fn is_hidden() -> bool {
    document().is_some_and(|document| document.visibility_state() == VisibilityState::Hidden)
}

/// Yields to the browser, so that it can paint and handle input. A hidden page continues at once:
/// nobody waits for it, and its timers may take a second.
pub(crate) async fn next_task() {
    if !is_hidden() {
        TimeoutFuture::new(0).await;
    }
}

/// Runs `action` in a new task. Unlike [`next_task`] it needs no future, whose cost would count in
/// every frame.
pub(crate) fn in_next_task(action: impl FnOnce() + 'static) {
    if let Some(window) = window() {
        // The closure frees itself when it is called. `setTimeout` accepts any function.
        let _ = window.set_timeout_with_callback(Closure::once_into_js(action).unchecked_ref());
    }
}

/// Forces the browser to compute styles and layout now instead of in the next frame.
pub(crate) fn lay_out() {
    // Reading a width forces the layout.
    let _ = document().and_then(|document| document.body()).map(|body| body.client_width());
}

/// Whether a CSS media query matches.
pub(crate) fn media_matches(query: &str) -> bool {
    let list = window().and_then(|window| window.match_media(query).ok().flatten());
    list.is_some_and(|list| list.matches())
}

/// Whether the page is too narrow for panels beside the stage.
pub(crate) fn has_sheets() -> bool {
    media_matches("(max-width: 899px)")
}

/// The width of the window in CSS pixels.
pub(crate) fn width() -> f64 {
    let width = window().and_then(|window| window.inner_width().ok());
    width.and_then(|width| width.as_f64()).unwrap_or_default()
}

/// The pointer's position relative to the corner of a borderless element, in layout units, which
/// differ from CSS pixels when the page is zoomed for a projector.
pub(crate) fn place(element: &Element, event: &MouseEvent) -> (f64, f64) {
    let frame = element.get_bounding_client_rect();
    let zoom = frame.width() / f64::from(element.client_width()).max(1.0);
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    ((x - frame.left()) / zoom, (y - frame.top()) / zoom)
}

/// The size of the event's target and the pointer's position on it, both in the units of [`place`].
pub(crate) fn pointer_on_target(event: &MouseEvent) -> Option<((f64, f64), (f64, f64))> {
    let element = event.target()?.dyn_into::<Element>().ok()?;
    let size = (f64::from(element.client_width()), f64::from(element.client_height()));
    Some((size, place(&element, event)))
}

/// Scrolls to the top of the element that matches a selector.
pub(crate) fn show(selector: &str) {
    if let Some(element) = find(selector) {
        element.scroll_into_view_with_bool(true);
    }
}

/// Scrolls to the bottom of the element that matches a selector, after the next render.
pub(crate) fn show_soon(selector: &'static str) {
    let show = move || {
        if let Some(element) = find(selector) {
            element.scroll_into_view_with_bool(false);
        }
    };
    gloo_timers::callback::Timeout::new(0, show).forget();
}

/// Closes the popover with this id.
pub(crate) fn close_popover(id: &str) {
    let popover = find_html(&format!("#{id}"));
    // Ignore the error for a popover that is already closed.
    if let Some(popover) = popover {
        let _ = popover.hide_popover();
    }
}

/// Whether an element matches the selector.
pub(crate) fn has(selector: &str) -> bool {
    find(selector).is_some()
}

/// Whether the element that matches the selector exists and is displayed.
pub(crate) fn is_displayed(selector: &str) -> bool {
    find(selector).is_some_and(|element| element.get_client_rects().length() > 0)
}

/// Replaces an element's content with one text node, and returns it. Writing to that node costs
/// less than replacing it.
pub(crate) fn text_of(document: &Document, id: &str) -> Option<Node> {
    let element = document.get_element_by_id(id)?;
    element.set_text_content(Some(" "));
    element.first_child()
}

pub(crate) fn find(selector: &str) -> Option<Element> {
    document()?.query_selector(selector).ok().flatten()
}

pub(crate) fn find_html(selector: &str) -> Option<HtmlElement> {
    find(selector)?.dyn_into().ok()
}

/// An attribute of the first element that matches the selector.
pub(crate) fn attribute(selector: &str, name: &str) -> Option<String> {
    find(selector)?.get_attribute(name)
}

pub(crate) fn find_all(selector: &str) -> Vec<Element> {
    let list = document().and_then(|document| document.query_selector_all(selector).ok());
    let count = list.as_ref().map_or(0, NodeList::length);
    (0..count).filter_map(|at| list.as_ref()?.get(at)?.dyn_into().ok()).collect()
}
