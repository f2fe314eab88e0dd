//! A canvas that is redrawn only when its content changes, so that a still page costs the browser
//! nothing.

use std::rc::Rc;

use web_sys::{CanvasRenderingContext2d, Document};

use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::surface::Surface;

/// A canvas with the key of its content: `K` is everything that the picture depends on, apart from
/// size and colors.
pub(crate) struct CachedCanvas<K> {
    /// The id of the canvas element.
    id: &'static str,
    surface: Surface,
    /// The maximum ratio of device pixels to CSS pixels.
    finest: f64,
    shows: Option<CanvasContent<K>>,
}

/// Width and height in CSS pixels, and the device pixel ratio.
type Size = (f64, f64, f64);

struct CanvasContent<K> {
    size: Size,
    palette: Rc<Palette>,
    what: K,
}

impl<K: PartialEq> CachedCanvas<K> {
    /// For the canvas element with this id, which may come and go.
    pub(crate) fn new(id: &'static str) -> Self {
        Self { id, surface: Surface::default(), finest: 3.0, shows: None }
    }

    /// For a canvas that changes in every frame. A third device pixel per pixel would double its
    /// cost, and motion hides it.
    pub(crate) fn moving(id: &'static str) -> Self {
        Self { finest: 2.0, ..Self::new(id) }
    }

    /// Clears the canvas and returns it with the device pixel ratio, unless it already shows the
    /// `wanted` picture. Returns `None` if it does, or if the page has no such canvas.
    pub(crate) fn begin(
        &mut self,
        document: &Document,
        palette: &Rc<Palette>,
        wanted: impl FnOnce((f64, f64)) -> K,
    ) -> Option<(CanvasRenderingContext2d, f64)> {
        let (width, height, ratio) = self.surface.measure(document, self.id)?;
        let size = (width, height, ratio.min(self.finest));
        let what = wanted((size.0, size.1));
        let is_there = self.shows.as_ref().is_some_and(|shown| {
            Rc::ptr_eq(&shown.palette, palette) && (&shown.size, &shown.what) == (&size, &what)
        });
        if is_there && self.surface.is_attached() {
            return None;
        }
        let begun = self.surface.begin(document, self.id, size)?;
        self.shows = Some(CanvasContent { size, palette: Rc::clone(palette), what });
        Some(begun)
    }

    /// The size in CSS pixels at the last redraw.
    pub(crate) fn size(&self) -> (f64, f64) {
        self.surface.size()
    }
}
