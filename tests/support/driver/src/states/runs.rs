//! The runs that the page's states are based on, and how to reach each: by user input or by a link.
//!
//! Each run is reproducible: the seed is fixed, and the page starts paused and steps to specific
//! events.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::{Size, course, sweep};
use crate::chromium::Scheme;
use crate::page::Page;

/// A prepared run that the page can be opened on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// The beginning of a cluster.
    Begin,
    /// A leader was just elected.
    Leader,
    /// A candidate collects votes after the leader was killed.
    Election,
    /// A cluster with some history, and a write in progress.
    History,
    /// `History` a little later.
    Write,
    /// `History` with a pinned instant, a second branch that forks shortly before the end, and a
    /// selected node.
    Branches,
    /// The second of two branches, forked at an action of the first.
    Past,
    /// A leader and one follower cut off from three nodes that have elected another leader.
    Parted,
    /// Two sides whose nodes alternate on the ring.
    Walls,
    /// A leader that sends its snapshot to a learner.
    Snapshot,
    /// A console with an answer, a mistake, and a word to complete.
    Console,
    /// Answers to clients that contradict each other.
    Unordered,
    /// A property that a switched rule has broken.
    Broken,
    /// `Broken`, plus a partition, a lying disk, a dead node, and an instant in the past.
    All,
    /// Two branches from one seed, of which one breaks a property.
    Famous,
    /// A step of a lesson.
    Lesson,
    /// A question of a lesson.
    Question,
    /// The outcome after a question was answered.
    Answered,
    /// The summary at the end of a lesson.
    After,
    /// A challenge with all its hints.
    Challenge,
    Solved,
    /// A lesson that the user has disturbed.
    Disturbed,
    /// An act of the tour.
    Tour,
    /// An exercise of *Build it*: with all its hints, and (below) after a failed and after a passed
    /// test.
    Hinted,
    Failed,
    Passed,
    /// A question of the lesson on Paxos, and (below) the end of the lesson on two-phase commit.
    Paxos,
    LastLesson,
    /// The answers of a class are on the teacher's desk.
    Desk,
    /// A practice set of AppendEntries problems, which the student has left for now.
    PracticeMessage,
    /// The same with problems about safe entries.
    PracticeLogs,
    Three,
    Seven,
    TwentyFive,
    FiftyOne,
}

impl Run {
    /// Opens the page again on this run, with a light laptop's settings and reduced motion.
    pub async fn open(self, page: &Page) -> WebDriverResult<()> {
        const LAPTOP: Size = (1440, 900);
        page.resize(LAPTOP.0, LAPTOP.1).await?;
        page.media(Scheme::Light, true).await?;
        // A distinct address keeps the page from resuming an earlier run.
        let name = format!("{self:?}").to_lowercase();
        page.go(&format!(
            "?seed=7&nodes={}&paused{}&state={name}{}",
            self.nodes(),
            self.speed(),
            self.link()
        ))
        .await?;
        if matches!(self, Self::PracticeMessage | Self::PracticeLogs) {
            // The sweep switches modes with a shortcut, which practice mode would ignore.
            page.click("button", "Exit practice").await?;
        }
        page.find("main", "Cluster view").await?;
        self.reach(page).await?;
        // Move the pointer out of the way.
        page.point_at((0.0, 0.0)).await
    }

    /// Opens the run from `link` as an embedded page with these parts.
    pub async fn open_in_frame(self, page: &Page, parts: &str, link: &str) -> WebDriverResult<()> {
        let fragment = link.split_once('#').map_or("", |(_, fragment)| fragment);
        let name = format!("{self:?}").to_lowercase();
        page.go(&format!("?paused&speed=1000&embed={parts}&state={name}#{fragment}")).await?;
        page.find("main", "Cluster view").await?;
        self.prepare(page).await
    }

    fn nodes(self) -> u32 {
        match self {
            Self::Three => 3,
            Self::Seven => 7,
            Self::TwentyFive => 25,
            Self::FiftyOne => 51,
            _ => 5,
        }
    }

