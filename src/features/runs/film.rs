//! Exports part of a run or a lesson as an animated GIF.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_determinism::time::{Duration, Time};
use kvorum_export::film;
use kvorum_export::film::Animation;
use kvorum_export::still::Still;
use kvorum_playground::Film;
use kvorum_render::colors::Theme;
use kvorum_render::geometry::slide;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, UseStateHandle, UseStateSetter, component, html, use_effect_with, use_mut_ref,
    use_state,
};

use crate::browser::download::{download, file_name};
use crate::features::runs::pictures::{Props, rasterize};
use crate::features::runs::rows::{row_button, saved_as_status};
use crate::ui::session::Session;
use crate::ui::widgets::events::{field_value, set_state};

pub(super) const FRAMES_PER_SECOND: u32 = 10;

/// The choices for how long the GIF plays.
const DURATIONS_SECS: [u32; 4] = [3, 5, 10, 20];
const DEFAULT_DURATION_SECS: u32 = 10;

/// By default, the GIF covers this much cluster time before the current moment.
const DEFAULT_RANGE_MS: u64 = 500;

/// The largest start or end time that can be entered. No branch lasts more than a day.
const MAX_TIME_SECS: f64 = 1e6;

/// A sequence of frames in the GIF.
pub(super) struct Scene {
    pub(super) film: Film,
    /// The still that the frames lead up to. Without one, each frame shows the time and the latest
    /// event.
    pub(super) still: Option<Still>,
}

/// The row of the *Save as…* list that exports a range of time as a GIF.
#[component]
pub(super) fn FilmRow(props: &Props) -> Html {
    let session = props.handles.session.clone();
    let now = session.now();
    let start_text = use_state(|| format_seconds(now - Duration::from_millis(DEFAULT_RANGE_MS)));
    let end_text = use_state(|| format_seconds(now));
    let duration_secs = use_state(|| DEFAULT_DURATION_SECS);

    let start = parse_seconds(&start_text);
    let end = parse_seconds(&end_text);
    let frame_count = *duration_secs * FRAMES_PER_SECOND;
    let export_button = use_film_button(
        file_name(&props.run_name, "gif"),
        props.status.clone(),
        Box::new(move || run_scenes(&session, start.zip(end), frame_count)),
    );

    html! {
        <li>
            <div>
                <span>
                    <b>{ "Animation from " }</b>
                    { time_field("Start time in seconds", &start_text) }
                    { " to " }
                    { time_field("End time in seconds", &end_text) }
                    { " s" }
                </span>
                <small>
                    <label>
                        { "A GIF of the cluster view, lasting " }
                        { duration_select(&duration_secs) }
                    </label>
                </small>
            </div>
            { export_button }
        </li>
    }
}

/// Returns a single scene that covers `time_range`, or a message for the user if that isn't a valid
/// range within the run.
fn run_scenes(
    session: &Session,
    time_range: Option<(Time, Time)>,
    frame_count: u32,
) -> Result<Vec<Scene>, String> {
    let run_end = session.shown().end();
    let valid_range = time_range.filter(|&(start, end)| start < end && end <= run_end);
    let Some(time_range) = valid_range else {
        return Err(format!(
            "Enter a start time and a later end time, in seconds. This run ends at {}.",
            format_seconds(run_end)
        ));
    };

    let film = session.exportable().film(time_range, frame_count);
    Ok(vec![Scene { film, still: None }])
}

fn time_field(aria_label: &'static str, text: &UseStateHandle<String>) -> Html {
    let oninput = set_state(text).reform(field_value);
    html! {
        <input
            type="text"
            class="compact"
            inputmode="decimal"
            autocomplete="off"
            aria-label={aria_label}
            value={(**text).clone()}
            {oninput}
        />
    }
}

fn duration_select(selected_secs: &UseStateHandle<u32>) -> Html {
    let onchange = set_state(selected_secs)
        .reform(|event: yew::Event| field_value(event).parse().unwrap_or(DEFAULT_DURATION_SECS));
    let option = |secs: &u32| {
        html! {
            <option key={*secs} value={secs.to_string()} selected={*secs == **selected_secs}>
                { format!("{secs} seconds") }
            </option>
        }
    };

    html! { <select class="compact" {onchange}>{ for DURATIONS_SECS.iter().map(option) }</select> }
}

/// Formats a time in seconds, as in `1.234`.
fn format_seconds(time: Time) -> String {
    format!("{}.{:03}", time.as_millis() / 1_000, time.as_millis() % 1_000)
}

