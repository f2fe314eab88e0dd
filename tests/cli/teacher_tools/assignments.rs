//! Locks, estimates, and the time that students work.

use kvorum_course::{Assignment, CHALLENGES, Entry, LESSONS, Part, Progress, Slug, Stopwatch};

const OWN: &str = "# Down\n# Somebody must go.\n#id own-down\n#chapter own\n#challenge\n\
    cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#limit 1 action\n\
    #solution\nkill n3\n";

fn slug(id: &str) -> Slug {
    Slug::new(id).expect("an id")
}

fn assignment() -> Assignment {
    let known = ["one-copy", "quiet-election"].map(|id| Part::Known(slug(id)));
    let parts = known.into_iter().chain([Part::Own(OWN.to_string())]).collect();
    Assignment { parts, ..Assignment::default() }
}

#[test]
fn a_lock_travels_in_the_link_and_covers_only_the_assigned_parts() {
    let locked = Assignment { locks_solutions: true, ..assignment() };
    let locks = |assignment: Assignment| {
        let read = Assignment::parse(&assignment.to_fragment()).unwrap();
        ["quiet-election", "own-down", "figure-8"].map(|id| read.locks(&slug(id)))
    };
    assert_eq!(locks(locked), [true, true, false]);
    assert_eq!(locks(assignment()), [false; 3]);
}

#[test]
fn everything_has_minutes_and_a_difficulty_and_an_assignment_their_sum() {
    for effort in LESSONS.iter().chain(CHALLENGES).map(Entry::effort) {
        assert!((2..=20).contains(&effort.minutes) && effort.difficulty.is_some(), "{effort}");
    }
    let efforts =
        assignment().parts.iter().map(|it| it.effort().unwrap().to_string()).collect::<Vec<_>>();
    assert_eq!(efforts, ["easy, 5 min", "easy, 3 min", "easy, 3 min"]);
    assert_eq!(assignment().minutes(), 11);
    assert_eq!(Entry::named("growing-old").unwrap().difficulty(), Some("hard"));
    assert_eq!(Part::Own(LESSONS[0].text.to_string()).effort().unwrap().to_string(), "5 min");
}

#[test]
fn work_is_counted_without_breaks_and_kept_with_the_progress() {
    let (task, mut progress) = (slug("figure-8"), Progress::default());
    assert!(!progress.to_text().contains("worked"), "older versions wrote the same text");
    let mut stopwatch = Stopwatch::default();
    // Ten samples a second for 150 s, and one more after an hour.
    for now_ms in (0..=1_500).map(|look| 5_000 + look * 100).chain([3_755_000]) {
        stopwatch.look(f64::from(now_ms)).into_iter().for_each(|it| progress.work(&task, it));
    }
    assert_eq!(progress.worked.get(&task), Some(&270));
    let mut read = Progress::parse(&progress.to_text()).unwrap();
    read.merge(&progress);
    assert_eq!((read.minutes(&task), read.minutes(&slug("old-news"))), (5, 1));
}
