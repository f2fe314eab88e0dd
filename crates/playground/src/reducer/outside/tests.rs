use kvorum_api::Route;
use kvorum_determinism::time::Time;
use kvorum_raft::store::{Outcome, Revision};
use kvorum_sim::cluster::Answer;

use super::{OutsideAnswer, Ticket};
use crate::tests::driver::{advance, real_time_playground, recorded_commands};
use crate::{Input, Playground, Problem};

fn cluster_with_leader() -> Playground {
    let mut playground = real_time_playground(3, 1);
    pass(&mut playground, 1_000);
    playground
}

fn pass(playground: &mut Playground, millis: u64) {
    for _ in 0..millis / 10 {
        advance(playground, 10);
    }
}

fn send(playground: &mut Playground, ticket: u64, path: &str, query: &str) -> Result<(), Problem> {
    let route = Route::parse_with_query(&format!("{path}?{query}"));
    let Ok(Route::Request(operation, via)) = route else { panic!("{route:?}") };
    playground.apply(Input::Outside { ticket: Ticket(ticket), operation, via, client: None })
}

fn written(ticket: u64, revision: u64) -> OutsideAnswer {
    (Ticket(ticket), Some((Answer::Outcome(Outcome::Written), Some(Revision(revision)))))
}

#[test]
fn concurrent_requests_get_separate_clients_and_responses() {
    let mut playground = cluster_with_leader();

    send(&mut playground, 7, "set", "key=a&value=1").unwrap();
    send(&mut playground, 9, "set", "key=b&value=2").unwrap();
    assert_eq!(recorded_commands(&playground), ["as c1 set a 1", "as c2 set b 2"]);
    assert_eq!(playground.take_outside_answers(), []);

    pass(&mut playground, 500);
    let mut answers = playground.take_outside_answers();
    answers.sort_by_key(|(ticket, _)| *ticket);
    assert_eq!(answers, [written(7, 2), written(9, 3)]);
    assert_eq!(playground.take_outside_answers(), [], "an answer is taken once");

    // c1 is idle again, so the next request reuses it.
    send(&mut playground, 10, "get", "key=a").unwrap();
    assert_eq!(recorded_commands(&playground)[2], "as c1 get a");
}

#[test]
fn an_outside_request_is_rejected_in_the_past_and_while_paused() {
    let mut playground = cluster_with_leader();

    // Accepting a request in the past would start a new branch.
    playground.apply(Input::Seek(Time::from_micros(500_000))).unwrap();
    playground.apply(Input::Play).unwrap();
    assert_eq!(send(&mut playground, 1, "set", "key=a&value=1"), Err(Problem::ShowsPast));
    assert_eq!(playground.view().branches.len(), 1);

    playground.apply(Input::SeekEnd).unwrap();
    playground.apply(Input::Pause).unwrap();
    assert_eq!(send(&mut playground, 1, "set", "key=a&value=1"), Err(Problem::StandsStill));
}

#[test]
fn a_pending_request_ends_without_a_response_on_rewind_or_restart() {
    for leave in [Input::StepBack, Input::Undo, Input::Restart { nodes: 3, seed: 2 }] {
        let mut playground = cluster_with_leader();
        send(&mut playground, 1, "set", "key=a&value=1").unwrap();

        playground.apply(leave.clone()).unwrap();

        assert_eq!(playground.take_outside_answers(), [(Ticket(1), None)], "{leave:?}");
    }
}

#[test]
fn finishing_outside_requests_runs_until_each_succeeds_or_times_out() {
    let mut playground = cluster_with_leader();

    send(&mut playground, 1, "set", "key=a&value=1").unwrap();
    playground.finish_outside_requests().unwrap();
    assert_eq!(playground.take_outside_answers(), [written(1, 2)]);

    // A partitioned leader can't commit, so the outcome of this write is unknown.
    let leader = playground.view().summary.leader.unwrap();
    playground.apply(Input::Console(format!("partition {leader}"))).unwrap();
    send(&mut playground, 2, "set", &format!("key=a&value=2&via={leader}")).unwrap();
    playground.finish_outside_requests().unwrap();
    assert_eq!(playground.take_outside_answers(), [(Ticket(2), Some((Answer::Unknown, None)))]);
}
