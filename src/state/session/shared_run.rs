//! Opens a run that was shared as a link or a file, and introduces it with a notice of its subject and position.

use kvorum_determinism::time::Time;
use kvorum_playground::{Archive, Input, LinkStart, Playground};
use kvorum_render::format::clock::clock_text;

use crate::state::notice::{Notice, Offer};
use crate::state::session::Session;

impl Session {
    /// Starts to open a shared run. The outcome is reported later.
    pub(crate) fn open_shared(&self, archive: Archive) {
        let start = archive.start;
        let _ = self.apply_quietly(Input::Open(Box::new(archive)));
        self.0.shared.set(self.look().opening_id().map(|run| (run, start)));
        self.ask_for_consent();
        self.notify_change();
    }

    /// Shows the introduction, once the shared run is open and has reached its starting point.
    pub(crate) fn introduce_shared(&self) {
        let Some((run, start)) = self.0.shared.get() else { return };
        let notice = {
            let playground = self.look();
            if playground.run_id() != run || playground.progress().is_some() {
                return;
            }
            introduction(&playground, start)
        };
        self.0.shared.set(None);
        notice.into_iter().for_each(|notice| self.show_notice(notice));
    }
}

/// The notice that introduces a run and offers other starting points; `None` for a new cluster.
#[inline(never)]
fn introduction(playground: &Playground, start: LinkStart) -> Option<Notice> {
    let (now, intro) = (playground.now(), playground.introduction());
    if intro.is_empty() && playground.end() == Time::ZERO {
        return None;
    }
    let place = match start {
        _ if now == Time::ZERO => "A shared run, at its beginning.".to_string(),
        LinkStart::LastAction => {
            format!("A shared run, just before its last action: {}.", clock_text(now))
        }
        LinkStart::Shared | LinkStart::Beginning => {
            format!("A shared run, at the instant when it was shared: {}.", clock_text(now))
        }
    };
    let text = if intro.note().is_empty() { &place } else { intro.note() };
    let notice = Notice::news(text).titled(intro.title()).offering(Offer::FromTheStart);
    let has_last = start != LinkStart::LastAction && playground.before_last_action().is_some();
    Some(if has_last { notice.offering(Offer::AtTheLastAction) } else { notice })
}
