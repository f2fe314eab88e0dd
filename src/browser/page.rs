//! Functions of the browser that the page uses, apart from drawing: time, address, memory, focus.
//!
//! Every answer may be missing (no storage in a private window, no window in a worker); then there is
//! a plain default and nothing fails.

use std::cell::RefCell;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::homework_in;
use kvorum_playground::MARK;
use kvorum_render::format::address;
use kvorum_trace::TRACE_MARK;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::spawn_local;
use web_sys::{
    Document, Element, HtmlElement, HtmlInputElement, MouseEvent, Node, NodeList, VisibilityState,
    Window,
};

pub(crate) use kvorum_render::format::address::{Beginning, MOST_NODES};

/// The window. There is none in a worker, and none where the page is rendered without a browser.
pub(crate) fn window() -> Option<Window> {
    if cfg!(target_arch = "wasm32") { web_sys::window() } else { None }
}

/// Whether the address asks for something of its own: such a page is no place for an offer.
pub(crate) fn is_asked_for() -> bool {
    let query = query();
    link().is_some()
        || homework_link().is_some()
        || ["seed", "paused", "embed", "lesson", "challenge", "stage"]
            .iter()
            .any(|name| has_parameter(&query, name))
}

/// The beginning that the address of this page asks for.
pub(crate) fn beginning_here() -> Beginning {
    Beginning::asked_for(&query(), draw_seed)
}

/// A new seed: short enough to say aloud.
pub(crate) fn draw_seed() -> u64 {
    getrandom::u32().map_or(1, |seed| u64::from(seed % 1_000_000))
}

/// A name that nobody else has drawn.
pub(crate) fn draw_id() -> String {
    format!("{:016x}", getrandom::u64().unwrap_or_else(|_| now().to_bits()))
}

/// The link to a run or a trace in the address of this page, if there is one.
pub(crate) fn link() -> Option<String> {
    let hash = window()?.location().hash().ok()?;
    (hash.contains(MARK) || hash.contains(TRACE_MARK)).then_some(hash)
}

/// The same, if it is a link to a trace.
pub(crate) fn trace_link() -> Option<String> {
    link().filter(|link| link.contains(TRACE_MARK))
}

/// Whether this page was reloaded, or is here by *Back* or *Forward*: not by a link or its address.
pub(crate) fn is_loaded_again() -> bool {
    let performance = window().and_then(|window| window.performance());
    let entries = performance.map(|it| it.get_entries_by_type("navigation"));
    let kind = entries.and_then(|it| js_sys::Reflect::get(&it.get(0), &"type".into()).ok());
    kind.and_then(|kind| kind.as_string()).is_some_and(|kind| kind != "navigate")
}

/// The link to an assignment or an answer in the address of this page, if there is one.
pub(crate) fn homework_link() -> Option<String> {
    let hash = window()?.location().hash().ok()?;
    // A first visit has none, and must not wait for the part of the program that reads it.
    let may_have = ["assignment", "answer"].iter().any(|name| hash.contains(name));
    may_have.then(|| homework_in(&hash)).flatten()
}

/// Opens the fragment of a link as if it was put into the address: who listens to that opens it.
pub(crate) fn open_here(fragment: &str) {
    if let Some(window) = window() {
        // The same fragment once more would be no change. An address can always have another fragment.
        let _ = window.location().set_hash("");
        let _ = window.location().set_hash(fragment);
    }
}

