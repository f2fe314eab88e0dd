//! `docs/learn/gallery.md`: generates its links, opens them as the page does, and checks that each
//! shows the described situation.

use kvorum_course::{CourseFile, Entry, Lesson, Player, RuleCounterexample};
use kvorum_determinism::time::Duration;
use kvorum_playground::{Bookmark, Input, Playground, RUN_MARK, Speed};
use kvorum_raft::Rule;
use kvorum_render::format::address::{StartOptions, parameter};
use kvorum_script::recording::Instant;
use suites::incidents::Incident;

use super::incidents::{self, broken};
use super::made::{Part, assert_made, block, blocks, read};
use super::played::{apply, go, open, play};

/// A link, and the expectations that must come true, in order, after it is opened.
struct Situation {
    title: String,
    /// The description, in a sentence or two.
    says: String,
    link: String,
    claims: Vec<String>,
}

/// Lessons, each at its first question, and challenges.
const OF_THE_COURSE: [&str; 5] =
    ["split-vote", "partition-and-heal", "stale-read", "restart-from-disk", "figure-8"];

/// Clusters that a seed determines: title, description, address and expectations.
const BY_SEED: [(&str, &str, &str, &[&str]); 2] = [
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
const BY_THE_RULES: [(&str, &str, &str, &[&str]); 5] = [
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
const WITHOUT_A_RULE: [Rule; 5] = [
    Rule::CurrentTermCommit,
    Rule::VoteOnDisk,
    Rule::ReadConfirmation,
    Rule::OneChangeAtATime,
    Rule::PreVote,
];

#[test]
fn every_link_of_the_gallery_opens_and_shows_what_is_said() {
    let sections: [(&str, Vec<Situation>); 4] = [
        ("course", OF_THE_COURSE.map(of_the_course).into()),
        ("seeds", BY_SEED.map(by_seed).into()),
        ("stories", BY_THE_RULES.map(story).into()),
        ("rules", WITHOUT_A_RULE.map(famous).into()),
    ];
    let told = |situations: &[Situation]| -> String {
        let told = |it: &Situation| {
            format!("### {}\n\n{}\n\n{}\n", it.title, it.says, block("text", &it.link))
        };
        situations.iter().map(told).collect()
    };
    let parts = sections.each_ref().map(|(name, situations)| -> Part { (name, told(situations)) });
    assert_made("docs/learn/gallery.md", &[&parts[..], &incidents::tables()].concat());

    let written = blocks("docs/learn/gallery.md");
    let links = written.iter().map(|(_, text)| text.trim_end());
    let situations: Vec<&Situation> = sections.iter().flat_map(|(_, all)| all).collect();
    assert_eq!(links.clone().count(), situations.len());
    for (link, situation) in links.zip(situations) {
        let mut playground = open_address(link);
        for claim in &situation.claims {
            wait_for(&mut playground, claim, &situation.title);
        }
    }
}

/// Opens an address's query or fragment, as the page does.
fn open_address(address: &str) -> Playground {
    if address.contains(RUN_MARK) {
        return open(address);
    }
    let Some((entry, step)) =
        Entry::asked_for(|name| parameter(address, name)).expect("it is there")
    else {
        let beginning =
            StartOptions::asked_for(address, || panic!("{address} leaves the seed to chance"));
        return Playground::new(beginning.nodes, beginning.seed);
    };
    let mut playground = Playground::new(1, 1);
    match CourseFile::parse(entry.text).expect("it can be played") {
        CourseFile::Lesson(lesson) => {
            let mut player = Player::begin(lesson, &mut playground);
            player.skip_to(step, &mut playground);
            let caption = player.caption(&playground);
            assert!(caption.asks(), "{address} leads to a question");
            let text = read("docs/learn/gallery.md");
            assert!(text.contains(&caption.sentence), "{address} asks “{}”", caption.sentence);
        }
        CourseFile::Challenge(challenge) => {
            challenge.play_set_up(&mut playground).expect("it begins");
        }
    }
    playground
}

/// Steps through events until the expectation `claim` is met.
fn wait_for(playground: &mut Playground, claim: &str, title: &str) {
    const MAX_EVENTS: usize = 30_000;
    for _ in 0..MAX_EVENTS {
        if playground.apply(Input::Console(format!("expect {claim}"))).is_ok() {
            return;
        }
        apply(playground, Input::Step);
    }
    panic!("{title}: it never came to `{claim}`, up to {}", playground.now());
}

fn of_the_course(id: &str) -> Situation {
    let entry = Entry::named(id).expect("a lesson or a challenge");
    let (title, about) = (entry.title().to_string(), entry.about());
    let (says, link) = if entry.is_challenge() {
        (format!("Challenge: {about}"), format!("?challenge={id}"))
    } else {
        let lesson = Lesson::parse(entry.text).expect("a lesson");
        let asks = lesson.steps.iter().position(|step| step.choices.is_some());
        let step = asks.expect("it asks something");
        let question = &lesson.steps[step].sentence;
        (format!("{about}\n\n> {question}"), format!("?lesson={id}&step={}", step + 1))
    };
    Situation { title, says, link, claims: Vec::new() }
}

fn by_seed((title, says, link, claims): (&str, &str, &str, &[&str])) -> Situation {
    let claims = claims.iter().map(ToString::to_string).collect();
    Situation { title: title.to_string(), says: says.to_string(), link: link.to_string(), claims }
}

fn story((title, name, before, claims): (&str, &str, &str, &[&str])) -> Situation {
    let script = read(&format!("tests/data/scripts/{name}.kvorum"));
    let comments = script.lines().map_while(|line| line.strip_prefix('#')).map(str::trim);
    let says = comments.collect::<Vec<_>>().join(" ");
    let mut playground = play(&script);
    let mut actions = playground.recording().actions.iter();
    let first = actions.find(|timed| timed.action.to_string().starts_with(before));
    let at = first.expect("the action is in the story").when.at;
    go(&mut playground, Input::Seek(at - Duration::from_millis(20)));
    apply(&mut playground, Input::Speed(Speed::Automatic));
    let link = format!("#{}", playground.bookmark().to_fragment());
    Situation { says, link, ..by_seed((title, "", "", claims)) }
}

fn famous(rule: Rule) -> Situation {
    let famous = RuleCounterexample::of(rule);
    let mut playground = Playground::new(1, 1);
    go(&mut playground, Input::Open(Box::new(famous.archive().expect("a famous run"))));
    let switched = if rule.on_by_default() { "off" } else { "on" };
    Situation {
        title: famous.title().to_string(),
        says: format!("The `{rule}` rule is turned {switched}. {}", famous.description()),
        link: format!("#{}", playground.bookmark().to_fragment()),
        claims: vec!["holds".to_string(), format!("violates {}", rule.about().falls)],
    }
}

#[test]
fn every_incident_has_a_walkthrough_with_the_name_of_its_script() {
    for incident in Incident::load_all() {
        let name = incident.name();
        assert!(Entry::named(name).is_some(), "?lesson={name} opens nothing");
    }
}

/// Each link is to the run without the incident's rules, at the instant at which its script stops.
#[test]
fn a_link_to_an_incident_opens_at_its_failure() {
    for incident in Incident::load_all() {
        let (runner, _) = incident.run_without_rules(&incident.protective_rules());
        let cluster = runner.run().cluster();
        let shown = Instant { events: cluster.events(), at: cluster.now() };
        let mut playground = open(&format!("#{}", Bookmark::of(&runner).to_fragment()));
        let opened = playground.bookmark();
        assert_eq!(
            (opened.shown, opened.digest),
            (shown, Some(cluster.digest())),
            "{}",
            incident.name()
        );
        for property in broken(&runner) {
            wait_for(&mut playground, &format!("violates {property}"), incident.title());
        }
    }
}
