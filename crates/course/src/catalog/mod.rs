//! Lists the built-in course material. This file has the lessons and challenges in order, and its
//! modules have the counterexamples and incidents.

pub(crate) mod counterexamples;
pub(crate) mod incidents;
pub(crate) mod rule_comparison;

use crate::course_file::heading_line;
use crate::course_file::lesson::Slug;

/// A built-in lesson, challenge, story, or remedy, as the unparsed text of its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Equals both the file's name and its `#id` directive.
    pub id: &'static str,
    /// The whole file.
    pub text: &'static str,
    /// Only challenges have a rating of their own.
    rating: Option<Rating>,
}

macro_rules! entries {
    (@rating) => { None };
    (@rating $rating:expr) => { Some($rating) };
    ($folder:literal: $($id:literal $(=> $rating:expr)?),* $(,)?) => {
        &[$(Entry {
            id: $id,
            text: include_str!(concat!("../../../../content/", $folder, "/", $id, ".kvorum")),
            rating: entries!(@rating $($rating)?),
        }),*]
    };
}

/// All lessons, in the order of the course.
pub const LESSONS: &[Entry] = entries![
    "lessons":
    "one-copy",
    "who-leads",
    "state-machine",
    "first-election",
    "split-vote",
    "one-write",
    "leader-lost",
    "log-matching",
    "log-repair",
    "safety",
    "partition-and-heal",
    "restart-from-disk",
    "stable-leaders",
    "stale-read",
    "linearizability",
    "timeouts-and-retries",
    "node-joins",
    "changing-members",
    "growing-old",
    "build-a-counterexample",
    "lost-update",
    "lost-response",
    "locks",
    "watches",
    "transactions",
    "primary-backup",
    "quorum",
    "paxos",
    "two-phase-commit",
];

/// All challenges, in the order in which the app suggests them.
pub const CHALLENGES: &[Entry] = entries![
    "challenges":
    "quiet-election" => Rating { difficulty: "easy", minutes: 3 },
    "two-believe" => Rating { difficulty: "easy", minutes: 4 },
    "patient-client" => Rating { difficulty: "easy", minutes: 5 },
    "old-news" => Rating { difficulty: "easy", minutes: 6 },
    "leaderless-terms" => Rating { difficulty: "medium", minutes: 7 },
    "erased-entry" => Rating { difficulty: "medium", minutes: 8 },
    "unnoticed" => Rating { difficulty: "medium", minutes: 9 },
    "broken-lease" => Rating { difficulty: "medium", minutes: 10 },
    "lost-write" => Rating { difficulty: "hard", minutes: 11 },
    "figure-8" => Rating { difficulty: "hard", minutes: 12 },
    "one-term-two-leaders" => Rating { difficulty: "hard", minutes: 13 },
    "five-new-nodes" => Rating { difficulty: "hard", minutes: 14 },
    "outdated-leader" => Rating { difficulty: "medium", minutes: 7 },
    "unsaved-vote" => Rating { difficulty: "medium", minutes: 10 },
    "unsaved-entry" => Rating { difficulty: "hard", minutes: 12 },
    "unchecked-append" => Rating { difficulty: "hard", minutes: 12 },
    "two-holders" => Rating { difficulty: "easy", minutes: 4 },
    "lingering-lock" => Rating { difficulty: "medium", minutes: 7 },
    "missing-money" => Rating { difficulty: "medium", minutes: 9 },
];

/// The challenges that rest on a lesson in the middle of their chapter, each with that lesson.
const PREREQUISITES: [(&str, &str); 3] =
    [("two-holders", "locks"), ("lingering-lock", "locks"), ("missing-money", "transactions")];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Rating {
    difficulty: &'static str,
    minutes: usize,
}

