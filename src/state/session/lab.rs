//! Follows the builds of `kvorum nodes FOLDER`: each new module plays the shown run again.

use std::cell::{Cell, RefCell};

use gloo_timers::future::TimeoutFuture;
use kvorum_hub_protocol::{BuildState, LabStatus};
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{go, lab_server, page};
use crate::state::session::Session;

/// The key in session storage for the server and the build that this tab has taken last. So a reload changes no run.
const TAKEN_KEY: &str = "kvorum-lab";

/// How often to check whether the run may be changed, and whether a lost server is back, in milliseconds.
const POLL_MS: u32 = 100;
const RECONNECT_DELAY_MS: u32 = 3_000;

#[derive(Default)]
pub(super) struct Lab {
    /// `None` unless a server builds a lab and can be reached.
    status: RefCell<Option<LabStatus>>,
    /// Whether the first answer of that server is yet to come.
    is_awaited: Cell<bool>,
}

impl Session {
    pub(crate) fn lab(&self) -> Option<LabStatus> {
        self.0.lab.status.borrow().clone()
    }

    pub(super) fn awaits_lab(&self) -> bool {
        self.0.lab.is_awaited.get()
    }

    /// Follows the server's lab for as long as the page is open.
    #[inline(never)]
    pub(crate) fn follow_lab(&self) {
        self.0.lab.is_awaited.set(true);
        spawn_local(follow(self.clone()));
    }

    /// Plays the shown run again with the lab's last build.
    pub(crate) fn run_last_build(&self) {
        if let Some((lab, own)) = self.lab().zip(self.module()) {
            let (session, program) = (self.clone(), lab.program_for(own, Some(lab.program)));
            spawn_local(async move {
                match session.fetch_module(program.digest).await {
                    Ok(()) => session.run_module(program, None),
                    Err(why) => session.show_problem(why),
                }
            });
        }
    }

    /// Whether the shown run is the user's own, and is not about to be replaced. The hub plays the run of a hidden page.
    fn can_take_build(&self) -> bool {
        let is_settled = !page::is_hidden()
            && !page::has("body[data-joining]")
            && !self.expects_run()
            && !self.is_opening();
        is_settled && self.0.activity.borrow().is_none() && self.observed().is_none()
    }

    fn take_build(&self, lab: &LabStatus) {
        let taken = page::session_get(TAKEN_KEY).unwrap_or_default();
        let previous = taken.strip_prefix(&format!("{} ", lab.server)).and_then(ModuleRef::parse);
        page::session_set(TAKEN_KEY, &format!("{} {}", lab.server, lab.program));
        let is_asked = |name| self.awaits_lab() && page::has_parameter(name);
        let shows_other = (self.awaits_lab() && page::link().is_some()) || is_asked("stage");
        if previous == Some(lab.program) || shows_other {
            return;
        }
        let program = self.module().map_or(lab.program, |own| lab.program_for(own, previous));
        self.run_module(program, lab.nodes.filter(|_| previous.is_none() && !is_asked("nodes")));
        if previous.is_none() && !is_asked("mode") {
            self.request_code();
        }
    }
}

async fn follow(session: Session) {
    let mut known = String::new();
    loop {
        while !session.can_take_build() {
            TimeoutFuture::new(POLL_MS).await;
        }
        let Some(lab) = lab_server::status(&known).await else {
            session.0.lab.status.take();
            session.0.lab.is_awaited.set(false);
            session.notify_change();
            known.clear();
            TimeoutFuture::new(RECONNECT_DELAY_MS).await;
            continue;
        };
        if lab.version() == known {
            continue;
        }
        let fetched = session.fetch_module(lab.program.digest).await;
        if !session.can_take_build() {
            // There may be a newer build by the time that this one could be taken.
            continue;
        }
        known = lab.version();
        match fetched {
            Err(why) => session.show_problem(why),
            Ok(()) if go::is_open(lab.program.digest) => session.take_build(&lab),
            Ok(()) => {}
        }
        match &lab.build {
            BuildState::Failed(_) if session.module().is_some() => session.request_code(),
            BuildState::Failed(message) => session.show_problem(message),
            BuildState::Done | BuildState::Running => {}
        }
        session.0.lab.status.replace(Some(lab));
        session.0.lab.is_awaited.set(false);
        session.notify_change();
    }
}
