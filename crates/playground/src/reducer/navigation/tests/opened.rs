//! Runs that are opened from links, texts and storage: they begin at the instant that was shared.

use kvorum_determinism::text::counts::grouped;

use super::*;

#[test]
fn a_link_opens_elsewhere_at_the_same_instant() {
    let mut playground = a_run();
    seek(&mut playground, 790_000);
    let link = playground.bookmark().to_fragment();
    let mut other = playing(3, 1);
    pass(&mut other, 100);
    go(&mut other, Input::Open(Box::new(Bookmark::parse(&link).unwrap().into()))).unwrap();
    assert_eq!(shown(&other), shown(&playground));
    assert!(other.view().clock.past && !other.is_playing());
    go(&mut other, Input::SeekEnd).unwrap();
    let last = playground.recording().actions.last().unwrap().when;
    go(&mut playground, Input::Seek(last.at)).unwrap();
    assert_eq!(shown(&other), shown(&playground), "the link has all actions");
    assert!(link.len() < 400, "{} characters", link.len());
}

#[test]
fn an_opening_that_is_given_up_changes_nothing() {
    let mut other = playing(3, 1);
    pass(&mut other, 300);
    let before = shown(&other);
    other.apply(Input::Open(Box::new(a_run().bookmark().into()))).unwrap();
    other.apply(Input::GiveUp).unwrap();
    assert!(shown(&other) == before);
}

#[test]
fn a_text_that_is_no_recording_is_refused_with_a_reason() {
    let refusal = |text: &str| Recording::parse(text).unwrap_err().to_string();
    let version = "# Kvorum recording, version 1\n";
    assert!(refusal("").contains("isn't a recording"));
    assert!(refusal("# Kvorum recording, version 9\n").contains("version 9"));
    assert!(refusal(&format!("{version}kill n1")).contains("line 2"));
    assert!(refusal(&format!("{version}cluster 3\nkill n1")).contains("line 3"));
    assert!(refusal(&format!("{version}cluster 3\nat 1s kill n1")).contains("line 3"));
    assert!(refusal(&format!("{version}cluster 3\nat 1s 2 kill x")).contains("line 3, column 14"));
    let back = "at 2s 20 kill n1\nat 1s 30 kill n2";
    assert!(refusal(&format!("{version}cluster 3\n{back}")).contains("line 4"));
    let nested = "at 1s ".repeat(5_000);
    assert!(refusal(&format!("{version}cluster 3\n{nested}kill n1")).contains("line 3"));
}

#[test]
fn a_run_that_plays_differently_here_keeps_every_action_at_its_time() {
    let original = a_run();
    let was = original.recording().actions[2].when.events;
    // Fake a higher event count before the action, or a different final digest.
    for (more, digest, from) in [
        (1, Some(original.digest()), was + 1),
        (40, None, was + 1),
        (0, Some(Digest(1)), original.instant().events),
    ] {
        let mut bookmark = original.bookmark();
        bookmark.recording.actions[2].when.events += more;
        bookmark.digest = digest;
        let other = from_link(&bookmark.to_fragment());
        assert_eq!(shown(&other), shown(&original));
        assert_eq!(other.recording(), original.recording());
        assert_eq!(other.view().branches[0].differs_from, Some(from), "{more} events more");
        let remark = other.remark().map(|remark| remark.text.clone()).unwrap_or_default();
        let says = format!("differently, starting at event {}.", grouped(from));
        assert!(remark.contains(&says), "{remark}");
        assert!(!other.is_past(), "its end is where it ends here");
    }
    let same = from_link(&original.bookmark().to_fragment());
    assert_eq!((same.view().branches[0].differs_from, same.remark()), (None, None));
}