/// Parses a time in seconds, written with either a decimal point or a decimal comma.
fn parse_seconds(text: &str) -> Option<Time> {
    let seconds: f64 = text.trim().replace(',', ".").parse().ok()?;
    if !(0.0..=MAX_TIME_SECS).contains(&seconds) {
        return None;
    }

    let micros = (seconds * 1e6).round() as u64;
    Some(Time::from_micros(micros))
}

/// Returns a button that saves the scenes from `make_scenes` as a GIF called `file`. During the
/// export, it turns into a *Stop* button.
#[yew::hook]
pub(super) fn use_film_button(
    file: String,
    status: UseStateSetter<String>,
    make_scenes: Box<dyn Fn() -> Result<Vec<Scene>, String>>,
) -> Html {
    let is_exporting = use_state(|| false);
    // The export checks this before each frame, so clearing it cancels the export.
    let should_continue = use_mut_ref(|| false);
    use_effect_with((), {
        let should_continue = Rc::clone(&should_continue);
        let cancel_on_unmount = move || {
            should_continue.replace(false);
        };
        move |()| cancel_on_unmount
    });

    let (text, aria_label) =
        if *is_exporting { ("Stop", "Stop the export") } else { ("GIF", "Save animation as GIF") };

    let on_start_or_stop = Callback::from(move |_: MouseEvent| {
        // Cancel any export in progress, and don't start another one until it has ended.
        let was_running = should_continue.replace(false);
        if was_running || *is_exporting {
            return;
        }

        let scenes = match make_scenes() {
            Ok(scenes) => scenes,
            Err(problem) => return status.set(problem),
        };
        should_continue.replace(true);
        is_exporting.set(true);

        let is_exporting = is_exporting.setter();
        let should_continue = Rc::clone(&should_continue);
        let file = file.clone();
        let status = status.clone();
        spawn_local(async move {
            save_gif(scenes, &file, &status, &should_continue).await;
            should_continue.replace(false);
            is_exporting.set(false);
        });
    });

    row_button(text, aria_label.to_string(), on_start_or_stop)
}

async fn save_gif(
    scenes: Vec<Scene>,
    file: &str,
    status: &UseStateSetter<String>,
    should_continue: &RefCell<bool>,
) {
    let show_progress = |percent: u32| status.set(format!("Writing {file}: {percent}%"));
    show_progress(0);
    let gif = encode_gif(scenes, should_continue, show_progress).await;

    let was_canceled = !*should_continue.borrow();
    let message = match gif {
        Some(bytes) => {
            download(file, &bytes);
            saved_as_status(file)
        }
        None if was_canceled => "Export canceled.".to_string(),
        None => "This browser can't create a GIF. Save a storyboard instead.".to_string(),
    };
    status.set(message);
}

/// Draws the scenes frame by frame into a GIF, and passes the percentage done to `on_progress`.
/// Returns `None` if the export is canceled or the browser can't draw a frame.
async fn encode_gif(
    scenes: Vec<Scene>,
    should_continue: &RefCell<bool>,
    on_progress: impl Fn(u32),
) -> Option<Vec<u8>> {
    let frame_delay_centisecs = u16::try_from(100 / FRAMES_PER_SECOND).ok()?;
    let has_stills = scenes.iter().any(|scene| scene.still.is_some());
    let size = if has_stills { (slide::SIZE.0 as u16, slide::SIZE.1 as u16) } else { film::SIZE };
    let mut animation = Animation::new(size, frame_delay_centisecs).ok()?;
    let (width, height) = (f64::from(size.0), f64::from(size.1));
    let scene_count = u32::try_from(scenes.len()).ok()?;

    for (scenes_done, Scene { mut film, still }) in (0..).zip(scenes) {
        while !film.is_whole() {
            if !*should_continue.borrow() {
                return None;
            }

            if let Some(frame) = film.advance() {
                let svg = match &still {
                    Some(still) => still.leading_up(frame).to_svg(Theme::Light),
                    None => film::frame(&frame),
                };
                let (_, context) = rasterize(&svg, 1.0).await.ok()?;
                let pixels = context.get_image_data(0.0, 0.0, width, height).ok()?.data();

                let is_last_in_scene = film.is_whole();
                animation.add(pixels.0, is_last_in_scene).ok()?;
                on_progress((100 * scenes_done + film.percent()) / scene_count);
            }

            // Let the browser show the progress and handle a click on *Stop*.
            TimeoutFuture::new(0).await;
        }
    }
    animation.finish().ok()
}
