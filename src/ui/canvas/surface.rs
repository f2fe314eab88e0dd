//! Keeps a canvas's resolution in step with the size of its element.

use crate::browser::size_watch::SizeWatch;
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Document, Element, HtmlCanvasElement};

use crate::browser::dom;

/// A canvas as large as its element, in device pixels.
#[derive(Default)]
pub(crate) struct Surface {
    canvas: Option<HtmlCanvasElement>,
    ctx: Option<CanvasRenderingContext2d>,
    size: (f64, f64, f64),
    watched: Option<WatchedCanvas>,
}

struct WatchedCanvas {
    element: Element,
    /// The width and the height in layout units, and the zoom for a projector.
    size: Rc<Cell<(f64, f64, f64)>>,
    _watch: SizeWatch,
}

impl Surface {
    /// Finds the canvas, resizes it to `size` and clears it. Returns its context and the device
    /// pixel ratio.
    pub(crate) fn begin(
        &mut self,
        document: &Document,
        id: &str,
        size: (f64, f64, f64),
    ) -> Option<(CanvasRenderingContext2d, f64)> {
        if self.canvas.as_ref().is_none_or(|canvas| !canvas.is_connected()) {
            let canvas: HtmlCanvasElement = document.get_element_by_id(id)?.dyn_into().ok()?;
            let ctx = canvas.get_context("2d").ok().flatten()?.dyn_into().ok()?;
            (self.canvas, self.ctx, self.size) = (Some(canvas), Some(ctx), (0.0, 0.0, 0.0));
        }
        let (canvas, ctx) = (self.canvas.as_ref()?, self.ctx.as_ref()?);
        let ratio = size.2;
        if self.size != size {
            // Sizes in device pixels are positive and far below `u32::MAX`.
            canvas.set_width((size.0 * ratio).round() as u32);
            canvas.set_height((size.1 * ratio).round() as u32);
            self.size = size;
        }
        let _ = ctx.set_transform(1.0, 0.0, 0.0, 1.0, 0.0, 0.0);
        ctx.clear_rect(0.0, 0.0, size.0 * ratio, size.1 * ratio);
        Some((ctx.clone(), ratio))
    }

    /// The current width, height and device pixel ratio of the canvas with this id; `None` if it is
    /// not on the page.
    pub(crate) fn measure(&mut self, document: &Document, id: &str) -> Option<(f64, f64, f64)> {
        if self.watched.as_ref().is_none_or(|watched| !watched.element.is_connected()) {
            self.watched = document.get_element_by_id(id).and_then(WatchedCanvas::new);
        }
        let (width, height, zoom) = self.watched.as_ref()?.size.get();
        let device = dom::window().map_or(1.0, |window| window.device_pixel_ratio());
        Some((width, height, (device * zoom).max(1.0)))
    }

    /// Whether the canvas that was drawn on is still in the document.
    pub(crate) fn is_attached(&self) -> bool {
        self.canvas.as_ref().is_some_and(|canvas| canvas.is_connected())
    }

    /// The size in CSS pixels.
    pub(crate) fn size(&self) -> (f64, f64) {
        (self.size.0, self.size.1)
    }
}

impl WatchedCanvas {
    fn new(element: Element) -> Option<Self> {
        let size = Rc::new(Cell::default());
        let (known, measured) = (Rc::clone(&size), element.clone());
        let on_size = move |(width, height): (i32, i32)| {
            let zoom = measured.get_bounding_client_rect().width() / f64::from(width.max(1));
            known.set((width.into(), height.into(), zoom));
        };
        Some(Self { _watch: SizeWatch::start(element.clone(), on_size.into())?, element, size })
    }
}

/// Moves the origin to this point and sets the scale.
pub(crate) fn set_origin_and_scale(ctx: &CanvasRenderingContext2d, x: f64, y: f64, scale: f64) {
    // Only a canvas without a context refuses this.
    let _ = ctx.set_transform(scale, 0.0, 0.0, scale, x, y);
}
