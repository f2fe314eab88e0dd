//! Stores one branch of a run in a URL's fragment, along with its title, its note, and the instant
//! and speed at which it was shared.
//!
//! The fragment holds the recording's actions as text, which `packed.rs` compresses. Each action's
//! time is relative to the one before it. Links are untrusted input, so if one is truncated,
//! altered, too long, or from another version, we reject it and say why.

use std::iter::Peekable;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{SimulationVersion, UnknownSimulationVersion};
use kvorum_script::Runner;
use kvorum_script::recording::{Instant, LIMITS, Limit, Recording, TimedAction};
use kvorum_script::{Command, parse_recorded};
use kvorum_sim::cluster::{ClusterConfig, MAX_NODES};

use super::packed::{UnpackError, pack, unpack};
use crate::history::Introduction;
use crate::view::Speed;

/// The contents of a link, which are a recording and the instant that was on screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bookmark {
    pub recording: Recording,
    /// The simulation version. It's `None` for the first version, and in links from before versions
    /// were numbered.
    pub simulation_version: Option<SimulationVersion>,
    /// The instant at which the link was shared.
    pub shown: Instant,
    /// How many actions had been performed by `shown`. It's only set if the recording has more
    /// actions at that same instant.
    pub done: Option<usize>,
    /// The cluster's digest at `shown`. Old links don't have one.
    pub digest: Option<Digest>,
    pub speed: Speed,
    pub introduction: Introduction,
    pub start: LinkStart,
}

/// Where playback starts when a link is opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkStart {
    /// At the instant at which the link was shared.
    #[default]
    Shared,
    /// At the beginning of the run.
    Beginning,
    /// Just before the last action.
    LastAction,
}

impl LinkStart {
    pub const ALL: [Self; 3] = [Self::Shared, Self::Beginning, Self::LastAction];

    /// Returns the value for a link's `start` line. It's empty for the default, which doesn't need
    /// that line.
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

/// The version of the link format, which comes right after the prefix.
const VERSION: &str = "1";

/// Why a text can't be opened as a link.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BadLink {
    /// The text doesn't contain a link.
    #[error("this isn't a link to a run")]
    NoLink,
    /// The link uses this format version, which isn't supported.
    #[error("this link uses format version {0}, but only version {VERSION} is supported")]
    Version(String),
    /// The link or its unpacked text exceeds the size limit.
    #[error(
        "this link is too long to open: the limit is {} characters, or {} bytes unpacked",
        grouped(LIMITS.link as u64),
        grouped(LIMITS.branch_bytes as u64)
    )]
    TooLong,
    /// Part of the link is missing or has been changed.
    #[error("this link is damaged; part of it is missing or has been changed")]
    Damaged,
    /// The link needs a newer simulation version than this build has.
    #[error("{0}")]
    Newer(UnknownSimulationVersion),
    /// This line of the unpacked text, counting from 1, is invalid.
    #[error("this link is damaged; line {0} isn't a valid action")]
    Line(usize),
    /// The run exceeds the limit on actions, events, or simulated time.
    #[error("this link's run is too large to open: the limit is {}", .0.amount())]
    TooLarge(Limit),
    /// The cluster has this many nodes, which is none or more than [`MAX_NODES`].
    #[error("this link has {0} nodes, but a cluster can have 1 to {MAX_NODES}")]
    NodeCount(u32),
}

impl Bookmark {
    /// Bookmarks the current instant of a script's run, including its simulation version and
    /// digest.
    #[doc(hidden)]
    pub fn of(runner: &Runner) -> Self {
        let cluster = runner.run().cluster();
        let shown = Instant { events: cluster.events(), at: runner.now() };
        Self {
            simulation_version: cluster.simulation_version().named(),
            digest: Some(cluster.digest()),
            ..Self::new(Recording::of(runner), shown)
        }
    }

    /// Creates a bookmark for the newest simulation version, with defaults for everything optional.
    pub fn new(recording: Recording, shown: Instant) -> Self {
        Self {
            recording,
            simulation_version: SimulationVersion::NEWEST.named(),
            shown,
            done: None,
            digest: None,
            speed: Speed::default(),
            introduction: Introduction::default(),
            start: LinkStart::default(),
        }
    }

    /// Encodes the bookmark as a URL fragment, without the leading `#`.
    pub fn to_fragment(&self) -> String {
        pack(RUN_MARK, VERSION, &self.to_text())
    }

