//! The figures from the Raft paper that the blackboard offers as examples.

/// A figure of the Raft paper (Ongaro and Ousterhout, 2014).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Figure {
    pub name: &'static str,
    pub about: &'static str,
    pub text: &'static str,
}

pub const FIGURES: [Figure; 3] = [
    Figure {
        name: "Figure 6",
        about: "A leader and four followers, some of which lag behind.",
        text: "1 1 1 2 3 3 3 3 / 1 1 1 2 3 / 1 1 1 2 3 3 3 3 / 1 1 / 1 1 1 2 3 3 3",
    },
    Figure {
        name: "Figure 7",
        about: "Followers with missing entries, extra entries, or both.",
        text: "leader: 1 1 1 4 4 5 5 6 6 6 / (a): 1 1 1 4 4 5 5 6 6 / (b): 1 1 1 4 / (c): 1 1 1 4 \
            4 5 5 6 6 6 6 / (d): 1 1 1 4 4 5 5 6 6 6 7 7 / (e): 1 1 1 4 4 4 4 / (f): 1 1 1 2 2 2 \
            3 3 3 3 3",
    },
    Figure {
        name: "Figure 8 (c)",
        about: "An entry that is stored on a majority but can still be lost.",
        text: "S1: 1 2 4 / S2: 1 2 / S3: 1 2 / S4: 1 / S5: 1 3",
    },
];
