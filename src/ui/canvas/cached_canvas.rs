//! A canvas that's redrawn only when its content changes, so that an idle app does no drawing.

use std::rc::Rc;

use web_sys::{CanvasRenderingContext2d, Document};

use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::surface::{CanvasSize, Surface};

/// A canvas that remembers what it shows. The key `K` must cover everything that the picture
/// depends on, apart from its size and colors.
pub(crate) struct CachedCanvas<K> {
    element_id: &'static str,
    surface: Surface,
    max_pixel_ratio: f64,
    last_drawn: Option<CanvasContent<K>>,
}

struct CanvasContent<K> {
    size: CanvasSize,
    palette: Rc<Palette>,
    key: K,
}

impl<K: PartialEq> CachedCanvas<K> {
    /// The element is looked up when it's needed, so it doesn't have to exist yet.
    pub(crate) fn new(element_id: &'static str) -> Self {
        Self { element_id, surface: Surface::default(), max_pixel_ratio: 3.0, last_drawn: None }
    }

    /// Creates a canvas that changes in every frame, with a lower limit on its resolution. A pixel
    /// ratio of 3 would double the cost of drawing, and motion hides the difference.
    pub(crate) fn animated(element_id: &'static str) -> Self {
        Self { max_pixel_ratio: 2.0, ..Self::new(element_id) }
    }

    /// Clears the canvas for a redraw, and returns its context and the device pixel ratio. Returns
    /// `None` if the canvas is missing or already shows the picture that `key_for_size` describes.
    pub(crate) fn begin_redraw(
        &mut self,
        document: &Document,
        palette: &Rc<Palette>,
        key_for_size: impl FnOnce((f64, f64)) -> K,
    ) -> Option<(CanvasRenderingContext2d, f64)> {
        let mut size = self.surface.measure(document, self.element_id)?;
        size.pixel_ratio = size.pixel_ratio.min(self.max_pixel_ratio);
        let key = key_for_size((size.width, size.height));

        let is_up_to_date = self.last_drawn.as_ref().is_some_and(|drawn| {
            Rc::ptr_eq(&drawn.palette, palette) && drawn.size == size && drawn.key == key
        });
        if is_up_to_date && self.surface.is_attached() {
            return None;
        }

        let ctx = self.surface.resize_and_clear(document, self.element_id, size)?;
        self.last_drawn = Some(CanvasContent { size, palette: Rc::clone(palette), key });
        Some((ctx, size.pixel_ratio))
    }

    /// The size in CSS pixels at the last redraw.
    pub(crate) fn size(&self) -> (f64, f64) {
        self.surface.size()
    }
}