    /// Like [`Self::to_fragment`], but fails if the link couldn't be opened. Use this for a run
    /// that may have come from a script or a file, which can hold more than a link.
    pub fn try_to_fragment(&self) -> Result<String, BadLink> {
        let fragment = self.to_fragment();
        Self::parse(&fragment)?;
        Ok(fragment)
    }

    /// Parses a whole link or just its fragment. [`BadLink`] lists the ways that this can fail.
    pub fn parse(link: &str) -> Result<Self, BadLink> {
        let text = unpack(RUN_MARK, VERSION, link).map_err(|error| match error {
            UnpackError::NoMark => BadLink::NoLink,
            UnpackError::Version(version) => BadLink::Version(version),
            UnpackError::TooLong => BadLink::TooLong,
            UnpackError::Damaged => BadLink::Damaged,
        })?;
        Self::from_text(&text)
    }

    /// Formats the bookmark as the text that gets compressed into a link.
    ///
    /// The first line is `nodes seed events micros speed [digest [done]]`, which describes the
    /// cluster and the instant at which it was shared. Optional lines follow for the simulation
    /// version, title, note, and start. Each remaining line is an action, preceded by the number of
    /// events and microseconds since the previous one.
    #[doc(hidden)]
    pub fn to_text(&self) -> String {
        let ClusterConfig { nodes, seed } = self.recording.cluster_config;
        let Instant { events, at } = self.shown;
        let mut text = format!("{nodes} {seed} {events} {} {}", at.as_micros(), self.speed.get());
        // These fields are identified by their position, so `done` can't appear without the digest.
        if let Some(Digest(digest)) = self.digest {
            text.push_str(&format!(" {digest}"));
            if let Some(done) = self.done {
                text.push_str(&format!(" {done}"));
            }
        }

        if let Some(simulation_version) = self.simulation_version {
            text.push_str(&format!("\nbehavior {simulation_version}"));
        }
        for (keyword, line) in self.introduction.lines() {
            text.push_str(&format!("\n{keyword} {line}"));
        }
        if self.start != LinkStart::Shared {
            text.push_str(&format!("\nstart {}", self.start.name()));
        }

        let mut previous = Instant::default();
        for TimedAction { when, action } in &self.recording.actions {
            let events_since = when.events - previous.events;
            let micros_since = when.at.since(previous.at).as_micros();
            text.push_str(&format!("\n{events_since} {micros_since} {action}"));
            previous = *when;
        }
        text
    }

    /// Parses the output of [`Bookmark::to_text`]. Fails at the first malformed line, or if the run
    /// exceeds the limits.
    #[doc(hidden)]
    pub fn from_text(text: &str) -> Result<Self, BadLink> {
        let mut lines = text.lines().enumerate().peekable();
        let (_, first_line) = lines.next().unwrap_or_default();
        let Header { cluster_config, shown, speed, digest, done } =
            Header::parse(first_line).ok_or(BadLink::Line(1))?;
        if !(1..=MAX_NODES).contains(&(cluster_config.nodes as usize)) {
            return Err(BadLink::NodeCount(cluster_config.nodes));
        }

        let simulation_version = read_simulation_version(&mut lines)?;
        let (introduction, start) = read_introduction(&mut lines)?;
        let actions = read_actions(lines)?;

        // Opening a link replays its run, so a link mustn't be able to demand unlimited work.
        let last_action = actions.last().map_or(Instant::default(), |action| action.when);
        if let Some(limit) = [shown, last_action].into_iter().find_map(Limit::exceeded_at) {
            return Err(BadLink::TooLarge(limit));
        }

        let recording = Recording { cluster_config, actions };
        Ok(Self { recording, simulation_version, shown, done, digest, speed, introduction, start })
    }
}

/// The first line of a link's text. The fields mean the same as in [`Bookmark`].
struct Header {
    cluster_config: ClusterConfig,
    shown: Instant,
    speed: Speed,
    digest: Option<Digest>,
    done: Option<usize>,
}

impl Header {
    /// Parses a line of the form `nodes seed events micros speed [digest [done]]`. Returns `None`
    /// if it's malformed.
    fn parse(line: &str) -> Option<Self> {
        let numbers: Vec<u64> =
            line.split(' ').map(|word| word.parse().ok()).collect::<Option<_>>()?;
        let (&[nodes, seed, events, micros, speed], optional) = numbers.split_first_chunk()?;
        let (digest, done) = match *optional {
            [] => (None, None),
            [digest] => (Some(Digest(digest)), None),
            [digest, done] => (Some(Digest(digest)), usize::try_from(done).ok()),
            _ => return None,
        };

        Some(Self {
            cluster_config: ClusterConfig { nodes: u32::try_from(nodes).ok()?, seed },
            shown: Instant { events, at: Time::from_micros(micros) },
            speed: Speed::new(u32::try_from(speed).unwrap_or(u32::MAX)),
            digest,
            done,
        })
    }
}

