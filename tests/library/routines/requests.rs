//! The single requests that `as NAME` makes a client send.

use kvorum_raft::store::Key;
use kvorum_script::{Command, Sender, parse_command};
use kvorum_sim::cluster::{ActorName, Consistency, Operation};

use super::checkpoints::next_run;
use super::{actor, continue_run, run};

#[test]
fn a_client_can_send_every_kind_of_request() {
    run("as Ada set a 1
        expect answer ok
        as Bob get a from n2 stale
        as Bob get a
        expect answer value 1
        as ada cas a 5 6
        expect answer mismatch
        as Ada txn if a value 1 set b 2 ttl 1s delete a
        as Ada renew b revision 4
        expect answer ok
        as Bob delete a via n3
        expect answer not-found
        as Bob watch b
        expect answer not-found");
}

#[test]
fn a_request_is_printed_as_it_was_typed() {
    for line in [
        "as Ada set claim/1 Ada ttl 2s if revision 0 via n2",
        "as Åsa get a from n3 stale",
        "as cat txn if a revision 2 delete a",
        "as C2 watch a revision 1 wait 2s",
    ] {
        let Ok(Some(Command::Act { action, .. })) = parse_command(line) else { panic!("{line}") };

        assert_eq!(action.to_string(), line);
    }
}

#[test]
fn the_transcript_uses_the_name() {
    let story = run("as Ada set a 1").take_story().join("\n");

    assert!(story.contains("Ada sent `set a 1` to n1."), "{story}");
    assert!(story.contains("Ada saved `a = 1`."), "{story}");
    assert!(!story.contains("client1"), "{story}");
}

#[test]
fn a_response_leaves_the_clients_other_requests_waiting() {
    run("as Ada watch a revision 0 &
        as Ada set b 1
        as Bob set a 2 &
        wait idle
        as Ada get a &
        expect answer value 2");
}

#[test]
fn a_routines_responses_are_not_the_answer() {
    run("as Ada get a
        client Ada increment counter
        wait until client Ada saved
        expect answer not-found");
}

#[test]
fn a_paused_client_gets_its_response_when_it_resumes() {
    run("as Ada set a 1 ttl 1m &
        client Ada pause
        wait 5s
        expect value a 1 on all
        client Ada resume
        wait idle for at most 25ms
        expect answer ok
        expect client Ada holding");
}

#[test]
fn killing_or_removing_a_client_ends_its_request_but_not_its_write() {
    for fault in ["kill", "remove"] {
        run(&format!(
            "as Ada set a 1 &
            client Ada {fault}
            expect answer none
            wait until value a 1 on all"
        ));
    }
}

#[test]
fn a_client_that_is_cut_off_gives_up() {
    run("client Ada cut
        as Ada set a 1
        expect answer none
        expect no value a on all");
}

#[test]
fn a_client_believes_in_its_hold_until_a_response_says_otherwise() {
    let expiry = "as Ada set claim Ada ttl 1s if revision 0
        as Ada get other
        wait 1500ms
        expect client Ada holding
        expect client Ada outdated";

    for request in ["get claim", "renew claim revision 2", "txn if claim revision 2 set job done"] {
        run(&format!("{expiry}\nas Ada {request}\nexpect client Ada lost"));
    }
    run("as Ada set claim Ada ttl 1s\nas Ada delete claim\nexpect client Ada released");
}

#[test]
fn a_client_whose_name_would_be_recorded_as_another_cannot_send() {
    let mut run = run("client c2 add").into_run();
    let read = Operation::Read { key: Key::new("a").unwrap(), consistency: Consistency::Stale };

    let error = run.apply(&Sender::Actor(ActorName::new("c2").unwrap()).request(read, None));

    assert!(error.unwrap_err().to_string().contains("rename the client"));
}

#[test]
fn a_checkpoint_can_be_taken_at_any_point_of_a_request() {
    let mut runner = run("as Ada set a 1 ttl 1m &");

    for _ in 0..12 {
        continue_run(&mut runner, "wait 10ms");

        let next = next_run(runner.run());

        let belief = &actor(next.cluster(), "Ada").belief;
        assert_eq!(belief, &actor(runner.run().cluster(), "Ada").belief);
    }
}