/// The link was made before three bugs of the protocol were fixed, and passes a leader's failure.
#[test]
fn a_link_of_a_version_that_played_differently_is_opened_by_its_times() {
    let link = include_str!("../../../../../../tests/recorded/link-1-before-mending.txt").trim();
    let playground = from_link(link);
    let lines =
        ["rule check-quorum off", "partition n3", "set color blue", "heal", "set shape round"];
    assert_eq!(commands(&playground), lines);
    let shown = Bookmark::parse(link).unwrap().shown;
    assert_eq!(playground.instant().at, shown.at);
    assert!(playground.view().branches[0].differs_from.is_some());
    assert!(playground.verdicts().iter().all(|verdict| verdict.broken.is_none()));
}

/// Both branches are of version 0.1.0, which answered a removal later.
#[test]
fn a_branch_that_is_not_shown_loses_nothing_either() {
    let text =
        include_str!("../../../../../../tests/recorded/0.1.0/two-branches-that-differ.kvorum");
    let kept = Archive::parse(text).unwrap();
    let actions = |archive: &Archive, branch: usize| -> Vec<(Time, Action)> {
        let timed = archive.branches[branch].recording.actions.iter();
        timed.map(|timed| (timed.when.at, timed.action.clone())).collect()
    };
    let is_whole = |playground: &Playground| {
        let now = playground.archive();
        (0..2).all(|branch| actions(&now, branch) == actions(&kept, branch))
            && (0..2)
                .all(|branch| now.branches[branch].played.at == kept.branches[branch].played.at)
    };
    let mut playground = opened(kept.clone());
    assert!(is_whole(&playground), "the other branch was not played yet");
    for branch in [0, 1] {
        go(&mut playground, Input::Branch(branch)).unwrap();
        assert_eq!(playground.now(), kept.branches[branch].shown.at);
        go(&mut playground, Input::SeekEnd).unwrap();
        let marks: Vec<_> =
            playground.view().branches.iter().map(|branch| branch.differs_from).collect();
        assert!(marks[branch].is_some_and(|event| event > 483), "{marks:?}");
        assert!(is_whole(&playground), "{branch}");

        // A reload keeps everything, and does not repeat the remark.
        let text = playground.archive().to_string();
        let reloaded = opened(Archive::parse(&text).unwrap());
        assert_eq!(shown(&reloaded), shown(&playground));
        assert_eq!(reloaded.archive().to_string(), text);
        assert_eq!(reloaded.view().branches, playground.view().branches);
        assert_eq!(reloaded.remark(), None);
    }
}

/// An action was done between two events: the instant before it has the same number of events.
#[test]
fn a_link_to_just_before_an_action_opens_there() {
    let mut playground = a_run();
    let times: Vec<Time> = playground.recording().actions.iter().map(|act| act.when.at).collect();
    for at in times {
        go(&mut playground, Input::Seek(at - Duration::from_micros(1))).unwrap();
        let other = from_link(&playground.bookmark().to_fragment());
        assert_eq!(shown(&other), shown(&playground));
    }
}

#[test]
fn a_stored_run_continues_where_it_was_left() {
    let mut playground = a_run();
    seek(&mut playground, 790_000);
    act(&mut playground, "set shape circle");
    pass(&mut playground, 500);
    playground.apply(Input::Rename(1, " what\n if ".to_string())).unwrap();
    assert_eq!(playground.apply(Input::Rename(1, " ".to_string())), Err(Problem::NoName));
    playground.apply(Input::Play).unwrap();
    let text = playground.archive().to_string();

    let mut other = opened(Archive::parse(&text).unwrap());
    assert_eq!(shown(&other), shown(&playground));
    assert!(other.is_playing());
    assert_eq!(other.archive().to_string(), text);
    assert_eq!(other.view().branches, playground.view().branches);
    go(&mut other, Input::Branch(0)).unwrap();
    go(&mut playground, Input::Branch(0)).unwrap();
    assert_eq!(shown(&other), shown(&playground), "the other branch too");
    pass(&mut other, 20);
    pass(&mut playground, 20);
    assert_eq!(shown(&other), shown(&playground));
}
