//! Two students share a browser. Nobody's submission may contain, lose, or be marked by the other's
//! work, and nobody may see the other's runs.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use kvorum_course::{
    AssignedSet, ChallengeView, EXERCISES, ExerciseProgram, Help, Record, RecordUpdate, Records,
    SignIn, SignInQuestion, SubmittedWork,
};
use kvorum_determinism::rng::Rng;
use kvorum_playground::{Input, Program, Speed};
use kvorum_practice::Kind;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::Source;
use test_support::sweep;

use super::action;
use super::local_storage::TabStorage;
use super::world::World;
use crate::features::course::homework::student::work::{as_practice_submission, submissions};
use crate::model::Event;
use crate::model::features::editor::EditorEvent;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::student::StudentEvent;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;

const CHALLENGE: &str = "quiet-election";
const CHALLENGE_HINTS: usize = 2;
const SET_SIZE: usize = 3;
const STEPS: usize = 40;
const MAX_TABS: usize = 3;

fn set() -> AssignedSet {
    AssignedSet::new(Kind::Vote.into(), SET_SIZE as u32, "Week 3").expect("a valid set")
}

fn open_tab(storage: &TabStorage) -> World {
    let mut tab = World::new_tab(storage);
    tab.settle();
    tab
}

fn challenge(tab: &World) -> Option<&ChallengeView> {
    let Activity::Challenge(challenge) = &tab.state.activity else { return None };
    Some(&challenge.view)
}

fn open_challenge(tab: &mut World) {
    tab.send_and_settle(GuideRequest::Begin(CHALLENGE));
}

/// Lets the cluster run for long enough to elect another leader.
fn play(tab: &mut World) {
    tab.send(Input::Speed(Speed::new(4_000)));
    tab.send(Input::Play);
    (0..30).for_each(|_| tab.tick());
    tab.settle_paused();
}

/// Solves the open challenge from its start with the script line `winning_move`.
fn solve(tab: &mut World, winning_move: &str) {
    tab.send_and_settle(GuideRequest::BeginAgain);
    tab.send(Input::Act(action(winning_move)));
    play(tab);
    assert!(challenge(tab).is_some_and(|view| view.solved.is_some()), "it isn't solved");
}

fn show_solution(tab: &mut World) {
    tab.send(GuideRequest::ShowSolution);
    play(tab);
}

/// Reloads, and gives the app time to grade the run that it restored.
fn reload(tab: &mut World) {
    tab.reload_and_settle();
    (0..5).for_each(|_| tab.tick());
}

#[test]
fn watching_the_solution_and_reloading_does_not_solve_a_challenge() {
    let mut tab = open_tab(&TabStorage::default());
    open_challenge(&mut tab);
    show_solution(&mut tab);

    reload(&mut tab);

    let view = challenge(&tab).expect("the challenge");
    assert!(view.grade.solved.is_some() && view.was_shown);
    assert_eq!(view.solved, None);
    assert_eq!(tab.state.record().answers(), []);
}

#[test]
fn hints_still_count_after_leaving_the_challenge() {
    let mut tab = open_tab(&TabStorage::default());
    open_challenge(&mut tab);
    tab.send(GuideRequest::Hint);
    tab.send(GuideRequest::Hint);
    tab.send(GuideRequest::Leave);

    open_challenge(&mut tab);
    solve(&mut tab, "transfer n2");

    assert_eq!(challenge(&tab).map(|view| view.hints), Some(2));
    assert_eq!(tab.state.record().answers()[0].hints, 2);
}

/// Signs in, and answers the app's questions truthfully for a student who has these spellings of
/// their name.
pub(super) fn sign_in(tab: &mut World, mut request: SignIn, spellings: &[&str]) {
    let previous = tab.state.record();
    loop {
        tab.send(StudentEvent::SignIn(Box::new(request.clone())));
        let Some(question) = &tab.state.student.question else { break };
        let owner = match question {
            SignInQuestion::SameStudent { other, .. } => other,
            _ => previous.name(),
        };
        request = request.with_answer(question, spellings.contains(&owner));
    }
    tab.settle();
}

/// Asserts that neither the screen nor any way back shows what someone has done.
fn assert_shows_no_work(tab: &mut World) {
    for shortcut in [Shortcut::Undo, Shortcut::Back] {
        assert!(!tab.state.has_actions(), "{}", tab.state.playground.archive());
        tab.send_and_settle(shortcut);
    }
    assert!(!tab.state.has_actions(), "{}", tab.state.playground.archive());
}

