//! Exports the active lesson with its captions: as a deck, a picture of a step, or a film of
//! several steps.

use std::rc::Rc;

use kvorum_course::{Feedback, Lesson, PlayedStep, Rehearsal};
use kvorum_playground::Playground;
use kvorum_render::drawing::lesson::deck::deck;
use kvorum_render::drawing::lesson::slide::{SLIDE, caption_of, slide};
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, UseStateHandle, UseStateSetter, component, html, use_state};

use crate::browser::download::{download, file_name, saved_status};
use crate::features::runs::film::{FRAMES_PER_SECOND, Scene, use_film_button};
use crate::features::runs::pictures::save_pixels;
use crate::ui::widgets::events::{selected_index, set_state};

/// How long a film shows each step.
const STEP_SECS: u32 = 4;

const ABOUT_DECK: &str =
    "One slide per step, in a single file that works offline and prints one slide per page.";

/// Saves a lesson that has been played.
type Export = Box<dyn Fn(&Lesson, &[PlayedStep])>;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) lesson: Rc<Lesson>,
    pub(super) feedback: Rc<Feedback>,
    /// The current step, from 1.
    pub(super) number: usize,
    /// Sets the status message.
    pub(super) status: UseStateSetter<String>,
}

#[component]
pub(super) fn Slides(props: &Props) -> Html {
    let Props { lesson, number, status, .. } = props;
    let place = number - 1;
    let (shown, from, to) = (use_state(|| place), use_state(|| place), use_state(|| place));
    let title = &lesson.heading.title;
    let film = {
        let (lesson, range) = (Rc::clone(lesson), ((*from).min(*to), (*from).max(*to)));
        use_film_button(
            file_name(title, "gif"),
            status.clone(),
            Box::new(move || scenes(&lesson, range)),
        )
    };
    let count = lesson.steps.len();
    let about_film = format!("An animated GIF with captions, {STEP_SECS} seconds per step.");
    html! {
        <ul role="list" class="lined-list run-list" aria-label="With captions">
            { deck_row(props) }
            <li>
                <div>
                    <span>
                        <b>{ "Picture of step " }</b>
                        { step_choice("Step to save as a picture", count, &shown) }
                    </span>
                    <small>{ "The cluster view and its caption." }</small>
                </div>
                { picture_button(props, *shown, "SVG") }
                { picture_button(props, *shown, "PNG") }
            </li>
            <li>
                <div>
                    <span>
                        <b>{ "Animation of steps " }</b>
                        { step_choice("First animated step", count, &from) }
                        { " to " }
                        { step_choice("Last animated step", count, &to) }
                    </span>
                    <small>{ about_film }</small>
                </div>
                { film }
            </li>
        </ul>
    }
}

/// A callback that plays the whole lesson, and passes its steps to `save`.
fn on_export(Props { lesson, status, .. }: &Props, save: Export) -> Callback<MouseEvent> {
    let (lesson, status) = (Rc::clone(lesson), status.clone());
    Callback::from(move |_: MouseEvent| match Rehearsal::of(&lesson).whole() {
        Ok(steps) => save(&lesson, &steps),
        Err(why) => status.set(sentence(&why)),
    })
}

fn deck_row(props: &Props) -> Html {
    let (title, status) = (&props.lesson.heading.title, props.status.clone());
    let file = file_name(&format!("{title} deck"), "html");
    let feedback = Rc::clone(&props.feedback);
    let save: Export = Box::new(move |lesson, steps| {
        download(&file, deck(lesson, &feedback, steps));
        status.set(saved_status(format!(
            "Saved as {file}. To get a PDF, open the file in a browser and print it."
        )));
    });
    let on_deck = on_export(props, save);
    html! {
        <li>
            <div><b>{ "Slide deck" }</b><small>{ ABOUT_DECK }</small></div>
            <button
                type="button"
                class="button compact"
                onclick={on_deck}
                aria-label="Save the deck"
            >
                { "Save" }
            </button>
        </li>
    }
}

fn picture_button(props: &Props, place: usize, kind: &'static str) -> Html {
    let (title, status) = (&props.lesson.heading.title, props.status.clone());
    let file = file_name(&format!("{title} step {}", place + 1), &kind.to_lowercase());
    let save: Export = Box::new(move |lesson, steps| {
        let (played, caption) = (&steps[place], caption_of(&lesson.steps[place], &steps[place]));
        let svg = slide(&played.view, &played.facts, &caption, SLIDE);
        if kind == "PNG" {
            return spawn_local(save_pixels(svg, file.clone(), status.clone()));
        }
        download(&file, &svg);
        status.set(saved_status(format!("Saved as {file}.")));
    });
    let onclick = on_export(props, save);
    html! {
        <button
            type="button"
            class="button compact"
            {onclick}
            aria-label={format!("Save the step as {kind}")}
        >
            { kind }
        </button>
    }
}

fn scenes(lesson: &Lesson, (first, last): (usize, usize)) -> Result<Vec<Scene>, String> {
    let mut playground = Playground::new(1, 1);
    let played = Rehearsal::on(lesson, &mut playground).whole().map_err(|why| sentence(&why))?;
    let scene = |(step, played): (_, &PlayedStep)| Scene {
        film: playground.film(played.span, STEP_SECS * FRAMES_PER_SECOND),
        caption: Some(caption_of(step, played)),
    };
    Ok(lesson.steps.iter().zip(&played).take(last + 1).skip(first).map(scene).collect())
}

fn step_choice(name: &'static str, count: usize, chosen: &UseStateHandle<usize>) -> Html {
    let onchange = set_state(chosen).reform(selected_index);
    let option = |place: usize| {
        html! { <option key={place} selected={place == **chosen}>{ place + 1 }</option> }
    };
    html! {
        <select class="compact" aria-label={name} {onchange}>{ for (0..count).map(option) }</select>
    }
}
