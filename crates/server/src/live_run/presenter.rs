//! A host that has stepped aside: with a data folder, a lesson or a link plays on its page alone,
//! and the hub serves the terminals meanwhile. In a class that page is the *presenter*: the
//! participants see its run, and send their requests there.

use kvorum_hub_protocol::RunUpdate;

use super::{LiveRun, PageId, Player, ToPage};

pub(super) struct Presenter {
    page: PageId,
    to: ToPage,
}

impl LiveRun {
    pub(super) fn step_aside(&mut self, page: PageId) {
        let to = match &self.player {
            Player::Page { page: host, to, .. } if *host == page => to.clone(),
            _ => return,
        };
        self.take_run_back();
        if let Some((class, _)) = &mut self.class {
            class.set_host(true);
            self.presenter = Some(Presenter { page, to });
        }
    }

    pub(super) fn is_presenter(&self, page: PageId) -> bool {
        self.presenter.as_ref().is_some_and(|presenter| presenter.page == page)
    }

    /// The page that a class follows: the host or the presenter.
    pub(super) fn leading_page(&self) -> Option<(PageId, &ToPage)> {
        match (&self.player, &self.presenter) {
            (Player::Page { page, to, .. }, _) | (_, Some(Presenter { page, to })) => {
                Some((*page, to))
            }
            (Player::Hub(_), None) => None,
        }
    }

    /// Shows the class what its leading page shows.
    pub(super) fn present(&self, news: RunUpdate) {
        self.broadcast.send_modify(|now| {
            now.confirm_run();
            now.show(news);
        });
    }

    /// The class has lost its leading page, and follows the hub's own cluster.
    pub(super) fn lead_class(&mut self) {
        self.presenter = None;
        self.tracker.begin_anew();
        if let Some((class, _)) = &mut self.class {
            class.set_host(false);
            self.is_class_new = true;
            // Clear the host's view.
            self.broadcast.send_modify(|now| now.look(Vec::new()));
        }
    }
}
