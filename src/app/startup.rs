//! Reads from the browser what the page starts from.

use crate::browser::page::ServerKind;
use crate::browser::preferences::preferred_speed;
use crate::browser::{deferred, dev_server, handout, page};
use crate::features::class::{FOLLOW_PARAMETER, TOKEN_KEY, lost_tab};
use crate::model::startup::{Role, StartupContext, StorageKey};

pub(super) fn read(saves_runs: bool) -> StartupContext {
    let window = page::parameter(FOLLOW_PARAMETER);
    let role = if window.is_some() { Role::Participant { window } } else { role() };
    let is_new_host = saves_runs && matches!(role, Role::Host { is_back: false, .. });
    let continues_lost_tab = is_new_host && lost_tab::adopt();
    let mut visit = StartupContext { role, saves_runs, ..of_address() };
    visit.is_reload |= continues_lost_tab;
    if handout::shows_example() {
        // All local files may share one storage, in which the student has left *Code* open.
        visit.stored[StorageKey::Mode as usize] = None;
    }
    let is_own = matches!(visit.role, Role::Alone | Role::Host { .. });
    visit.is_first = saves_runs && is_own && !visit.asks_for_content && page::record_first_visit();
    visit
}

fn of_address() -> StartupContext {
    let get = |(key, name): (StorageKey, &str)| {
        if key.is_of_tab() { page::session_get(name) } else { page::local_get(name) }
    };
    StartupContext {
        query: page::query(),
        link: page::link(),
        asks_for_content: page::address_asks_for_content(),
        is_reload: page::is_reloaded(),
        has_deferred: deferred::is_loaded(),
        preferred_speed: preferred_speed(),
        stored: StorageKey::ALL.map(get),
        random: page::random(),
        now_ms: page::now(),
        ..StartupContext::default()
    }
}

fn role() -> Role {
    let host =
        |token, is_back| Role::Host { token, is_back, is_early: dev_server::hub_comes_later() };
    match page::server_kind() {
        ServerKind::Real if page::trace_link().is_none() => Role::Observer,
        ServerKind::Nothing | ServerKind::Real => Role::Alone,
        ServerKind::Hub => host(String::new(), false),
        ServerKind::Class => {
            let given = page::take_fragment(page::TOKEN_MARK);
            if let Some(token) = &given {
                page::session_set(TOKEN_KEY, token);
            }
            page::session_get(TOKEN_KEY)
                .map_or(Role::Participant { window: None }, |token| host(token, given.is_none()))
        }
    }
}

/// Whether the page starts by only showing a new cluster, which does not need the deferred module.
pub(crate) fn starts_without_deferred() -> bool {
    page::server_kind() == ServerKind::Nothing
        && !page::has_parameter(FOLLOW_PARAMETER)
        // Reading a link needs the deferred module.
        && page::fragment().is_none_or(|fragment| !fragment.contains('='))
        && of_address().is_plain()
}
