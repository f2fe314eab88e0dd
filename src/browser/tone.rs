//! Plays short tones. Browsers stay silent until the user has interacted with the app.

use std::cell::RefCell;

use wasm_bindgen::JsValue;
use web_sys::AudioContext;

thread_local! {
    static AUDIO: RefCell<Option<AudioContext>> = const { RefCell::new(None) };
}

/// Plays a tone that starts at `gain`, which is at most 1, and fades out over `seconds`.
pub(crate) fn play(pitch_hz: f32, seconds: f64, gain: f32) {
    // Sound is optional, so errors are ignored.
    let _ = AUDIO.with_borrow_mut(|audio| try_play(audio, pitch_hz, seconds, gain));
}

/// Plays a tone through the context in `audio`, creating the context if this is the first tone.
fn try_play(
    audio: &mut Option<AudioContext>,
    pitch_hz: f32,
    seconds: f64,
    gain: f32,
) -> Result<(), JsValue> {
    /// An exponential fade can't reach zero.
    const SILENT_GAIN: f32 = 0.0001;

    let context = match audio.take() {
        Some(context) => context,
        None => AudioContext::new()?,
    };
    let context = audio.insert(context);
    // A context that was created before the first user gesture is suspended until it's resumed.
    let _resumed = context.resume()?;

    let oscillator = context.create_oscillator()?;
    oscillator.frequency().set_value(pitch_hz);

    let volume = context.create_gain()?;
    let start_time = context.current_time();
    let end_time = context.current_time() + seconds;
    volume.gain().set_value_at_time(gain, start_time)?;
    volume.gain().exponential_ramp_to_value_at_time(SILENT_GAIN, end_time)?;

    oscillator.connect_with_audio_node(&volume)?;
    volume.connect_with_audio_node(&context.destination())?;
    oscillator.start()?;
    oscillator.stop_with_when(end_time)
}
