//! Gathers what the app needs at startup from the URL, the server, and the browser's storage.

use std::rc::Rc;

use crate::browser::preferences::preferred_speed;
use crate::browser::server::ServerKind;
use crate::browser::{clock, deferred, dev_server, random, server, storage, tab, url};
use crate::features::class::{FOLLOW_PARAMETER, TOKEN_KEY, lost_tab};
use crate::features::shared::{opened_link, student};
use crate::model::startup::{Role, StartupContext, StorageKey};

/// Gathers everything that the app's initial state depends on, and records the user's visit.
pub(crate) fn read_context(saves_runs: bool) -> StartupContext {
    // An embed has no part in a server or a class, so it doesn't pick up their tokens or lost tabs.
    if url::screen().embed.is_some() {
        return StartupContext { saves_runs, ..read_url_and_storage() };
    }

    let role = match url::parameter(FOLLOW_PARAMETER) {
        // This is a second window, which mirrors the one that opened it.
        Some(window) => Role::Participant { window: Some(window) },
        None => role_for_server(),
    };

    // A restarted server opens a new tab, which picks up where the old tab left off. This has to
    // happen before we read the URL and the storage, because it restores both.
    let is_new_host =
        saves_runs && matches!(role, Role::Host { was_host_before_reload: false, .. });
    let continues_lost_tab = is_new_host && lost_tab::take_over();

    let mut context = StartupContext { role, saves_runs, ..read_url_and_storage() };
    if continues_lost_tab {
        context.is_reload = true;
    }

    // Local HTML files may all share the same storage. Ignore the stored mode in an example
    // handout, because the student may have left *Code* open in another file.
    if opened_link::is_example_handout() {
        context.stored[StorageKey::Mode as usize] = None;
    }

    let runs_own_cluster = matches!(context.role, Role::Alone | Role::Host { .. });
    if saves_runs && runs_own_cluster && !context.asks_for_content {
        context.is_first_visit = storage::record_first_visit();
    }
    context
}

/// Reads the parts of the startup context that don't depend on the server, without changing
/// anything. The other fields get their default values.
fn read_url_and_storage() -> StartupContext {
    let read_stored = |(key, name): (StorageKey, &str)| {
        if key.is_per_tab() { storage::session_get(name) } else { storage::local_get(name) }
    };

    StartupContext {
        query: url::query(),
        link: opened_link::run_or_trace(),
        has_walkthrough: opened_link::walkthrough().is_some(),
        asks_for_content: opened_link::asks_for_content(),
        is_reload: tab::was_reloaded(),
        has_deferred: deferred::is_loaded(),
        preferred_speed: preferred_speed(),
        stored: StorageKey::ALL.map(read_stored),
        open_records: Some(Rc::new(student::open_records)),
        random: random::number(),
        now_ms: clock::now_ms(),
        ..StartupContext::default()
    }
}

/// Determines this tab's role from the kind of server that the app was loaded from.
fn role_for_server() -> Role {
    if matches!(server::kind(), ServerKind::Local | ServerKind::RealCluster)
        && let Some(token) = url::take_fragment(opened_link::HOST_TOKEN_MARK)
    {
        server::remember_token(&token);
    }

    match server::kind() {
        ServerKind::RealCluster if opened_link::trace().is_none() => Role::Observer,
        ServerKind::Static | ServerKind::RealCluster => Role::Alone,
        ServerKind::Local => Role::Host {
            token: String::new(),
            was_host_before_reload: false,
            is_server_starting: dev_server::was_backend_building(),
        },
        ServerKind::Class => role_in_class(),
    }
}

/// Determines whether this tab is the host of the class or a participant. The host is whoever has
/// the token, which first arrives in the URL.
fn role_in_class() -> Role {
    // Move the token from the URL to session storage, where it survives a reload.
    let token_from_url = url::take_fragment(opened_link::HOST_TOKEN_MARK);
    if let Some(token) = &token_from_url {
        storage::session_set(TOKEN_KEY, token);
    }

    match storage::session_get(TOKEN_KEY) {
        Some(token) => Role::Host {
            token,
            was_host_before_reload: token_from_url.is_none(),
            is_server_starting: dev_server::was_backend_building(),
        },
        None => Role::Participant { window: None },
    }
}

/// Whether the app can start before the deferred module has loaded. That's only possible if all it
/// has to do is show a new cluster.
pub(crate) fn starts_without_deferred() -> bool {
    server::kind() == ServerKind::Static
        && !url::has_parameter(FOLLOW_PARAMETER)
        // A fragment with `=` is a link to shared content, which only the deferred module can read.
        && url::fragment().is_none_or(|fragment| !fragment.contains('='))
        && read_url_and_storage().can_start_without_deferred()
}
