//! `docs/learn/gallery.md`: generates its links, opens them as the app does, and checks that each
//! shows the described situation.

use kvorum_course::{CourseFile, Entry, Lesson, Player, RuleCounterexample};
use kvorum_determinism::time::Duration;
use kvorum_playground::{Bookmark, Input, Playground, RUN_MARK, Speed};
use kvorum_raft::Rule;
use kvorum_render::format::address::{StartOptions, parameter};
use kvorum_script::recording::Instant;
use suites::incidents::Incident;

use super::{Section, assert_up_to_date, incident_tables};
use crate::files::read;
use crate::incidents::violated_properties;
use crate::markdown::{block, code_blocks};
use crate::playground::{apply, apply_and_wait, open_link, run_script};

const GALLERY: &str = "docs/learn/gallery.md";

/// A link, and the expectations that must come true, in order, after it is opened.
struct Situation {
    title: String,
    /// The description, in a sentence or two.
    description: String,
    link: String,
    expectations: Vec<String>,
}

/// Lessons, each at its first question, and challenges.
const COURSE_ENTRIES: [&str; 5] =
    ["split-vote", "partition-and-heal", "stale-read", "restart-from-disk", "figure-8"];

/// Clusters that a seed determines: title, description, address and expectations.
const SEEDED_CLUSTERS: [(&str, &str, &str, &[&str]); 2] = [
    (
        "A term without a leader",
        "Three of the five nodes start an election at the same time and split the vote, so no one \
         wins term 1. In term 2, n5 becomes the leader.",
        "?seed=46&nodes=5",
        &[
            "count leaders 0",
            "vote n3 on n5",
            "vote n4 on n2",
            "count terms-without-leader 1",
            "leader n5",
        ],
    ),
    (
        "Fifty-one nodes",
        "This is the largest cluster you can create in the app. A candidate needs 26 votes to \
         win, but otherwise the election works just as it does in a small cluster.",
        "?seed=1&nodes=51",
        &["no leader", "count leaders 1", "holds"],
    ),
];

/// Scripts of `tests/data/scripts` with all rules on. Each link opens shortly before the named
/// action.
const SCRIPTED_RUNS: [(&str, &str, &str, &[&str]); 5] = [
    (
        "Two leaders at once",
        "old-leader-returns",
        "pause n1",
        &["count leaders 1", "count leaders 2", "n3 leads", "n1 follows", "holds"],
    ),
    (
        "A node that's cut off serves stale reads",
        "stale-read",
        "partition",
        &["value color green on n1", "value color blue on n3", "count stale-reads 1"],
    ),
    (
        "A new leader overwrites uncommitted entries",
        "log-conflict-repaired",
        "partition",
        &["log 1 1 1 1 on n2", "count overwritten-entries at least 1", "no value lost on all"],
    ),
    (
        "A crash leaves half a record on disk",
        "torn-write",
        "set shape",
        &["value shape circle on n1", "value shape circle on n2", "holds"],
    ),
    (
        "Disks that lie",
        "disk-lies",
        "disk n1 lies",
        &["value color green on n2", "violates acknowledged-writes"],
    ),
];

/// The rules whose counterexamples the gallery shows.
const COUNTEREXAMPLE_RULES: [Rule; 5] = [
    Rule::CurrentTermCommit,
    Rule::VoteOnDisk,
    Rule::ReadConfirmation,
    Rule::OneChangeAtATime,
    Rule::PreVote,
];

#[test]
fn the_gallery_is_up_to_date_and_each_link_shows_what_it_describes() {
    let groups: [(&str, Vec<Situation>); 4] = [
        ("course", COURSE_ENTRIES.map(from_course).into()),
        ("seeds", SEEDED_CLUSTERS.map(from_seed).into()),
        ("stories", SCRIPTED_RUNS.map(from_script).into()),
        ("rules", COUNTEREXAMPLE_RULES.map(from_counterexample).into()),
    ];

    // The document matches the situations.
    let mut sections: Vec<Section> = Vec::new();
    for (name, situations) in &groups {
        sections.push((*name, situations.iter().map(to_markdown).collect()));
    }
    sections.extend(incident_tables::tables());
    assert_up_to_date(GALLERY, &sections);

    // Each of its code blocks is a link that leads to the described situation.
    let blocks = code_blocks(GALLERY);
    let situations: Vec<&Situation> = groups.iter().flat_map(|(_, group)| group).collect();
    assert_eq!(blocks.len(), situations.len(), "Add new links to this test, not to {GALLERY}.");
    for ((_, link), situation) in blocks.iter().zip(situations) {
        let mut playground = open_address(link.trim_end());
        for expectation in &situation.expectations {
            step_until(&mut playground, expectation, &situation.title);
        }
    }
}

fn to_markdown(situation: &Situation) -> String {
    let Situation { title, description, link, .. } = situation;
    format!("### {title}\n\n{description}\n\n{}\n", block("text", link))
}

