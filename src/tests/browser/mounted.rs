//! Mounts the app in the test document, and drives it through its elements as a user would.

use std::cell::RefCell;
use std::pin::pin;
use std::task::{Context, Waker};

use gloo_timers::future::TimeoutFuture;
use js_sys::Promise;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Document, Element, Event, EventInit, HtmlElement, HtmlInputElement, HtmlSelectElement,
    KeyboardEvent, KeyboardEventInit,
};
use yew::{AppHandle, Renderer};

use crate::app::App;
use crate::browser::clock::now_ms;

/// Only a condition that never becomes true takes this long, even on a busy machine.
const DEADLINE_MS: f64 = 60_000.0;

/// The styles that give the stage and its cards their sizes.
const STYLES: &str = concat!(
    include_str!("../../../styles/tokens.css"),
    include_str!("../../../styles/base.css"),
    include_str!("../../../styles/ui/buttons.css"),
    include_str!("../../../styles/ui/choices.css"),
    include_str!("../../../styles/ui/containers.css"),
    include_str!("../../../styles/ui/fields.css"),
    include_str!("../../../styles/ui/popups.css"),
    include_str!("../../../styles/app/caption.css"),
    include_str!("../../../styles/app/header.css"),
    include_str!("../../../styles/app/layout.css"),
    include_str!("../../../styles/app/modes.css"),
    include_str!("../../../styles/app/status.css"),
    include_str!("../../../styles/cluster/area.css"),
    include_str!("../../../styles/cluster/callouts.css"),
    include_str!("../../../styles/cluster/card-store.css"),
    include_str!("../../../styles/cluster/cards.css"),
    include_str!("../../../styles/cluster/log-panel.css"),
    include_str!("../../../styles/cluster/log-table.css"),
    include_str!("../../../styles/cluster/menu.css"),
    include_str!("../../../styles/cluster/request-bar.css"),
    include_str!("../../../styles/features/practice/practice.css"),
    include_str!("../../../styles/features/timeline.css"),
);

thread_local! {
    /// A failed test drops nothing in WebAssembly, so the next test removes its app.
    static MOUNTED: RefCell<Option<(AppHandle<App>, Element)>> = const { RefCell::new(None) };
}

/// The app, until the next one is mounted.
pub(crate) struct MountedApp(Element);

fn document() -> Document {
    web_sys::window().and_then(|window| window.document()).expect("a document")
}

impl MountedApp {
    /// Mounts the app with all its panels, and waits for its cards. `query` holds further
    /// parameters of the address.
    pub(crate) async fn with(query: &str) -> Self {
        if let Some((app, root)) = MOUNTED.take() {
            app.destroy();
            root.remove();
            // Let the tasks that it has queued run out, or they would draw into the next app.
            let last = Self(root);
            last.until("the end of the last app", || last.all(".card").is_empty().then_some(()))
                .await;
            TimeoutFuture::new(0).await;
        }
        let history =
            web_sys::window().and_then(|window| window.history().ok()).expect("a history");
        let address = format!("?mode=study&{query}");
        history.replace_state_with_url(&JsValue::NULL, "", Some(&address)).expect("an address");
        let holder = document().create_element("div").expect("an element");
        holder.set_inner_html(&format!("<style>{STYLES}</style><div id=\"app\"></div>"));
        document().body().expect("a body").prepend_with_node_1(&holder).expect("room for it");
        let root = holder.last_element_child().expect("the app's element");
        MOUNTED.set(Some((Renderer::<App>::with_root(root.clone()).render(), holder)));
        let mounted = Self(root);
        mounted.find(".card").await;
        mounted
    }

    /// Waits until the condition has a value. `what` names it for a failure.
    pub(crate) async fn until<T>(&self, what: &str, condition: impl Fn() -> Option<T>) -> T {
        let deadline = now_ms() + DEADLINE_MS;
        loop {
            finish_rendering();
            if let Some(value) = condition() {
                return value;
            }
            assert!(now_ms() < deadline, "{what} did not come; the page shows: {}", text(&self.0));
            TimeoutFuture::new(10).await;
        }
    }

