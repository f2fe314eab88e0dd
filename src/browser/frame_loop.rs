//! The one animation-frame loop.
//!
//! [`crate::app::painter`] decides what is drawn. A hidden tab gets no frames.
//!
//! Written by hand: `gloo-render` 0.2 creates a closure for each frame, and adds 18 KB (brotli) to
//! the download.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;

use crate::browser::page;

type Frame = Rc<RefCell<Option<Closure<dyn FnMut(f64)>>>>;

/// Runs until it is dropped.
pub(crate) struct FrameLoop {
    frame: Frame,
    request: Rc<Cell<Option<i32>>>,
}

impl FrameLoop {
    /// Calls `each` in every frame with the time in milliseconds.
    pub(crate) fn start(mut each: impl FnMut(f64) + 'static) -> Self {
        let frame: Frame = Rc::default();
        let request = Rc::new(Cell::new(None));
        let (again, next) = (Rc::clone(&frame), Rc::clone(&request));
        let closure = Closure::new(move |now: f64| {
            each(now);
            next.set(ask(&again));
        });
        *frame.borrow_mut() = Some(closure);
        request.set(ask(&frame));
        Self { frame, request }
    }
}

impl Drop for FrameLoop {
    fn drop(&mut self) {
        if let (Some(window), Some(request)) = (page::window(), self.request.get()) {
            // Canceling a frame that has already run is harmless.
            let _ = window.cancel_animation_frame(request);
        }
        // Break the reference cycle: the closure owns itself.
        self.frame.borrow_mut().take();
    }
}

fn ask(frame: &Frame) -> Option<i32> {
    let frame = frame.borrow();
    let callback = frame.as_ref()?.as_ref().unchecked_ref();
    page::window()?.request_animation_frame(callback).ok()
}