    /// Only the course's runs play by themselves, each step until its conditions are met.
    fn speed(self) -> &'static str {
        match self {
            Self::Lesson
            | Self::Question
            | Self::Answered
            | Self::After
            | Self::Challenge
            | Self::Solved
            | Self::Disturbed
            | Self::Tour => "&speed=1000",
            _ => "",
        }
    }

    /// The run's extra query parameters, or its fragment.
    fn link(self) -> String {
        let run = match self {
            Self::Broken => broken_run(),
            Self::All => all(),
            Self::Hinted | Self::Failed => return "&mode=code&stage=4".to_owned(),
            Self::Paxos => return "&lesson=paxos&step=6".to_owned(),
            Self::LastLesson => return "&lesson=two-phase-commit&step=99".to_owned(),
            Self::Passed => return "&mode=code&stage=2".to_owned(),
            Self::PracticeMessage => return "&practice=append&set=7".to_owned(),
            Self::PracticeLogs => return "&practice=safe&set=7".to_owned(),
            _ => return String::new(),
        };
        format!("#{}", run.bookmark().to_fragment())
    }

    /// Brings a freshly opened page to this run.
    async fn reach(self, page: &Page) -> WebDriverResult<()> {
        match self {
            Self::FiftyOne => return many(page).await,
            Self::Famous => return counterexample(page).await,
            Self::Hinted => return course::hints(page).await,
            Self::Failed => return course::failed(page).await,
            Self::Passed => return course::passed(page).await,
            Self::Paxos => return page.shows("region", "Guide", "time is paused").await,
            Self::LastLesson => {
                page.shows("region", "Guide", "The cluster is yours now.").await?;
                return page.click("button", "Next").await;
            }
            Self::Desk => return course::desk(page).await,
            Self::Begin | Self::Broken | Self::All | Self::PracticeMessage | Self::PracticeLogs => {
                return Ok(());
            }
            Self::Answered => return page.fast_forward(self.prepare(page)).await,
            _ if !self.speed().is_empty() => return self.prepare(page).await,
            _ => step_until(page, ("list", "The cluster now"), &["Leader n"]).await?,
        }
        let leader = page.leader(&[]).await?;
        match self {
            Self::Election => {
                write(page, "color", "blue").await?;
                page.press_on(leader, "Kill").await?;
                step_until(page, ("main", "Cluster view"), &["Candidate", "2 of 5"]).await
            }
            Self::History => history(page, leader).await,
            Self::Write => {
                history(page, leader).await?;
                step(page, 3).await
            }
            Self::Branches => {
                history(page, leader).await?;
                self.prepare(page).await
            }
            Self::Past => past(page, leader).await,
            Self::Parted => split(page, leader).await,
            Self::Walls => walls(page).await,
            Self::Snapshot => snapshot(page, leader).await,
            Self::Console => console(page).await,
            Self::Unordered => unordered(page, leader).await,
            Self::Three | Self::Seven | Self::TwentyFive => {
                write(page, "color", "blue").await?;
                page.set("shape", "circle", 1).await?;
                step(page, 12).await
            }
            _ => Ok(()),
        }
    }

    /// Runs the part of the setup that also works in an embedded page, through `show.js`.
    async fn prepare(self, page: &Page) -> WebDriverResult<()> {
        let script = self.script();
        if script.is_empty() {
            return Ok(());
        }
        let state = super::State { name: "its preparation", run: self, go: script, shows: "body" };
        let faults = sweep(page, None, &[&state], "() => []", true).await?;
        assert!(faults.is_empty(), "{self:?}: {faults:?}");
        Ok(())
    }

    fn script(self) -> &'static str {
        match self {
            Self::Branches => {
                "press('P'); await frames(2);
                await repeat(12, () => press(','));
                if (one('.tabs')?.checkVisibility()) await line('set color red'); else press('R');
                await frames(2);
                await repeat(12, () => press('.'));
                press('j'); await frames(2); click('.card-name'); await frames(2); press('n');"
            }
            Self::Lesson => {
                "await take('Partition and heal'); await onward(() => isShown('.guide'), 1);"
            }
            Self::Question => {
                "await take('Partition and heal'); await onward(() => isShown('.answers'));"
            }
            Self::Answered => {
                "await take('Partition and heal'); await onward(() => isShown('.answers'));
                click('.answer'); await until(() => isShown('.guide-outcome b'));"
            }
            Self::After => {
                "await take('Partition and heal'); await onward(() => isShown('.guide-onward'));"
            }
            Self::Challenge => {
                "await take('A quiet election'); await until(() => isShown('.goals'));
                await repeat(3, () => click('.standing > button:last-child'), 2);"
            }
            Self::Solved => {
                "await take('A quiet election'); await until(() => isShown('.goals'));
                await line('transfer n2'); await pressNamed('Play');
                await until(() => named('Hand in…'));"
            }
            // A manual action interrupts the lesson.
            Self::Disturbed => {
                "await take('Partition and heal'); await onward(() => isShown('.guide'), 1);
                press('R'); await until(() => isShown('.guide-trouble'));"
            }
            Self::Tour => {
                "click('#lessons'); await pressNamed('Take the tour');
                await until(() => isShown('.guide'));"
            }
            _ => "",
        }
    }
}