    pub(crate) fn all(&self, selector: &str) -> Vec<HtmlElement> {
        let found = self.0.query_selector_all(selector).expect("a valid selector");
        (0..found.length()).filter_map(|index| found.item(index)?.dyn_into().ok()).collect()
    }

    pub(crate) async fn find(&self, selector: &str) -> HtmlElement {
        self.until(selector, || self.all(selector).into_iter().next()).await
    }

    /// The position and size of the stage and of each card, once a few frames have not changed
    /// them.
    pub(crate) async fn settled_layout(&self) -> Vec<[i32; 4]> {
        /// The stage measures itself in one frame, and places its cards in a later one.
        const STILL_FRAMES: usize = 5;
        let area = |part: &HtmlElement| {
            [part.offset_left(), part.offset_top(), part.offset_width(), part.offset_height()]
        };
        let layout = || self.all(".stage, .card").iter().map(area).collect::<Vec<_>>();
        let deadline = now_ms() + DEADLINE_MS;
        loop {
            let before = layout();
            for _ in 0..STILL_FRAMES {
                next_frame().await;
            }
            if layout() == before {
                return before;
            }
            assert!(now_ms() < deadline, "the cards keep moving");
        }
    }

    /// Waits until an element with this selector contains the words.
    pub(crate) async fn shows(&self, selector: &str, words: &str) {
        let shown = || self.all(selector).into_iter().find(|it| text(it).contains(words));
        self.until(&format!("{words:?} in {selector}"), shown).await;
    }

    /// Clicks the enabled button with this label or text.
    pub(crate) async fn click(&self, name: &str) {
        let is_named = |button: &HtmlElement| {
            button.get_attribute("aria-label").unwrap_or_else(|| text(button)) == name
        };
        let button = || self.all("button:enabled").into_iter().find(is_named);
        self.until(&format!("the button {name:?}"), button).await.click();
    }

    /// Types into a field, and lets the app render.
    pub(crate) async fn fill(&self, selector: &str, value: &str) {
        let field: HtmlInputElement = self.find(selector).await.unchecked_into();
        field.set_value(value);
        send(&field, "input").await;
    }

    /// Presses a key, such as `k` or `Ctrl+z`, where the focus is.
    pub(crate) fn press(&self, key: &str) {
        let init = KeyboardEventInit::new();
        init.set_key(key.trim_start_matches("Ctrl+"));
        init.set_ctrl_key(key.starts_with("Ctrl+"));
        init.set_bubbles(true);
        init.set_cancelable(true);
        let event = KeyboardEvent::new_with_keyboard_event_init_dict("keydown", &init);
        let target = document().active_element().expect("the body at least");
        target.dispatch_event(&event.expect("an event")).expect("it is delivered");
    }

    /// Waits until the page has these words anywhere.
    pub(crate) async fn sees(&self, words: &str) {
        self.until(words, || text(&self.0).contains(words).then_some(())).await;
    }

    pub(crate) async fn is_gone(&self, selector: &str) {
        self.until(&format!("the end of {selector}"), || {
            self.all(selector).is_empty().then_some(())
        })
        .await;
    }

    /// Chooses the option with this text in the list with this label.
    pub(crate) async fn choose(&self, label: &str, option: &str) {
        let list = format!("select[aria-label='{label}']");
        let place = || self.all(&format!("{list} option")).iter().position(|it| text(it) == option);
        let place = self.until(&format!("{option:?} in {list}"), place).await;
        let list: HtmlSelectElement = self.find(&list).await.unchecked_into();
        list.set_selected_index(place.try_into().expect("a short list"));
        send(&list, "change").await;
    }