fn tab_after_solving_and_leaving() -> World {
    let mut tab = open_tab(&TabStorage::default());
    tab.send(Input::Act(action("kill n4")));
    open_challenge(&mut tab);
    solve(&mut tab, "transfer n2");
    tab.send(GuideRequest::Leave);
    tab
}

#[test]
fn the_next_student_can_go_back_only_to_a_run_that_was_not_made_for_a_task() {
    let mut tab = tab_after_solving_and_leaving();

    sign_in(&mut tab, SignIn::change_student("Ben"), &[]);
    assert!(!tab.state.has_actions());
    tab.send_and_settle(Shortcut::Back);

    assert_eq!(tab.state.playground.recording().actions[0].action, action("kill n4"));
}

#[test]
fn deleting_a_students_work_deletes_the_runs_of_their_tasks_and_no_others() {
    let mut tab = tab_after_solving_and_leaving();

    tab.send_and_settle(StudentEvent::DeleteWork);
    reload(&mut tab);

    let is_saved = |action: &str| tab.database.values().any(|run| run.text.contains(action));
    assert!(is_saved("kill n4") && !is_saved("transfer n2"));
}

#[test]
fn deleting_a_students_work_closes_the_task_in_their_other_tab() {
    let mut tab = tab_after_solving_and_leaving();
    let mut other_tab = open_tab(&tab.record_storage);
    open_challenge(&mut other_tab);

    tab.send(StudentEvent::DeleteWork);
    other_tab.send(StudentEvent::StorageChanged);

    assert!(challenge(&other_tab).is_none());
    assert!(!other_tab.state.record().has_work());
}

#[test]
fn full_storage_is_reported_once_and_the_work_stays_in_the_tab() {
    let mut tab = open_tab(&TabStorage::default());
    open_challenge(&mut tab);
    tab.record_storage.is_full.set(true);

    tab.send(GuideRequest::Hint);
    assert!(tab.state.notice().is_some_and(|it| it.text.starts_with("Browser storage is full")));

    tab.send(Event::Dismiss);
    solve(&mut tab, "transfer n2");
    assert!(tab.state.notice().is_none());
    assert_eq!(tab.state.record().answers()[0].hints, 1);
}

/// A student's work on the exercise.
#[derive(Clone, Default)]
struct Programs {
    in_editor: Option<String>,
    /// The submitted program, and whether the student had viewed the solution by then.
    submitted: Option<(String, bool)>,
    has_passed: bool,
}

/// One student's work, according to the test rather than the app.
#[derive(Default)]
struct Student {
    /// The student's name before and after they correct it.
    spellings: [&'static str; 2],
    has_corrected_name: bool,
    /// Each student solves the challenge in their own way, so that their runs can be told apart.
    winning_move: &'static str,
    help: Help,
    /// The help that the student had when they first solved the challenge.
    solved_with: Option<Help>,
    answered: usize,
    programs: Programs,
    has_viewed_program: bool,
    /// The student's latest progress file, and the programs in it.
    file: Option<(Record, Programs)>,
}

impl Student {
    fn name(&self) -> &'static str {
        self.spellings[usize::from(self.has_corrected_name)]
    }

    fn assert_hands_in_own_work(&self, record: &Record) {
        let links: Vec<String> =
            submissions(record).iter().map(SubmittedWork::to_fragment).collect();
        let file: Vec<SubmittedWork> =
            links.iter().map(|link| SubmittedWork::parse(link).unwrap()).collect();
        assert!(file.iter().all(|answer| answer.name == self.name()), "a link has another name");

        let solution = file.iter().find(|answer| answer.challenge.as_str() == CHALLENGE);
        let help = solution.map(|answer| Help { hints: answer.hints, has_watched: answer.watched });
        assert_eq!(help, self.solved_with, "{}'s challenge", self.name());
        if let Some(solution) = solution {
            let run = solution.run();
            let last_action = &run.recording.actions.last().expect("a move").action;
            assert_eq!(last_action.to_string(), self.winning_move, "{}'s run", self.name());
        }

        let practice = file.iter().find_map(as_practice_submission);
        let answered = practice.as_ref().map_or(0, |attempt| attempt.response_count());
        assert_eq!(answered, self.answered, "{}'s responses", self.name());
        assert!(practice.is_none_or(|attempt| self.spellings.contains(&attempt.name.as_str())));

        let program = file
            .iter()
            .find_map(|answer| Some((answer.trial()?.source.text().to_string(), answer.watched)));
        assert_eq!(program, self.programs.submitted, "{}'s program", self.name());
        let passes = file.iter().filter_map(SubmittedWork::trial).any(|it| record.has_passed(&it));
        assert_eq!(passes, self.programs.has_passed, "{}'s grade", self.name());
    }
}