/// Reads the simulation version if the next line is a `behavior` line, which is optional.
fn read_simulation_version<'a>(
    lines: &mut Peekable<impl Iterator<Item = (usize, &'a str)>>,
) -> Result<Option<SimulationVersion>, BadLink> {
    const PREFIX: &str = "behavior ";
    let Some((index, line)) = lines.next_if(|(_, line)| line.starts_with(PREFIX)) else {
        return Ok(None);
    };

    let number = line[PREFIX.len()..].parse().map_err(|_| BadLink::Line(index + 1))?;
    SimulationVersion::numbered(number).map(Some).map_err(BadLink::Newer)
}

/// Reads the optional `title`, `note`, and `start` lines. It stops at the first action, which
/// starts with a number instead of a keyword.
fn read_introduction<'a>(
    lines: &mut Peekable<impl Iterator<Item = (usize, &'a str)>>,
) -> Result<(Introduction, LinkStart), BadLink> {
    let mut title = "";
    let mut note_lines = Vec::new();
    let mut start = LinkStart::default();

    let has_keyword =
        |(_, line): &(usize, &str)| line.starts_with(|c: char| c.is_ascii_lowercase());
    while let Some((index, line)) = lines.next_if(has_keyword) {
        let invalid_line = BadLink::Line(index + 1);
        match line.split_once(' ') {
            Some(("title", text)) => title = text,
            Some(("note", text)) => note_lines.push(text),
            Some(("start", name)) => {
                let named = LinkStart::ALL.into_iter().find(|start| start.name() == name);
                start = named.ok_or(invalid_line)?;
            }
            _ => return Err(invalid_line),
        }
    }

    Ok((Introduction::new(title, &note_lines.join("\n")), start))
}

/// Reads all remaining lines as actions. Fails if one is invalid or there are too many.
fn read_actions<'a>(
    lines: impl Iterator<Item = (usize, &'a str)>,
) -> Result<Vec<TimedAction>, BadLink> {
    let mut actions = Vec::new();
    let mut previous = Instant::default();

    for (index, line) in lines {
        if actions.len() == LIMITS.actions {
            return Err(BadLink::TooLarge(Limit::Actions));
        }

        let action = parse_action(line, previous).ok_or(BadLink::Line(index + 1))?;
        previous = action.when;
        actions.push(action);
    }
    Ok(actions)
}

