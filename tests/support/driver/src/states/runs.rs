//! The prepared runs that the known states start from, and how to open each of them.
//!
//! Every run is reproducible, because the seed is fixed and the page starts paused and steps to
//! specific events.

use thirtyfour::error::WebDriverResult;

use super::{State, course, setup, violations};
use crate::chromium::ColorScheme;
use crate::page::Page;

/// A prepared run that the page can be opened on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// A cluster in which nothing has happened yet.
    Begin,
    /// A leader has just been elected.
    Leader,
    /// A candidate is collecting votes after the leader was killed.
    Election,
    /// A cluster with some history, and a write in progress.
    History,
    /// `History` a few events later.
    Write,
    /// `History` with a pinned instant, a second branch that forks shortly before the end, and a
    /// selected node.
    Branches,
    /// The second of two branches, which forks at an action in the first.
    Past,
    /// A leader and one follower are cut off from three nodes that have elected another leader.
    Parted,
    /// A partition whose sides alternate around the ring.
    Walls,
    /// A leader is sending its snapshot to a learner.
    Snapshot,
    /// The console shows a response, an error, and a word to complete.
    Console,
    /// A stale read has made the clients' history non-linearizable.
    Unordered,
    /// Turning off a rule has led to a violated property.
    Broken,
    /// `Broken` with more faults, so that the header shows every status.
    All,
    /// Two branches from one seed, one of which violates a property.
    Famous,
    /// A step of a lesson.
    Lesson,
    /// A question in a lesson.
    Question,
    /// The outcome of a question that has been answered.
    Answered,
    /// The summary at the end of a lesson.
    After,
    /// A challenge with all its hints shown.
    Challenge,
    /// A challenge that has been solved.
    Solved,
    /// A lesson that the user has interrupted with an action of their own.
    Disturbed,
    /// The start of the tour.
    Tour,
    /// A *Build it* exercise with all its hints shown.
    Hinted,
    /// A *Build it* exercise whose tests have failed.
    Failed,
    /// A *Build it* exercise whose tests have passed.
    Passed,
    /// A question in the lesson on Paxos.
    Paxos,
    /// The end of the lesson on two-phase commit.
    LastLesson,
    /// The gradebook contains a class's submissions.
    Desk,
    /// A practice set about AppendEntries, which the student has left for now.
    PracticeMessage,
    /// A practice set about safe entries, which the student has left for now.
    PracticeLogs,
    // Clusters of other sizes, each with a write in progress.
    Three,
    Seven,
    TwentyFive,
    FiftyOne,
}

impl Run {
    /// Loads the app at laptop size, in light colors with reduced motion, and sets up this run.
    pub async fn open(self, page: &Page) -> WebDriverResult<()> {
        let reduces_motion = true;
        page.resize(1440, 900).await?;
        page.emulate_media(ColorScheme::Light, reduces_motion).await?;

        let nodes = self.node_count();
        let speed = if self.is_guided() { "&speed=1000" } else { "" };
        let name = self.name_in_url();
        let suffix = self.url_suffix();
        page.open_app(&format!("?seed=7&nodes={nodes}&paused{speed}&state={name}{suffix}")).await?;

        // `show.js` switches modes with a shortcut, which practice mode would ignore.
        if matches!(self, Self::PracticeMessage | Self::PracticeLogs) {
            page.click("button", "Exit practice").await?;
        }
        page.find("main", "Cluster view").await?;
        self.set_up(page).await?;

        // Move the pointer out of the way.
        page.move_mouse_to((0.0, 0.0)).await
    }

    /// Opens `link`, a shared link to this run, as an embedded page that shows these `parts`.
    pub async fn open_embedded(self, page: &Page, parts: &str, link: &str) -> WebDriverResult<()> {
        let fragment = link.split_once('#').map_or("", |(_, fragment)| fragment);
        let name = self.name_in_url();
        page.open_app(&format!("?paused&speed=1000&embed={parts}&state={name}#{fragment}")).await?;

        page.find("main", "Cluster view").await?;
        self.run_setup_script(page).await
    }

