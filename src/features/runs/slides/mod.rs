//! Exports the active lesson with its captions, as a slide deck, as stills, or as an animation.

mod stills;

use std::ops::RangeInclusive;
use std::rc::Rc;

use kvorum_course::{Lesson, LessonTranscript, PlayedStep, check_steps};
use kvorum_export::lesson::deck::deck;
use kvorum_export::still::{Still, lesson_stills};
use kvorum_playground::Playground;
use kvorum_render::format::sentences::sentence;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, UseStateHandle, UseStateSetter, component, html, use_state};

pub(super) use self::stills::{StillSource, StillsRow};
use crate::browser::download::{download, file_name, saved_status};
use crate::features::runs::film::{FRAMES_PER_SECOND, Scene, use_film_button};
use crate::features::runs::rows::row_button;
use crate::ui::widgets::events::{selected_index, set_state};

/// How long an animation shows each step, and a question before its answer.
const STEP_SECS: u32 = 4;

const DECK_DESCRIPTION: &str =
    "One slide per step, in a single file that works offline and prints one slide per page.";

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) lesson: Rc<Lesson>,
    /// The current step, counting from 1.
    pub(super) step_number: usize,
    pub(super) status: UseStateSetter<String>,
}

/// The list of ways to export a lesson with its captions.
#[component]
pub(super) fn Slides(props: &Props) -> Html {
    let (picture_steps, picture_heading) = use_step_range(props, "Pictures", "pictured step");
    let (film_steps, film_heading) = use_step_range(props, "Animation", "animated step");

    let lesson = Rc::clone(&props.lesson);
    let film_button = use_film_button(
        file_name(&props.lesson.heading.title, "gif"),
        props.status.clone(),
        Box::new(move || lesson_scenes(&lesson, &film_steps)),
    );
    let film_description = format!("An animated GIF with captions, {STEP_SECS} seconds per step.");

    html! {
        <ul role="list" class="lined-list run-list" aria-label="With captions">
            { deck_row(props) }
            <StillsRow
                source={StillSource::Lesson(Rc::clone(&props.lesson), picture_steps)}
                heading={Some(picture_heading)}
                status={props.status.clone()}
            />
            <li><div>{ film_heading }<small>{ film_description }</small></div>{ film_button }</li>
        </ul>
    }
}

/// Returns a range of steps, and a heading in which the user chooses it. At first, it's just the
/// current step. `step_name` is what screen readers call its ends.
#[yew::hook]
fn use_step_range(
    props: &Props,
    title: &'static str,
    step_name: &'static str,
) -> (RangeInclusive<usize>, Html) {
    let current_step = props.step_number;
    let from = use_state(|| current_step);
    let to = use_state(|| current_step);

    let step_count = props.lesson.steps.len();
    let heading = html! {
        <span>
            <b>{ format!("{title} of steps ") }</b>
            { step_select(format!("First {step_name}"), step_count, &from) }
            { " to " }
            { step_select(format!("Last {step_name}"), step_count, &to) }
        </span>
    };

    // The user may choose the two ends in either order.
    ((*from).min(*to)..=(*from).max(*to), heading)
}

/// Renders a drop-down list of step numbers, which count from 1.
fn step_select(aria_label: String, step_count: usize, selected: &UseStateHandle<usize>) -> Html {
    let onchange = set_state(selected).reform(|event| selected_index(event) + 1);
    let option = |number: usize| {
        html! { <option key={number} selected={number == **selected}>{ number }</option> }
    };

    html! {
        <select class="compact" aria-label={aria_label} {onchange}>
            { for (1..=step_count).map(option) }
        </select>
    }
}

/// Runs the whole lesson in `playground`. The error lists the lesson's mistakes for the user.
fn checked_steps(lesson: &Lesson, playground: &mut Playground) -> Result<Vec<PlayedStep>, String> {
    check_steps(lesson).map_err(|mistakes| {
        let sentences: Vec<_> = mistakes.0.iter().map(|it| sentence(&it.to_string())).collect();
        format!("Fix this lesson before you export it. {}", sentences.join(" "))
    })?;
    LessonTranscript::run_in(lesson, playground).into_all_steps().map_err(|error| sentence(&error))
}

fn deck_row(props: &Props) -> Html {
    let file = file_name(&format!("{} deck", props.lesson.heading.title), "html");
    let lesson = Rc::clone(&props.lesson);
    let status = props.status.clone();
    let on_save = Callback::from(move |_: MouseEvent| {
        let played_steps = match checked_steps(&lesson, &mut Playground::new(1, 1)) {
            Ok(played_steps) => played_steps,
            Err(problem) => return status.set(problem),
        };
        download(&file, deck(&lesson, &played_steps));
        status.set(saved_status(format!(
            "Saved as {file}. To get a PDF, open the file in a browser and print it."
        )));
    });

    html! {
        <li>
            <div><b>{ "Slide deck" }</b><small>{ DECK_DESCRIPTION }</small></div>
            { row_button("Save", "Save the deck".to_string(), on_save) }
        </li>
    }
}

/// Runs the lesson off screen, and returns a scene for each still of these steps.
fn lesson_scenes(lesson: &Lesson, steps: &RangeInclusive<usize>) -> Result<Vec<Scene>, String> {
    let mut playground = Playground::new(1, 1);
    let played_steps = checked_steps(lesson, &mut playground)?;

    let to_scene = |still: Still| {
        let (start, _) = played_steps[still.step?.number - 1].span;
        let film = playground.film((start, still.time()), STEP_SECS * FRAMES_PER_SECOND);
        Some(Scene { film, still: Some(still) })
    };
    let stills = lesson_stills(lesson, &played_steps).into_iter();
    Ok(stills.filter(|still| still.is_in(steps)).filter_map(to_scene).collect())
}