/// The walkthroughs that explain the counterexamples and incidents. Each is named after its rule or
/// its incident.
pub const STORIES: &[Entry] = entries![
    "stories":
    "akka-raft-gap-in-log",
    "c5-deaf-node",
    "canonical-raft-unseeded-timeouts",
    "check-quorum",
    "clickhouse-keeper-slow-snapshot",
    "cloudflare-broken-switch",
    "cockroachdb-deaf-leader",
    "cockroachdb-rebalance",
    "commit-before-change",
    "consistency-check",
    "consul-dead-servers-count",
    "consul-follower-returns",
    "consul-two-servers",
    "copycat-change-before-commit",
    "current-term-commit",
    "curvine-retry-after-failover",
    "duplicate-suppression",
    "election-restriction",
    "etcd-mistyped-member",
    "etcd-old-leader-reads",
    "etcd-paused-leader-reads",
    "etcd-single-node-durability",
    "first-node-leads",
    "joint-consensus",
    "kubernetes-deleted-pod-returns",
    "leader-stickiness",
    "lease-drift",
    "liferaft-shorter-log-wins",
    "log-on-disk",
    "logcabin-old-term-commit",
    "majority-quorum",
    "nats-deferred-fsync",
    "nats-empty-disk-votes",
    "nats-one-power-failure",
    "no-op",
    "noraft-older-term-wins",
    "one-change-at-a-time",
    "openraft-old-leader-blocks",
    "prevote",
    "pysyncobj-vote-not-saved",
    "ra-old-leader-applies",
    "random-timeouts",
    "read-confirmation",
    "redisraft-isolated-leader-removes",
    "redisraft-no-no-op",
    "seaweedfs-minority-elects",
    "sessions-in-snapshots",
    "sofa-jraft-lease-and-election",
    "step-down",
    "summitdb-failed-write-applies",
    "term-grows",
    "tikv-lease-and-drift",
    "vote-on-disk",
    "willemt-raft-reboot",
];

/// The walkthroughs that show the fix for a story's failure. They can't continue the story's run,
/// because a property stays violated for the rest of a run.
pub const REMEDIES: &[Entry] = entries![
    "remedies":
    "akka-raft-gap-in-log-remedy",
    "canonical-raft-unseeded-timeouts-remedy",
    "check-quorum-remedy",
    "cockroachdb-rebalance-remedy",
    "commit-before-change-remedy",
    "consistency-check-remedy",
    "consul-dead-servers-count-remedy",
    "current-term-commit-remedy",
    "curvine-retry-after-failover-remedy",
    "duplicate-suppression-remedy",
    "election-restriction-remedy",
    "etcd-mistyped-member-remedy",
    "etcd-paused-leader-reads-remedy",
    "etcd-single-node-durability-remedy",
    "first-node-leads-remedy",
    "joint-consensus-remedy",
    "leader-stickiness-remedy",
    "lease-drift-remedy",
    "log-on-disk-remedy",
    "majority-quorum-remedy",
    "nats-deferred-fsync-remedy",
    "nats-empty-disk-votes-remedy",
    "nats-one-power-failure-remedy",
    "no-op-remedy",
    "noraft-older-term-wins-remedy",
    "one-change-at-a-time-remedy",
    "openraft-old-leader-blocks-remedy",
    "prevote-remedy",
    "ra-old-leader-applies-remedy",
    "random-timeouts-remedy",
    "read-confirmation-remedy",
    "seaweedfs-minority-elects-remedy",
    "sessions-in-snapshots-remedy",
    "sofa-jraft-lease-and-election-remedy",
    "step-down-remedy",
    "term-grows-remedy",
    "vote-on-disk-remedy",
];