/// A run in which, without the election restriction, a node that lacks a committed entry is elected
/// leader.
pub fn broken_run() -> Playground {
    let mut playground = Playground::new(3, 5);
    let apply = |playground: &mut Playground, input| playground.apply(input).expect("is done");
    let pass = |playground: &mut Playground, millis: u64| {
        apply(playground, Input::Play);
        for _ in 0..millis {
            apply(playground, Input::Advance(RealTime::from_millis(1)));
        }
    };
    apply(&mut playground, Input::Speed(Speed::new(1_000)));
    pass(&mut playground, 600);
    let leader = playground.view().summary.leader.expect("a leader").0;
    let behind = leader % 3 + 1;
    let lines = [
        ("rule election-restriction off".to_owned(), 0),
        (format!("kill n{behind}"), 0),
        ("set color blue".to_owned(), 400),
        (format!("kill n{leader}"), 0),
        (format!("restart n{behind}"), 300),
        (format!("timeout n{behind}"), 400),
    ];
    for (line, millis) in lines {
        apply(&mut playground, Input::Console(line));
        pass(&mut playground, millis);
    }
    apply(&mut playground, Input::Pause);
    playground
}

/// A link to [`broken_run`].
pub fn broken_link() -> String {
    format!("?#{}", broken_run().bookmark().to_fragment())
}

/// A run with every status that the header can show: a switched rule, a broken property, a
/// partition, and a lying disk.
fn all() -> Playground {
    let mut playground = broken_run();
    let lines = ["partition n1 | n2 n3", "disk n1 lies", "chaos 2%"];
    for line in lines {
        playground.apply(Input::Console(line.to_owned())).expect("is done");
    }
    playground.apply(Input::Play).expect("plays");
    for _ in 0..100 {
        playground.apply(Input::Advance(RealTime::from_millis(1))).expect("goes on");
    }
    playground.apply(Input::Pause).expect("pauses");
    playground
}

/// The counterexample of Figure 8, at its end.
async fn counterexample(page: &Page) -> WebDriverResult<()> {
    page.command("famous current-term-commit").await?;
    page.shows("region", "Where they differ", "The branches first differ at").await?;
    page.click("button", "Pause").await?;
    page.click("button", "Go there").await?;
    page.press("n").await?;
    page.shows("region", "Branch without current-term-commit", " violated").await
}

/// Writes through n1, until the answer arrives.
async fn write(page: &Page, key: &str, value: &str) -> WebDriverResult<()> {
    page.set(key, value, 1).await?;
    next(page, "reply to you").await?;
    page.answered(&format!("set {key} {value}"), "success").await
}

/// Goes on to the next event of this kind.
async fn next(page: &Page, kind: &str) -> WebDriverResult<()> {
    /// The default choice, which is restored for the screenshots.
    const USUAL: &str = "election";
    let before = page.text("timer", "Cluster time").await?;
    page.choose("What to jump to", kind).await?;
    page.click("button", &format!("Next {kind}")).await?;
    let is_there = "(now, before) => now !== before && !document.querySelector('.notice.progress')";
    page.reads("timer", "Cluster time", "a later time", is_there, json!(before)).await?;
    page.choose("What to jump to", USUAL).await
}

/// A mixed history: writes, a leader that is killed and restarted, and one more write in progress.
async fn history(page: &Page, leader: u32) -> WebDriverResult<()> {
    for (key, value) in [("color", "blue"), ("shape", "circle")] {
        write(page, key, value).await?;
    }
    page.press_on(leader, "Kill").await?;
    next(page, "election").await?;
    write(page, "color", "green").await?;
    page.press_on(leader, "Restart").await?;
    write(page, "size", "large").await?;
    page.set("taste", "sweet", leader).await?;
    let put = "appends set taste sweet to its log";
    step_until(page, ("log", "Events, newest first"), &[put]).await
}

/// A second branch, forked at an action of the first.
async fn past(page: &Page, leader: u32) -> WebDriverResult<()> {
    history(page, leader).await?;
    page.press("u").await?;
    step(page, 120).await
}

/// The leader and one follower on one side, and on the other three nodes that have elected another
/// leader.
async fn split(page: &Page, leader: u32) -> WebDriverResult<()> {
    write(page, "color", "blue").await?;
    let with_it = leader % 5 + 1;
    for node in 1..=5 {
        page.tick(&format!("n{node} on side A"), [leader, with_it].contains(&node)).await?;
    }
    page.click("button", "Split").await?;
    page.set("color", "red", leader).await?;
    next(page, "election").await?;
    let new = page.leader(&[leader, with_it]).await?;
    page.set("color", "green", new).await?;
    step(page, 12).await
}

