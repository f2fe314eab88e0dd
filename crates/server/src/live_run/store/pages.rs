//! The pages that follow a store. `kvorum_hub_protocol::Feed` decides what they get and may do.

use std::collections::{BTreeMap, VecDeque};

use kvorum_hub_protocol::{
    Cursor, Feed, FromFollower, FromHub, FromPage, PageMessage, Seen, ToFollower, WholeRun,
};
use kvorum_playground::Chain;

use super::StoreRun;
use crate::live_run::handle::tell;
use crate::live_run::playing::new_cluster;
use crate::live_run::{Outgoing, PageId, ToPage};

/// The pages that have joined.
#[derive(Default)]
pub(super) struct Pages(BTreeMap<PageId, Page>);

struct Page {
    to: ToPage,
    wish: Option<Wish>,
    /// The results of its actions, which wait for the next sync.
    results: Vec<Result<Cursor, String>>,
    /// The results that wait for room in its queue. The page can't go on without them.
    unsent: VecDeque<Result<Cursor, String>>,
    /// Whether it shows another run than the store's.
    is_aside: bool,
    is_hidden: bool,
}

#[derive(Clone, Copy)]
enum Wish {
    WholeRun,
    Update(Cursor),
}

impl Pages {
    pub(super) fn remove(&mut self, page: PageId) {
        self.0.remove(&page);
    }

    pub(super) fn is_aside(&self, page: PageId) -> bool {
        self.0.get(&page).is_some_and(|page| page.is_aside)
    }

    /// The oldest first.
    pub(super) fn visible(&self) -> impl Iterator<Item = (PageId, &ToPage)> {
        self.0.iter().filter(|(_, page)| !page.is_hidden).map(|(id, page)| (*id, &page.to))
    }
}

impl StoreRun {
    pub(super) fn handle_page_message(&mut self, id: PageId, message: PageMessage, to: ToPage) {
        match (message, self.pages.0.get_mut(&id)) {
            (PageMessage::Run(FromPage::Offer { .. }) | PageMessage::TakeOver { .. }, _) => {
                tell(&to, FromHub::Hosted);
            }
            (PageMessage::Follower(FromFollower::Join { token }), None) => {
                self.join(id, &token, to)
            }
            (PageMessage::Hello, _) | (_, None) => {}
            (PageMessage::StepAside, Some(page)) => (page.wish, page.is_aside) = (None, true),
            (PageMessage::Run(FromPage::Leave), Some(page)) => page.is_hidden = true,
            (PageMessage::Run(message), _) => self.handle_presenter_message(id, message),
            (PageMessage::Follower(message), Some(page)) => match message {
                FromFollower::Join { .. } => page.is_hidden = false,
                FromFollower::Begin => (page.wish, page.is_aside) = (Some(Wish::WholeRun), false),
                FromFollower::Next(cursor) => page.wish = Some(Wish::Update(cursor)),
                FromFollower::Pace(seen) => {
                    self.feed.pace(id.0, seen, &mut self.playground);
                    self.make_room();
                }
                FromFollower::Act(seen, lines) => {
                    let result = self.act(id, seen, &lines);
                    self.pages.0.entry(id).and_modify(|page| page.results.push(result));
                }
                FromFollower::Replace(replacement) => {
                    page.wish = Some(Wish::WholeRun);
                    let checked = self.check_disk().map_err(|why| why.to_string());
                    if let Err(why) = checked.and_then(|()| self.replace(replacement)) {
                        self.pages.0.entry(id).and_modify(|page| page.results.push(Err(why)));
                    }
                }
            },
        }
        self.choose_presenter();
    }

    fn join(&mut self, id: PageId, token: &str, to: ToPage) {
        if self.classroom.as_ref().is_some_and(|classroom| !classroom.is_token(token)) {
            return tell(&to, ToFollower::NotHost);
        }
        let page = Page {
            to,
            wish: None,
            results: Vec::new(),
            unsent: VecDeque::new(),
            is_aside: false,
            is_hidden: false,
        };
        self.pages.0.insert(id, page);
    }

    fn act(&mut self, page: PageId, seen: Seen, lines: &[String]) -> Result<Cursor, String> {
        if let Some((_, why)) = &self.parked {
            return Err(why.to_string());
        }
        self.check_disk().map_err(|why| why.to_string())?;
        self.make_room();
        let place = self.feed.act(page.0, seen, lines, &mut self.playground)?;
        self.durability.note_write();
        Ok(place)
    }

    /// While the disk fails, a page gets only what is on it, like any other reader.
    fn whole_run(&self) -> WholeRun {
        match self.data.as_ref().filter(|_| !self.is_synced()) {
            Some(data) => {
                Feed::detached(data.run().cloned().unwrap_or_else(|| new_cluster(None).saved_run()))
            }
            None => self.feed.whole(self.saved_run(), self.previous.is_some()),
        }
    }

    /// Sends each page what it waits for. While the disk fails, there are no updates.
    pub(super) fn update_pages(&mut self) {
        let is_synced = self.is_synced();
        let mut pages = std::mem::take(&mut self.pages);
        for page in pages.0.values_mut() {
            for result in page.results.drain(..) {
                let unsynced =
                    "the data folder can't be written: this may or may not have happened";
                let result = result.and_then(|it| is_synced.then_some(it).ok_or(unsynced.into()));
                page.unsent.push_back(result);
            }
            while let Some(result) = page.unsent.front()
                && page.to.try_send(ToFollower::Acted(result.clone()).into()).is_ok()
            {
                page.unsent.pop_front();
            }
            if !page.unsent.is_empty() {
                continue;
            }
            let message = match page.wish {
                Some(Wish::WholeRun) => Some(Outgoing::WholeRun(Box::new(self.whole_run()))),
                Some(Wish::Update(cursor)) if is_synced && self.parked.is_none() => {
                    self.feed.update(cursor, &self.playground).map(Outgoing::from)
                }
                Some(Wish::Update(_)) | None => None,
            };
            if message.is_some_and(|message| page.to.try_send(message).is_ok()) {
                page.wish = None;
            }
        }
        self.pages = pages;
    }
}
