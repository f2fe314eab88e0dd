//! A canvas that is drawn on only where it is to show something else than before: a page on which nothing moves gives
//! the browser nothing to do.

use std::rc::Rc;

use web_sys::{CanvasRenderingContext2d, Document};

use crate::canvas::palette::Palette;
use crate::canvas::surface::Surface;

/// A canvas and what it shows: `K` is all that the picture hangs on, beside its size and colours.
pub(crate) struct Picture<K> {
    /// The name of the canvas.
    id: &'static str,
    surface: Surface,
    /// The most device pixels per pixel.
    finest: f64,
    shows: Option<Shown<K>>,
}

/// In pixels of the page, with the device's pixels for each.
type Size = (f64, f64, f64);

struct Shown<K> {
    size: Size,
    palette: Rc<Palette>,
    what: K,
}

impl<K: PartialEq> Picture<K> {
    /// For the canvas with this name, which may come and go.
    pub(crate) fn new(id: &'static str) -> Self {
        Self { id, surface: Surface::default(), finest: 3.0, shows: None }
    }

    /// For a canvas that changes in every frame. A third device pixel per pixel would double its cost, and motion hides it.
    pub(crate) fn moving(id: &'static str) -> Self {
        Self { finest: 2.0, ..Self::new(id) }
    }

    /// Returns the empty canvas and the device's pixels per pixel, if the `wanted` picture is not on it yet. Returns
    /// `None` if it is, or if the page has no such canvas.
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
        if is_there && self.surface.is_kept() {
            return None;
        }
        let begun = self.surface.begin(document, self.id, size)?;
        self.shows = Some(Shown { size, palette: Rc::clone(palette), what });
        Some(begun)
    }

    /// Its size in pixels of the page, as it was begun last.
    pub(crate) fn size(&self) -> (f64, f64) {
        self.surface.size()
    }
}
