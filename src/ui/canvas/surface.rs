//! Keeps a canvas's resolution in step with the size of its element.

use std::cell::Cell;
use std::rc::Rc;

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Document, Element, HtmlCanvasElement};

use crate::browser::size_watch::SizeWatch;
use crate::browser::{dom, idle_loop};

/// A canvas's width and height in CSS pixels, and the number of device pixels per CSS pixel.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct CanvasSize {
    pub(super) width: f64,
    pub(super) height: f64,
    pub(super) pixel_ratio: f64,
}

/// A canvas and its context. Both are looked up again if the element leaves the document.
#[derive(Default)]
pub(super) struct Surface {
    canvas: Option<HtmlCanvasElement>,
    ctx: Option<CanvasRenderingContext2d>,
    size: CanvasSize,
    watched: Option<WatchedCanvas>,
}

impl Surface {
    /// Prepares the canvas with this `id` for a new picture, and returns its context.
    pub(super) fn resize_and_clear(
        &mut self,
        document: &Document,
        id: &str,
        size: CanvasSize,
    ) -> Option<CanvasRenderingContext2d> {
        if !self.is_attached() {
            let canvas: HtmlCanvasElement = document.get_element_by_id(id)?.dyn_into().ok()?;
            let ctx = canvas.get_context("2d").ok().flatten()?.dyn_into().ok()?;
            self.canvas = Some(canvas);
            self.ctx = Some(ctx);
            self.size = CanvasSize::default();
        }
        let canvas = self.canvas.as_ref()?;
        let ctx = self.ctx.as_ref()?;

        let device_width = size.width * size.pixel_ratio;
        let device_height = size.height * size.pixel_ratio;
        if self.size != size {
            canvas.set_width(device_width.round() as u32);
            canvas.set_height(device_height.round() as u32);
            self.size = size;
        }

        set_origin_and_scale(ctx, 0.0, 0.0, 1.0);
        ctx.clear_rect(0.0, 0.0, device_width, device_height);
        Some(ctx.clone())
    }

    /// The current size of the canvas with this `id`, or `None` if it isn't in the document.
    pub(super) fn measure(&mut self, document: &Document, id: &str) -> Option<CanvasSize> {
        if self.watched.as_ref().is_none_or(|watched| !watched.element.is_connected()) {
            self.watched = document.get_element_by_id(id).and_then(WatchedCanvas::new);
        }

        let watched = self.watched.as_ref()?;
        let ElementSize { width, height, zoom } = watched.size.get();
        let device_ratio = dom::window().map_or(1.0, |window| window.device_pixel_ratio());
        let mut pixel_ratio = device_ratio * zoom;
        // A deck may enlarge a slide's frame, which can't be detected from inside it.
        if watched.slide_resize.is_some() && pixel_ratio < 2.0 {
            pixel_ratio *= 2.0;
        }
        Some(CanvasSize { width, height, pixel_ratio: pixel_ratio.max(1.0) })
    }

    /// Whether the canvas that was last drawn on is still in the document.
    pub(super) fn is_attached(&self) -> bool {
        self.canvas.as_ref().is_some_and(|canvas| canvas.is_connected())
    }

    /// The width and height in CSS pixels.
    pub(super) fn size(&self) -> (f64, f64) {
        (self.size.width, self.size.height)
    }
}

/// A canvas element whose size is updated when it changes, so that frames don't have to measure it.
struct WatchedCanvas {
    element: Element,
    size: Rc<Cell<ElementSize>>,
    _watch: SizeWatch,
    /// On a slide, this listens for changes of the zoom, because they leave the size as it is.
    slide_resize: Option<EventListener>,
}

#[derive(Clone, Copy, Default)]
struct ElementSize {
    width: f64,
    height: f64,
    /// How much the element is enlarged on screen, as it is for a projector.
    zoom: f64,
}

impl WatchedCanvas {
    fn new(element: Element) -> Option<Self> {
        let size = Rc::new(Cell::new(ElementSize::default()));
        let on_resize = {
            let size = Rc::clone(&size);
            let element = element.clone();
            move |(width, height): (i32, i32)| {
                let zoom = element.get_bounding_client_rect().width() / f64::from(width.max(1));
                size.set(ElementSize { width: width.into(), height: height.into(), zoom });
            }
        };

        let is_on_slide = element.closest(".slide").ok().flatten().is_some();
        let slide_window = if is_on_slide { dom::window() } else { None };
        let slide_resize = slide_window.map(|window| {
            let size = Rc::clone(&size);
            let on_resize = on_resize.clone();
            EventListener::new(&window, "resize", move |_| {
                let ElementSize { width, height, .. } = size.get();
                on_resize((width as i32, height as i32));
                idle_loop::wake();
            })
        });

        let watch = SizeWatch::start(element.clone(), on_resize.into())?;
        Some(Self { element, size, _watch: watch, slide_resize })
    }
}

/// Replaces the context's transform. The new origin is given in device pixels.
pub(crate) fn set_origin_and_scale(ctx: &CanvasRenderingContext2d, x: f64, y: f64, scale: f64) {
    let _ = ctx.set_transform(scale, 0.0, 0.0, scale, x, y);
}