struct Tab {
    world: World,
    /// The index of the student who last entered their name in this tab.
    student: Option<usize>,
}

struct SharedBrowser {
    storage: TabStorage,
    tabs: Vec<Tab>,
    students: [Student; 2],
    /// The index of the student who made each saved run, by its lineage.
    run_owners: BTreeMap<String, usize>,
    rng: Rng,
    /// The tab, the student, and the choice of each step, which are printed if the test fails.
    steps: Vec<(usize, usize, u64)>,
}

impl SharedBrowser {
    fn run(seed: u64) {
        let student =
            |spellings, winning_move| Student { spellings, winning_move, ..Student::default() };
        let mut browser = Self {
            storage: TabStorage::default(),
            tabs: Vec::new(),
            students: [
                student(["Li Yangg", "Li Yang"], "transfer n2"),
                student(["Bill", "Yang Li"], "transfer n3"),
            ],
            run_owners: BTreeMap::new(),
            rng: Rng::new(seed, 0),
            steps: Vec::new(),
        };

        let result = catch_unwind(AssertUnwindSafe(|| {
            browser.open_tab();
            for _ in 0..STEPS {
                browser.step();
                browser.note_run_owners();
                browser.assert_everyone_has_only_own_work();
            }
        }));
        assert!(result.is_ok(), "seed {seed}, steps: {:?}", browser.steps);
    }

    /// Opens a tab, and closes the oldest one if there are too many.
    fn open_tab(&mut self) {
        if self.tabs.len() == MAX_TABS {
            self.tabs.remove(0);
        }
        self.tabs.push(Tab { world: open_tab(&self.storage), student: None });
    }

    fn step(&mut self) {
        let index = self.rng.range(0..=self.tabs.len() as u64 - 1) as usize;
        // Students usually stay in their tab, or else no task would get far.
        let stays = self.rng.range(0..=4) > 0;
        let who = match self.tabs[index].student {
            Some(student) if stays => student,
            _ => self.rng.range(0..=1) as usize,
        };
        let choice = self.rng.range(0..=99);
        self.steps.push((index, who, choice));

        // Anyone can reload any tab, without entering their name first.
        match choice {
            0..8 => return self.open_tab(),
            8..26 => return reload(&mut self.tabs[index].world),
            _ => self.sit_down(index, who),
        }

        let tab = &mut self.tabs[index].world;
        let student = &mut self.students[who];
        match choice {
            26..58 => work_on_challenge(tab, student, self.rng.range(0..=9)),
            58..70 => answer_problem(tab, student),
            70..86 => work_on_exercise(tab, student, self.rng.range(0..=999)),
            86..90 => {
                sign_in(tab, SignIn::set_name(student.spellings[1]), &student.spellings);
                student.has_corrected_name = true;
            }
            90..95 => save_file(tab, student),
            _ => load_file(tab, student),
        }
        tab.settle();
    }

    /// Has a student enter their name, unless they were the last to use this tab.
    fn sit_down(&mut self, index: usize, who: usize) {
        let tab = &mut self.tabs[index];
        if tab.student.replace(who) == Some(who) {
            return;
        }

        let student = &self.students[who];
        sign_in(&mut tab.world, SignIn::change_student(student.name()), &student.spellings);
        assert_eq!(tab.world.state.student_name(), Some(student.name()));
        assert_shows_no_work(&mut tab.world);
    }

    /// These students only ever work on tasks, so each run with an action is someone's.
    fn note_run_owners(&mut self) {
        for tab in &self.tabs {
            for run in tab.world.database.values().filter(|run| !run.is_idle) {
                self.run_owners.entry(run.line.clone()).or_insert(tab.student.expect("a student"));
            }
        }
    }

    fn assert_everyone_has_only_own_work(&self) {
        for (who, student) in self.students.iter().enumerate() {
            // Looking at a copy keeps the check from changing who new tabs start with.
            let mut records = Records::new(Box::new(self.storage.copy()));
            records.change_student(student.name());

            student.assert_hands_in_own_work(&records.current());
            assert!(records.others().len() <= 1, "a student is split: {:?}", records.others());
            for (lineage, owner) in &self.run_owners {
                assert_eq!(records.may_see_run(lineage), *owner == who, "{}", student.name());
            }
        }
    }
}