    /// Gives each run a distinct URL, which keeps the app from resuming the previous run.
    fn name_in_url(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    fn node_count(self) -> u32 {
        match self {
            Self::Three => 3,
            Self::Seven => 7,
            Self::TwentyFive => 25,
            Self::FiftyOne => 51,
            _ => 5,
        }
    }

    /// Whether the setup script starts a lesson, a challenge, or the tour. These runs play by
    /// themselves, whereas the others are stepped through.
    fn is_guided(self) -> bool {
        matches!(
            self,
            Self::Lesson
                | Self::Question
                | Self::Answered
                | Self::After
                | Self::Challenge
                | Self::Solved
                | Self::Disturbed
                | Self::Tour
        )
    }

    /// Returns the extra query parameters or the fragment that the run's URL ends with, if any.
    fn url_suffix(self) -> String {
        match self {
            Self::Broken => {
                format!("#{}", violations::run_with_violation().bookmark().to_fragment())
            }
            Self::All => {
                format!("#{}", violations::run_with_every_status().bookmark().to_fragment())
            }
            Self::Hinted | Self::Failed => "&mode=code&stage=4".to_owned(),
            Self::Passed => "&mode=code&stage=2".to_owned(),
            Self::Paxos => "&lesson=paxos&step=6".to_owned(),
            Self::LastLesson => "&lesson=two-phase-commit&step=99".to_owned(),
            Self::PracticeMessage => "&practice=append&set=7".to_owned(),
            Self::PracticeLogs => "&practice=safe&set=7".to_owned(),
            _ => String::new(),
        }
    }

    /// Performs the user's actions that turn a freshly loaded page into this run.
    async fn set_up(self, page: &Page) -> WebDriverResult<()> {
        match self {
            // The URL is all that these runs need.
            Self::Begin | Self::Broken | Self::All | Self::PracticeMessage | Self::PracticeLogs => {
                Ok(())
            }
            Self::FiftyOne => setup::start_write_in_large_cluster(page).await,
            Self::Famous => setup::open_figure_8(page).await,
            Self::Hinted => course::reveal_all_hints(page).await,
            Self::Failed => course::fail_exercise(page).await,
            Self::Passed => course::pass_exercise(page).await,
            Self::Desk => course::fill_gradebook(page).await,
            Self::Paxos => page.wait_for_text_in("region", "Guide", "time is paused").await,
            Self::LastLesson => {
                page.wait_for_text_in("region", "Guide", "The cluster is yours now.").await?;
                page.click("button", "Next").await
            }
            Self::Answered => page.fast_forward(self.run_setup_script(page)).await,
            _ if self.is_guided() => self.run_setup_script(page).await,
            _ => self.set_up_from_first_election(page).await,
        }
    }

    /// Steps until the first leader is elected, and sets up the rest of the run from there.
    async fn set_up_from_first_election(self, page: &Page) -> WebDriverResult<()> {
        let leader = setup::elect_first_leader(page).await?;
        match self {
            Self::Election => setup::start_second_election(page, leader).await,
            Self::History => setup::build_history(page, leader).await,
            Self::Write => {
                setup::build_history(page, leader).await?;
                setup::step_events(page, 3).await
            }
            Self::Branches => {
                setup::build_history(page, leader).await?;
                self.run_setup_script(page).await
            }
            Self::Past => setup::fork_history(page, leader).await,
            Self::Parted => setup::cut_off_leader(page, leader).await,
            Self::Walls => setup::partition_across_ring(page).await,
            Self::Snapshot => setup::send_snapshot_to_learner(page, leader).await,
            Self::Console => setup::fill_console(page).await,
            Self::Unordered => setup::cause_stale_read(page, leader).await,
            Self::Three | Self::Seven | Self::TwentyFive => setup::start_second_write(page).await,
            _ => Ok(()),
        }
    }

    /// Runs the part of the setup that's written in JavaScript, if the run has one. Unlike the rest
    /// of the setup, it also works in an embedded page.
    async fn run_setup_script(self, page: &Page) -> WebDriverResult<()> {
        let script = self.setup_script();
        if script.is_empty() {
            return Ok(());
        }

        let state = State { name: "its preparation", run: self, script, selector: "body" };
        let problems = state.enter(page, None).await?;
        assert!(problems.is_empty(), "{self:?}: {problems:?}");
        Ok(())
    }

    /// Returns the JavaScript part of the run's setup, which uses the helpers in `show.js`.
    fn setup_script(self) -> &'static str {
        match self {
            Self::Branches => {
                "press('P'); await waitFrames(2);
                await repeat(12, () => press(','));
                if (query('.tabs')?.checkVisibility()) await runCommand('set color red');
                else press('R');
                await waitFrames(2);
                await repeat(12, () => press('.'));
                press('j'); await waitFrames(2); click('.card-name'); await waitFrames(2);
                press('n');"
            }
            Self::Lesson => {
                "await startLesson('Partition and heal');
                await advanceLesson(() => isShown('.guide'), 1);"
            }
            Self::Question => {
                "await startLesson('Partition and heal');
                await advanceLesson(() => isShown('.answers'));"
            }
            Self::Answered => {
                "await startLesson('Partition and heal');
                await advanceLesson(() => isShown('.answers'));
                click('.answer'); await waitUntil(() => isShown('.guide-outcome b'));"
            }
            Self::After => {
                "await startLesson('Partition and heal');
                await advanceLesson(() => isShown('.guide-onward'));"
            }
            Self::Challenge => {
                "await startLesson('A quiet election'); await waitUntil(() => isShown('.goals'));
                await repeat(3, () => click('.standing > button:last-child'), 2);"
            }
            Self::Solved => {
                "await startLesson('A quiet election'); await waitUntil(() => isShown('.goals'));
                await runCommand('transfer n2'); await clickButton('Play');
                await waitUntil(() => findButton('Hand in…'));"
            }
            // A manual action interrupts the lesson.
            Self::Disturbed => {
                "await startLesson('Partition and heal');
                await advanceLesson(() => isShown('.guide'), 1);
                press('R'); await waitUntil(() => isShown('.guide-trouble'));"
            }
            Self::Tour => {
                "click('#lessons'); await clickButton('Take the tour');
                await waitUntil(() => isShown('.guide'));"
            }
            _ => "",
        }
    }
}
