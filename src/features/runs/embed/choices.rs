//! The controls that choose what to embed, which steps, and how large.

use std::rc::Rc;

use yew::{Callback, Html, html};

use crate::features::runs::embed::frame::{Frame, FrameSize, SIZES};
use crate::features::runs::embed::subject::{Catalog, Subject};
use crate::model::layout::screen::PARTS;
use crate::ui::widgets::choices::{Segments, segment, toggle_segment};
use crate::ui::widgets::events::selected_index;

/// A browser makes an open list as wide as its longest option.
const MAX_CAPTION_CHARS: usize = 70;

pub(super) fn subject_select(
    catalog: &Rc<Catalog>,
    frame: &Frame,
    on_change: &Callback<Frame>,
) -> Html {
    let onchange = on_change.reform({
        let catalog = Rc::clone(catalog);
        let frame = frame.clone();
        move |event| {
            let subject = catalog.get(selected_index(event)).unwrap_or(&frame.subject);
            frame.with_subject(subject.clone())
        }
    });

    let option = |subject: &Subject| {
        html! { <option selected={*subject == frame.subject}>{ subject.label() }</option> }
    };
    let groups = catalog.groups.iter().filter(|(_, subjects)| !subjects.is_empty());
    let groups = groups.map(|(heading, subjects)| {
        html! { <optgroup label={*heading}>{ for subjects.iter().map(option) }</optgroup> }
    });

    html! {
        <label class="field">
            <span>{ "Content" }</span>
            <select {onchange}>{ for groups }</select>
        </label>
    }
}

/// Renders the lists for the first and the last step, unless there's nothing to choose.
pub(super) fn step_selects(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let captions = frame.subject.step_captions();
    if captions.len() < 2 || !frame.has_first_step() {
        return Html::default();
    }

    let select = |label: &'static str, selected: usize, change: fn(&Frame, usize) -> Frame| {
        let current = frame.clone();
        let onchange = on_change.reform(move |event| change(&current, selected_index(event) + 1));
        let options = captions.iter().zip(1..).map(|(caption, number)| {
            // A browser ignores `selected` on an option that the user has chosen before, so a
            // change of the selection has to replace the option.
            let is_selected = number == selected;
            let key = format!("{number} {is_selected}");
            html! { <option {key} selected={is_selected}>{ step_label(number, caption) }</option> }
        });
        html! {
            <label class="field">
                <span>{ label }</span>
                <select {onchange}>{ for options }</select>
            </label>
        }
    };

    html! {
        <div class="embed-steps">
            { select("First step", *frame.steps.start(), Frame::with_first_step) }
            if frame.is_slide() {
                { select("Last step", *frame.steps.end(), Frame::with_last_step) }
            }
        </div>
    }
}

fn step_label(number: usize, caption: &str) -> String {
    if caption.is_empty() {
        return number.to_string();
    }
    match caption.char_indices().nth(MAX_CAPTION_CHARS) {
        Some((end, _)) => format!("{number}. {}…", &caption[..end]),
        None => format!("{number}. {caption}"),
    }
}

/// Renders the collapsed section with the frame's size, and the app's layout as an alternative.
pub(super) fn size_and_layout(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let layout = |label, prefers_app| {
        let changed = Frame { prefers_app, ..frame.clone() };
        let on_select = on_change.reform(move |_| changed.clone());
        segment("frame-layout", label, frame.prefers_app == prefers_app, on_select)
    };

    html! {
        <details class="embed-layout">
            <summary>{ "Size and layout" }</summary>
            <div class="embed-options">
                { size_choices(frame, on_change) }
                if frame.has_choice_of_layout() {
                    <Segments legend="Layout">
                        { layout("Slide", false) }
                        { layout("App", true) }
                    </Segments>
                }
                if !frame.is_slide() {
                    { part_choices(frame, on_change) }
                }
            </div>
        </details>
    }
}

fn part_choices(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let choice = |part: &'static str| {
        let current = frame.clone();
        let on_toggle = on_change.reform(move |is_on| current.with_part(part, is_on));
        toggle_segment(part_label(part), frame.parts.contains(&part), &on_toggle)
    };

    html! { <Segments legend="Parts">{ for PARTS.map(choice) }</Segments> }
}

/// Translates a part's name in a URL into the name that the app uses for it.
fn part_label(part: &str) -> &str {
    match part {
        "stage" => "Cluster",
        "timeline" => "Timeline",
        "request" => "Requests",
        "events" => "Events",
        "controls" => "Faults",
        _ => part,
    }
}

fn size_choices(frame: &Frame, on_change: &Callback<Frame>) -> Html {
    let choice = |(size_index, size): (usize, &FrameSize)| {
        let resized = Frame { size_index, ..frame.clone() };
        let on_select = on_change.reform(move |_| resized.clone());
        segment("frame-size", size.name, frame.size_index == size_index, on_select)
    };

    html! { <Segments legend="Size">{ for SIZES.iter().enumerate().map(choice) }</Segments> }
}