/// Opens an address's query or fragment, as the app does.
fn open_address(address: &str) -> Playground {
    if address.contains(RUN_MARK) {
        return open_link(address);
    }
    let Some((entry, step)) =
        Entry::asked_for(|name| parameter(address, name)).expect("Fix the link.")
    else {
        let beginning = StartOptions::asked_for(address, || panic!("Add a seed to {address}."));
        return Playground::new(beginning.nodes, beginning.seed);
    };
    let mut playground = Playground::new(1, 1);
    match CourseFile::parse(entry.text).expect("Fix the course file.") {
        CourseFile::Lesson(lesson) => {
            let mut player = Player::begin(lesson, &mut playground);
            player.skip_to(step, &mut playground);
            let caption = player.caption(&playground);
            assert!(caption.asks(), "Point {address} at a step that asks a question.");
            let text = read(GALLERY);
            assert!(
                text.contains(&caption.sentence),
                "Make {GALLERY} quote the question at {address}: {}",
                caption.sentence
            );
        }
        CourseFile::Challenge(challenge) => {
            challenge.play_set_up(&mut playground).expect("Fix the challenge's setup.");
        }
    }
    playground
}

/// Steps through events until an expectation is met.
fn step_until(playground: &mut Playground, expectation: &str, title: &str) {
    const MAX_EVENTS: usize = 30_000;
    for _ in 0..MAX_EVENTS {
        if playground.apply(Input::Console(format!("expect {expectation}"))).is_ok() {
            return;
        }
        apply(playground, Input::Step);
    }
    panic!(
        "`{expectation}` still wasn't true at {} in “{title}”. Update its link, or its \
         description and expectations.",
        playground.now()
    );
}

fn from_course(id: &str) -> Situation {
    let entry = Entry::named(id).expect("Remove the unknown ID from COURSE_ENTRIES.");
    let title = entry.title().to_string();
    let about = entry.about();

    let (description, link) = if entry.is_challenge() {
        (format!("Challenge: {about}"), format!("?challenge={id}"))
    } else {
        let lesson = Lesson::parse(entry.text).expect("a lesson");
        let asks = lesson.steps.iter().position(|step| step.choices.is_some());
        let step = asks.expect("Choose a lesson that asks a question.");
        let question = &lesson.steps[step].sentence;
        (format!("{about}\n\n> {question}"), format!("?lesson={id}&step={}", step + 1))
    };
    Situation { title, description, link, expectations: Vec::new() }
}

fn from_seed((title, description, link, expectations): (&str, &str, &str, &[&str])) -> Situation {
    let expectations = expectations.iter().map(ToString::to_string).collect();
    Situation {
        title: title.to_string(),
        description: description.to_string(),
        link: link.to_string(),
        expectations,
    }
}

fn from_script((title, name, before, expectations): (&str, &str, &str, &[&str])) -> Situation {
    let script = read(&format!("tests/data/scripts/{name}.kvorum"));
    let comments = script.lines().map_while(|line| line.strip_prefix('#')).map(str::trim);
    let description = comments.collect::<Vec<_>>().join(" ");

    let mut playground = run_script(&script);
    let mut actions = playground.recording().actions.iter();
    let first = actions.find(|timed| timed.action.to_string().starts_with(before));
    let at = first.expect("Name one of the script's actions in SCRIPTED_RUNS.").when.at;
    apply_and_wait(&mut playground, Input::Seek(at - Duration::from_millis(20)));
    apply(&mut playground, Input::Speed(Speed::Automatic));
    let link = format!("#{}", playground.bookmark().to_fragment());
    Situation { description, link, ..from_seed((title, "", "", expectations)) }
}

fn from_counterexample(rule: Rule) -> Situation {
    let counterexample = RuleCounterexample::of(rule);
    let mut playground = Playground::new(1, 1);
    apply_and_wait(
        &mut playground,
        Input::Open(Box::new(counterexample.archive().expect("Fix the counterexample."))),
    );
    let switched = if rule.on_by_default() { "off" } else { "on" };
    Situation {
        title: counterexample.title().to_string(),
        description: format!(
            "The `{rule}` rule is turned {switched}. {}",
            counterexample.description()
        ),
        link: format!("#{}", playground.bookmark().to_fragment()),
        expectations: vec!["holds".to_string(), format!("violates {}", rule.about().falls)],
    }
}

#[test]
fn every_incident_has_a_walkthrough_with_the_name_of_its_script() {
    for incident in Incident::load_all() {
        let name = incident.name();
        assert!(Entry::named(name).is_some(), "Add a walkthrough that `?lesson={name}` opens.");
    }
}

#[test]
fn a_link_to_an_incident_opens_at_its_failure() {
    for incident in Incident::load_all() {
        // Without its rules, the script stops at the failure.
        let (runner, _) = incident.run_without_rules(&incident.protective_rules());
        let cluster = runner.run().cluster();
        let failure = Instant { events: cluster.events(), at: cluster.now() };

        let mut playground = open_link(&format!("#{}", Bookmark::of(&runner).to_fragment()));

        let opened = playground.bookmark();
        assert_eq!(
            (opened.shown, opened.digest),
            (failure, Some(cluster.digest())),
            "The link to {} replays differently. Check that it records every action.",
            incident.name()
        );
        for property in violated_properties(&runner) {
            step_until(&mut playground, &format!("violates {property}"), incident.title());
        }
    }
}
