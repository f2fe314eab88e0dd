//! The connections of pages to a real cluster.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::extract::ws::WebSocketUpgrade;
use axum::response::Response;
use axum::routing::get;
use kvorum_hub_protocol::LIMITS;
use kvorum_process::live::{Live, LiveScriptRunner, LiveStore};
use kvorum_trace::{FromObserver, FromPage};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::sleep;

use crate::access::Access;
use crate::connection::Connection;
use crate::listeners::{Listeners, Serving};
use crate::real_store::RealStore;
use crate::site::{Backend, Site};
use crate::store_api;

/// New events are batched for this long, so that a busy cluster causes few messages.
const BATCH_DELAY: Duration = Duration::from_millis(10);

/// The limit of trace text per message, in bytes.
const MAX_CHUNK_BYTES: usize = 4 * 1024 * 1024;

/// Serves a real cluster to terminals, and a page that shows it.
pub fn serve_live(listeners: Listeners, site: Site, cluster: Arc<dyn LiveStore>) -> Serving {
    let store = store_api::routes(RealStore::new(Arc::clone(&cluster)));
    let pages = Router::new().route("/hub/etcd", get(watch)).with_state(cluster);
    let pages = pages.merge(site.into_router_for(Backend::Etcd));
    Box::pin(listeners.serve(store, pages, Access::ThisMachine))
}

/// Accepts the WebSocket of a page that shows a real cluster.
async fn watch(State(cluster): State<Arc<dyn Live>>, upgrade: WebSocketUpgrade) -> Response {
    upgrade.on_upgrade(|socket| talk(cluster, Connection::of_socket(socket)))
}

/// Serves a page's connection until either side closes it.
async fn talk(cluster: Arc<dyn Live>, mut connection: Connection) {
    let (to, mut answers) = unbounded_channel();
    let mut news = cluster.journal().listen();
    let mut offset = 0;
    // Send the existing trace at once.
    news.mark_changed();
    loop {
        tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { return };
                match kvorum_hub_protocol::read::<FromPage>(&bytes, LIMITS.host_message_bytes) {
                    Ok(command) => {
                        tokio::spawn(run_page_command(Arc::clone(&cluster), command, to.clone()));
                    }
                    Err(why) => return connection.refuse(&why.to_string()).await,
                }
            }
            Some(answer) = answers.recv() => {
                if connection.send(&answer).await.is_none() {
                    return;
                }
            }
            _ = news.changed() => {
                sleep(BATCH_DELAY).await;
                for part in parts(&cluster.journal().read_from(&mut offset)) {
                    if connection.send(&FromObserver::Trace(part.to_string())).await.is_none() {
                        return;
                    }
                }
            }
        }
    }
}

/// Splits a text at line ends into parts that fit into a message.
fn parts(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = text;
    std::iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }
        let chunk = &rest.as_bytes()[..rest.len().min(MAX_CHUNK_BYTES)];
        let end = chunk.iter().rposition(|byte| *byte == b'\n').unwrap_or(rest.len() - 1);
        let (part, after) = rest.split_at(end + 1);
        rest = after;
        Some(part)
    })
}

/// Runs a page's command. The page may have disconnected; ignore send errors.
async fn run_page_command(
    cluster: Arc<dyn Live>,
    command: FromPage,
    to: UnboundedSender<FromObserver>,
) {
    match command {
        FromPage::Do(text) => {
            let script = LiveScriptRunner::new(cluster, Arc::new(drop));
            if let Err(error) = script.run(&text).await {
                let _ = to.send(FromObserver::Refused(format!("{error:#}")));
            }
        }
        FromPage::Try(text) => {
            let _ = LiveScriptRunner::new(cluster, Arc::new(drop)).run(&text).await;
        }
        FromPage::Type(text) => {
            let printer = to.clone();
            let print = move |text| {
                let _ = printer.send(FromObserver::Printed { text, is_problem: false });
            };
            if let Err(error) = LiveScriptRunner::new(cluster, Arc::new(print)).run(&text).await {
                let _ =
                    to.send(FromObserver::Printed { text: format!("{error:#}"), is_problem: true });
            }
        }
    }
}
