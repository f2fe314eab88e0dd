//! Short tones. A browser plays none before the user has done something on the page.

use std::cell::RefCell;

use wasm_bindgen::JsValue;
use web_sys::AudioContext;

thread_local! {
    static AUDIO: RefCell<Option<AudioContext>> = const { RefCell::new(None) };
}

/// Plays a tone that fades away. `pitch` is in hertz, `seconds` in seconds, and `gain` is at
/// most 1.
pub(crate) fn play(pitch: f32, seconds: f64, gain: f32) {
    // Sound is optional; ignore errors.
    let _ = AUDIO.with_borrow_mut(|audio| sound(audio, pitch, seconds, gain));
}

fn sound(
    audio: &mut Option<AudioContext>,
    pitch: f32,
    seconds: f64,
    gain: f32,
) -> Result<(), JsValue> {
    /// An exponential fade can't reach zero.
    const SILENT: f32 = 0.0001;

    let context = match audio.take() {
        Some(context) => context,
        None => AudioContext::new()?,
    };
    let context = audio.insert(context);
    // A context that was created before the first user gesture is suspended until it is resumed.
    let _resumed = context.resume()?;
    let (source, volume) = (context.create_oscillator()?, context.create_gain()?);
    let (now, end) = (context.current_time(), context.current_time() + seconds);
    source.frequency().set_value(pitch);
    volume.gain().set_value_at_time(gain, now)?;
    volume.gain().exponential_ramp_to_value_at_time(SILENT, end)?;
    source.connect_with_audio_node(&volume)?;
    volume.connect_with_audio_node(&context.destination())?;
    source.start()?;
    source.stop_with_when(end)
}
