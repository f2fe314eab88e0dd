//! Sends the host's run to all pages that follow it: the current state first, then the news. A slow
//! page skips outdated news.

use std::sync::Arc;

use kvorum_hub_protocol::{ClassView, Position, RunUpdate, ToParticipant};

/// The current state that all participants receive.
#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    /// Counts the runs and branches that were shown.
    runs: u64,
    /// The current run's text, as it was first sent.
    text: String,
    /// The lines that were added since.
    added: String,
    position: Option<Position>,
    /// The host's encoded view, once the host has sent one.
    look: Option<Arc<[u8]>>,
    class: Arc<ClassView>,
    has_ended: bool,
    /// Whether the run comes from a host or a data folder, and is not just the hub's new cluster.
    is_confirmed: bool,
}

impl Broadcast {
    pub(crate) fn confirm_run(&mut self) {
        self.is_confirmed = true;
    }

    pub(crate) fn is_confirmed(&self) -> bool {
        self.is_confirmed
    }

    pub(crate) fn show(&mut self, news: RunUpdate) {
        if self.has_ended {
            // Participants must not see what the host does after the class.
            return;
        }
        if let Some(run) = news.run {
            self.text = run;
            self.runs += 1;
            self.added.clear();
        }
        self.added.push_str(&news.lines);
        self.position = Some(news.position);
    }

    pub(crate) fn look(&mut self, look: Vec<u8>) {
        if self.has_ended {
            return;
        }
        self.look = Some(look.into());
    }

    /// Sets the state of the class. Returns whether it changed.
    pub(crate) fn class(&mut self, class: ClassView) -> bool {
        let is_new = *self.class != class;
        if is_new {
            self.class = class.into();
        }
        is_new
    }

    pub(crate) fn end(&mut self) {
        self.has_ended = true;
    }
}

/// How much of the broadcast one participant has received.
#[derive(Debug, Default)]
pub(crate) struct BroadcastCursor {
    runs: u64,
    /// How many bytes of the added lines were sent.
    added: usize,
    position: Option<Position>,
    look: Option<Arc<[u8]>>,
    class: Option<Arc<ClassView>>,
}

/// Records `now` as sent. Returns whether it had not been sent before.
fn mark_sent<T: ?Sized>(now: &Arc<T>, sent: &mut Option<Arc<T>>) -> bool {
    let is_known = sent.as_ref().is_some_and(|sent| Arc::ptr_eq(sent, now));
    *sent = Some(Arc::clone(now));
    !is_known
}

impl BroadcastCursor {
    /// Returns the messages that this participant still lacks, and marks them as sent.
    pub(crate) fn news(&mut self, now: &Broadcast) -> Vec<ToParticipant> {
        let mut news = Vec::new();
        let is_other = self.runs != now.runs;
        let known = if is_other { 0 } else { self.added };
        let has_changed = is_other || known < now.added.len() || self.position != now.position;
        if has_changed && let Some(position) = now.position {
            let run = is_other.then(|| now.text.clone());
            let lines = now.added.get(known..).unwrap_or_default().to_string();
            news.push(ToParticipant::Shows(RunUpdate { run, lines, position }));
            self.runs = now.runs;
            self.added = now.added.len();
            self.position = now.position;
        }
        if let Some(look) = &now.look
            && mark_sent(look, &mut self.look)
        {
            news.push(ToParticipant::Look(look.to_vec()));
        }
        if mark_sent(&now.class, &mut self.class) {
            news.push(ToParticipant::Class(ClassView::clone(&now.class)));
        }
        if now.has_ended {
            news.push(ToParticipant::Ended);
        }
        news
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn news(run: Option<&str>, lines: &str, events: u64) -> RunUpdate {
        let position = Position { events, at: 0, done: None, digest: 0, playing: true, speed: 0 };
        RunUpdate { run: run.map(ToString::to_string), lines: lines.to_string(), position }
    }

    #[test]
    fn whoever_is_slow_gets_all_actions_and_the_last_position() {
        let (mut now, mut cursor) = (Broadcast::default(), BroadcastCursor::default());
        assert_eq!(cursor.news(&now), [ToParticipant::Class(ClassView::default())]);
        now.show(news(Some("run"), "", 1));
        now.show(news(None, "a\n", 2));
        let shows = |news| vec![ToParticipant::Shows(news)];
        assert_eq!(cursor.news(&now), shows(news(Some("run"), "a\n", 2)));
        assert_eq!(cursor.news(&now), []);
        now.show(news(None, "b\n", 3));
        now.show(news(None, "", 4));
        now.show(news(None, "c\n", 5));
        assert_eq!(cursor.news(&now), shows(news(None, "b\nc\n", 5)));
        now.show(news(Some("other"), "", 1));
        assert_eq!(cursor.news(&now), shows(news(Some("other"), "", 1)));
        let first = BroadcastCursor::default().news(&now).remove(0);
        assert_eq!(first, ToParticipant::Shows(news(Some("other"), "", 1)), "a late comer");
    }
}
