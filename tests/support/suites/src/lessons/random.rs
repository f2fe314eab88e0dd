//! Fuzzes the playground with simulated users, who give random inputs and let random amounts of
//! time pass. Whatever they do, these properties must hold:
//!
//! * Nothing panics, and a rejected input changes nothing.
//! * A run is never replaced by one that was started before it.
//! * The state always matches the recording, so a saved or shared run opens to the same state.
//!
//! To choose the seeds, set a range such as `KVORUM_SEEDS=0..1000`. A failing seed is printed, and
//! should be added to `REGRESSION_SEEDS`. Changing the order of the random draws changes what those
//! seeds test.

use std::ops::Range;

use kvorum_course::{COUNTEREXAMPLES, Entry, Lesson, Player, StepProblem};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::view::{JobProgress, Speed, Spot};
use kvorum_playground::{
    Archive, Bookmark, DiffBase, Input, Landmark, Playground, Problem, ViewSource,
};
use kvorum_script::{Command, Condition, Question, Wait, parse_command};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Action;

/// Seeds for the lessons that need no engine. They check that returning to a position from another
/// run leaves the current run intact, and that time never advances past a recorded action without
/// applying it. Seed 33 checks the latter while two branches are being compared.
pub const REGRESSION_SEEDS: [u64; 4] = [33, 93, 229, 237];

/// How many random things each user does.
const TURNS_PER_USER: u64 = 60;

/// Commands that a user can type or trigger with a button.
const COMMANDS: [&str; 44] = [
    "kill n1",
    "kill n2 torn",
    "restart n1",
    "restart n2",
    "pause n3",
    "resume n3",
    "wipe n2",
    "heal",
    "partition n1",
    "partition n1 n2 | n3",
    "cut n1 -> n2",
    "timeout n1",
    "timeout n2",
    "set a b",
    "set \"a b\" \"ü #: story\"",
    "get a",
    "delete a",
    "cas a b c",
    "clients 3 keys 2 writes 50% every 9ms",
    "clients off",
    "network latency 1ms..30ms loss 5%",
    "link n1 -> n3 latency 90ms duplicate 10%",
    "add n4",
    "learn n5",
    "remove n3",
    "members n1 n2",
    "transfer n3",
    "snapshot n1",
    "snapshot every 5 chunk 20",
    "clock n1 rate 1.1",
    "cpu n2 1ms",
    "disk n2 fsync 40ms",
    "rule prevote off",
    "rule majority-quorum off",
    "rule majority-quorum on",
    "chaos 20%",
    "chaos off",
    "drop AppendEntries n1 -> n2",
    "expect leader n1",
    "why n1 term",
    "why n2 role",
    "why n1 key a",
    "help",
    "cluster 3 seed 4",
];

/// Commands that name nodes by role, act on several nodes, wait, or form a script. Only the second
/// user of each seed types these, so that the first user's inputs still cover the regressions.
const SCRIPTS: [&str; 10] = [
    "kill leader",
    "kill n1 n2",
    "restart all",
    "cut n1 <-> n2",
    "partition leader",
    "wait 30ms",
    "wait leader for at most 400ms",
    "repeat 2 { kill leader; wait 50ms; restart all }",
    "set a b\nexpect answer ok\nkill n1\nwait until n1 leads for at most 300ms\nheal",
    "kill n1\nkil n2",
];

/// If it's dropped during a panic, this prints the command that reproduces the failure.
struct SeedReporter(u64);

impl Drop for SeedReporter {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let seed = self.0;
            println!("KVORUM_SEEDS={seed}..{} cargo test whatever_a_user_does", seed + 1);
        }
    }
}

struct RandomUser {
    rng: Rng,
    commands: Vec<&'static str>,
    lessons: Vec<Entry>,
    playground: Playground,
    archives: Vec<Archive>,
    /// Positions that the user can return to, which may be in an earlier run.
    spots: Vec<Spot>,
    player: Option<Player>,
}

pub fn whatever_a_user_does_the_run_matches_its_recording(
    lessons: &[Entry],
    default_seeds: impl Iterator<Item = u64>,
) {
    let seeds: Vec<u64> = match seeds_from_environment() {
        Some(seeds) => seeds.collect(),
        None => default_seeds.collect(),
    };

    for seed in seeds {
        let _reporter = SeedReporter(seed);
        for commands in [COMMANDS.to_vec(), [&COMMANDS[..], &SCRIPTS].concat()] {
            let mut user = RandomUser::new(seed, commands, lessons.to_vec());
            for _ in 0..TURNS_PER_USER {
                user.take_turn();
            }
            user.wait_for_job();

            let archive = user.assert_run_reopens();
            assert_every_branch_opens(&archive);
        }
    }
}