/// With read confirmation off, a deposed leader that does not know it serves a stale read.
async fn unordered(page: &Page, leader: u32) -> WebDriverResult<()> {
    page.press("c").await?;
    for rule in ["read-confirmation", "check-quorum"] {
        page.type_line(&format!("rule {rule} off")).await?;
    }
    split(page, leader).await?;
    next(page, "reply to you").await?;
    page.answered("set color green", "success").await?;
    page.press("c").await?;
    page.type_line(&format!("get color from n{leader}")).await?;
    step_until(page, ("list", "The cluster now"), &["not linearizable"]).await
}

/// A write in a cluster so large that stepping to the first leader would take long.
async fn many(page: &Page) -> WebDriverResult<()> {
    page.click("button", "Next election").await?;
    let leader = page.leader(&[]).await?;
    page.set("color", "blue", leader).await?;
    step(page, 40).await
}

/// A partition across the ring: neighbors are on different sides.
async fn walls(page: &Page) -> WebDriverResult<()> {
    write(page, "color", "blue").await?;
    for node in 1..=5 {
        page.tick(&format!("n{node} on side A"), [1, 3].contains(&node)).await?;
    }
    page.click("button", "Split").await?;
    step(page, 12).await
}

/// A learner that joins after the leader has compacted the beginning of its log.
async fn snapshot(page: &Page, leader: u32) -> WebDriverResult<()> {
    page.press("c").await?;
    page.type_line("snapshot every 3 chunk 40").await?;
    for (key, value) in [("color", "blue"), ("shape", "circle"), ("size", "large")] {
        write(page, key, value).await?;
    }
    page.press("c").await?;
    page.type_line("add n6 learner").await?;
    page.click("tab", "Events").await?;
    let sends = format!("n{leader} sends n6 a snapshot");
    step_until(page, ("log", "Events, newest first"), &[&sends]).await?;
    step(page, 5).await?;
    page.press_on(leader, "Inspect").await
}

/// A console with an answer, a mistake, and a word to complete.
async fn console(page: &Page) -> WebDriverResult<()> {
    // On a phone this opens the sheet, too.
    page.press("c").await?;
    for line in ["set color blue", "curl \"http://localhost:8080/get?key=color\"", "kill"] {
        page.type_line(line).await?;
        step(page, 60).await?;
    }
    page.fill("Console", "p").await?;
    page.press(Key::Tab + "").await
}

/// JavaScript that schedules work for after the page has rendered. Timers would wait some
/// milliseconds each.
const SOON: &str = "const { port1, port2 } = new MessageChannel();
    let work, since;
    // After 16 ms of rendering, Yew goes on in a timer.
    const look = () => {
        const now = Date.now();
        if (now - since < 16) return work();
        since = now;
        setTimeout(look);
    };
    port1.onmessage = look;
    const soon = it => { work = it; since = Date.now(); port2.postMessage(0); };";

/// Steps this many events.
async fn step(page: &Page, events: u32) -> WebDriverResult<()> {
    let script = "const next = left => {
            if (left === 0) return done();
            button.click();
            soon(() => next(left - 1));
        };
        next(events);";
    let script = format!("const [button, events, done] = arguments; {SOON} {script}");
    let button = page.find("button", "Step").await?.to_json()?;
    page.driver().execute_async(&script, vec![button, json!(events)]).await.map(drop)
}

/// Steps until an element shows one of these words: exactly to the first event after which it does.
async fn step_until<Words: AsRef<str>>(
    page: &Page,
    (role, name): (&str, &str),
    any: &[Words],
) -> WebDriverResult<()> {
    let any: Vec<&str> = any.iter().map(AsRef::as_ref).collect();
    // In the page, since a state may be a thousand events away.
    let script = "const next = left => {
            const shown = element.innerText.split(/\\s+/).join(' ');
            if (any.some(words => shown.includes(words))) return done(true);
            if (left === 0) return done(false);
            button.click();
            soon(() => next(left - 1));
        };
        next(most);";
    let script = format!("const [button, element, any, most, done] = arguments; {SOON} {script}");
    let button = page.find("button", "Step").await?.to_json()?;
    let element = page.find(role, name).await?.to_json()?;
    let arguments = vec![button, element, json!(any), json!(MAX_EVENTS)];
    let found: bool = page.driver().execute_async(&script, arguments).await?.convert()?;
    assert!(found, "none of {any:?} is in the {role} {name:?} after {MAX_EVENTS} events");
    Ok(())
}

const MAX_EVENTS: u32 = 3_000;
