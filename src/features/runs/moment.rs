//! The run at the moment that's being shared, and what the *Share* dialog says about its link.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::{BadLink, Bookmark, LinkStart, SavedRun, demonstrations};
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::Instant;
use yew::{Html, html};

use crate::ui::session::Session;

const GO_MODULE_NOTE: &str = "The link doesn't include your Go code, so recipients also need the \
    module, which you can save under Code. If you save the run as a file, they can open it as a \
    trace without the module.";

/// The cluster keeps running behind a dialog, so the link, the files, and their description all
/// come from this copy.
pub(super) struct Moment {
    /// The fragment of a link to the run, without the `#`, or `None` if a link can't hold the run.
    pub(super) fragment: Option<String>,
    pub(super) run: SavedRun,
    pub(super) digest: String,
    start: LinkStart,
    instant: Instant,
}

impl Moment {
    pub(super) fn now(session: &Session, start: LinkStart) -> Self {
        let playground = session.playground();
        let run = playground.saved_run();
        let fragment = Bookmark { start, ..playground.bookmark() }.to_fragment();
        let needs_file = run.base.is_some() || exceeds_link_limits(&format!("#{fragment}"));

        Self {
            fragment: if needs_file { None } else { Some(fragment) },
            run,
            digest: playground.digest().to_string(),
            start,
            instant: playground.instant(),
        }
    }

    /// Describes where a link to the run opens.
    pub(super) fn link_description(&self) -> String {
        let time = clock_text(self.instant.at);
        let events = counted(self.instant.events, "event", "events");
        match self.start {
            LinkStart::Shared => format!("It opens at this exact moment ({time}, after {events})."),
            LinkStart::Beginning => "It opens at the beginning of this run.".to_string(),
            LinkStart::LastAction => "It opens just before your last action.".to_string(),
        }
    }
}

/// Whether `link` holds a run that's too large to open from a link. A run from a file can be, even
/// if it compresses to a short one.
fn exceeds_link_limits(link: &str) -> bool {
    matches!(Bookmark::parse(link), Err(BadLink::TooLong | BadLink::TooLarge(_)))
}

/// Says what the recipients of a link to the run need to know, if anything. Changed rules are a
/// warning unless they're all optional.
pub(super) fn note_for_recipients(session: &Session) -> Html {
    let playground = session.playground();
    if playground.program().is_some_and(|program| program.source.module().is_some()) {
        return html! { <p>{ GO_MODULE_NOTE }</p> };
    }

    let changes = playground.recording().modified();
    if changes.is_empty() {
        return Html::default();
    }
    if !demonstrations::has_other_modifications(&playground) {
        let text = format!("This run changes optional rules ({changes}), but Raft is still safe.");
        return html! { <p>{ text }</p> };
    }

    let warning =
        format!("{changes}. Anyone who opens the link will see that this run deviates from Raft.");
    html! { <p class="message-box" data-tone="fault"><b>{ "Modified: " }</b>{ warning }</p> }
}
