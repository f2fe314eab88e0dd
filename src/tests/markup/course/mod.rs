//! Tests the markup of lessons, challenges, and practice mode.

mod guide_panel;
mod practice_screen;

use yew::{Html, LocalServerRenderer, Properties, component};

use crate::model::startup::StartupContext;
use crate::model::{AppState, Event};
use crate::tests::model::local_storage::TabStorage;
use crate::ui::session::Session;

/// Starts the app with `query` in its URL. Its effects are ignored.
fn open(query: &str) -> Session {
    let session = Session::new(AppState::new(StartupContext {
        query: query.into(),
        has_deferred: true,
        open_records: Some(TabStorage::default().opener()),
        ..StartupContext::default()
    }));
    session.send(Event::Start);
    session
}

#[derive(Properties, PartialEq)]
struct RootProps {
    content: Html,
}

#[component]
fn Root(props: &RootProps) -> Html {
    props.content.clone()
}

async fn render(content: Html) -> String {
    LocalServerRenderer::<Root>::with_props(RootProps { content }).hydratable(false).render().await
}

/// Removes the tags from `html`.
fn text_of(html: &str) -> String {
    html.split('<').filter_map(|piece| Some(piece.split_once('>')?.1)).collect()
}

fn has_button(html: &str, label: &str) -> bool {
    html.contains(&format!(">{label}</button>"))
}
