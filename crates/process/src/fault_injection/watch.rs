//! Reads the journal while it grows.

use std::collections::VecDeque;

use kvorum_trace::format::Mail;
use kvorum_trace::{TraceEvent, TraceEventKind, format};
use tokio::sync::watch;

use crate::live::Journal;

/// Parses only those lines of a trace that may hold an event of this kind, such as `sent`.
pub fn events<'a>(text: &'a str, kind: &str) -> impl Iterator<Item = TraceEvent> + use<'a> {
    let word = format!("{{\"{kind}\":");
    let lines = text.lines().filter(move |line| line.contains(&word));
    lines.filter_map(|line| format::read(line).ok()).flatten()
}

/// The messages between nodes that the journal has from `offset` on. Advances `offset`.
pub(super) fn sent_since(journal: &Journal, offset: &mut usize) -> Vec<Mail> {
    let mail = |event: TraceEvent| match event.what {
        TraceEventKind::Sent(mail) => Some(mail),
        _ => None,
    };
    events(&journal.read_from(offset), "sent").filter_map(mail).collect()
}

/// Yields the messages that nodes send after its creation.
pub(super) struct MessageWatcher<'a> {
    journal: &'a Journal,
    news: watch::Receiver<()>,
    offset: usize,
    unseen: VecDeque<Mail>,
}

impl<'a> MessageWatcher<'a> {
    pub(super) fn new(journal: &'a Journal) -> Self {
        Self { journal, news: journal.listen(), offset: journal.end(), unseen: VecDeque::new() }
    }

    pub(super) async fn next(&mut self) -> Mail {
        loop {
            if let Some(mail) = self.unseen.pop_front() {
                return mail;
            }
            // The journal outlives the watch, so the channel is open.
            let _ = self.news.changed().await;
            self.unseen.extend(sent_since(self.journal, &mut self.offset));
        }
    }

    /// Waits for the first message for which `find` has a result.
    pub(super) async fn find<T>(&mut self, mut find: impl FnMut(Mail) -> Option<T>) -> T {
        loop {
            if let Some(found) = find(self.next().await) {
                return found;
            }
        }
    }
}