impl Entry {
    /// Finds a lesson, challenge, story, or remedy by its ID.
    #[inline(never)]
    pub fn named(id: &str) -> Option<&'static Self> {
        LESSONS.iter().chain(CHALLENGES).chain(STORIES).chain(REMEDIES).find(|entry| entry.id == id)
    }

    /// Returns the entry that a URL asks for and the step to start at, as in
    /// `?lesson=split-vote&step=3` or `?challenge=quiet-election`. Returns `None` if the URL asks
    /// for neither. `get` looks up one of the URL's parameters.
    ///
    /// Fails if the name is unknown, with a message that lists the known names.
    pub fn asked_for(
        get: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<(&'static Self, usize)>, String> {
        for parameter in ["lesson", "challenge"] {
            let Some(name) = get(parameter) else { continue };
            let entry = Self::find_for_url_parameter(parameter, &name)?;
            let step = get("step").and_then(|step| step.parse().ok()).unwrap_or(1);
            return Ok(Some((entry, step)));
        }
        Ok(None)
    }

    /// Finds the entry called `name`, which must be of the kind that `parameter` asks for.
    ///
    /// Every visit calls [`Self::asked_for`]. If this function were inlined there, all of the
    /// course's text would end up in the app's first download.
    #[inline(never)]
    fn find_for_url_parameter(parameter: &str, name: &str) -> Result<&'static Self, String> {
        let is_challenge = parameter == "challenge";
        if let Some(entry) = Self::named(name)
            && entry.is_challenge() == is_challenge
        {
            return Ok(entry);
        }

        let entries = if is_challenge { CHALLENGES } else { LESSONS };
        let known_ids: Vec<&str> = entries.iter().map(|entry| entry.id).collect();
        let choices = known_ids.join(", ");
        Err(format!("There is no {parameter} “{name}” here. Choose one of these: {choices}."))
    }

    pub fn title(&self) -> &'static str {
        heading_line(self.text, 0)
    }

    /// A one-sentence summary.
    pub fn about(&self) -> &'static str {
        heading_line(self.text, 1)
    }

    /// Returns the name in the `#chapter` directive, or an empty string if there's none.
    pub fn chapter(&self) -> &'static str {
        self.text.lines().find_map(|line| line.strip_prefix("#chapter ")).unwrap_or_default().trim()
    }

    /// The estimated time to read and answer a lesson, or to solve a challenge.
    pub fn minutes(&self) -> usize {
        match self.rating {
            Some(rating) => rating.minutes,
            None => estimate_lesson_minutes(self.text),
        }
    }

    /// Each challenge has its own rating, while most lessons are rated by their chapter.
    pub fn difficulty(&self) -> Option<&'static str> {
        if let Some(rating) = self.rating {
            return Some(rating.difficulty);
        }

        Some(match self.chapter() {
            _ if self.id == "safety" => "hard",
            _ if self.id == "node-joins" => "medium",
            "why-a-cluster" | "elections" => "easy",
            "logs" | "faults" | "reads" | "using-the-store" | "other-protocols" => "medium",
            _ => "hard",
        })
    }

    /// Whether this challenge rests on one of these lessons.
    pub fn needs_any_of(&self, lessons: &[Self]) -> bool {
        lessons.iter().any(|lesson| PREREQUISITES.contains(&(self.id, lesson.id)))
    }

    pub fn is_challenge(&self) -> bool {
        self.rating.is_some()
    }
}

/// Whether a lesson is one of the [`STORIES`] or [`REMEDIES`].
pub fn is_story(id: &Slug) -> bool {
    STORIES.iter().chain(REMEDIES).any(|story| story.id == id.as_str())
}

/// Returns the walkthrough that shows a story's fix, unless the story includes the fix itself.
pub fn remedy_of(story: &str) -> Option<&'static Entry> {
    let mut lines = Entry::named(story)?.text.lines();
    Entry::named(lines.find_map(|line| line.strip_prefix("# Remedy: "))?)
}

/// Estimates how many minutes a lesson takes, given the text of its file. The estimate covers
/// reading the captions, watching the animations, and thinking about the questions.
pub(crate) fn estimate_lesson_minutes(text: &str) -> usize {
    const CHARS_READ_PER_SECOND: usize = 15;
    const SECONDS_PER_ANIMATION: usize = 12;
    const SECONDS_PER_QUESTION: usize = 45;

    let caption_chars: usize =
        text.lines().filter_map(|line| line.strip_prefix("#: ")).map(str::len).sum();
    let count_lines = |prefix: &str| text.lines().filter(|line| line.starts_with(prefix)).count();

    let seconds = caption_chars / CHARS_READ_PER_SECOND
        + SECONDS_PER_ANIMATION * count_lines("#: ")
        + SECONDS_PER_QUESTION * count_lines("#predict ");
    seconds.div_ceil(60).max(1)
}
