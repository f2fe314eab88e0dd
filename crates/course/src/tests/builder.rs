//! A teacher's own challenge: its file matches the draft, and only a sound one is given out.

use kvorum_playground::{Input, Permission, Playground};

use super::{FRAME, in_real_time, type_line};
use crate::{
    Assignment, Challenge, Commands, Draft, DraftError, DraftGoal, DraftStart, Fact, GoalTiming,
    Part, SoundnessError, facts, grade,
};

fn plays(playground: &mut Playground, frames: u32) {
    playground.apply(Input::Play).unwrap();
    for _ in 0..frames {
        playground.apply(Input::Advance(FRAME)).unwrap();
    }
    playground.apply(Input::Pause).unwrap();
}

/// A run with a leader and a write.
fn begun(seed: u64) -> Playground {
    let mut playground = in_real_time(3, seed);
    type_line(&mut playground, "timeout n1");
    plays(&mut playground, 60);
    type_line(&mut playground, "set color \"deep blue\"");
    type_line(&mut playground, "add n4 learner");
    type_line(&mut playground, "kill n3");
    plays(&mut playground, 60);
    playground
}

/// A draft whose solution has been played: n2 leads instead of n1.
fn draft() -> (Draft, Playground) {
    let mut playground = begun(7);
    let beginning = DraftStart::here(&playground);
    type_line(&mut playground, "transfer n2");
    plays(&mut playground, 30);
    let draft = Draft {
        title: "Another  leader".to_string(),
        task: "Make n2\nlead.".to_string(),
        solution: beginning.lines_to(&playground).unwrap(),
        start: Some(beginning),
        goals: vec![
            goal("n2 leads :: now", GoalTiming::Now, "n2 leads"),
            goal("", GoalTiming::Never, "n1 is down"),
        ],
        commands: Commands::AllBut("kill pause".to_string()),
        limit: "2 actions".to_string(),
        within: "20s".to_string(),
        hints: "weak\n\nstrong".to_string(),
        after: "A leader can be replaced.".to_string(),
    };
    (draft, playground)
}

fn goal(told: &str, when: GoalTiming, claim: &str) -> DraftGoal {
    DraftGoal { told: told.to_string(), when, claim: claim.to_string() }
}

#[test]
fn the_file_says_what_the_draft_says() {
    let (draft, _) = draft();
    let challenge = Challenge::parse(&draft.file_text()).unwrap();
    assert_eq!(challenge.heading.title, "Another leader");
    assert_eq!(challenge.id().as_str(), "own-another-leader");
    assert_eq!(challenge.task, "Make n2 lead.");
    let goals: Vec<_> = challenge.goals.iter().map(|goal| (&*goal.told, goal.when)).collect();
    assert_eq!(
        goals,
        [("n2 leads : now", GoalTiming::Now), ("never n1 is down", GoalTiming::Never)]
    );
    let forbidden = ["kill", "pause"].map(str::to_string).to_vec();
    assert_eq!(challenge.permission, Some(Permission::AllBut(forbidden)));
    assert_eq!((challenge.limit, challenge.par), (Some(2), 1));
    assert_eq!(challenge.hints, ["weak", "strong"]);
    assert_eq!(challenge.heading.after, ["A leader can be replaced."]);
    assert_eq!(draft.finish().map(|finished| (*finished).clone()), Ok(challenge));
}

#[test]
fn a_run_of_colons_in_a_goal_description_becomes_one_colon() {
    let (mut draft, _) = draft();
    draft.goals = vec![goal("a ::: b :::: c", GoalTiming::Now, "n2 leads")];

    let challenge = Challenge::parse(&draft.file_text()).unwrap();

    assert_eq!(&*challenge.goals[0].told, "a : b : c");
}

#[test]
fn a_finished_draft_is_given_out_and_solved_by_what_was_played() {
    let (draft, playground) = draft();
    let challenge = draft.finish().unwrap();
    let graded = grade(&challenge, playground.recording(), playground.spot().position).unwrap();
    assert_eq!(graded.solved.unwrap().actions, 1);
    let parts = vec![Part::Own(challenge.text.clone())];
    let assignment = Assignment { title: "Week 1".to_string(), parts, ..Assignment::default() };
    assert_eq!(Assignment::parse(&assignment.to_fragment()), Ok(assignment));
}

#[test]
fn what_is_unsound_or_unfinished_is_refused_with_its_reason() {
    let with = |change: &dyn Fn(&mut Draft)| {
        let (mut draft, _) = draft();
        change(&mut draft);
        draft.finish().unwrap_err()
    };
    assert_eq!(with(&|draft| draft.start = None), DraftError::Lacks("start"));
    assert_eq!(with(&|draft| draft.goals.clear()), DraftError::Lacks("goal"));
    assert_eq!(with(&|draft| draft.solution.clear()), DraftError::Lacks("solution"));
    let goals = |claim: &'static str| {
        with(&move |draft| draft.goals = vec![goal("It", GoalTiming::Now, claim)])
    };
    assert_eq!(goals("n1 leads"), DraftError::Unsound(SoundnessError::SolvedAtStart));
    assert_eq!(
        goals("n3 leads"),
        DraftError::Unsound(SoundnessError::Unsolved(vec!["It".to_string()]))
    );
    let told = goals("n2 leeds").to_string();
    assert!(told.starts_with("`#goal It :: now n2 leeds` can't be read: expected"), "{told}");
    let waits = with(&|draft| {
        types_into(draft, "kill n1");
        draft.goals = vec![goal("", GoalTiming::Once, "term 2")];
    });
    assert_eq!(waits, DraftError::Unsound(SoundnessError::SolvedByWaiting));
    let slow = with(&|draft| draft.within = "1ms".to_string());
    assert!(matches!(slow, DraftError::Unsound(SoundnessError::OverLimits(1, _))), "{slow}");
    let forbidden = with(&|draft| draft.commands = Commands::Only("kill".to_string()));
    assert!(
        forbidden.to_string().contains("only these actions are allowed here: kill"),
        "{forbidden}"
    );
}

