//! The search answers questions about Raft, and finds nothing for questions about other subjects.
//!
//! Both lists are model-written, and the thresholds in `help_search/index.rs` were tuned on them.
//! Most of the off-topic questions share a word or two with the course. Matching words can't
//! separate the two lists perfectly, so each test allows a few mistakes.

use crate::{CourseSearch, LESSONS, Lesson};

/// Splits the questions into those that get results and those that don't.
fn partition(questions: &str) -> (Vec<&str>, Vec<&str>) {
    let search = CourseSearch::new(&[]);
    questions.lines().partition(|question| !search.find(question).passages.is_empty())
}

#[test]
fn at_least_four_in_five_off_topic_questions_get_no_results() {
    let (answered, unanswered) = partition(include_str!("off_topic.txt"));
    assert!(4 * answered.len() <= unanswered.len(), "{answered:#?}");
}

#[test]
fn at_least_nine_in_ten_questions_about_raft_get_results() {
    let (answered, unanswered) = partition(include_str!("on_topic.txt"));
    assert!(9 * unanswered.len() <= answered.len(), "{unanswered:#?}");
}

#[test]
fn updating_two_keys_leads_to_transactions_rather_than_lost_updates() {
    let search = CourseSearch::new(&[]);

    let hits = search.find("How do I update two keys at once?").passages;

    assert_eq!(hits[0].step, Some(("transactions", 6)));
}

#[test]
fn a_search_hit_for_a_takeaway_links_to_the_last_step_of_its_lesson() {
    let search = CourseSearch::new(&[]);
    let mut found = 0;
    for entry in LESSONS {
        let lesson = Lesson::parse(entry.text).unwrap();
        let takeaway = &lesson.heading.after[0];

        // A common question often outranks the takeaway.
        for hit in search.find(takeaway).passages.into_iter().filter(|hit| hit.text == *takeaway) {
            assert_eq!(hit.step, Some((entry.id, lesson.steps.len())));
            found += 1;
        }
    }

    assert!(found > 0);
}
