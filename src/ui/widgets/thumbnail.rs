//! A small picture of a run, which the browser plays to draw it.
//!
//! All thumbnails share one queue, which works in short tasks. A picture is kept for the rest of
//! the visit.

use std::cell::{Cell, RefCell};

use kvorum_course::{Scene, ScenePlayer};
use kvorum_render::drawing::thumbnail::thumbnail;
use wasm_bindgen_futures::spawn_local;
use yew::{
    AttrValue, Callback, Html, NodeRef, Properties, component, html, use_effect_with,
    use_force_update, use_node_ref,
};

use crate::browser::{clock, task};

/// The time after which the queue lets the browser paint and handle input.
const SLICE_MS: f64 = 8.0;

/// A scene, and whether it is played with the JavaScript engine.
type Key = (Scene, bool);

/// A thumbnail that waits for its picture.
struct Request {
    key: Key,
    element: NodeRef,
    on_drawn: Callback<()>,
}

thread_local! {
    static PICTURES: RefCell<Vec<(Key, AttrValue)>> = const { RefCell::new(Vec::new()) };
    static QUEUE: RefCell<Vec<Request>> = const { RefCell::new(Vec::new()) };
    static IS_DRAWING: Cell<bool> = const { Cell::new(false) };
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) scene: Scene,
    /// Whether the JavaScript engine is loaded. A thumbnail never loads it.
    pub(crate) has_engine: bool,
}

#[component]
pub(crate) fn Thumbnail(props: &Props) -> Html {
    let key = (props.scene, props.has_engine && props.scene.needs_engine());
    let (element, render) = (use_node_ref(), use_force_update());
    use_effect_with(key, {
        let element = element.clone();
        move |key| {
            if picture(*key).is_none() {
                let on_drawn = Callback::from(move |()| render.force_update());
                enqueue(Request { key: *key, element: element.clone(), on_drawn });
            }
            move || QUEUE.with_borrow_mut(|queue| queue.retain(|queued| queued.element != element))
        }
    });
    let svg = picture(key).or_else(|| picture((props.scene, false)));
    let is_pair = matches!(props.scene, Scene::Counterexample(_));
    html! {
        <span
            class="thumbnail"
            ref={element}
            data-pair={is_pair.then_some("")}
            aria-hidden="true"
            translate="no"
        >
            { svg.map(Html::from_html_unchecked) }
        </span>
    }
}

fn picture(key: Key) -> Option<AttrValue> {
    PICTURES.with_borrow(|all| all.iter().find(|(of, _)| *of == key).map(|(_, svg)| svg.clone()))
}

fn enqueue(request: Request) {
    QUEUE.with_borrow_mut(|queue| queue.push(request));
    if !IS_DRAWING.replace(true) {
        spawn_local(draw_all());
    }
}

async fn draw_all() {
    task::yield_to_browser().await;
    while let Some(Request { key, on_drawn, .. }) = QUEUE.with_borrow_mut(take_nearest) {
        if picture(key).is_none() {
            let svg = draw(key).await;
            PICTURES.with_borrow_mut(|all| all.push((key, svg.into())));
        }
        on_drawn.emit(());
        task::yield_to_browser().await;
    }
    IS_DRAWING.set(false);
}

/// Takes the request that is nearest to the top of the window, so that visible pictures come first.
fn take_nearest(queue: &mut Vec<Request>) -> Option<Request> {
    let distance = |request: &Request| {
        let place = request.element.cast::<web_sys::Element>()?.get_bounding_client_rect();
        Some((place.bottom().abs() as u32, place.left() as u32))
    };
    let nearest = (0..queue.len()).min_by_key(|place| distance(&queue[*place]))?;
    Some(queue.remove(nearest))
}

async fn draw((scene, has_engine): Key) -> String {
    let mut began = clock::now_ms();
    let mut player = ScenePlayer::new(scene, has_engine);
    loop {
        if clock::now_ms() - began > SLICE_MS {
            task::yield_to_browser().await;
            began = clock::now_ms();
        }
        if let Some(views) = player.advance() {
            return thumbnail(views);
        }
    }
}
