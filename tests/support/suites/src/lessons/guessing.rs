//! Checks that every wrong choice has feedback, and that a student can't beat chance by guessing
//! from a choice's position, length, or wording, such as by always picking the longest one.

use kvorum_course::{Entry, Lesson, LessonTranscript};

/// How far a guessing strategy may be from chance, as a fraction of all questions.
const MAX_DEVIATION: f64 = 0.1;

/// How far the number of right choices with some wording may be from chance, in standard
/// deviations. A fixed fraction wouldn't work, because a wording may occur in only a few questions.
const MAX_STANDARD_DEVIATIONS: f64 = 1.5;

/// A lesson's multiple-choice question, along with the choice that turned out to be right.
struct Question {
    /// The lesson's ID and the step's number.
    name: String,
    lesson_title: &'static str,
    previous_sentence: String,
    text: String,
    labels: Vec<String>,
    has_feedback: Vec<bool>,
    right_index: usize,
}

impl Question {
    /// The length of each choice, in characters.
    fn lengths(&self) -> Vec<usize> {
        self.labels.iter().map(|label| label.chars().count()).collect()
    }

    fn count_choices(&self, predicate: impl Fn(&str) -> bool) -> usize {
        self.labels.iter().filter(|label| predicate(label)).count()
    }

    /// Whether `label` repeats at least as many words from `source` as any other choice does.
    fn is_closest_to(&self, source: &str, label: &str) -> bool {
        let source_words = words(source);
        // Short words, such as "the" and "n1", are everywhere.
        let is_repeated = |word: &&String| word.len() > 3 && source_words.contains(word);
        let repeated_words = |label: &str| words(label).iter().filter(is_repeated).count();

        self.labels.iter().all(|other| repeated_words(other) <= repeated_words(label))
    }
}

fn questions(entries: &[Entry]) -> Vec<Question> {
    let mut questions = Vec::new();
    for entry in entries {
        let lesson = Lesson::parse(entry.text).unwrap();
        let outcomes = LessonTranscript::run(&lesson).into_all_steps().unwrap();

        for (number, (step, outcome)) in (1..).zip(lesson.steps.iter().zip(outcomes)) {
            let Some(choices) = &step.choices else { continue };
            let Some(right_index) = outcome.right_choice else { continue };

            let previous_step = lesson.steps[..number - 1].last();
            questions.push(Question {
                name: format!("{}, step {number}", entry.id),
                lesson_title: entry.title(),
                previous_sentence: previous_step.map(|it| it.sentence.clone()).unwrap_or_default(),
                text: step.sentence.clone(),
                labels: choices.iter().map(|choice| choice.label.clone()).collect(),
                has_feedback: choices.iter().map(|choice| choice.feedback.is_some()).collect(),
                right_index,
            });
        }
    }
    questions
}

/// Given the lengths of a question's choices, returns the ones that a student would pick from at
/// random.
type Strategy = fn(&[usize]) -> Vec<usize>;

const STRATEGIES: [(&str, Strategy); 6] = [
    ("first", |_| vec![0]),
    ("second", |_| vec![1]),
    ("third, or else last", |lengths| vec![2.min(lengths.len() - 1)]),
    ("last", |lengths| vec![lengths.len() - 1]),
    ("shortest", |lengths| indices_with_length(lengths, lengths.iter().min())),
    ("longest", |lengths| indices_with_length(lengths, lengths.iter().max())),
];

fn indices_with_length(lengths: &[usize], length: Option<&usize>) -> Vec<usize> {
    (0..lengths.len()).filter(|index| lengths.get(*index) == length).collect()
}

/// The fraction of the questions that a student who follows `strategy` gets right on average.
fn expected_score(questions: &[Question], strategy: Strategy) -> f64 {
    let score = |question: &Question| {
        let picks = strategy(&question.lengths());
        if picks.contains(&question.right_index) { 1.0 / picks.len() as f64 } else { 0.0 }
    };
    questions.iter().map(score).sum::<f64>() / questions.len() as f64
}

pub fn guessing_by_position_or_length_does_not_pay(entries: &[Entry]) {
    let questions = questions(entries);
    let chance = expected_score(&questions, |lengths| (0..lengths.len()).collect());
    let scores = STRATEGIES.map(|(name, strategy)| (name, expected_score(&questions, strategy)));

    let is_close = scores.iter().all(|(_, score)| (score - chance).abs() <= MAX_DEVIATION);
    assert!(is_close, "chance scores {chance:.2}, but the strategies score {scores:.2?}");
}

