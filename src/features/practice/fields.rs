//! The form controls from which an answer is built.

use std::num::IntErrorKind;

use kvorum_practice::{Feedback, Input, Response};
use kvorum_solver::plain_character;
use yew::{Callback, Html, Properties, component, html, use_state_eq};

use crate::model::features::practice::state::PracticeEvent;
use crate::ui::session::Session;
use crate::ui::widgets::choices::{self, Segments, segment};
use crate::ui::widgets::events::field_value;

/// Creates the callbacks that change the current response, and knows which inputs were wrong.
pub(super) struct Editor {
    session: Session,
    wrong_inputs: Vec<Input>,
}

impl Editor {
    pub(super) fn new(session: &Session, feedback: Option<&Feedback>) -> Self {
        let wrong_inputs = feedback.map(|feedback| feedback.wrong_inputs.clone());
        Self { session: session.clone(), wrong_inputs: wrong_inputs.unwrap_or_default() }
    }

    /// Says what the student got wrong about a checkbox, if anything.
    pub(super) fn checkbox_mistake(&self, input: Input, is_checked: bool) -> Option<&'static str> {
        if !self.wrong_inputs.contains(&input) {
            return None;
        }
        Some(if is_checked { "wrong" } else { "missed" })
    }

    /// Wraps a number field or a group of radio buttons, and tags it if the student got it wrong.
    pub(super) fn field(&self, input: Input, control: Html) -> Html {
        html! {
            <div class="practice-field">
                { control }
                if self.wrong_inputs.contains(&input) { { mistake_tag("wrong") } }
            </div>
        }
    }

    /// A callback that applies `change` to the current response. It reads the response when it
    /// runs, because the rendered one may be out of date.
    pub(super) fn callback<T>(&self, change: impl Fn(&mut Response, T) + 'static) -> Callback<T> {
        let session = self.session.clone();
        Callback::from(move |value| {
            let response =
                session.state().practice.attempt().map(|attempt| attempt.response.clone());
            let Some(mut response) = response else { return };

            change(&mut response, value);
            session.send(PracticeEvent::Edit(response));
        })
    }
}

fn mistake_tag(mistake: &'static str) -> Html {
    html! { <strong class="practice-wrong tag" data-tone="fault">{ mistake }</strong> }
}

/// A choice between short options. `options` pairs each value with its label.
pub(super) fn segments<T: Copy + PartialEq + 'static>(
    legend: &'static str,
    options: impl IntoIterator<Item = (T, impl AsRef<str>)>,
    selected: Option<T>,
    on_select: &Callback<T>,
) -> Html {
    let options = options.into_iter().map(|(value, label)| {
        segment(legend, label.as_ref(), selected == Some(value), on_select.reform(move |_| value))
    });
    html! { <Segments {legend}>{ options.collect::<Html>() }</Segments> }
}

/// A choice between options that are too long for [`segments`].
pub(super) fn radio_list<T: Copy + PartialEq + 'static>(
    legend: &'static str,
    options: impl IntoIterator<Item = (T, &'static str)>,
    selected: Option<T>,
    on_select: &Callback<T>,
) -> Html {
    let options = options.into_iter().map(|(value, label)| {
        html! {
            <label class="toggle">
                <input
                    type="radio"
                    name={legend}
                    checked={selected == Some(value)}
                    onchange={on_select.reform(move |_| value)}
                />
                { label }
            </label>
        }
    });
    html! {
        <fieldset class="choices"><legend>{ legend }</legend><div>{ for options }</div></fieldset>
    }
}

pub(super) fn checkbox(
    label: Html,
    is_checked: bool,
    on_toggle: &Callback<()>,
    mistake: Option<&'static str>,
) -> Html {
    html! {
        <div class="practice-checkbox">
            { choices::checkbox(label, is_checked, &on_toggle.reform(|_| ())) }
            { mistake.map(mistake_tag) }
        </div>
    }
}

/// A text field for a whole number. `value` sets only its initial text.
pub(super) fn number_field(
    label: &str,
    value: Option<u32>,
    on_change: Callback<Option<u32>>,
) -> Html {
    html! { <NumberField label={label.to_string()} {value} {on_change} /> }
}

#[derive(Properties, PartialEq)]
struct NumberProps {
    label: String,
    value: Option<u32>,
    on_change: Callback<Option<u32>>,
}

/// Keeps the text exactly as it was typed, and reports `None` unless it's a whole number.
#[component]
fn NumberField(NumberProps { label, value, on_change }: &NumberProps) -> Html {
    let text = use_state_eq(|| value.map(|value| value.to_string()).unwrap_or_default());

    let oninput = {
        let text = text.setter();
        let on_change = on_change.clone();
        Callback::from(move |event| {
            let typed = field_value(event);
            let number = parse_number(&typed);
            text.set(typed);
            on_change.emit(number);
        })
    };

    let is_invalid = !text.trim().is_empty() && parse_number(&text).is_none();
    html! {
        <label class="practice-number field">
            <span translate="no">{ label }</span>
            <input
                type="text"
                inputmode="numeric"
                autocomplete="off"
                aria-invalid={is_invalid.then_some("true")}
                value={(*text).clone()}
                {oninput}
            />
        </label>
    }
}

/// Parses a whole number, ignoring invisible characters and accepting other scripts' digits.
fn parse_number(text: &str) -> Option<u32> {
    let text: String = text.chars().filter_map(plain_character).collect();
    match text.trim().parse::<u32>() {
        Ok(number) => Some(number),
        // A number that's too large is still a complete answer, although a wrong one.
        Err(error) if *error.kind() == IntErrorKind::PosOverflow => Some(u32::MAX),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::parse_number;

    #[test]
    fn only_whole_numbers_count_as_answers() {
        for (text, number) in [
            (" 07 ", Some(7)),
            ("0", Some(0)),
            ("99999999999", Some(u32::MAX)),
            ("3\u{202c}", Some(3)),
            ("\u{200b} 3\u{200b}", Some(3)),
            ("\u{3000}１３", Some(13)),
            ("\u{6f3}", Some(3)),
            ("\u{200b}", None),
            ("1 3", None),
            ("", None),
            ("-1", None),
            ("2.5", None),
            ("two", None),
        ] {
            assert_eq!(parse_number(text), number, "{text:?}");
        }
    }
}
