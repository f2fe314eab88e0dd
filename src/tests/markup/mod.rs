//! The app's logic and markup, without a browser.

mod cards;
mod checks;
mod command_list;
mod commands;
mod completion;
mod course;
mod explore;
mod faults;
mod frames;
mod keys;
mod link;
mod palette;
mod picture;
mod session;
mod url;
mod verdicts;

use kvorum_playground::Playground;
use kvorum_playground::view::{NodeView, Summary};
use yew::{BaseComponent, Html, LocalServerRenderer, Properties, component};

use crate::app::header::bar;
use crate::model::AppState;
use crate::model::startup::StartupContext;
use crate::tests::model::local_storage::TabStorage;
use crate::ui::session::Session;

/// The app with `query` in its URL, before it has started. Its effects are ignored.
fn session(query: &str) -> Session {
    Session::new(AppState::new(StartupContext {
        query: query.into(),
        has_deferred: true,
        open_records: Some(TabStorage::default().opener()),
        ..StartupContext::default()
    }))
}

async fn render<C: BaseComponent>(props: C::Properties) -> String {
    LocalServerRenderer::<C>::with_props(props).hydratable(false).render().await
}

#[derive(Properties, PartialEq)]
struct RootProps {
    content: Html,
}

#[component]
fn Root(props: &RootProps) -> Html {
    props.content.clone()
}

pub(crate) async fn render_html(content: Html) -> String {
    render::<Root>(RootProps { content }).await
}

/// A running follower from a new cluster of three nodes.
fn follower(id: u32) -> NodeView {
    let nodes = Playground::new(3, 1).view().nodes;
    nodes.into_iter().find(|node| node.id == id).expect("an ID from 1 to 3")
}

/// Renders the app's header for a cluster with this summary.
async fn header_markup(summary: Summary) -> String {
    let props = bar::Props {
        heading: None,
        not_contacted: 0,
        node_count: 0,
        store: None,
        summary,
        violated: None,
        engine: None,
        side_sizes: Vec::new(),
        chaos: 0,
        past: None,
        children: Html::default(),
        session: session(""),
        screen: Default::default(),
        is_own_cluster: true,
        shows_data: false,
        menu: Default::default(),
    };
    LocalServerRenderer::<bar::Header>::with_props(props).render().await
}
