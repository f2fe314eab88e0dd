//! Links: a branch of a run in the fragment of a URL, with the instant and the speed at which it
//! was shared, and its title and note.
//!
//! The fragment holds the recording's actions as text, with times relative to the action before,
//! packed by `packed.rs`. Links are untrusted input: a link that is cut, altered, too long or of
//! another version is refused with a reason.

use std::fmt;
use std::iter::Peekable;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{Behavior, UnknownBehavior};
use kvorum_script::Runner;
use kvorum_script::recording::{Instant, LIMITS, Recording, TimedAction};
use kvorum_script::{Command, parse_recorded};
use kvorum_sim::cluster::ClusterConfig;

use super::packed::{UnpackError, pack, unpack};
use crate::history::Introduction;
use crate::view::Speed;

/// A recording and the instant that was shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bookmark {
    pub recording: Recording,
    /// `None` for the first behavior, and for links that predate behavior numbers.
    pub behavior: Option<Behavior>,
    pub shown: Instant,
    /// The number of actions performed at `shown`, if more are recorded at that same instant.
    pub done: Option<usize>,
    /// The cluster's digest at that instant; old links have none.
    pub digest: Option<Digest>,
    pub speed: Speed,
    pub introduction: Introduction,
    pub start: LinkStart,
}

/// Where a link begins to show its run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkStart {
    /// At the instant at which it was shared.
    #[default]
    Shared,
    /// At the beginning of the run.
    Beginning,
    /// Just before the last action.
    LastAction,
}

impl LinkStart {
    pub const ALL: [Self; 3] = [Self::Shared, Self::Beginning, Self::LastAction];

    /// The word in a link's `start` line; empty for the default, which has no such line.
    const fn name(self) -> &'static str {
        match self {
            Self::Shared => "",
            Self::Beginning => "beginning",
            Self::LastAction => "last-action",
        }
    }
}

/// The prefix of a link's fragment.
pub const RUN_MARK: &str = "run=";

/// The version of the link format; it follows the prefix.
const VERSION: &str = "1";

/// Why a text can't be opened as a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BadLink {
    /// The text contains no link prefix.
    NoLink,
    /// Its version is not supported.
    Version(String),
    /// The link or its unpacked text exceeds the size limit.
    TooLong,
    /// A part is missing or was changed.
    Damaged,
    /// It was made by a newer version, whose behavior is not known here.
    Newer(UnknownBehavior),
    /// This line, counted from 1, is not an action.
    Line(usize),
    /// It goes beyond the limits of a run.
    TooFar,
}

impl fmt::Display for BadLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoLink => write!(f, "this isn't a link to a run"),
            Self::Version(version) => {
                write!(
                    f,
                    "this link uses format version {version}, but only version {VERSION} is \
                     supported"
                )
            }
            Self::TooLong => write!(f, "this link is too long to open"),
            Self::Damaged => {
                write!(f, "this link is damaged; part of it is missing or has been changed")
            }
            Self::Newer(unknown) => unknown.fmt(f),
            Self::Line(line) => {
                write!(f, "this link is damaged; line {line} isn't a valid action")
            }
            Self::TooFar => write!(f, "the run in this link is too large to open"),
        }
    }
}

impl std::error::Error for BadLink {}

impl Bookmark {
    /// A bookmark at the current instant of a script's run, with its behavior and its digest.
    #[doc(hidden)]
    pub fn of(runner: &Runner) -> Self {
        let cluster = runner.run().cluster();
        let shown = Instant { events: cluster.events(), at: runner.now() };
        Self {
            behavior: cluster.behavior().named(),
            digest: Some(cluster.digest()),
            ..Self::new(Recording::of(runner), shown)
        }
    }

    /// A bookmark with the newest behavior, and defaults for all optional fields.
    pub fn new(recording: Recording, shown: Instant) -> Self {
        Self {
            recording,
            behavior: Behavior::NEWEST.named(),
            shown,
            done: None,
            digest: None,
            speed: Speed::default(),
            introduction: Introduction::default(),
            start: LinkStart::default(),
        }
    }

