//! The page that a store's class follows. While it shows a lesson or a copy, the participants'
//! requests go to that run, and other clients keep the store.

use std::collections::BTreeMap;

use kvorum_hub_protocol::{FromHub, FromPage, LiveRequest};
use kvorum_script::CurlAnswer;

use super::StoreRun;
use crate::live_run::handle::tell;
use crate::live_run::{PageId, Requester, ToPage, refuse, reply};

const LEFT: &str = "the host has left the cluster that this request was meant for";

pub(super) struct Presenter {
    pub(super) page: PageId,
    pub(super) to: ToPage,
    /// The requests that the page has, by ticket.
    forwarded: BTreeMap<u64, Requester>,
    last_ticket: u64,
}

impl Presenter {
    pub(super) fn forward(&mut self, request: &LiveRequest, requester: Requester) {
        self.forwarded.retain(|_, requester| !requester.is_closed());
        self.last_ticket += 1;
        match self.to.try_send(request.to_host(self.last_ticket).into()) {
            Ok(()) => drop(self.forwarded.insert(self.last_ticket, requester)),
            Err(_) => refuse(requester, "the host's tab can't keep up with the requests"),
        }
    }

    fn answer(&mut self, ticket: u64, answer: CurlAnswer) {
        if let Some(requester) = self.forwarded.remove(&ticket) {
            reply(requester, answer);
        }
    }
}

impl StoreRun {
    /// Replaces a presenter that is hidden or gone by the oldest visible page.
    pub(super) fn choose_presenter(&mut self) {
        let Some(classroom) = &mut self.classroom else { return };
        let has_left = |it: &mut Presenter| self.pages.visible().all(|(page, _)| page != it.page);
        if let Some(presenter) = self.presenter.take_if(has_left) {
            presenter.forwarded.into_values().for_each(|requester| refuse(requester, LEFT));
            classroom.lose_page();
        }
        if self.presenter.is_none()
            && let Some((page, to)) = self.pages.visible().next()
        {
            tell(to, FromHub::Host(None));
            classroom.change().set_host(true);
            let (to, forwarded) = (to.clone(), BTreeMap::new());
            self.presenter = Some(Presenter { page, to, forwarded, last_ticket: 0 });
        }
    }

    pub(super) fn handle_presenter_message(&mut self, page: PageId, message: FromPage) {
        let presenter = self.presenter.as_mut().filter(|presenter| presenter.page == page);
        let (Some(presenter), Some(classroom)) = (presenter, &mut self.classroom) else { return };
        match message {
            FromPage::Shows(news) => classroom.present(news),
            FromPage::Look(look) => classroom.present_look(look),
            FromPage::Class(command) => classroom.change().apply_command(command),
            FromPage::Answer { ticket, status, body } => {
                presenter.answer(ticket, CurlAnswer { status, body });
            }
            FromPage::Declined { ticket } => {
                presenter.answer(ticket, CurlAnswer::unavailable(LEFT.to_string()));
            }
            FromPage::Offer { .. } | FromPage::KeptAs(_) | FromPage::Leave => {}
        }
    }
}
