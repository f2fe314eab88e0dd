//! The few words with which a card describes a program's request and its response.

use kvorum_determinism::text::shortened;
use kvorum_playground::view::labels::{self, operation_label};
use kvorum_raft::store::Revision;
use kvorum_script::{Listing, RequestState, Route, WatchTarget};

/// This is more than fits on a card. It keeps reports small, whatever a request contains.
const MAX_LABEL_CHARS: usize = 80;

/// How far a request has gotten.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    Waiting,
    Responded { status: u16, revision: Option<Revision> },
    Disconnected,
}

pub(super) fn target_label(target: &WatchTarget) -> String {
    match target {
        WatchTarget::Key(key) => key.shown().to_string(),
        WatchTarget::Prefix(prefix) => prefix_label(&prefix.text),
    }
}

fn prefix_label(prefix: &str) -> String {
    format!("{prefix:.MAX_LABEL_CHARS$}*")
}

pub(super) fn request_label(route: &Route) -> String {
    let label = match route {
        Route::Request(operation, _) => operation_label(operation),
        Route::Watch(watch) => format!("watch {}", target_label(&watch.target)),
        Route::List(Listing::Keys { prefix, .. }) => format!("list {}", prefix_label(prefix)),
        // These don't take a name.
        Route::List(Listing::Dump)
        | Route::AddNode
        | Route::Cluster
        | Route::Health
        | Route::Repair
        | Route::SkipRevisions => String::new(),
    };
    shortened(label, MAX_LABEL_CHARS)
}

pub(super) fn request_state(route: &Route, progress: Progress) -> RequestState {
    match progress {
        Progress::Waiting => RequestState::Waiting,
        Progress::Disconnected => RequestState::Failed("disconnected".to_string()),
        Progress::Responded { status: 200, revision } => {
            RequestState::Succeeded(success_label(route, revision))
        }
        Progress::Responded { status: 404 | 409, revision } => {
            RequestState::Failed(revision.map_or("rejected".to_string(), revision_label))
        }
        Progress::Responded { status, .. } => RequestState::Failed(format!("error {status}")),
    }
}

fn success_label(route: &Route, revision: Option<Revision>) -> String {
    match (route.write(), revision) {
        (Some(write), _) if write.is_renewal() => "renewed".to_string(),
        (Some(_), Some(Revision::MISSING)) => "deleted".to_string(),
        (Some(_), _) => "saved".to_string(),
        (None, Some(revision)) => revision_label(revision),
        (None, None) => "done".to_string(),
    }
}

fn revision_label(revision: Revision) -> String {
    if revision == Revision::MISSING {
        "not found".to_string()
    } else {
        format!("it's {}", labels::revision_label(revision))
    }
}