/// Another start: n1 has just died, and all others run.
fn types_into(draft: &mut Draft, line: &str) {
    let mut playground = begun(7);
    type_line(&mut playground, "restart n3");
    plays(&mut playground, 60);
    type_line(&mut playground, line);
    draft.start = Some(DraftStart::here(&playground));
}

#[test]
fn a_start_is_reached_again_wherever_a_run_is_stopped() {
    for seed in 0..20 {
        let mut playground = begun(seed);
        for _ in 0..seed {
            playground.apply(Input::Step).unwrap();
        }
        type_line(&mut playground, "heal");
        type_line(&mut playground, "set a b");
        type_line(&mut playground, "pause n2");
        plays(&mut playground, 7);
        let start = DraftStart::here(&playground);
        let digest = start.digest;
        let draft = Draft { start: Some(start), ..draft().0 };
        let challenge = Challenge::parse(&draft.file_text()).unwrap();
        let mut again = Playground::new(1, 1);
        challenge.play_set_up(&mut again).unwrap();
        assert_eq!(again.digest(), digest, "seed {seed}:\n{}", draft.file_text());
    }
}

#[test]
fn what_is_so_is_offered_and_first_what_is_new() {
    let (draft, playground) = draft();
    let facts = facts(&playground, draft.start.as_ref()).unwrap();
    let told: Vec<String> =
        facts.iter().filter(|fact| fact.is_new).map(|fact| fact.claim.to_string()).collect();
    assert!(
        ["leader n2", "n2 leads", "n1 follows"].iter().all(|new| told.contains(&(*new).into()))
    );
    assert!(facts.iter().any(|fact| !fact.is_new && fact.told == "n3 is down"), "{facts:#?}");
    assert!(facts.iter().any(|fact| fact.told.contains("deep blue")), "{facts:#?}");
    assert!(facts[0].is_new && !facts[facts.len() - 1].is_new);
}

/// Both events that have happened and events that have not are offered as goals.
#[test]
fn what_has_happened_is_offered_in_numbers() {
    let (draft, playground) = draft();
    let facts = facts(&playground, draft.start.as_ref()).unwrap();
    let offers = |told: &str, when: GoalTiming, claim: &str, is_new: bool| {
        let is_it = |fact: &&Fact| fact.told == told;
        let fact = facts.iter().find(is_it).unwrap_or_else(|| panic!("{told}: {facts:#?}"));
        let known = (fact.when, fact.claim.to_string(), fact.is_new);
        assert_eq!(known, (when, claim.to_string(), is_new), "{told}");
        DraftGoal { told: told.to_string(), when, claim: claim.to_string() }
    };
    let goals = vec![
        offers(
            "At least 2 terms had a leader",
            GoalTiming::Now,
            "count terms-with-leader at least 2",
            true,
        ),
        offers(
            "At least 1 write has succeeded",
            GoalTiming::Now,
            "count acknowledged-writes at least 1",
            false,
        ),
        offers("No write fails", GoalTiming::Never, "count failed-writes at least 1", false),
    ];
    assert!(!facts.iter().any(|fact| fact.claim.to_string().contains("count leaders")));
    let challenge = Draft { goals, ..draft }.finish().unwrap();
    assert_eq!(challenge.par, 1);
}

#[test]
fn a_title_in_any_letters_has_an_id() {
    for title in ["", "Zwei Köpfe!", "两个领导者", &"long ".repeat(40), "---"] {
        let draft = Draft { title: title.to_string(), ..draft().0 };
        let challenge = Challenge::parse(&draft.file_text()).unwrap();
        assert!(challenge.id().as_str().starts_with("own-"), "{title}: {}", challenge.id());
    }
}

#[test]
fn a_draft_is_read_as_it_was_written_and_goes_on_from_there() {
    let (draft, playground) = draft();
    let text = draft.to_text();
    let again = Draft::parse(&text).unwrap();
    assert_eq!(again, draft);
    assert_eq!(again.start.unwrap().lines_to(&playground), Some(draft.solution));
    assert_eq!(Draft::parse(&Draft::default().to_text()), Some(Draft::default()));
    for length in (0..text.len()).filter(|length| text.is_char_boundary(*length)) {
        assert_eq!(Draft::parse(&text[..length]), None, "{length}");
    }
    assert_eq!(Draft::parse(&text.replacen(":1,", ":2,", 1)), None);
    assert_eq!(Draft::parse(&text.replace("kill n3", "kil n3")), None);
}
