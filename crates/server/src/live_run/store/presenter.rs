//! Handles the *presenter*, the teacher's tab that the students follow during a class.
//!
//! While that tab is showing a lesson or a copy of the store, the students' requests are forwarded
//! to it. Other clients keep using the store.

use kvorum_api::{ApiResponse, LiveRequest};
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_server_protocol::{FromPage, FromServer};

use super::StoreRun;
use crate::live_run::handle::send_to_page;
use crate::live_run::{PageId, Requester, ToPage, reply, reply_unavailable};

const HOST_LEFT: &str = "the host has left the cluster that this request was meant for";

pub(super) struct Presenter {
    pub(super) page: PageId,
    pub(super) sender: ToPage,
    /// The students' requests that the tab is working on.
    forwarded: Gateway<Requester>,
}

impl Presenter {
    fn new(page: PageId, sender: ToPage) -> Self {
        Self { page, sender, forwarded: Gateway::default() }
    }

    /// Sends a student's request to the teacher's tab, which will respond with the same ticket.
    pub(super) fn forward(&mut self, request: LiveRequest, requester: Requester) {
        // Forget requests that have timed out, since the tab may never respond to them.
        self.forwarded.forget(Requester::is_closed);

        let Ok(slot) = self.sender.try_reserve() else {
            return reply_unavailable(requester, "the host's tab can't keep up with the requests");
        };
        let ticket = self.forwarded.track(Call { request: request.clone(), caller: requester });
        slot.send(FromServer::Request { ticket, request }.into());
    }

    /// Passes the tab's response on to the student who sent the request, if they're still waiting.
    fn relay_answer(&mut self, ticket: u64, answer: ApiResponse) {
        if let Some(call) = self.forwarded.take(|pending, _| pending == ticket) {
            reply(call.caller, answer);
        }
    }
}

impl StoreRun {
    /// Makes sure that the class follows a visible tab, if there is one. The current presenter
    /// keeps its role until it's hidden or closed, and then the oldest visible tab takes over.
    pub(super) fn choose_presenter(&mut self) {
        let Some(classroom) = &mut self.classroom else { return };

        let departed = self.presenter.take_if(|presenter| !self.pages.is_visible(presenter.page));
        if let Some(mut departed) = departed {
            while let Some(call) = departed.forwarded.take(|_, _| true) {
                reply_unavailable(call.caller, HOST_LEFT);
            }
            classroom.on_host_left();
        }

        if self.presenter.is_none()
            && let Some((page, sender)) = self.pages.oldest_visible()
        {
            // `None` tells the tab to present the run that it's already showing.
            send_to_page(sender, FromServer::Host(None));
            classroom.class_mut().set_host(true);
            self.presenter = Some(Presenter::new(page, sender.clone()));
        }
    }

    /// Handles a message about the class. It's ignored unless it comes from the presenter's tab.
    pub(super) fn handle_presenter_message(&mut self, page: PageId, message: FromPage) {
        let Some(classroom) = &mut self.classroom else { return };
        let Some(presenter) = &mut self.presenter else { return };
        if presenter.page != page {
            return;
        }

        match message {
            FromPage::Shows(run_update) => classroom.present(run_update),
            FromPage::Look(view_settings) => classroom.present_look(view_settings),
            FromPage::Class(command) => classroom.class_mut().apply_command(command),
            FromPage::Answer { ticket, response } => presenter.relay_answer(ticket, response),
            FromPage::Declined { ticket } => {
                presenter.relay_answer(ticket, ApiResponse::unavailable(HOST_LEFT.to_string()));
            }
            // This only matters to a temporary store.
            FromPage::KeptAs(_) => {}
            // The caller handles these.
            FromPage::Hello
            | FromPage::Offer { .. }
            | FromPage::Leave
            | FromPage::StepAside
            | FromPage::Follower(_) => {}
        }
    }
}
