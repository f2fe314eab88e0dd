//! The page's logic and markup, without a browser.

mod card;
mod explore;
mod link;
mod logic;
mod picture;
mod verdicts;

use kvorum_playground::view::Summary;
use yew::{Callback, LocalServerRenderer};

use crate::panels::header;

async fn header_markup(summary: Summary) -> String {
    let props = header::Props {
        summary,
        engine: None,
        sides: Vec::new(),
        chaos: 0,
        past: None,
        children: yew::Html::default(),
        on_new: Callback::noop(),
        on_share: Callback::noop(),
        on_runs: None,
        on_help: Callback::noop(),
        on_key: Callback::noop(),
        projector: false,
        has_verdicts: true,
    };
    LocalServerRenderer::<header::Header>::with_props(props).render().await
}
