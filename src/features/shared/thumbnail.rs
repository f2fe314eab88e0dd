//! A small picture of a scene, which the app draws by running the scene.
//!
//! All thumbnails share one queue, which works in short slices to keep the app responsive. Pictures
//! are cached for the rest of the visit.

use std::cell::{Cell, RefCell};

use kvorum_course::{ThumbnailRunner, ThumbnailScene};
use kvorum_render::thumbnail::thumbnail;
use wasm_bindgen_futures::spawn_local;
use yew::{
    AttrValue, Callback, Html, NodeRef, Properties, component, html, use_effect_with,
    use_force_update, use_node_ref,
};

use crate::browser::{clock, task};

/// The time after which the queue lets the browser paint and handle input.
const SLICE_MS: f64 = 8.0;

#[derive(Clone, Copy, PartialEq)]
struct PictureKey {
    scene: ThumbnailScene,
    /// Whether the scene is run with the JavaScript engine.
    uses_engine: bool,
}

/// A thumbnail that's waiting for its picture.
struct Request {
    key: PictureKey,
    element: NodeRef,
    on_drawn: Callback<()>,
}

thread_local! {
    static PICTURES: RefCell<Vec<(PictureKey, AttrValue)>> = const { RefCell::new(Vec::new()) };
    static QUEUE: RefCell<Vec<Request>> = const { RefCell::new(Vec::new()) };
    static IS_DRAWING: Cell<bool> = const { Cell::new(false) };
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) scene: ThumbnailScene,
    /// Whether the JavaScript engine is loaded. A thumbnail never loads it.
    pub(crate) has_engine: bool,
}

/// Shows a scene's picture, and queues it for drawing if it isn't cached yet.
#[component]
pub(crate) fn Thumbnail(props: &Props) -> Html {
    let uses_engine = props.has_engine && props.scene.needs_js_engine();
    let key = PictureKey { scene: props.scene, uses_engine };

    let element = use_node_ref();
    let updater = use_force_update();
    use_effect_with(key, {
        let element = element.clone();
        move |&key| {
            if cached_picture(key).is_none() {
                let on_drawn = Callback::from(move |()| updater.force_update());
                enqueue(Request { key, element: element.clone(), on_drawn });
            }
            move || cancel_request(&element)
        }
    });

    // Until the picture that needs the engine is ready, keep showing the one drawn without it.
    let fallback_key = PictureKey { uses_engine: false, ..key };
    let svg = cached_picture(key).or_else(|| cached_picture(fallback_key));
    let is_pair = matches!(props.scene, ThumbnailScene::Counterexample(_));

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

fn cached_picture(key: PictureKey) -> Option<AttrValue> {
    PICTURES.with_borrow(|pictures| {
        let (_, svg) = pictures.iter().find(|(cached_key, _)| *cached_key == key)?;
        Some(svg.clone())
    })
}

/// Adds a request to the queue, and starts the drawing task unless it's already running.
fn enqueue(request: Request) {
    QUEUE.with_borrow_mut(|queue| queue.push(request));

    let was_drawing = IS_DRAWING.replace(true);
    if !was_drawing {
        spawn_local(draw_queued_pictures());
    }
}

fn cancel_request(element: &NodeRef) {
    QUEUE.with_borrow_mut(|queue| queue.retain(|request| request.element != *element));
}

/// Works through the queue until it's empty, letting the browser paint between pictures.
async fn draw_queued_pictures() {
    task::yield_to_browser().await;
    while let Some(Request { key, on_drawn, .. }) = QUEUE.with_borrow_mut(take_nearest) {
        // Another thumbnail may have requested the same picture.
        if cached_picture(key).is_none() {
            let svg = draw_scene(key).await;
            PICTURES.with_borrow_mut(|pictures| pictures.push((key, svg.into())));
        }
        on_drawn.emit(());
        task::yield_to_browser().await;
    }
    IS_DRAWING.set(false);
}

/// Takes the request whose element is nearest to the top of the window, so that visible pictures
/// come first. Within a row, the leftmost one wins.
fn take_nearest(queue: &mut Vec<Request>) -> Option<Request> {
    let distance_from_top_left = |request: &Request| {
        let rect = request.element.cast::<web_sys::Element>()?.get_bounding_client_rect();
        Some((rect.bottom().abs() as u32, rect.left() as u32))
    };
    let nearest = (0..queue.len()).min_by_key(|&index| distance_from_top_left(&queue[index]))?;
    Some(queue.remove(nearest))
}

/// Runs a scene to its end, yielding to the browser after each slice, and returns its picture as
/// SVG.
async fn draw_scene(key: PictureKey) -> String {
    let mut slice_start_ms = clock::now_ms();
    let mut player = ThumbnailRunner::new(key.scene, key.uses_engine);
    loop {
        if clock::now_ms() - slice_start_ms > SLICE_MS {
            task::yield_to_browser().await;
            slice_start_ms = clock::now_ms();
        }
        if let Some(views) = player.advance() {
            return thumbnail(views);
        }
    }
}
