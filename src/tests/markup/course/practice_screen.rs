//! The feedback on a practice problem, the menu, and the bar that's shown during *Watch it*.

use kvorum_practice::{Kind, Link, Outcome, Problem, ProblemSet, Response};

use super::{has_button, open, text_of};
use crate::features::practice::watch_bar::watch_bar;
use crate::features::practice::{header_status, screen};
use crate::model::features::practice::state::PracticeEvent;
use crate::tests::markup::render_html;
use crate::ui::session::Session;

/// Opens a set of two RequestVote problems, and returns the app with the first problem.
fn open_vote_set() -> (Session, Problem) {
    let set = ProblemSet::new(Kind::Vote.into(), 2, 7).expect("a valid set");
    let session = open(&Link::Set(set).to_query());
    (session, Problem::generate(set.problem_ids()[0]).expect("a problem"))
}

fn submit(session: &Session, response: Response) {
    session.send(PracticeEvent::Edit(response));
    session.send(PracticeEvent::Check);
}

async fn render_screen(session: &Session) -> String {
    let content = screen(&session.state(), session);
    render_html(content).await
}

/// The legends of the fields that are tagged as wrong.
fn wrong_fields(html: &str) -> Vec<String> {
    let fields = html.split("class=\"practice-field\"").skip(1);
    let legend = |field: &str| Some(text_of(field.split_once("</legend>")?.0));
    let tagged = fields.filter(|field| field.contains("practice-wrong"));
    tagged.map(|field| legend(field).unwrap_or_default()).collect()
}

fn caption(session: &Session) -> String {
    session.playground().director().beat().expect("a caption").text.clone()
}

#[tokio::test]
async fn an_incomplete_answer_gets_a_prompt_and_is_not_counted() {
    let (session, problem) = open_vote_set();
    let Ok(Outcome::Incomplete(prompt)) = problem.check(&problem.initial_response()) else {
        panic!("the initial response should be incomplete");
    };

    session.send(PracticeEvent::Check);
    let text = text_of(&render_screen(&session).await);
    assert!(text.contains(&prompt), "{text}");

    session.send(PracticeEvent::Open(Link::Menu));
    let menu = render_screen(&session).await;
    assert!(text_of(&menu).contains("Handle RequestVoteIn progress"), "{menu}");
    assert!(has_button(&menu, "Continue"), "{menu}");
}

#[tokio::test]
async fn a_wrong_vote_is_marked_and_counted_and_a_similar_problem_joins_the_set() {
    let (session, problem) = open_vote_set();
    let Response::Vote(mut vote) = problem.key().clone() else { panic!("{problem:?}") };
    vote.vote_granted = vote.vote_granted.map(|is_granted| !is_granted);

    submit(&session, Response::Vote(vote));
    let html = render_screen(&session).await;
    assert_eq!(wrong_fields(&html), ["Reply"]);
    assert!(html.contains("Correct answer:") && html.contains("0 of 1 problem solved"), "{html}");
    assert!(has_button(&html, "Try a similar problem"), "{html}");

    session.send(PracticeEvent::TrySimilar);
    assert_eq!(header_status(&session.state()), "Practice · Handle RequestVote · problem 2 of 3");
}

#[tokio::test]
async fn the_steps_behind_a_correct_answer_start_out_folded() {
    let (session, problem) = open_vote_set();
    let Ok(Outcome::Checked(feedback)) = problem.check(problem.key()) else {
        panic!("the key should be a complete response");
    };

    submit(&session, problem.key().clone());
    let html = render_screen(&session).await;

    // An unfolded element would have the `open` attribute.
    let folded_start = format!("<details><summary>{}</summary>", feedback.steps_title);
    let (visible, folded) = html.split_once(&folded_start).expect(&html);
    let first_step = &feedback.steps[0].text;
    assert!(text_of(folded).contains(first_step), "{html}");
    assert!(!text_of(visible).contains(first_step), "{html}");
}

#[tokio::test]
async fn watching_an_outdated_reply_shows_that_the_leader_ignores_it() {
    // In this problem, the leader receives a reply from an earlier term.
    let session = open("?practice=leader&problem=7-4242&generator=1");
    session.send(PracticeEvent::Check);

    session.send(PracticeEvent::Watch);
    assert!(caption(&session).contains("reply from term"), "{}", caption(&session));

    session.send(PracticeEvent::Deliver);
    assert!(caption(&session).contains("so it ignored"), "{}", caption(&session));
    let bar = watch_bar(&session.state(), &session);
    let html = render_html(bar).await;
    assert!(html.contains("matchIndex"), "{html}");
}