    /// The fragment of a URL, without the `#`.
    pub fn to_fragment(&self) -> String {
        pack(RUN_MARK, VERSION, &self.to_text())
    }

    /// Parses a link, or only its fragment. [`BadLink`] lists why that can fail.
    pub fn parse(link: &str) -> Result<Self, BadLink> {
        let text = unpack(RUN_MARK, VERSION, link).map_err(|unpackable| match unpackable {
            UnpackError::NoMark => BadLink::NoLink,
            UnpackError::Version(version) => BadLink::Version(version),
            UnpackError::TooLong => BadLink::TooLong,
            UnpackError::Damaged => BadLink::Damaged,
        })?;
        Self::from_text(&text)
    }

    /// The first line is `nodes seed events micros speed`, with the instant and the speed at which
    /// it was shared, then the digest there, and the number of performed actions if needed.
    /// Optional lines follow for the behavior, the title, the note and the start. Each further line
    /// is an action, preceded by the number of events and microseconds since the previous one.
    #[doc(hidden)]
    pub fn to_text(&self) -> String {
        let ClusterConfig { nodes, seed } = self.recording.cluster_config;
        let Instant { events, at } = self.shown;
        let mut text = format!("{nodes} {seed} {events} {} {}", at.as_micros(), self.speed.get());
        if let Some(Digest(digest)) = self.digest {
            text.push_str(&format!(" {digest}"));
            // Most links don't need it.
            text.extend(self.done.map(|done| format!(" {done}")));
        }
        text.extend(self.behavior.map(|number| format!("\nbehavior {number}")));
        text.extend(self.introduction.lines().map(|(word, line)| format!("\n{word} {line}")));
        if self.start != LinkStart::Shared {
            text.push_str(&format!("\nstart {}", self.start.name()));
        }
        let mut last = Instant::default();
        for TimedAction { when, action } in &self.recording.actions {
            let (events, micros) = (when.events - last.events, when.at.since(last.at).as_micros());
            text.push_str(&format!("\n{events} {micros} {action}"));
            last = *when;
        }
        text
    }

    /// Parses the output of [`Bookmark::to_text`]. Fails at the first malformed line, or if the run
    /// exceeds the limits.
    #[doc(hidden)]
    pub fn from_text(text: &str) -> Result<Self, BadLink> {
        let mut lines = text.lines().enumerate().peekable();
        let (_, first) = lines.next().unwrap_or_default();
        let numbers: Option<Vec<u64>> = first.split(' ').map(|word| word.parse().ok()).collect();
        let numbers = numbers.ok_or(BadLink::Line(1))?;
        let Some((&[nodes, seed, events, micros, speed], rest)) = numbers.split_first_chunk::<5>()
        else {
            return Err(BadLink::Line(1));
        };
        let (digest, done) = match rest {
            [] => (None, None),
            [digest] => (Some(Digest(*digest)), None),
            [digest, done] => (Some(Digest(*digest)), usize::try_from(*done).ok()),
            _ => return Err(BadLink::Line(1)),
        };
        let nodes = u32::try_from(nodes).map_err(|_| BadLink::Line(1))?;
        if nodes == 0 || nodes as usize > kvorum_sim::cluster::MAX_NODES {
            return Err(BadLink::Line(1));
        }
        let behavior = read_behavior(&mut lines)?;
        let (introduction, start) = read_introduction(&mut lines)?;
        let mut when = Instant::default();
        let mut actions = Vec::new();
        for (at, line) in lines {
            if actions.len() == LIMITS.actions {
                return Err(BadLink::TooLong);
            }
            let timed = read_line(line, when).ok_or(BadLink::Line(at + 1))?;
            when = timed.when;
            actions.push(timed);
        }
        let shown = Instant { events, at: Time::from_micros(micros) };
        let (events, at) = (shown.events.max(when.events), shown.at.max(when.at));
        if events > LIMITS.events || at > LIMITS.time {
            return Err(BadLink::TooFar);
        }
        let speed = Speed::new(u32::try_from(speed).unwrap_or(u32::MAX));
        Ok(Self {
            recording: Recording { cluster_config: ClusterConfig { nodes, seed }, actions },
            behavior,
            shown,
            done,
            digest,
            speed,
            introduction,
            start,
        })
    }
}

