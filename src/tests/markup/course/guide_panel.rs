//! The guide's panel in a lesson that the user has interrupted, and in a solved challenge.

use kvorum_determinism::time::RealTime;
use kvorum_playground::Input;
use kvorum_playground::view::{Status, Subject};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use yew::html;

use super::{has_button, open, text_of};
use crate::features::course::bar::GuideBar;
use crate::features::course::guide::{GuideContent, NextLinks};
use crate::model::Event;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::tests::markup::render_html;
use crate::ui::session::Session;

const MAX_FRAMES: usize = 1_000;

fn tick(session: &Session) {
    session.send(Event::Tick(RealTime::from_millis(16)));
}

fn play_until_paused(session: &Session) {
    for _ in 0..MAX_FRAMES {
        tick(session);
        if !session.playground().is_playing() && !session.playground().is_busy() {
            return;
        }
    }
    panic!("the cluster doesn't pause");
}

fn kill(session: &Session, node: u32) {
    session.send(Input::Act(Action::Kill(NodeId(node))));
    tick(session);
}

fn is_down(session: &Session, node: u32) -> bool {
    session.view().nodes.iter().any(|view| view.id == node && view.status == Status::Down)
}

async fn render_panel(session: &Session, content: GuideContent) -> String {
    let feedback = session.state().caption().and_then(|caption| caption.question?.feedback);
    render_html(html! {
        <GuideBar
            content={Some(content)}
            session={session.clone()}
            is_paused=true
            has_second_window=false
            tally={None}
            {feedback}
            score={None}
            student={None::<String>}
        />
    })
    .await
}

async fn render_lesson(session: &Session) -> String {
    let caption = session.state().caption().expect("a lesson");
    render_panel(session, GuideContent::Lesson(caption, Subject::default())).await
}

#[tokio::test]
async fn killing_a_node_interrupts_a_lesson_until_it_is_resumed() {
    let session = open("?lesson=leader-lost&speed=2000");
    play_until_paused(&session);

    kill(&session, 1);
    let html = render_lesson(&session).await;
    assert!(html.contains("You changed this run"), "{html}");
    assert!(has_button(&html, "Resume lesson") && !has_button(&html, "Next"), "{html}");

    session.send(GuideRequest::Resume);
    play_until_paused(&session);
    let html = render_lesson(&session).await;
    assert!(html.contains("Step 1 of") && has_button(&html, "Next"), "{html}");
    assert_eq!(session.view().summary.leader, Some(NodeId(1)));
}

#[tokio::test]
async fn leaving_an_interrupted_lesson_keeps_the_users_change() {
    let session = open("?lesson=log-repair&step=5&speed=2000");
    play_until_paused(&session);
    session.send(GuideRequest::Answer(None));
    play_until_paused(&session);
    assert!(!is_down(&session, 2));

    kill(&session, 2);
    let html = render_lesson(&session).await;
    assert!(has_button(&html, "Keep exploring"), "{html}");

    session.send(GuideRequest::Leave);
    assert!(!session.state().activity.is_course());
    assert!(is_down(&session, 2));
}

#[tokio::test]
async fn feedback_follows_the_wrong_choice_and_precedes_the_right_one() {
    let session = open("?lesson=transactions&step=9&speed=2000");
    play_until_paused(&session);

    session.send(GuideRequest::Answer(Some(0)));
    play_until_paused(&session);

    let text = text_of(&render_lesson(&session).await);
    assert!(text.contains("40 and 60Not quite. That would happen without"), "{text}");
    assert!(text.contains("changes nothing. The answer is “70 and 80”."), "{text}");
}

#[tokio::test]
async fn a_solved_challenge_states_its_result_once() {
    let session = open("?challenge=quiet-election&speed=2000");
    session.send(Input::Console("transfer n2".into()));
    session.send(Input::Play);
    play_until_paused(&session);

    let view = match &session.state().activity {
        Activity::Challenge(challenge) => challenge.view.clone(),
        _ => panic!("no challenge is open"),
    };
    let best = session.state().record().progress.challenges[view.challenge.id()];
    let content = GuideContent::Challenge(view, Some(best), NextLinks::default());
    let text = text_of(&render_panel(&session, content).await);

    assert!(text.contains("Solved in 1 action, without hints."), "{text}");
    assert!(!text.contains("Your best"), "{text}");
    assert!(text.contains("§5.2"), "{text}");
}
