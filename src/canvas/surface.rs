//! Keeps a canvas's resolution in step with the size of its element.

use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Document, Element, HtmlCanvasElement};

use crate::browser::page;

/// A canvas as large as its element, in device pixels.
#[derive(Default)]
pub(crate) struct Surface {
    canvas: Option<HtmlCanvasElement>,
    ctx: Option<CanvasRenderingContext2d>,
    size: (f64, f64, f64),
}

impl Surface {
    /// Finds the canvas, resizes it to `size` and clears it. Returns its context and the device pixel ratio.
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

    /// The current width, height and device pixel ratio of the canvas with this id; `None` if it is not on the page.
    pub(crate) fn measure(&self, document: &Document, id: &str) -> Option<(f64, f64, f64)> {
        let known = self.canvas.as_deref().filter(|canvas| canvas.is_connected());
        let element = known.cloned().or_else(|| document.get_element_by_id(id)?.dyn_into().ok())?;
        Some(measure(&element))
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

/// The element's size in layout units, and the device pixels per unit, including the zoom for a projector.
fn measure(element: &Element) -> (f64, f64, f64) {
    let (width, height) = (f64::from(element.client_width()), f64::from(element.client_height()));
    let zoom = element.get_bounding_client_rect().width() / width.max(1.0);
    let device = page::window().map_or(1.0, |window| window.device_pixel_ratio());
    (width, height, (device * zoom).max(1.0))
}

/// Moves the origin to this point and sets the scale.
pub(crate) fn place(ctx: &CanvasRenderingContext2d, x: f64, y: f64, scale: f64) {
    // Only a canvas without a context refuses this.
    let _ = ctx.set_transform(scale, 0.0, 0.0, scale, x, y);
}