    /// Submits the form with this selector, as Enter in one of its fields does.
    pub(crate) async fn submit(&self, form: &str) {
        send(&self.find(form).await, "submit").await;
    }

    pub(crate) async fn enter_line(&self, line: &str) {
        self.click("Console").await;
        self.fill("#console", line).await;
        self.submit(".console-form").await;
    }

    /// The console's output since this line was entered last.
    pub(crate) fn output_since(&self, line: &str) -> Vec<String> {
        let lines: Vec<_> =
            self.all("[aria-label='Console output'] li").iter().map(|it| text(it)).collect();
        lines.iter().rposition(|it| it == line).map_or(Vec::new(), |at| lines[at + 1..].to_vec())
    }

    /// Enters a line, and waits for these lines in a row.
    pub(crate) async fn answers(&self, line: &str, answer: &[&str]) {
        self.enter_line(line).await;
        let has_answer = || self.output_since(line).windows(answer.len()).any(|it| it == answer);
        self.until(&format!("{answer:?} after {line:?}"), || has_answer().then_some(())).await;
    }

    /// Waits for a card that leads and is not that of `former`, and returns its node.
    pub(crate) async fn leader(&self, former: Option<u32>) -> u32 {
        let node = |card: HtmlElement| card.get_attribute("data-node")?.parse().ok();
        let leaders = || self.all(".card[data-role=leader]").into_iter().filter_map(node);
        self.until("a leader", || leaders().find(|node| Some(*node) != former)).await
    }

    /// Waits until the cards of these nodes show the same digest of their stores, and returns it.
    pub(crate) async fn digest(&self, nodes: &[u32]) -> String {
        let digest = |node: &u32| {
            let card = self.all(&format!("#card-{node}")).pop()?;
            Some(text(&card).split_once('#')?.1.chars().take(4).collect::<String>())
        };
        let same = || {
            let first = digest(&nodes[0])?;
            nodes.iter().all(|node| digest(node).as_ref() == Some(&first)).then_some(first)
        };
        self.until(&format!("the same store on {nodes:?}"), same).await
    }

    /// Sets a key with the form, and waits for the answer.
    pub(crate) async fn set(&self, key: &str, value: &str) {
        self.fill("#key", key).await;
        self.fill("#value", value).await;
        self.click("Set").await;
        self.shows(&answer(&format!("set {key} {value}")), "success").await;
    }

    /// Gets a key with the form, and waits for this answer.
    pub(crate) async fn gets(&self, key: &str, expected: &str) {
        self.fill("#key", key).await;
        self.click("Get").await;
        self.shows(&answer(&format!("get {key}")), expected).await;
    }
}

/// Runs Yew's queued work. When rendering is slow, Yew yields to the browser between a parent and
/// its children, so a test could otherwise see a half-updated app.
fn finish_rendering() {
    // The first poll does all the work. Awaiting the future would hang if the app has panicked.
    let _ = pin!(yew::scheduler::flush()).poll(&mut Context::from_waker(Waker::noop()));
}

pub(crate) async fn next_frame() {
    let window = web_sys::window().expect("a window");
    let frame = Promise::new(&mut |resolve, _| {
        window.request_animation_frame(&resolve).expect("a frame is requested");
    });
    JsFuture::from(frame).await.expect("a frame");
}

/// Sends an event, and lets the app render.
async fn send(target: &HtmlElement, name: &str) {
    let init = EventInit::new();
    init.set_bubbles(true);
    init.set_cancelable(true);
    let event = Event::new_with_event_init_dict(name, &init).expect("an event");
    target.dispatch_event(&event).expect("it is delivered");
    TimeoutFuture::new(0).await;
}

/// The selector of the answer to a request of the form.
fn answer(request: &str) -> String {
    format!("[aria-label='Request {request}'] .journey-answer")
}

pub(crate) fn text(element: &Element) -> String {
    element.text_content().unwrap_or_default().trim().to_owned()
}
