use expect_test::expect;
use kvorum_api::Route;
use kvorum_server_protocol::ClientRequest;

use super::*;

fn class_of(people: &[&str]) -> Class {
    let mut class = Class::default();
    for id in people {
        class.join(id, None).unwrap();
        class.rename(id, &id.to_uppercase());
    }
    class
}

fn set_request() -> LiveRequest {
    ClientRequest::parse("set city Oslo").unwrap().into()
}

fn ask_question(class: &mut Class) {
    let choices = ["n1", "n2"].map(ToString::to_string);
    class.apply_command(Command::put("Who leads?", &choices, false).unwrap());
}

#[test]
fn a_participant_who_rejoins_keeps_their_client_and_name() {
    let mut class = class_of(&["a", "b"]);
    assert_eq!(
        class.host_view().people.iter().map(|person| person.client).collect::<Vec<_>>(),
        [Some(1), Some(2)]
    );

    class.leave("b");
    assert_eq!(class.host_view().counts(), (1, 0));
    assert_eq!(class.join("b", None), Ok(Some(2)));

    // Their requests are sent as client 2.
    assert_eq!(class.authorize("b", set_request()).unwrap().client, ClientId::named(2));

    let names = [(1, "A".to_string()), (2, "B".to_string())];
    assert_eq!(class.view().names, names);
}

#[test]
fn http_requests_get_clients_that_no_participant_has() {
    let mut class = class_of(&["a", "b"]);
    let request = LiveRequest::http(Route::Health);

    let clients: Vec<_> = (0..30)
        .map(|_| class.assign_spare_client(request.clone()).client.unwrap().name().unwrap())
        .collect();

    // The participants have clients 1 and 2.
    assert!(clients.iter().all(|client| *client > 2), "{clients:?}");
    assert_ne!(clients[0], clients[1], "concurrent requests need different clients");
}

#[test]
fn a_program_with_a_name_shares_its_client_with_nobody() {
    let mut class = class_of(&["a"]);
    let highest = ClientId::named(100).unwrap();

    assert!(!class.reserve_client(ClientId::named(1).unwrap()), "a participant has it");
    assert!(class.reserve_client(highest));

    assert_eq!(class.join("b", Some(100)), Ok(Some(2)));
    for _ in 0..30 {
        let request = class.assign_spare_client(LiveRequest::http(Route::Health));
        assert_ne!(request.client, Some(highest));
    }
}

#[test]
fn a_participant_gets_their_previous_client_if_it_is_free_and_valid() {
    let mut class = class_of(&[]);
    assert_eq!(class.join("b", Some(2)), Ok(Some(2)));
    assert_eq!(class.join("a", Some(1)), Ok(Some(1)));

    assert_eq!(class.join("c", Some(2)), Ok(Some(3)), "somebody else has it");
    assert_eq!(class.join("d", Some(99_999)), Ok(Some(4)), "it's out of range");
}

#[test]
fn answers_are_hidden_until_they_are_revealed() {
    let mut class = class_of(&["a", "b", "c"]);
    ask_question(&mut class);

    // Only `a` counts, once: `b` picks an invalid choice, and `c` answers another question.
    class.record_answer("a", 1, 0);
    class.record_answer("a", 1, 1);
    class.record_answer("b", 1, 9);
    class.record_answer("c", 2, 0);
    class.apply_command(Command::Right { choice: 1, because: None });
    assert_eq!(class.host_view().counts(), (3, 1), "three people, one answer");
    assert_eq!(
        class.host_view().votes,
        [0, 1],
        "the host saves the votes even if they stay hidden"
    );
    let question = class.view().question.unwrap();
    assert_eq!((question.tally, question.right), (None, None));

    // An answer that arrives after the reveal is ignored.
    class.apply_command(Command::Reveal);
    class.record_answer("b", 1, 0);
    let question = class.view().question.unwrap();
    assert_eq!((question.tally, question.right), (Some(vec![0, 1]), Some(1)));

    // A new question starts without answers.
    ask_question(&mut class);
    assert_eq!(class.host_view().counts(), (3, 0));
}

#[test]
fn the_host_can_slow_requests_down_or_switch_them_off() {
    let mut class = class_of(&["a"]);
    let rejection = |class: &mut Class| {
        class.authorize("a", set_request()).err().map(|answer| answer.into_text())
    };
    assert_eq!(rejection(&mut class), None);
    assert_eq!(rejection(&mut class), None);

    class.apply_command(Command::MayAsk(RequestPolicy::Slowly));
    let reason = rejection(&mut class).unwrap();
    assert!(reason.starts_with("you can send one request every 10 seconds"), "{reason}");

    class.apply_command(Command::MayAsk(RequestPolicy::Never));
    expect!["the host has switched requests off"].assert_eq(&rejection(&mut class).unwrap());
}