/// Splits a text into lowercase words.
fn words(text: &str) -> Vec<String> {
    let parts = text.split(|character: char| !character.is_alphanumeric() && character != '\'');
    parts.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn starts_with_any(text: &str, wanted: &[&str]) -> bool {
    words(text).first().is_some_and(|word| wanted.contains(&word.as_str()))
}

fn has_any_word(text: &str, wanted: &[&str]) -> bool {
    words(text).iter().any(|word| wanted.contains(&word.as_str()))
}

fn says_none(label: &str) -> bool {
    starts_with_any(label, &["none", "nothing", "nobody", "neither", "never"])
}

/// Whether a choice justifies itself, as in "No, because..." or "No, as n1 is down."
fn gives_reason(label: &str) -> bool {
    let is_comparison =
        [", as before", ", as in ", ", as long as "].iter().any(|phrase| label.contains(phrase));
    has_any_word(label, &["because", "since", "which", "whose"])
        || (label.contains(", as ") && !is_comparison)
}

fn names_election_safety(label: &str) -> bool {
    ["Election Safety", "one leader", "two leaders"].iter().any(|phrase| label.contains(phrase))
}

/// Whether this choice says yes and all the others say no, or the other way around.
fn is_lone_yes_or_no(question: &Question, label: &str) -> bool {
    let count = |prefix: &str| question.count_choices(|other| other.starts_with(prefix));
    [("Yes,", "No,"), ("No,", "Yes,")]
        .into_iter()
        .any(|(own, opposite)| label.starts_with(own) && count(own) == 1 && count(opposite) > 1)
}

/// Whether a choice is worded in a way that a student could learn to prefer or to avoid.
type Wording = fn(&Question, &str) -> bool;

const WORDINGS: [(&str, Wording); 14] = [
    ("gives a reason", |_, label| gives_reason(label)),
    ("has a comma", |_, label| label.contains(',')),
    ("starts with Only", |_, label| starts_with_any(label, &["only"])),
    ("starts with Yes", |_, label| starts_with_any(label, &["yes"])),
    ("starts with No", |_, label| starts_with_any(label, &["no"])),
    ("is the lone Yes or No", is_lone_yes_or_no),
    ("says none", |_, label| says_none(label)),
    ("says until", |_, label| has_any_word(label, &["until"])),
    ("hedges", |_, label| has_any_word(label, &["may", "might", "could", "either"])),
    ("names Election Safety", |_, label| names_election_safety(label)),
    ("names Leader Completeness", |_, label| label.contains("Leader Completeness")),
    ("repeats the title", |question, label| question.is_closest_to(question.lesson_title, label)),
    ("repeats the question", |question, label| question.is_closest_to(&question.text, label)),
    ("repeats the previous step", |question, label| {
        question.is_closest_to(&question.previous_sentence, label)
    }),
];

/// Returns a description of the bias if choices with this wording are right more often or less
/// often than chance can explain.
fn find_bias(questions: &[Question], wording: Wording) -> Option<String> {
    let mut offered = 0;
    let mut right = 0;
    let mut expected = 0.0;
    let mut variance = 0.0;

    for question in questions {
        let matching = question.count_choices(|label| wording(question, label));
        // A wording is no clue if all of the choices have it, or if none of them does.
        if matching == 0 || matching == question.labels.len() {
            continue;
        }

        offered += 1;
        if wording(question, &question.labels[question.right_index]) {
            right += 1;
        }
        let chance = matching as f64 / question.labels.len() as f64;
        expected += chance;
        variance += chance * (1.0 - chance);
    }

    let is_biased = (f64::from(right) - expected).abs() > MAX_STANDARD_DEVIATIONS * variance.sqrt();
    is_biased.then(|| format!("right in {right} of {offered} questions, not {expected:.1}"))
}

pub fn guessing_by_wording_does_not_pay(entries: &[Entry]) {
    let questions = questions(entries);

    let mut biases = Vec::new();
    for (name, wording) in WORDINGS {
        if let Some(bias) = find_bias(&questions, wording) {
            biases.push(format!("a choice that {name} is {bias}"));
        }
    }

    assert!(biases.is_empty(), "{biases:#?}");
}

/// The names of the questions that have this flaw.
fn questions_where(lessons: &[Entry], has_flaw: impl Fn(&Question) -> bool) -> Vec<String> {
    questions(lessons).into_iter().filter(has_flaw).map(|question| question.name).collect()
}

/// It's tempting to make a wrong choice plausible with a reason, while leaving the right one bare.
pub fn all_choices_of_a_question_give_a_reason_or_none_does(lessons: &[Entry]) {
    let mixed = questions_where(lessons, |question| {
        let with_reason = question.count_choices(gives_reason);
        with_reason > 0 && with_reason < question.labels.len()
    });

    assert!(mixed.is_empty(), "{mixed:#?}");
}

/// "Which property will break?" implies that one will. That either rules out the choice "None" or
/// makes it a trick.
pub fn a_question_with_a_none_choice_includes_the_words_if_any(lessons: &[Entry]) {
    let leading = questions_where(lessons, |question| {
        let last_sentence = question.text.rsplit(". ").next().unwrap();
        let asks_to_pick = has_any_word(last_sentence, &["which", "who"]);
        asks_to_pick && question.count_choices(says_none) > 0 && !last_sentence.contains(", if any")
    });

    assert!(leading.is_empty(), "{leading:#?}");
}

pub fn every_wrong_choice_has_feedback_and_no_right_one_does(lessons: &[Entry]) {
    for Question { name, labels, has_feedback, right_index, .. } in questions(lessons) {
        let is_wrong: Vec<bool> = (0..labels.len()).map(|index| index != right_index).collect();
        assert_eq!(has_feedback, is_wrong, "{name}");
    }
}
