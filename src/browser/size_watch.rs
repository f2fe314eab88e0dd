//! Reports the size of an element when it changes. Asking for the size instead would force the
//! browser to lay the page out.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, ResizeObserver};
use yew::Callback;

use crate::browser::idle_loop;

/// Observes an element until it is dropped.
pub(crate) struct SizeWatch {
    observer: ResizeObserver,
    _callback: Closure<dyn FnMut(JsValue, ResizeObserver)>,
    pause: Rc<Cell<Option<Timeout>>>,
}

impl SizeWatch {
    /// Reports the first size at once.
    pub(crate) fn start(element: Element, on_size: Callback<(i32, i32)>) -> Option<Self> {
        let measure = |element: &Element| (element.client_width(), element.client_height());
        let (mut known, pause) = (measure(&element), Rc::new(Cell::new(None)));
        on_size.emit(known);
        let (measured, resume) = (element.clone(), Rc::clone(&pause));
        let callback = Closure::new(move |_, observer: ResizeObserver| {
            let now = measure(&measured);
            if std::mem::replace(&mut known, now) != now {
                // Rendering can resize the element again, as by a scroll bar. Within one frame, the
                // browser reports that as an error.
                observer.disconnect();
                let measured = measured.clone();
                resume.set(Some(Timeout::new(0, move || observer.observe(&measured))));
                on_size.emit(now);
                idle_loop::wake();
            }
        });
        let observer = ResizeObserver::new(callback.as_ref().unchecked_ref()).ok()?;
        observer.observe(&element);
        Some(Self { observer, _callback: callback, pause })
    }
}

impl Drop for SizeWatch {
    fn drop(&mut self) {
        self.pause.take();
        self.observer.disconnect();
    }
}