#[test]
fn a_full_class_admits_a_newcomer_once_someone_leaves() {
    let ids: Vec<String> = (0..LIMITS.participants).map(|number| number.to_string()).collect();
    let mut class = class_of(&ids.iter().map(String::as_str).collect::<Vec<_>>());
    expect!["this class is full, with 200 participants"]
        .assert_eq(&class.join("late", None).unwrap_err());

    // IDs count from 0 and clients from 1, so this frees client 4.
    class.leave("3");
    assert_eq!(class.join("late", None), Ok(Some(4)));
}

#[test]
fn students_of_later_lectures_get_the_clients_of_those_who_left() {
    let mut class = Class::default();
    for lecture in 0..9 {
        for student in 0..30 {
            let id = format!("{lecture}-{student}");
            assert!(class.join(&id, None).unwrap().is_some(), "{id}");
            assert!(class.authorize(&id, set_request()).is_ok(), "{id}");
        }

        // Restarting the server disconnects everyone.
        let saved = serde_json::to_string(&class).unwrap();
        class = Class::resume(serde_json::from_str(&saved).ok(), Vec::new());
    }
}

#[test]
fn the_client_that_has_been_unused_the_longest_is_reused_first() {
    let ids: Vec<String> = (1..=100).map(|number| number.to_string()).collect();
    let mut class = class_of(&ids.iter().map(String::as_str).collect::<Vec<_>>());
    class.leave("50");
    class.leave("3");

    assert_eq!(class.join("late", None), Ok(Some(50)));
    assert_eq!(class.join("50", Some(50)), Ok(Some(3)), "two people never share a client");
    assert_eq!(class.join("3", Some(3)), Ok(None));
}

/// Reveals the answers, and returns the number of votes for each choice.
fn reveal_tally(class: &mut Class) -> Vec<u32> {
    class.apply_command(Command::Reveal);
    class.view().question.unwrap().tally.unwrap()
}

#[test]
fn a_voter_who_leaves_stays_in_the_count_and_in_the_tally() {
    let mut class = class_of(&["a", "b", "c"]);
    ask_question(&mut class);
    class.record_answer("a", 1, 0);
    class.record_answer("b", 1, 1);

    class.leave("a");
    class.leave("c");

    assert_eq!(class.host_view().counts(), (2, 2));
    assert_eq!(reveal_tally(&mut class), [1, 1]);

    // Once the question is gone, only the connected participant counts.
    class.apply_command(Command::Withdraw);
    assert_eq!(class.host_view().counts(), (1, 0));
}

#[test]
fn a_newcomer_to_a_full_class_never_displaces_a_vote() {
    let ids: Vec<String> = (0..LIMITS.participants).map(|number| number.to_string()).collect();
    let mut class = class_of(&ids.iter().map(String::as_str).collect::<Vec<_>>());
    ask_question(&mut class);
    class.record_answer("3", 1, 0);
    class.leave("3");
    class.leave("4");

    assert!(class.join("late", None).is_ok());
    assert!(class.join("later", None).is_err());
    assert_eq!(reveal_tally(&mut class), [1, 0]);

    class.apply_command(Command::Withdraw);
    assert!(class.join("later", None).is_ok());
}

#[test]
fn the_count_equals_the_tally_after_any_joins_votes_and_departures() {
    for seed in 0..200 {
        let mut rng = kvorum_determinism::rng::Rng::new(seed, 0);
        let mut class = Class::default();
        ask_question(&mut class);

        for _ in 0..40 {
            let id = rng.range(0..=5).to_string();
            match rng.range(0..=2) {
                0 => assert!(class.join(&id, None).is_ok()),
                1 => class.leave(&id),
                _ => class.record_answer(&id, 1, rng.range(0..=1) as u8),
            }
        }

        let (asked, answered) = class.host_view().counts();
        assert_eq!(reveal_tally(&mut class).iter().sum::<u32>() as usize, answered, "seed {seed}");
        assert!(answered <= asked, "seed {seed}");
    }
}

#[test]
fn a_class_saved_without_an_id_keeps_its_votes_and_gets_a_lasting_id() {
    let saved = r#"{"people":[{"id":"a","name":"Ada","client":1,"answer":1}],"may_ask":"Freely",
        "question":[{"number":1,"text":"Who?","choices":["n1","n2"],"tally":null,"right":null,
        "because":null,"is_of_lesson":false},false],"last_question":1,"is_over":false}"#;
    let resume = |text: &str| Class::resume(Some(serde_json::from_str(text).unwrap()), Vec::new());

    let mut class = resume(saved);

    assert_eq!(reveal_tally(&mut class), [0, 1]);
    assert_ne!(class.view().id, 0);
    assert_eq!(resume(&serde_json::to_string(&class).unwrap()).view().id, class.view().id);
}
