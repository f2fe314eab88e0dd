//! A run that was shared as a link or a file, and the notice of its subject and position.

use kvorum_determinism::time::Time;
use kvorum_playground::{LinkStart, Playground, RunId};
use kvorum_render::format::clock::clock_text;

use crate::state::notice::{Notice, Offer};

#[derive(Clone, Copy)]
pub(super) struct SharedRun {
    pub(super) id: RunId,
    pub(super) start: LinkStart,
}

impl SharedRun {
    /// Whether the playground shows this run, and has reached its starting point.
    pub(super) fn is_open(self, playground: &Playground) -> bool {
        playground.run_id() == self.id && playground.progress().is_none()
    }

    /// The notice that introduces the run and offers other starting points; `None` for a new cluster.
    #[inline(never)]
    pub(super) fn introduction(self, playground: &Playground) -> Option<Notice> {
        let (now, intro) = (playground.now(), playground.introduction());
        if intro.is_empty() && playground.end() == Time::ZERO {
            return None;
        }
        let place = match self.start {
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
        let has_last =
            self.start != LinkStart::LastAction && playground.before_last_action().is_some();
        Some(if has_last { notice.offering(Offer::AtTheLastAction) } else { notice })
    }
}
