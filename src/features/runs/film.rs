//! Exports a part of the run as an animated GIF.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Film;
use kvorum_playground::jobs::film::next_frame;
use kvorum_render::drawing::film;
use kvorum_render::drawing::film::Animation;
use kvorum_render::drawing::lesson::slide::slide;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, UseStateHandle, UseStateSetter, component, html, use_effect_with, use_mut_ref,
    use_state,
};

use crate::browser::download::{download, file_name, saved_status};
use crate::features::runs::pictures::{Props, rasterize};
use crate::ui::widgets::events::{field_value, set_state};

/// The durations on offer, in seconds, and the frames per second.
const DURATIONS_SECS: [u32; 4] = [3, 5, 10, 20];
pub(super) const FRAMES_PER_SECOND: u32 = 10;

/// The row of the film in the list of what a run can be saved as.
#[component]
pub(super) fn FilmRow(props: &Props) -> Html {
    let session = &props.handles.session;
    let now = session.now();
    let from = use_state(|| seconds(now - Duration::from_millis(500)));
    let to = use_state(|| seconds(now));
    let lasts = use_state(|| DURATIONS_SECS[2]);
    let on_lasts = set_state(&lasts)
        .reform(|event: yew::Event| field_value(event).parse().unwrap_or(DURATIONS_SECS[2]));
    let button = {
        let (session, frames) = (session.clone(), *lasts * FRAMES_PER_SECOND);
        let (from, to) = (time(&from), time(&to));
        let scenes = move || {
            let end = session.shown().end();
            let stretch =
                from.zip(to).filter(|(from, to)| from < to && *to <= end).ok_or_else(|| {
                    let end = seconds(end);
                    format!(
                        "Enter a start time and a later end time, in seconds. This run ends at \
                         {end}."
                    )
                })?;
            Ok(vec![Scene { film: session.exported().film(stretch, frames), caption: None }])
        };
        use_film_button(file_name(&props.name, "gif"), props.status.clone(), Box::new(scenes))
    };
    let length = |of: &u32| {
        html! {
            <option key={*of} value={of.to_string()} selected={*of == *lasts}>
                { format!("{of} seconds") }
            </option>
        }
    };
    html! {
        <li>
            <div>
                <span>
                    <b>{ "Animation from " }</b>
                    { field("Start time in seconds", &from) }
                    { " to " }
                    { field("End time in seconds", &to) }
                    { " s" }
                </span>
                <small>
                    <label>
                        { "A GIF of the cluster view, lasting " }
                        <select class="compact" onchange={on_lasts}>
                            { for DURATIONS_SECS.iter().map(length) }
                        </select>
                    </label>
                </small>
            </div>
            { button }
        </li>
    }
}

/// A part of a film. Without a caption, each frame has the time and the latest event.
pub(super) struct Scene {
    pub(super) film: Film,
    pub(super) caption: Option<String>,
}

/// Returns the button that saves the film of `scenes`, and stops that when it is pressed again.
#[yew::hook]
pub(super) fn use_film_button(
    file: String,
    status: UseStateSetter<String>,
    scenes: Box<dyn Fn() -> Result<Vec<Scene>, String>>,
) -> Html {
    let (is_making, goes_on) = (use_state(|| false), use_mut_ref(|| false));
    {
        // Closing the dialog cancels the export.
        let goes_on = Rc::clone(&goes_on);
        use_effect_with((), move |()| {
            move || {
                goes_on.replace(false);
            }
        });
    }
    let (words, name) =
        if *is_making { ("Stop", "Stop the export") } else { ("GIF", "Save animation as GIF") };
    let onclick = Callback::from(move |_: MouseEvent| {
        if goes_on.replace(false) || *is_making {
            return;
        }
        let scenes = match scenes() {
            Ok(scenes) => scenes,
            Err(why) => return status.set(why),
        };
        goes_on.replace(true);
        is_making.set(true);
        let (is_making, goes_on) = (is_making.setter(), Rc::clone(&goes_on));
        let (file, status) = (file.clone(), status.clone());
        spawn_local(async move {
            save(scenes, &file, &status, &goes_on).await;
            goes_on.replace(false);
            is_making.set(false);
        });
    });
    html! {
        <button type="button" class="button compact" {onclick} aria-label={name}>{ words }</button>
    }
}

fn field(name: &'static str, text: &UseStateHandle<String>) -> Html {
    let oninput = set_state(text).reform(field_value);
    html! {
        <input
            type="text"
            class="compact"
            inputmode="decimal"
            autocomplete="off"
            aria-label={name}
            value={(**text).clone()}
            {oninput}
        />
    }
}

/// Formats a time in seconds, as in `1.234`.
fn seconds(at: Time) -> String {
    format!("{}.{:03}", at.as_millis() / 1_000, at.as_millis() % 1_000)
}

/// Parses seconds, with a decimal point or a comma.
fn time(text: &str) -> Option<Time> {
    let seconds: f64 = text.trim().replace(',', ".").parse().ok()?;
    // No branch lasts more than a day, so this range is enough and the cast is safe.
    (0.0..=1e6).contains(&seconds).then(|| Time::from_micros((seconds * 1e6).round() as u64))
}

async fn save(
    scenes: Vec<Scene>,
    file: &str,
    status: &UseStateSetter<String>,
    goes_on: &RefCell<bool>,
) {
    status.set(format!("Writing {file}: 0%"));
    let made =
        make(scenes, goes_on, |percent| status.set(format!("Writing {file}: {percent}%"))).await;
    status.set(match made {
        Some(bytes) => {
            download(file, &bytes);
            saved_status(format!("Saved as {file}."))
        }
        None if !*goes_on.borrow() => "Export canceled.".to_string(),
        None => "This browser can't create a GIF. Save a storyboard instead.".to_string(),
    });
}

/// Encodes the film, and reports the progress in percent. `None` if it was cancelled or the browser
/// can't draw it.
async fn make(
    scenes: Vec<Scene>,
    goes_on: &RefCell<bool>,
    on_progress: impl Fn(u32),
) -> Option<Vec<u8>> {
    // In hundredths of a second.
    let delay = u16::try_from(100 / FRAMES_PER_SECOND).ok()?;
    let mut animation = Animation::new(delay).ok()?;
    let (width, height) = (f64::from(film::SIZE.0), f64::from(film::SIZE.1));
    let count = u32::try_from(scenes.len()).ok()?;
    for (done, Scene { mut film, caption }) in (0..).zip(scenes) {
        while !film.is_whole() {
            if !*goes_on.borrow() {
                return None;
            }
            if let Some((frame, facts)) = next_frame(&mut film) {
                let svg = match &caption {
                    Some(caption) => slide(&frame.view, &facts, caption, (width, height)),
                    None => film::frame_of_facts(&frame, &facts),
                };
                let (_, ctx) = rasterize(&svg, 1.0).await.ok()?;
                let pixels = ctx.get_image_data(0.0, 0.0, width, height).ok()?.data();
                animation.add(pixels.0, film.is_whole()).ok()?;
                on_progress((100 * done + film.percent()) / count);
            }
            TimeoutFuture::new(0).await;
        }
    }
    animation.finish().ok()
}
