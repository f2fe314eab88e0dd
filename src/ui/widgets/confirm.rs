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

/// Acts only if it is pressed twice.
#[component]
pub(crate) fn ConfirmButton(props: &Props) -> Html {
    let (is_sure, on_confirm) = (use_state(|| false), props.on_confirm.clone());
    let label = props.labels[usize::from(*is_sure)];
    let onclick = move |_| {
        if *is_sure {
            on_confirm.emit(());
        }
        is_sure.set(!*is_sure);
    };
    html! {
        <button type="button" class={classes!("button", props.class)} {onclick}>{ label }</button>
    }
}
