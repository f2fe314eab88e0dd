//! The plans of lectures: lists of lessons, challenges and free play.

use crate::Entry;

#[derive(Debug, PartialEq, Eq)]
pub struct LecturePlan {
    pub minutes: usize,
    pub parts: &'static [LecturePart],
}

#[derive(Debug, PartialEq, Eq)]
pub struct LecturePart {
    /// When it begins.
    pub minute: usize,
    /// The id of a lesson or a challenge; `None` for free play on the cluster that is shown.
    pub id: Option<&'static str>,
    /// The question or task for the room: after a lesson, or during any other part.
    pub prompt: &'static str,
}

impl LecturePart {
    pub fn entry(&self) -> Option<&'static Entry> {
        Entry::named(self.id?)
    }

    pub fn title(&self) -> &'static str {
        self.entry().map_or("Play freely", Entry::title)
    }
}

const fn part(minute: usize, id: &'static str, prompt: &'static str) -> LecturePart {
    LecturePart { minute, id: Some(id), prompt }
}

pub const LECTURE_PLANS: &[LecturePlan] = &[
    LecturePlan {
        minutes: 45,
        parts: &[
            part(0, "one-copy", "Which service that you use would stop if one machine died?"),
            part(8, "first-election", "Why do two majorities always share a node?"),
            part(16, "one-write", "What is lost if n1 dies while the new entry is dashed?"),
            part(23, "partition-and-heal", "Why did Oslo have to win, and not Lima?"),
            LecturePart {
                minute: 31,
                id: None,
                prompt: "What shall we break, and what will happen?",
            },
            part(40, "quiet-election", "This is your homework."),
            part(42, "two-believe", "This is your homework too."),
        ],
    },
    LecturePlan {
        minutes: 90,
        parts: &[
            part(0, "one-copy", "Which service that you use would stop if one machine died?"),
            part(8, "who-leads", "Who would tell a list that a node is dead?"),
            part(16, "first-election", "Why do two majorities always share a node?"),
            part(24, "split-vote", "How else could you avoid ties?"),
            part(32, "one-write", "What is lost if n1 dies while the new entry is dashed?"),
            part(40, "leader-lost", "Before the break: what should a client do without an answer?"),
            part(55, "log-repair", "Why does the longer log not always win?"),
            part(62, "partition-and-heal", "Why did Oslo have to win, and not Lima?"),
            part(70, "quiet-election", "Work in pairs. Who shows a solution?"),
            part(82, "stale-read", "Which read suits a bank, and which a news feed?"),
        ],
    },
];