/// Names the window after what it shows; empty for nothing of its own.
pub(crate) fn name_window(title: &str) {
    let name = if title.is_empty() { "Kvorum".to_string() } else { format!("{title} · Kvorum") };
    if let Some(document) = window().and_then(|window| window.document()) {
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

/// Whether a query has this parameter.
pub(crate) fn has_parameter(query: &str, name: &str) -> bool {
    address::parameter(query, name).is_some()
}

/// The address of this page without its query and its fragment.
pub(crate) fn address() -> String {
    let location = window().map(|window| window.location());
    let part = |get: fn(&web_sys::Location) -> Result<String, JsValue>| {
        location.as_ref().and_then(|location| get(location).ok()).unwrap_or_default()
    };
    part(web_sys::Location::origin) + &part(web_sys::Location::pathname)
}

/// What answers behind this page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Behind {
    /// A static host.
    Nothing,
    /// A hub on this machine, whose live run any page can play.
    Hub,
    /// A hub with a class.
    Class,
    /// A hub that watches a real etcd cluster.
    Etcd,
}

/// What whoever serves this page says of it. Where it says nothing, no hub is asked for.
pub(crate) fn behind() -> Behind {
    match () {
        () if has("meta[name=kvorum-hub][content=here]") => Behind::Hub,
        () if has("meta[name=kvorum-hub][content=class]") => Behind::Class,
        () if has("meta[name=kvorum-hub][content=etcd]") => Behind::Etcd,
        () => Behind::Nothing,
    }
}

/// Which build of a release this page is; `None` under `trunk serve`.
pub(crate) fn release_build() -> Option<String> {
    find("meta[name=kvorum-build]")?.get_attribute("content")
}

/// Takes what follows `name` in the fragment out of the address, so that it is seen and kept nowhere.
pub(crate) fn take_fragment(name: &str) -> Option<String> {
    let window = window()?;
    let hash = window.location().hash().ok()?;
    let value = hash.strip_prefix('#')?.strip_prefix(name)?.to_owned();
    let bare = format!("{}{}", address(), query());
    let history = window.history().ok()?;
    history.replace_state_with_url(&JsValue::NULL, "", Some(&bare)).ok()?;
    Some(value)
}

/// Opens this page in another window, with this query. Returns whether the browser lets it.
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

/// What this tab has remembered, also over a reload.
pub(crate) fn recall(name: &str) -> Option<String> {
    window()?.session_storage().ok()??.get_item(name).ok()?
}

/// Remembers something in this tab, where that is possible.
pub(crate) fn remember(name: &str, value: &str) {
    let storage = window().and_then(|window| window.session_storage().ok().flatten());
    if let Some(storage) = storage {
        // A full or forbidden storage only means that it is forgotten.
        let _ = storage.set_item(name, value);
    }
}

/// Forgets it again.
pub(crate) fn forget(name: &str) {
    let storage = window().and_then(|window| window.session_storage().ok().flatten());
    if let Some(storage) = storage {
        // A storage that can't be reached has nothing to forget.
        let _ = storage.remove_item(name);
    }
}

/// What the browser keeps for this page; `None` where it keeps nothing, as when the user blocks it. (`gloo-storage` panics
/// then.)
fn local_storage() -> Option<web_sys::Storage> {
    window()?.local_storage().ok().flatten()
}

/// What this browser was told to keep under a name.
pub(crate) fn kept(name: &str) -> Option<String> {
    local_storage()?.get_item(name).ok()?
}

/// Keeps something in this browser, where that is possible. Returns whether it was: a full or forbidden storage only
/// means that it is forgotten.
pub(crate) fn keep(name: &str, value: &str) -> bool {
    local_storage().is_some_and(|storage| storage.set_item(name, value).is_ok())
}

/// Whether this is the first visit, as far as the browser remembers; the next call says no. Where the browser remembers
/// nothing, no visit is the first, so that nobody is asked twice. Without a browser, the page is rendered for a first visit.
pub(crate) fn is_first_visit() -> bool {
    const MEMORY: &str = "kvorum-visited";
    let Some(storage) = local_storage() else { return cfg!(not(target_arch = "wasm32")) };
    let is_first = storage.get_item(MEMORY).is_ok_and(|visited| visited.is_none());
    is_first && storage.set_item(MEMORY, "yes").is_ok()
}

/// Milliseconds since the page began.
pub(crate) fn now() -> f64 {
    let performance = window().and_then(|window| window.performance());
    performance.map_or(0.0, |performance| performance.now())
}

/// How many cores the machine has, as far as the browser tells.
pub(crate) fn cores() -> u32 {
    let navigator = window().map(|window| window.navigator());
    // A small whole number.
    navigator.map_or(1, |navigator| navigator.hardware_concurrency().max(1.0) as u32)
}

/// Whether nobody can see the page.
pub(crate) fn is_hidden() -> bool {
    let document = window().and_then(|window| window.document());
    document.is_some_and(|document| document.visibility_state() == VisibilityState::Hidden)
}

/// Ends the task that is running, so that the browser can draw and answer input before the work goes on. A hidden page
/// goes on at once: nobody waits for it, and its timers may take a second.
pub(crate) async fn next_task() {
    if !is_hidden() {
        TimeoutFuture::new(0).await;
    }
}

/// Does this in a task of its own. Unlike [`next_task`] it needs no future, whose cost would count in every frame.
pub(crate) fn in_next_task(does: impl FnOnce() + 'static) {
    if let Some(window) = window() {
        // The closure frees itself when it is called. A function is never refused.
        let _ = window.set_timeout_with_callback(Closure::once_into_js(does).unchecked_ref());
    }
}

/// Has the browser compute styles and layout now, and not in the next frame.
pub(crate) fn lay_out() {
    // It does so to answer.
    let _ = window().and_then(|window| Some(window.document()?.body()?.client_width()));
}

/// Whether a query about the screen and the system holds.
pub(crate) fn media_matches(query: &str) -> bool {
    let list = window().and_then(|window| window.match_media(query).ok().flatten());
    list.is_some_and(|list| list.matches())
}

/// The width of the window in CSS pixels.
pub(crate) fn width() -> f64 {
    let width = window().and_then(|window| window.inner_width().ok());
    width.and_then(|width| width.as_f64()).unwrap_or_default()
}

/// Where a pointer is, from the corner of an element that has no border, in the units of its layout: on a
/// projector all of it is drawn larger.
pub(crate) fn place(element: &Element, event: &MouseEvent) -> (f64, f64) {
    let frame = element.get_bounding_client_rect();
    let zoom = frame.width() / f64::from(element.client_width()).max(1.0);
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    ((x - frame.left()) / zoom, (y - frame.top()) / zoom)
}

/// How large the element under a pointer is that listens to it, and where on it the pointer is, both as in
/// [`place`].
pub(crate) fn spot(event: &MouseEvent) -> Option<((f64, f64), (f64, f64))> {
    let element = event.target()?.dyn_into::<Element>().ok()?;
    let size = (f64::from(element.client_width()), f64::from(element.client_height()));
    Some((size, place(&element, event)))
}

/// Moves the keyboard's focus to the first element that a selector finds. What is in a field is then
/// replaced by what is typed, as after a Tab.
pub(crate) fn focus(selector: &str) {
    if let Some(element) = find(selector).and_then(|element| element.dyn_into::<HtmlElement>().ok())
    {
        // An element that can't have the focus keeps it where it is.
        let _ = element.focus();
        if let Some(field) = element.dyn_ref::<HtmlInputElement>() {
            field.select();
        }
    }
}

/// The element that has the focus, if an element of the page does.
pub(crate) fn focused() -> Option<HtmlElement> {
    let focused = window()?.document()?.active_element()?;
    focused.dyn_into().ok().filter(|focused: &HtmlElement| focused.tag_name() != "BODY")
}

/// Gives the focus back to an element, or to the stage if that element is gone or can't have the focus.
pub(crate) fn give_back(had_it: Option<HtmlElement>) {
    let is_back = had_it.is_some_and(|element| {
        // An element that can't have the focus leaves it where it is.
        let _ = element.focus();
        focused().as_ref() == Some(&element)
    });
    if !is_back {
        focus(".stage");
    }
    was_moved();
}

/// The page itself has moved the focus: whoever wishes for it still does.
pub(crate) fn was_moved() {
    WISH.with_borrow_mut(|wish| wish.had_it = focused());
}

/// Moves the focus to the first button of the modal dialog that is open, if one is: nothing outside of it can have
/// the focus. Returns whether there is such a dialog.
pub(crate) fn focus_in_dialog() -> bool {
    let is_open = has("dialog:modal");
    if is_open {
        focus("dialog:modal:not(:has(dialog:modal)) button:enabled");
    }
    is_open
}

/// A wish for the focus on an element that is not there yet.
#[derive(Default)]
struct Wish {
    number: u32,
    /// The element that had the focus then. Where another one has it later, the user has moved it.
    had_it: Option<HtmlElement>,
}

thread_local! {
    static WISH: RefCell<Wish> = RefCell::default();
}

/// Moves the focus to an element that is about to be rendered, as soon as it is there: on a slow machine that takes
/// more than one frame. A newer wish replaces an older one, and who moves the focus in the meantime keeps it.
pub(crate) fn focus_soon(selector: impl Into<String>) {
    const MOST_FRAMES: u32 = 120;

    let selector = selector.into();
    let number = WISH.with_borrow_mut(|wish| {
        *wish = Wish { number: wish.number.wrapping_add(1), had_it: focused() };
        wish.number
    });
    let is_given_up = move || {
        let has_it = focused();
        let is_on_stage = has_it.as_ref().is_none_or(|it| it.matches(".stage").unwrap_or(false));
        WISH.with_borrow(|wish| wish.number != number || (has_it != wish.had_it && !is_on_stage))
    };
    spawn_local(async move {
        TimeoutFuture::new(0).await;
        for _ in 0..MOST_FRAMES {
            if is_given_up() {
                return;
            }
            focus(&selector);
            let is_there =
                focused().is_some_and(|element| element.matches(&selector).unwrap_or(false));
            if is_there {
                return;
            }
            TimeoutFuture::new(16).await;
        }
    });
}

/// Scrolls to the beginning of what a selector finds.
pub(crate) fn show(selector: &str) {
    find(selector).into_iter().for_each(|element| element.scroll_into_view_with_bool(true));
}

/// Scrolls to the end of what a selector finds, where that is not seen as it is rendered next.
pub(crate) fn show_soon(selector: &'static str) {
    let show = move || {
        find(selector).into_iter().for_each(|element| element.scroll_into_view_with_bool(false));
    };
    gloo_timers::callback::Timeout::new(0, show).forget();
}

/// Closes the popover with this id.
pub(crate) fn close_popover(id: &str) {
    let popover = find(&format!("#{id}")).and_then(|found| found.dyn_into::<HtmlElement>().ok());
    // One that is closed stays so.
    popover.into_iter().for_each(|popover| drop(popover.hide_popover()));
}

/// Whether there is such an element.
pub(crate) fn has(selector: &str) -> bool {
    find(selector).is_some()
}

/// Whether there is such an element, and it is drawn.
pub(crate) fn is_seen(selector: &str) -> bool {
    find(selector).is_some_and(|element| element.get_client_rects().length() > 0)
}

/// Moves the focus to the next button inside of what a selector finds, or to the one before.
pub(crate) fn focus_next(within: &str, forward: bool) {
    let active = window().and_then(|window| window.document()?.active_element());
    let buttons = find_all(&format!("{within} button:enabled"));
    let here = buttons.iter().position(|button| active.as_ref() == Some(button));
    let next = match (here, forward) {
        (Some(here), true) => here + 1,
        (Some(here), false) => here + buttons.len() - 1,
        (None, _) => 0,
    };
    let button = next.checked_rem(buttons.len()).and_then(|next| buttons.get(next));
    if let Some(button) = button.and_then(JsCast::dyn_ref::<HtmlElement>) {
        // An element that can't have the focus keeps it where it is.
        let _ = button.focus();
    }
}

/// The text node of an element that has nothing else in it. Writing to it costs less than replacing it.
pub(crate) fn text_of(document: &Document, id: &str) -> Option<Node> {
    let element = document.get_element_by_id(id)?;
    element.set_text_content(Some(" "));
    element.first_child()
}

pub(crate) fn find(selector: &str) -> Option<Element> {
    window()?.document()?.query_selector(selector).ok().flatten()
}

pub(crate) fn find_all(selector: &str) -> Vec<Element> {
    let list = window().and_then(|window| window.document()?.query_selector_all(selector).ok());
    let count = list.as_ref().map_or(0, NodeList::length);
    (0..count).filter_map(|at| list.as_ref()?.get(at)?.dyn_into().ok()).collect()
}