/// Reads the line that names the behavior, if it comes next.
fn read_behavior<'a>(
    lines: &mut Peekable<impl Iterator<Item = (usize, &'a str)>>,
) -> Result<Option<Behavior>, BadLink> {
    let Some((at, line)) = lines.next_if(|(_, line)| line.starts_with("behavior ")) else {
        return Ok(None);
    };
    let number = line["behavior ".len()..].parse().map_err(|_| BadLink::Line(at + 1))?;
    Behavior::numbered(number).map(Some).map_err(BadLink::Newer)
}

/// Reads the lines before the actions. Only action lines begin with a number.
fn read_introduction<'a>(
    lines: &mut Peekable<impl Iterator<Item = (usize, &'a str)>>,
) -> Result<(Introduction, LinkStart), BadLink> {
    let (mut title, mut note, mut start) = ("", Vec::new(), LinkStart::default());
    let is_keyword = |(_, line): &(usize, &str)| line.starts_with(|c: char| c.is_ascii_lowercase());
    while let Some((at, line)) = lines.next_if(is_keyword) {
        let wrong = BadLink::Line(at + 1);
        match line.split_once(' ') {
            Some(("title", said)) => title = said,
            Some(("note", said)) => note.push(said),
            Some(("start", name)) => {
                let known = LinkStart::ALL.into_iter().find(|start| start.name() == name);
                start = known.ok_or(wrong)?;
            }
            _ => return Err(wrong),
        }
    }
    Ok((Introduction::new(title, &note.join("\n")), start))
}

