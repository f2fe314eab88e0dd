//! Ready-made lecture plans, which schedule lessons, challenges, free play, and homework.
//!
//! To add a plan, list it at the end of `LECTURE_PLANS`, because a tab stores its plan's index. The
//! presenter's remote is handled by the app's `src/model/guide/lecture.rs`.

use crate::catalog::Entry;
use crate::course_file::lesson::Slug;
use crate::homework::{Assignment, Part};

/// The schedule for a lecture that lasts `minutes`.
#[derive(Debug, PartialEq, Eq)]
pub struct LecturePlan {
    pub topic: &'static str,
    pub minutes: usize,
    pub parts: &'static [LecturePart],
    pub homework_title: &'static str,
    /// The IDs of the challenges that students solve at home.
    pub homework: &'static [&'static str],
}

impl LecturePlan {
    pub fn title(&self) -> String {
        format!("{} in {} minutes", self.topic, self.minutes)
    }

    pub fn assignment(&self) -> Assignment {
        let parts = self.homework.iter().filter_map(|id| Slug::new(id)).map(Part::Known);
        Assignment::new(self.homework_title.to_string(), parts.collect())
    }
}

/// One item on a lecture's schedule.
#[derive(Debug, PartialEq, Eq)]
pub struct LecturePart {
    /// When this part starts, in minutes from the start of the lecture.
    pub start_minute: usize,
    /// The ID of a lesson or challenge, or `None` for free play on the current cluster.
    pub id: Option<&'static str>,
    /// A question or task for the class. It comes after a lesson, but during any other part.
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

const fn part(start_minute: usize, id: &'static str, prompt: &'static str) -> LecturePart {
    LecturePart { start_minute, id: Some(id), prompt }
}

// Both plans on Raft use these discussion questions.
const ONE_COPY: &str = "Which of the services you use every day could survive losing a machine?";
const FIRST_ELECTION: &str = "Why must any two majorities have at least one node in common?";
const ONE_WRITE: &str =
    "What could go wrong if the leader replied before a majority had the entry?";
const PARTITION: &str = "Why was it safe to discard Lima, and why did Oslo have to survive?";

pub const LECTURE_PLANS: &[LecturePlan] = &[
    LecturePlan {
        topic: "Raft",
        minutes: 45,
        parts: &[
            part(0, "one-copy", ONE_COPY),
            part(8, "first-election", FIRST_ELECTION),
            part(16, "one-write", ONE_WRITE),
            part(24, "partition-and-heal", PARTITION),
            LecturePart {
                start_minute: 33,
                id: None,
                prompt: "What should we break next, and what do you think will happen?",
            },
            part(40, "quiet-election", "This challenge is the first part of your homework."),
            part(42, "two-believe", "This challenge is the second part of your homework."),
        ],
        homework_title: "Raft homework",
        homework: &["quiet-election", "two-believe"],
    },
    LecturePlan {
        topic: "Raft",
        minutes: 90,
        parts: &[
            part(0, "one-copy", ONE_COPY),
            part(8, "who-leads", "How can a follower tell a crashed leader from a slow one?"),
            part(16, "first-election", FIRST_ELECTION),
            part(24, "split-vote", "Can you think of another way to prevent split votes?"),
            part(33, "one-write", ONE_WRITE),
            part(
                41,
                "leader-lost",
                "Over the break, think about how a retried write could be applied twice.",
            ),
            part(55, "log-matching", "Why does the check compare terms as well as indexes?"),
            part(
                63,
                "log-repair",
                "What would we lose if the longest log always won the election?",
            ),
            part(70, "partition-and-heal", PARTITION),
            part(
                79,
                "quiet-election",
                "Solve this challenge in pairs, and then show us your solution.",
            ),
            part(87, "two-believe", "This is the first of your two homework challenges."),
        ],
        homework_title: "Raft homework",
        homework: &["two-believe", "patient-client"],
    },
    LecturePlan {
        topic: "Using the store",
        minutes: 45,
        parts: &[
            part(0, "lost-update", "What happens to the retries if 100 clients share one counter?"),
            part(8, "lost-response", "How could a shop make it safe to click “Pay” twice?"),
            part(16, "locks", "What could you do if the lock protects a service without fencing?"),
            part(24, "watches", "How would you choose the lifetime of the worker's key?"),
            part(31, "transactions", "When is a lock better than retrying a transaction?"),
            part(38, "two-holders", "Let's solve this challenge together. What should we break?"),
            part(42, "lingering-lock", "This challenge is the first part of your homework."),
            part(44, "missing-money", "This challenge is the second part of your homework."),
        ],
        homework_title: "Store homework",
        homework: &["lingering-lock", "missing-money"],
    },
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LESSONS;

    #[test]
    fn a_plan_lists_existing_lessons_in_course_order() {
        for plan in LECTURE_PLANS {
            let position =
                |part: &LecturePart| LESSONS.iter().position(|it| Some(it.id) == part.id);
            assert!(plan.parts.iter().filter_map(position).is_sorted(), "{}", plan.title());
            assert!(plan.parts.iter().all(|part| part.id.is_some() == part.entry().is_some()));
        }
    }

    #[test]
    fn a_plan_leaves_enough_time_for_each_of_its_lessons() {
        for plan in LECTURE_PLANS {
            let ends = plan.parts.iter().skip(1).map(|next| next.start_minute);
            for (part, end) in plan.parts.iter().zip(ends.chain([plan.minutes])) {
                let lesson = part.entry().filter(|entry| !entry.is_challenge());
                let needed = lesson.map_or(1, Entry::minutes);
                assert!(part.start_minute + needed <= end, "{}: {}", plan.title(), part.title());
            }
        }
    }

    #[test]
    fn the_homework_of_a_plan_is_a_locked_assignment_with_a_short_link() {
        for plan in LECTURE_PLANS {
            assert!(
                plan.homework.iter().all(|id| Entry::named(id).is_some_and(Entry::is_challenge))
            );

            let link = plan.assignment().to_fragment();
            assert!(link.len() < 160, "{link}");

            let assignment = Assignment::parse(&link).unwrap();
            assert_eq!(assignment.parts.len(), plan.homework.len());
            assert!(assignment.locks_solutions);
        }
    }
}