fn seeds_from_environment() -> Option<Range<u64>> {
    let text = std::env::var("KVORUM_SEEDS").ok()?;
    let (start, end) = text.split_once("..")?;
    Some(start.parse().ok()?..end.parse().ok()?)
}

impl RandomUser {
    fn new(seed: u64, commands: Vec<&'static str>, lessons: Vec<Entry>) -> Self {
        let mut rng = Rng::new(seed, 1);
        let nodes = u32::try_from(rng.range(1..=5)).unwrap();
        let playground = Playground::new(nodes, rng.range(0..=50));
        Self { rng, commands, lessons, playground, archives: vec![], spots: vec![], player: None }
    }

    /// Draws a number from 0 to `max`, inclusive.
    fn draw(&mut self, max: u64) -> u64 {
        self.rng.range(0..=max)
    }

    /// Draws an index from 0 to `max`, inclusive. Given a length, it's sometimes out of bounds.
    fn draw_index(&mut self, max: usize) -> usize {
        usize::try_from(self.draw(max as u64)).unwrap()
    }

    fn random_command(&mut self) -> &'static str {
        self.rng.pick(&self.commands).unwrap()
    }

    fn random_action(&mut self) -> Action {
        loop {
            if let Ok(Some(Command::Act { action, .. })) = parse_command(self.random_command()) {
                return action;
            }
        }
    }

    fn random_landmark(&mut self) -> Landmark {
        *self.rng.pick(&Landmark::ALL).unwrap()
    }

    fn random_property(&mut self) -> &'static str {
        self.rng.pick(&Property::ALL).unwrap().name()
    }

    fn take_turn(&mut self) {
        match self.draw(25) {
            0..=5 => self.let_time_pass(),
            6 => self.begin_random_lesson(),
            7 | 8 => self.use_lesson_controls(),
            9 => {
                self.archives.push(self.playground.archive());
                self.spots.push(self.playground.spot());
            }
            10 => drop(self.assert_run_reopens()),
            11 => self.branch_and_compare(),
            _ => {
                let input = self.random_input();
                self.apply_and_check(input);
            }
        }
        self.read_all_views();
    }

    fn begin_random_lesson(&mut self) {
        let entry = *self.rng.pick(&self.lessons).unwrap();
        let lesson = Lesson::parse(entry.text).unwrap();

        let previous_run = self.playground.run_id();
        self.player = Some(Player::begin(lesson, &mut self.playground));
        assert!(self.playground.run_id() > previous_run);
    }

    /// Rewinds and acts, which starts a new branch, and then compares it with a random branch.
    fn branch_and_compare(&mut self) {
        let micros =
            if self.draw(1) == 0 { 0 } else { self.draw(self.playground.end().as_micros()) };
        self.apply_and_check(Input::Seek(Time::from_micros(micros)));
        self.wait_for_job();

        let input = Input::Act(self.random_action());
        self.apply_and_check(input);

        let branch_count = self.playground.view().branches.len();
        let input = Input::Compare(Some(self.draw_index(branch_count)));
        self.apply_and_check(input);
        self.wait_for_job();
    }

    /// Uses a random control of the current lesson, or forgets the lesson if its run was replaced.
    fn use_lesson_controls(&mut self) {
        let choice = self.draw(3);
        let Some(player) = &mut self.player else { return };
        if !player.is_on(&self.playground) {
            self.player = None;
            return;
        }

        match choice {
            0 => player.back(&mut self.playground),
            1 if player.caption(&self.playground).trouble == Some(StepProblem::Disturbed) => {
                player.resume(&mut self.playground);
            }
            1 => player.go_on_by_itself(true),
            _ if player.asks() => player.answer(Some(0), &mut self.playground),
            _ => player.next(&mut self.playground),
        }
    }

    /// Advances by a few frames, each of which takes anywhere from no time to an hour.
    fn let_time_pass(&mut self) {
        for _ in 0..=self.draw(6) {
            let frame_micros = [0, 1, 999, 16_667, 16_667, 100_000, 3_600_000_000];
            let elapsed = RealTime::from_micros(*self.rng.pick(&frame_micros).unwrap());
            let previous_run = self.playground.run_id();
            let opening_run = self.playground.opening_id();

            // An error here comes from a background job, which is allowed to fail.
            let _ = self.playground.apply(Input::Advance(elapsed));
            let current_run = self.playground.run_id();
            assert!(
                current_run == previous_run || Some(current_run) == opening_run,
                "only a run that is being opened replaces the current one"
            );

            if let Some(player) = &mut self.player {
                player.advance(&mut self.playground, elapsed);
            }
        }
    }

    /// Draws an input of any kind. It may be invalid, such as a seek past the end of the run.
    fn random_input(&mut self) -> Input {
        let end = self.playground.end().as_micros();
        let branch_count = self.playground.view().branches.len();

        match self.draw(24) {
            0 => Input::Seek(Time::from_micros(self.draw(end + end / 4))),
            1 => self.rng.pick(&[Input::SeekEnd, Input::Seek(Time::ZERO)]).unwrap().clone(),
            2 => Input::Step,
            3 => Input::Fork,
            4 => Input::StepBack,
            5 | 6 => Input::Act(self.random_action()),
            7..=9 => Input::Console(self.random_command().to_string()),
            10 => Input::Together((0..=self.draw(2)).map(|_| self.random_action()).collect()),
            11 => Input::Follow(Command::Act { action: self.random_action(), background: false }),
            12 => Input::Follow(Command::Wait(Wait::until(Condition::Leader))),
            13 => Input::Undo,
            14 => Input::Branch(self.draw_index(branch_count)),
            15 => Input::Rename(self.draw_index(branch_count), " a\nb ".to_string()),
            16 => match self.draw(2) {
                0 => Input::Compare(None),
                _ => Input::Compare(Some(self.draw_index(branch_count))),
            },
            17 => match self.draw(1) {
                0 => Input::Why(Question::Broken(self.random_property())),
                _ => Input::Why(Question::Role(1)),
            },
            18 => Input::Bisect(self.random_property()),
            19 => Input::Pin(self.draw(3) > 0),
            20 => self.random_open_input(),
            21 => match self.draw(2) {
                0 => Input::GiveUp,
                1 => Input::Pause,
                _ => Input::Play,
            },
            22 => {
                let speeds =
                    [Speed::Automatic, Speed::new(1_000), Speed::new(20_000), Speed::UNBOUNDED];
                Input::Speed(*self.rng.pick(&speeds).unwrap())
            }
            23 => match self.draw(3) {
                0 => Input::Restart { nodes: 3, seed: self.draw(50) },
                1 => Input::Previous(self.random_landmark()),
                _ => Input::Next(self.random_landmark()),
            },
            _ => match self.rng.pick(&self.spots) {
                Some(spot) => Input::Return(*spot),
                None => Input::Play,
            },
        }
    }

    /// Draws an input that opens a counterexample, a link to the current run, or a saved run.
    fn random_open_input(&mut self) -> Input {
        let source = self.draw(3);
        let saved_run = self.rng.pick(&self.archives).cloned();
        let mut archive = match (source, saved_run) {
            (0, _) | (_, None) => self.rng.pick(&COUNTEREXAMPLES).unwrap().archive().unwrap(),
            (1, Some(_)) => {
                Bookmark::parse(&self.playground.bookmark().to_fragment()).unwrap().into()
            }
            (_, Some(saved_run)) => saved_run,
        };

        // Sometimes record a wrong digest, so that the replay doesn't match it.
        if self.draw(4) == 0 {
            let current = archive.current;
            archive.branches[current].digest = Some(Digest(1));
        }
        Input::open(archive)
    }

    /// Applies an input. Asserts that it changes nothing if it's rejected, and that it replaces the
    /// run only if it's meant to.
    fn apply_and_check(&mut self, input: Input) {
        let state = |playground: &Playground| {
            (playground.instant(), playground.digest(), playground.recording().actions.len())
        };
        let old_state = state(&self.playground);
        let old_run = self.playground.run_id();
        let old_opening = self.playground.opening_id();
        let was_seeking = matches!(self.playground.progress(), Some(JobProgress::Seeking(_)));

        let result = self.playground.apply(input.clone());
        let run = self.playground.run_id();
        let opening = self.playground.opening_id();

        if result.as_ref().is_err_and(|problem| !may_have_partial_effect(&input, problem)) {
            // An action first completes a short seek, even if the action is then rejected.
            assert!(was_seeking || state(&self.playground) == old_state, "{input:?}: {result:?}");
            assert_eq!(run, old_run, "{input:?}: {result:?}");
        }

        match &input {
            Input::Restart { .. } => assert!(run > old_run && opening.is_none()),
            Input::Open(_) => assert!(run == old_run && opening > old_opening.max(Some(run))),
            Input::Console(line) if line.starts_with("cluster") => assert!(run > old_run),
            Input::GiveUp => assert_eq!((run, opening), (old_run, None)),
            _ => assert_eq!((run, opening), (old_run, old_opening), "{input:?}"),
        }
    }

    /// Reads everything that the app displays, to check that it's consistent and doesn't panic.
    fn read_all_views(&mut self) {
        let playground = &mut self.playground;
        let view = playground.view();
        assert_eq!(view.branches.iter().filter(|branch| branch.current).count(), 1);
        assert!(view.clock.now <= view.clock.end, "{:?}", view.clock);

        let _ = (playground.traffic(), playground.spacetime(), playground.checks());
        assert!(playground.operations().since <= playground.now());
        let _ =
            (playground.charts(), playground.pin(), playground.differences(None, DiffBase::Pin));
        let _ = (playground.other_view(), playground.other_traffic(), playground.parting());
        let _ = (playground.explanation(), playground.contradictions(), playground.rules());
        let _ = (playground.what_is_missing(), playground.repairs(), playground.messages(5));
        let _ = (playground.sentences(0).count(), playground.console(0).count());

        if let Some(JobProgress::Opening(_)) = playground.progress() {
            assert!(playground.opening_id().is_some());
        }
        if let Some(player) = &self.player {
            let _ = player.caption(playground);
        }
    }

    /// Advances frame by frame until the background job, if any, has finished or failed.
    fn wait_for_job(&mut self) {
        while self.playground.progress().is_some() {
            let _ = self.playground.apply(Input::Advance(RealTime::from_micros(16_667)));
        }
        self.read_all_views();
    }

    /// Asserts that both the saved run and its link open to the current state. Returns the former.
    fn assert_run_reopens(&self) -> Archive {
        let original = &self.playground;
        let archive = original.archive();
        let bookmark = original.bookmark();
        assert_eq!(Archive::parse(&archive.to_string()).as_ref(), Ok(&archive));
        assert_eq!(Bookmark::parse(&bookmark.to_fragment()).as_ref(), Ok(&bookmark));

        for copy in [archive.clone(), bookmark.into()] {
            let reopened = open_in_new_playground(copy);
            assert_eq!(reopened.instant(), original.instant());
            assert_eq!(reopened.digest(), original.digest());
            assert_eq!(reopened.recording(), original.recording());
        }
        archive
    }
}

