//! Inspecting messages, and breaking and repairing the network.

use super::*;

/// Plays until a message is in flight, and returns its id.
fn first_in_flight(playground: &mut Playground) -> u64 {
    loop {
        if let Some(message) = playground.messages(1).0.first() {
            return message.id;
        }
        playground.apply(Input::Step).unwrap();
    }
}

#[test]
fn a_message_in_flight_can_be_inspected_delayed_and_dropped() {
    let mut playground = Playground::new(3, 1);
    let id = first_in_flight(&mut playground);

    // Inspect it.
    let message = playground.message(id).unwrap();
    assert_eq!(message.kind, "PreVote", "the first message of a cluster");
    assert_ne!(message.from, message.to);
    assert!(message.sent_at <= playground.now() && playground.now() < message.arrives_at);
    let rows: Vec<_> = message.rows().iter().map(|(name, it)| format!("{name} {it}")).collect();
    assert_eq!(rows, ["term 0", "lastLogIndex 0", "lastLogTerm 0"]);

    // Delay it by 50 ms.
    let message_action =
        |handling| Action::Message { which: MessageRef::Numbered(MessageId(id)), handling };
    let later = MessageAction::Delay(Duration::from_millis(50));
    playground.apply(Input::Act(message_action(later))).unwrap();
    let delayed = playground.message(id).unwrap();
    assert_eq!(delayed.arrives_at, message.arrives_at + Duration::from_millis(50));

    // Drop it, which works only once.
    playground.apply(Input::Act(message_action(MessageAction::Drop))).unwrap();
    assert_eq!(playground.message(id), None);
    assert!(
        playground.apply(Input::Act(message_action(MessageAction::Drop))).is_err(),
        "it is gone"
    );
}

#[test]
fn a_link_with_its_own_settings_is_listed() {
    let mut playground = Playground::new(3, 1);
    assert_eq!(playground.view().links, []);

    run_command(&mut playground, "link n1 -> n3 latency 100ms loss 20%");

    let links = playground.view().links;
    let seen: Vec<_> =
        links.iter().map(|link| (link.from.0, link.to.0, link.latency, link.loss)).collect();
    let latency = Duration::from_millis(100);
    // The latency is a range, and the loss is in parts per million.
    assert_eq!(seen, [(1, 3, (latency, latency), 200_000)]);
}

#[test]
fn everything_that_chaos_breaks_can_be_repaired() {
    let mut playground = Playground::new(5, 7);
    assert_eq!(playground.repairs(), []);

    // Run ten seconds of chaos, whose level is in parts per million, and degrade a link too.
    run_command(&mut playground, "chaos 100%");
    assert_eq!(playground.view().network.chaos, 1_000_000);
    play_for_millis(&mut playground, 10_000);
    run_command(&mut playground, "link n1 -> n2 loss 50%");
    run_command(&mut playground, "chaos off");
    assert_eq!(playground.view().network.chaos, 0);
    assert_ne!(playground.repairs(), [], "ten seconds of it leave something broken");

    for repair in playground.repairs() {
        playground.apply(Input::Act(repair)).unwrap();
    }
    assert_eq!(playground.repairs(), []);

    // The network, the nodes, and their disks, CPUs, and clocks are back to normal.
    let view = playground.view();
    assert!(view.cuts.is_empty() && view.links.is_empty());
    assert!(view.nodes.iter().all(|node| node.status == Status::Running));
    let healthy = (Duration::from_millis(2), Duration::ZERO, 1_000_000);
    assert!(view.nodes.iter().all(|node| (node.fsync, node.cpu, node.clock_rate) == healthy));
}