/// Saves a progress file, and checks that the student could hand it in from another browser.
fn save_file(tab: &mut World, student: &mut Student) {
    let file = Record::parse(&tab.state.record().to_text()).expect("a record");

    let mut elsewhere = Records::new(Box::new(TabStorage::default()));
    elsewhere.sign_in(&SignIn::load_file(file.clone())).expect("no question");
    student.assert_hands_in_own_work(&elsewhere.current());

    student.file = Some((file, student.programs.clone()));
}

/// Loads the student's latest file, which may be older than their work and their name.
fn load_file(tab: &mut World, student: &mut Student) {
    let Some((file, programs)) = student.file.clone() else { return };
    sign_in(tab, SignIn::load_file(file), &student.spellings);
    assert_eq!(tab.state.student_name(), Some(student.name()));

    if programs.in_editor.is_some() {
        student.programs.in_editor = programs.in_editor;
        if programs.has_passed || !student.programs.has_passed {
            student.programs.submitted = programs.submitted;
        }
    }
}

fn work_on_challenge(tab: &mut World, student: &mut Student, choice: u64) {
    if challenge(tab).is_none() || tab.state.practice.is_open() {
        open_challenge(tab);
        assert_eq!(challenge(tab).map(|view| view.hints), Some(student.help.hints));
    }

    match choice {
        0..3 => {
            // A tab that has been open for a while may repeat a hint that was taken in another.
            let hints = challenge(tab).map_or(0, |view| view.hints) + 1;
            student.help.hints = student.help.hints.max(hints).min(CHALLENGE_HINTS);
            tab.send(GuideRequest::Hint);
        }
        3..5 => {
            show_solution(tab);
            student.help.has_watched = true;
        }
        5..8 => {
            solve(tab, student.winning_move);
            student.solved_with.get_or_insert(student.help);
        }
        _ => tab.send(GuideRequest::Leave),
    }
}

/// Answers the problem that's open in this tab, or else the next one in the student's attempt.
fn answer_problem(tab: &mut World, student: &mut Student) {
    if !tab.state.practice.is_open() || tab.state.practice.attempt().is_none() {
        match tab.state.record().attempts(&set()).pop() {
            Some(it) => tab.send(PracticeEvent::OpenHomework(it.variant(), it.responses)),
            None => tab.send(StudentEvent::StartAttempt(set())),
        }
    }

    let Some(round) = tab.state.practice.round.as_deref() else { panic!("no set is open") };
    let Some(attempt) = &round.attempt else { return };
    student.answered = student.answered.max(round.position() + 1);

    let key = attempt.problem.key().clone();
    for event in [PracticeEvent::Edit(key), PracticeEvent::Check, PracticeEvent::Next] {
        tab.send(event);
    }
}

fn update(tab: &mut World, update: RecordUpdate) {
    tab.send(StudentEvent::Update(Box::new(update)));
}

/// Sends the events that the editor sends.
fn work_on_exercise(tab: &mut World, student: &mut Student, number: u64) {
    let exercise = &EXERCISES[0];
    assert_eq!(tab.state.record().program(exercise), student.programs.in_editor.as_deref());

    if number.is_multiple_of(5) {
        update(tab, RecordUpdate::TookHelp(exercise.slug(), Help { hints: 0, has_watched: true }));
        student.has_viewed_program = true;
        return;
    }

    let text = format!("// {} {number}", student.name());
    let source = Source::new(&*text);
    let cluster = ClusterConfig { nodes: exercise.nodes(), seed: 1 };
    tab.send(GuideRequest::Build(exercise.id));
    tab.send(EditorEvent::Preview(
        Program { nodes: Vec::new(), source: source.clone() },
        Some(cluster),
    ));
    tab.settle();
    tab.send(StudentEvent::RunsExercise);

    // The student runs the tests, and then opens *Hand in…* whatever the result was.
    let passes = number.is_multiple_of(3);
    let program = ExerciseProgram { exercise, source };
    update(tab, RecordUpdate::EditedProgram(exercise, text.clone()));
    if passes {
        update(tab, RecordUpdate::PassedExercise(program.clone()));
    }
    update(tab, RecordUpdate::SubmittedProgram(program));

    let programs = &mut student.programs;
    if passes || !programs.has_passed {
        programs.submitted = Some((text.clone(), student.has_viewed_program));
        programs.has_passed = passes;
    }
    programs.in_editor = Some(text);
}

#[test]
fn no_order_of_two_students_actions_mixes_up_or_loses_their_work() {
    (0..sweep::size(40, 1_000)).for_each(SharedBrowser::run);
}