/// Whether an input that failed with `problem` may still have changed the run. A script keeps the
/// actions before its failing line, and looking for a landmark advances time.
fn may_have_partial_effect(input: &Input, problem: &Problem) -> bool {
    let is_script =
        matches!(input, Input::Console(text) if text.contains('\n') || text.starts_with("repeat"));
    is_script || matches!(problem, Problem::NoneAfter(_) | Problem::InScript(..))
}

fn open_in_new_playground(archive: Archive) -> Playground {
    let mut playground = Playground::new(1, 0);
    apply_and_finish_job(&mut playground, Input::open(archive));
    playground
}

/// Applies an input and runs the background job that it starts. Both must succeed.
fn apply_and_finish_job(playground: &mut Playground, input: Input) {
    playground.apply(input).unwrap();
    while playground.progress().is_some() {
        playground.apply(Input::Advance(RealTime::ZERO)).unwrap();
    }
}

/// Asserts that switching to each branch of a saved run shows the instant where the user left it.
fn assert_every_branch_opens(archive: &Archive) {
    let mut playground = open_in_new_playground(archive.clone());
    playground.apply(Input::Pause).unwrap();

    for (index, branch) in archive.branches.iter().enumerate() {
        if index != archive.current {
            apply_and_finish_job(&mut playground, Input::Branch(index));
            assert_eq!(playground.instant(), branch.shown, "branch {}", branch.name);
        }
    }

    assert_eq!(playground.archive().branches.len(), archive.branches.len());
}
