//! The controls for making a choice: a segmented control, a switch, and a checkbox.
//!
//! All three are native inputs, so the browser provides their keyboard handling and their roles.
//! Use a switch for a setting that takes effect at once, and checkboxes for picking items in a
//! form.

use yew::{AttrValue, Callback, Event, Html, Properties, classes, component, html};

use crate::ui::widgets::events::is_checked;

#[derive(Properties, PartialEq)]
pub(crate) struct SegmentsProps {
    /// What's being chosen. It's shown above the segments unless `hides_legend` is set.
    pub(crate) legend: AttrValue,
    #[prop_or_default]
    pub(crate) hides_legend: bool,
    #[prop_or_default]
    pub(crate) is_compact: bool,
    /// The segments, from [`segment`] or [`toggle_segment`].
    pub(crate) children: Html,
}

/// A segmented control, which shows a few short options side by side.
#[component]
pub(crate) fn Segments(props: &SegmentsProps) -> Html {
    html! {
        <fieldset class="choices">
            <legend class={props.hides_legend.then_some("hidden")}>{ &props.legend }</legend>
            <div class={classes!("segments", props.is_compact.then_some("compact"))}>
                { props.children.clone() }
            </div>
        </fieldset>
    }
}

/// Renders one option of [`Segments`]. Only one option with the same `group` can be selected.
pub(crate) fn segment(
    group: &'static str,
    label: &str,
    is_selected: bool,
    on_select: Callback<Event>,
) -> Html {
    html! {
        <label class="segment">
            <input type="radio" name={group} checked={is_selected} onchange={on_select} />
            { label }
        </label>
    }
}

/// Renders an option of [`Segments`] that's turned on and off independently of the others.
pub(crate) fn toggle_segment(label: &str, is_on: bool, on_change: &Callback<bool>) -> Html {
    html! {
        <label class="segment">
            <input type="checkbox" checked={is_on} onchange={on_change.reform(is_checked)} />
            { label }
        </label>
    }
}

pub(crate) fn switch(label: Html, is_on: bool, on_change: &Callback<bool>) -> Html {
    let onchange = on_change.reform(is_checked);
    html! {
        <label class="toggle">
            <input type="checkbox" role="switch" class="switch" checked={is_on} {onchange} />
            <span>{ label }</span>
        </label>
    }
}

pub(crate) fn checkbox(label: Html, is_on: bool, on_change: &Callback<bool>) -> Html {
    html! {
        <label class="toggle">
            <input type="checkbox" checked={is_on} onchange={on_change.reform(is_checked)} />
            <span>{ label }</span>
        </label>
    }
}
