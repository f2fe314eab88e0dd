//! Takes a slide's commands from `assets/startup/frame.js`, which talks to the page around it.

use js_sys::{Function, Reflect};
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};

use crate::browser::style_changes::StyleChanges;
use crate::model::features::slide::SlideCommand;
use crate::ui::session::Session;

/// Tells the script that the slide is ready. From then on, the script sends each command by name,
/// and gets back whether the slide moved.
#[inline(never)]
pub(super) fn connect(session: Session, styles: StyleChanges) {
    let Ok(frame) = Reflect::get(&js_sys::global(), &"kvorumSlide".into()) else { return };
    let Ok(connect) = Reflect::get(&frame, &"connect".into()) else { return };
    let Some(connect) = connect.dyn_ref::<Function>() else { return };

    let on_command = Closure::<dyn Fn(String) -> bool>::new(move |name: String| {
        let Some(command) = command_named(&name) else { return false };
        if matches!(command, SlideCommand::Start | SlideCommand::End | SlideCommand::Resume) {
            // While the frame was hidden, Firefox had no colors for the painter to read.
            styles.mark_changed();
        }

        let moves = session.state().slide_can_move(command);
        session.send(command);
        moves
    });
    // If the script throws, the deck gives up on this slide by itself.
    let _ = connect.call1(&JsValue::NULL, &on_command.into_js_value());
}

fn command_named(name: &str) -> Option<SlideCommand> {
    Some(match name {
        "start" => SlideCommand::Start,
        "end" => SlideCommand::End,
        "resume" => SlideCommand::Resume,
        "hide" => SlideCommand::Hide,
        "next" => SlideCommand::Next,
        "back" => SlideCommand::Back,
        _ => return None,
    })
}
