use kvorum_determinism::time::Time;
use kvorum_raft::store::Outcome;
use kvorum_script::Curl;
use kvorum_sim::cluster::{Answer, Operation};

use super::{OutsideAnswer, Ticket};
use crate::tests::driver::{advance, commands, playing};
use crate::{Input, Playground, Problem};

fn led() -> Playground {
    let mut playground = playing(3, 1);
    pass(&mut playground, 1_000);
    playground
}

fn pass(playground: &mut Playground, millis: u64) {
    for _ in 0..millis / 10 {
        advance(playground, 10);
    }
}

fn ask(playground: &mut Playground, ticket: u64, path: &str, query: &str) -> Result<(), Problem> {
    let pairs = form_urlencoded::parse(query.as_bytes()).into_owned().collect::<Vec<_>>();
    let Curl { call, via } = Curl::from_request(path, &pairs);
    let operation: Operation = call.unwrap();
    playground.apply(Input::Outside { ticket: Ticket(ticket), operation, via, client: None })
}

fn written(ticket: u64) -> OutsideAnswer {
    (Ticket(ticket), Some(Answer::Outcome(Outcome::Written)))
}

#[test]
fn each_request_has_a_client_and_an_answer_of_its_own() {
    let mut playground = led();
    ask(&mut playground, 7, "set", "key=a&value=1").unwrap();
    ask(&mut playground, 9, "set", "key=b&value=2").unwrap();
    assert_eq!(commands(&playground), ["as c1 set a 1", "as c2 set b 2"]);
    assert_eq!(playground.take_outside_answers(), []);
    pass(&mut playground, 500);
    let mut answers = playground.take_outside_answers();
    answers.sort_by_key(|(ticket, _)| *ticket);
    assert_eq!(answers, [written(7), written(9)]);
    assert_eq!(playground.take_outside_answers(), [], "an answer is taken once");
    ask(&mut playground, 10, "get", "key=a").unwrap();
    assert_eq!(
        commands(&playground)[2],
        "as c1 get a",
        "a client that waits for nothing asks again"
    );
}

#[test]
fn a_request_from_outside_never_begins_a_branch() {
    let mut playground = led();
    playground.apply(Input::Seek(Time::from_micros(500_000))).unwrap();
    playground.apply(Input::Play).unwrap();
    assert_eq!(ask(&mut playground, 1, "set", "key=a&value=1"), Err(Problem::ShowsPast));
    assert_eq!(playground.view().branches.len(), 1);
    playground.apply(Input::SeekEnd).unwrap();
    playground.apply(Input::Pause).unwrap();
    assert_eq!(ask(&mut playground, 1, "set", "key=a&value=1"), Err(Problem::StandsStill));
}

#[test]
fn whoever_waits_is_told_that_the_page_went_elsewhere() {
    for leave in [Input::StepBack, Input::Undo, Input::Restart { nodes: 3, seed: 2 }] {
        let mut playground = led();
        ask(&mut playground, 1, "set", "key=a&value=1").unwrap();
        playground.apply(leave.clone()).unwrap();
        assert_eq!(playground.take_outside_answers(), [(Ticket(1), None)], "{leave:?}");
    }
}

#[test]
fn requests_are_finished_before_somebody_else_goes_on() {
    let mut playground = led();
    ask(&mut playground, 1, "set", "key=a&value=1").unwrap();
    playground.finish_outside_requests().unwrap();
    assert_eq!(playground.take_outside_answers(), [written(1)]);
    let leader = playground.view().summary.leader.unwrap();
    // The partitioned leader can't answer this request.
    playground.apply(Input::Console(format!("partition {leader}"))).unwrap();
    ask(&mut playground, 2, "set", &format!("key=a&value=2&via={leader}")).unwrap();
    playground.finish_outside_requests().unwrap();
    assert_eq!(playground.take_outside_answers(), [(Ticket(2), Some(Answer::Unknown))]);
}