fn read_line(line: &str, last: Instant) -> Option<TimedAction> {
    let mut words = line.splitn(3, ' ');
    let events = last.events.checked_add(words.next()?.parse().ok()?)?;
    let at = last.at + Duration::from_micros(words.next()?.parse().ok()?);
    match parse_recorded(words.next()?) {
        Some(Command::Act { action, background: false }) => {
            Some(TimedAction { when: Instant { events, at }, action })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use base64ct::{Base64UrlUnpadded, Encoding};
    use kvorum_script::parse_command;
    use miniz_oxide::deflate::compress_to_vec;

    use super::*;

    fn bookmark(lines: &[(u64, u64, &str)]) -> Bookmark {
        let timed = |(events, micros, line): &(u64, u64, &str)| {
            let when = Instant { events: *events, at: Time::from_micros(*micros) };
            let Ok(Some(Command::Act { action, .. })) = parse_command(line) else {
                panic!("{line}")
            };
            TimedAction { when, action }
        };
        let recording = Recording {
            cluster_config: ClusterConfig { nodes: 5, seed: 42 },
            actions: lines.iter().map(timed).collect(),
        };
        let shown = Instant { events: 900, at: Time::from_micros(9_000_000) };
        Bookmark {
            digest: Some(Digest(u64::MAX)),
            speed: Speed::new(200),
            ..Bookmark::new(recording, shown)
        }
    }

    #[test]
    fn a_link_holds_the_run() {
        let bookmark = bookmark(&[
            (3, 70, "kill n1"),
            (3, 70, "set \"a b\" ü via n2"),
            (500, 8_000_000, "heal"),
        ]);
        let fragment = bookmark.to_fragment();
        assert_eq!(Bookmark::parse(&fragment).as_ref(), Ok(&bookmark));
        let link = format!("http://localhost:8080/?seed=3#{fragment}");
        assert_eq!(Bookmark::parse(&link), Ok(bookmark));
        assert!(
            fragment.chars().all(|c| c.is_ascii_alphanumeric() || "=._-".contains(c)),
            "{fragment}"
        );
    }

    #[test]
    fn a_link_holds_what_was_said_of_the_run_and_where_to_start() {
        let plain = bookmark(&[(3, 70, "kill n1")]);
        let lines = plain.to_text().lines().count();
        for start in LinkStart::ALL {
            for (title, note) in [("", ""), ("Who leads?", ""), ("", "3 of 5 run.\nstart nowhere")]
            {
                let introduction = Introduction::new(title, note);
                let said = Bookmark { introduction, start, ..plain.clone() };
                assert_eq!(Bookmark::parse(&said.to_fragment()).as_ref(), Ok(&said));
                let starts = usize::from(start != LinkStart::Shared);
                let more = title.lines().count() + note.lines().count() + starts;
                assert_eq!(said.to_text().lines().count(), lines + more);
            }
        }
        let read = |line: &str| Bookmark::from_text(&plain.to_text().replacen('\n', line, 1));
        assert_eq!(read("\nstart nowhere\n"), Err(BadLink::Line(2)));
        assert_eq!(read("\ntitle A\nauthor B\n"), Err(BadLink::Line(3)));
        assert_eq!(read("\ntitle A\n0 0 nothing\n"), Err(BadLink::Line(3)));
    }

    /// A link of version 1 must stay readable forever.
    #[test]
    fn a_link_of_version_1_opens() {
        let kept = include_str!("../../../../tests/recorded/link-1.txt");
        let bookmark = Bookmark::parse(kept).unwrap();
        assert_eq!(bookmark.recording.actions.len(), 3);
        assert_eq!(bookmark.recording.cluster_config, ClusterConfig { nodes: 5, seed: 42 });
    }

    #[test]
    fn a_link_that_was_damaged_is_refused() {
        let whole = bookmark(&[(3, 70, "kill n1"), (90, 700, "set color blue")]).to_fragment();
        assert_eq!(Bookmark::parse("https://example.org/#top"), Err(BadLink::NoLink));
        assert_eq!(Bookmark::parse("#run=1"), Err(BadLink::Damaged));
        let other = whole.replacen("1.", "7.", 1);
        assert_eq!(Bookmark::parse(&other), Err(BadLink::Version("7".to_string())));
        for length in RUN_MARK.len() + 2..whole.len() {
            assert!(Bookmark::parse(&whole[..length]).is_err(), "{length} characters");
        }
        for at in RUN_MARK.len() + 2..whole.len() {
            let mut bytes = whole.clone().into_bytes();
            bytes[at] = if bytes[at] == b'A' { b'B' } else { b'A' };
            let altered = String::from_utf8(bytes).unwrap();
            let same = Bookmark::parse(&altered).ok();
            assert!(same.is_none() || same == Bookmark::parse(&whole).ok(), "character {at}");
        }
        assert_eq!(
            Bookmark::parse(&format!("run=1.{}", "A".repeat(LIMITS.link))),
            Err(BadLink::TooLong)
        );
    }

    /// It is small when packed and larger than any run when unpacked; decompression stops early.
    #[test]
    fn a_decompression_bomb_is_refused() {
        let packed = compress_to_vec(&vec![b'1'; 3 * LIMITS.branch_bytes], 9);
        let bytes = [&[0; 4][..], &packed].concat();
        let link = format!("run=1.{}", Base64UrlUnpadded::encode_string(&bytes));
        assert_eq!(Bookmark::parse(&link), Err(BadLink::TooLong));
    }

    #[test]
    fn a_link_that_leads_too_far_is_refused() {
        let far = Instant { events: LIMITS.events + 1, at: Time::ZERO };
        let link = Bookmark { shown: far, ..bookmark(&[]) }.to_fragment();
        assert_eq!(Bookmark::parse(&link), Err(BadLink::TooFar));
        let late = bookmark(&[(1, 90_000_000_000, "heal")]);
        assert_eq!(Bookmark::parse(&late.to_fragment()), Err(BadLink::TooFar));
    }
}
