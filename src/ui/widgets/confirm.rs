//! A button for something that can't be undone.

use yew::{Callback, Html, Properties, classes, component, html, use_state};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The labels for the first click and the second.
    pub(crate) labels: [&'static str; 2],
    #[prop_or_default]
    pub(crate) class: Option<&'static str>,
    pub(crate) on_confirm: Callback<()>,
}

/// A button that asks for confirmation by changing its label, and acts on the second click.
#[component]
pub(crate) fn ConfirmButton(props: &Props) -> Html {
    let is_confirming = use_state(|| false);

    let [first_label, confirm_label] = props.labels;
    let label = if *is_confirming { confirm_label } else { first_label };

    let on_confirm = props.on_confirm.clone();
    let onclick = move |_| {
        if *is_confirming {
            on_confirm.emit(());
        }
        is_confirming.set(!*is_confirming);
    };

    html! {
        <button type="button" class={classes!("button", props.class)} {onclick}>{ label }</button>
    }
}