/// Parses a line such as `3 70 kill n1`. The two numbers are the events and microseconds since the
/// previous action.
fn parse_action(line: &str, previous: Instant) -> Option<TimedAction> {
    let mut fields = line.splitn(3, ' ');
    let events_since = fields.next()?.parse().ok()?;
    let micros_since = fields.next()?.parse().ok()?;
    let when = Instant {
        events: previous.events.checked_add(events_since)?,
        at: previous.at + Duration::from_micros(micros_since),
    };

    match parse_recorded(fields.next()?)? {
        Command::Act { action, background: false } => Some(TimedAction { when, action }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use base64ct::{Base64UrlUnpadded, Encoding};
    use kvorum_script::parse_command;
    use miniz_oxide::deflate::compress_to_vec;

    use super::*;

    /// Builds a bookmark from actions, each given as an event count, a time in microseconds, and a
    /// command.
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

    fn sample_fragment() -> String {
        bookmark(&[(3, 70, "kill n1"), (90, 700, "set color blue")]).to_fragment()
    }

    #[test]
    fn a_bookmark_round_trips_through_a_url_safe_fragment() {
        let bookmark = bookmark(&[
            (3, 70, "kill n1"),
            (3, 70, "set \"a b\" ü via n2"),
            (500, 8_000_000, "heal"),
        ]);

        let fragment = bookmark.to_fragment();
        assert_eq!(Bookmark::parse(&fragment).as_ref(), Ok(&bookmark));

        // The fragment is also found in a full URL.
        let link = format!("http://localhost:8080/?seed=3#{fragment}");
        assert_eq!(Bookmark::parse(&link), Ok(bookmark));

        // None of its characters needs escaping.
        assert!(
            fragment.chars().all(|c| c.is_ascii_alphanumeric() || "=._-".contains(c)),
            "{fragment}"
        );
    }

    #[test]
    fn a_link_preserves_the_title_note_and_starting_point() {
        let plain = bookmark(&[(3, 70, "kill n1")]);
        let lines = plain.to_text().lines().count();

        for start in LinkStart::ALL {
            for (title, note) in [("", ""), ("Who leads?", ""), ("", "3 of 5 run.\nstart nowhere")]
            {
                let introduction = Introduction::new(title, note);
                let introduced = Bookmark { introduction, start, ..plain.clone() };
                assert_eq!(Bookmark::parse(&introduced.to_fragment()).as_ref(), Ok(&introduced));

                // Empty and default values take up no lines.
                let start_lines = usize::from(start != LinkStart::Shared);
                let extra_lines = title.lines().count() + note.lines().count() + start_lines;
                assert_eq!(introduced.to_text().lines().count(), lines + extra_lines);
            }
        }
    }

    #[test]
    fn an_invalid_line_in_a_link_is_reported_by_number() {
        let plain = bookmark(&[(3, 70, "kill n1")]);

        let parse_with_inserted =
            |line: &str| Bookmark::from_text(&plain.to_text().replacen('\n', line, 1));

        // Each text is inserted after line 1.
        assert_eq!(parse_with_inserted("\nstart nowhere\n"), Err(BadLink::Line(2)));
        assert_eq!(parse_with_inserted("\ntitle A\nauthor B\n"), Err(BadLink::Line(3)));
        assert_eq!(parse_with_inserted("\ntitle A\n0 0 nothing\n"), Err(BadLink::Line(3)));
    }

    /// A link of version 1 must stay readable forever.
    #[test]
    fn a_link_of_version_1_opens() {
        let link = include_str!("../../../../tests/recorded/link-1.txt");
        let bookmark = Bookmark::parse(link).unwrap();
        assert_eq!(bookmark.recording.actions.len(), 3);
        assert_eq!(bookmark.recording.cluster_config, ClusterConfig { nodes: 5, seed: 42 });
    }

    #[test]
    fn a_url_without_a_run_is_not_a_link() {
        assert_eq!(Bookmark::parse("https://example.org/#top"), Err(BadLink::NoLink));
    }

    #[test]
    fn a_link_without_a_payload_is_damaged() {
        assert_eq!(Bookmark::parse("#run=1"), Err(BadLink::Damaged));
    }

    #[test]
    fn a_link_with_an_unknown_version_is_rejected() {
        let whole = sample_fragment();

        let other = whole.replacen("1.", "7.", 1);
        assert_eq!(Bookmark::parse(&other), Err(BadLink::Version("7".to_string())));
    }

    #[test]
    fn a_truncated_link_is_rejected() {
        let whole = sample_fragment();

        // Keep the mark and the version, "1.".
        for length in RUN_MARK.len() + 2..whole.len() {
            assert!(Bookmark::parse(&whole[..length]).is_err(), "{length} characters");
        }
    }

    #[test]
    fn changing_one_character_never_yields_a_different_run() {
        let whole = sample_fragment();

        for at in RUN_MARK.len() + 2..whole.len() {
            let mut bytes = whole.clone().into_bytes();
            bytes[at] = if bytes[at] == b'A' { b'B' } else { b'A' };
            let altered = String::from_utf8(bytes).unwrap();

            let parsed = Bookmark::parse(&altered).ok();
            assert!(parsed.is_none() || parsed == Bookmark::parse(&whole).ok(), "character {at}");
        }
    }

    #[test]
    fn an_overlong_link_is_rejected() {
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
    fn a_link_beyond_the_event_limit_is_rejected() {
        let far = Instant { events: LIMITS.events + 1, at: Time::ZERO };
        let link = Bookmark { shown: far, ..bookmark(&[]) }.to_fragment();
        assert_eq!(Bookmark::parse(&link), Err(BadLink::TooLarge(Limit::Events)));
    }

    #[test]
    fn a_link_beyond_the_time_limit_is_rejected() {
        // The action comes after 25 hours.
        let late = bookmark(&[(1, 90_000_000_000, "heal")]);
        assert_eq!(Bookmark::parse(&late.to_fragment()), Err(BadLink::TooLarge(Limit::Time)));
    }
}
