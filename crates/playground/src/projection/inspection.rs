//! Data for the cluster view's controls: the details of a message, and the actions that would
//! repair every fault.
//!
//! Nothing here changes the cluster. A repair is an [`Action`] like any other.

use kvorum_determinism::time::{Duration, Time};
use kvorum_sim::cluster::{
    Action, Body, ClientAnswer, ClockChange, Cluster, Disk, DiskState, FieldValue, Flight,
    LinkChange, Machine, Offset, Rate, Reply, Status,
};

use crate::history::playback::Playback;
use crate::projection::rejections;
use crate::view::{MessageDetail, REASON, excerpt};

/// Returns the details of a message, or `None` if it's no longer in flight.
pub(crate) fn message(playback: &Playback, id: u64) -> Option<MessageDetail> {
    let flight = playback.run.cluster().network().flights().find(|flight| flight.id.0 == id)?;
    Some(message_detail(playback, flight))
}

/// Returns the details of the `max` oldest messages in flight, and the total number in flight.
pub(crate) fn messages(playback: &Playback, max: usize) -> (Vec<MessageDetail>, usize) {
    let mut flights: Vec<&Flight> = playback.run.cluster().network().flights().collect();
    tiny_sort::unstable::sort_by_key(&mut flights, |flight| flight.id);

    let details = flights.iter().take(max).map(|flight| message_detail(playback, flight)).collect();
    (details, flights.len())
}

/// Returns the actions that restore every broken or slow link, process, disk, and clock. They can't
/// bring back data that a disk has lost.
pub(crate) fn repairs(cluster: &Cluster) -> impl Iterator<Item = Action> {
    let network = cluster.network();
    let has_cuts = network.cuts().next().is_some() || network.has_cut_clients();
    let heal = has_cuts.then_some(Action::Heal);

    let default_link = network.default_link();
    let link_resets = network.own_links().map(|((from, to), _)| Action::Link {
        from,
        to,
        change: LinkChange::from(*default_link),
    });

    let node_repairs = cluster.machines().flat_map(repairs_for_node);
    // The code for clients loads later, so check that there are some first.
    let client_repairs =
        if cluster.actors().is_empty() { Vec::new() } else { super::clients::repairs(cluster) };
    heal.into_iter().chain(link_resets).chain(node_repairs).chain(client_repairs)
}

/// Returns the actions that get a node running again and undo any faults on its machine.
fn repairs_for_node(machine: &Machine) -> impl Iterator<Item = Action> {
    let node = machine.id();

    let is_disk_faulty = machine.disk().state() != DiskState::Good;
    let fix_disk = is_disk_faulty.then_some(Action::SetDisk { node, state: DiskState::Good });

    let start_process = match machine.status() {
        Status::Down => Some(Action::Restart(node)),
        Status::Paused => Some(Action::Resume(node)),
        Status::Running => None,
    };

    let no_offset = Offset::Ahead(Duration::ZERO);
    let is_clock_wrong =
        machine.clock().rate() != Rate::TRUE || machine.clock().offset() != no_offset;
    let change = ClockChange { rate: Some(Rate::TRUE), offset: Some(no_offset) };
    let reset_clock = is_clock_wrong.then_some(Action::Clock { node, change });

    let has_custom_fsync = machine.disk().fsync() != Disk::FSYNC;
    let reset_fsync = has_custom_fsync.then_some(Action::Disk { node, fsync: Disk::FSYNC });

    let is_cpu_slow = machine.cpu() != Duration::ZERO;
    let reset_cpu = is_cpu_slow.then_some(Action::Cpu { node, takes: Duration::ZERO });

    [fix_disk, start_process, reset_clock, reset_fsync, reset_cpu].into_iter().flatten()
}

/// Collects everything that the app shows when the user inspects a message.
fn message_detail(playback: &Playback, flight: &Flight) -> MessageDetail {
    let mut fields = message_fields(playback.run.cluster(), &flight.body);
    if let Some(reason) = rejections::explain(playback, flight) {
        fields.push((REASON, reason));
    }

    let program_data = match &flight.body {
        Body::Program(data) => Some(data.clone()),
        _ => None,
    };

    MessageDetail {
        id: flight.id.0,
        kind: flight.body.kind().name(),
        from: flight.from.into(),
        to: flight.to.into(),
        sent_at: flight.sent_at,
        arrives_at: if flight.is_held() { Time::END } else { flight.arrives_at },
        lost: flight.lost.map(|loss| loss.to_string()),
        fields,
        data: program_data,
        text: None,
    }
}

/// Returns the name and formatted value of each of a message's fields. A program's message can have
/// any structure, so it appears as a single field.
fn message_fields(cluster: &Cluster, body: &Body) -> Vec<(&'static str, String)> {
    if let Body::Program(data) = body {
        return vec![("message", excerpt(data, MessageDetail::MAX_VALUE_CHARS))];
    }

    let mut fields: Vec<_> =
        body.fields().into_iter().map(|(name, value)| (name, value_text(name, &value))).collect();

    // A program can redirect a client to any node, so don't call that node the leader.
    if let Body::Answer(ClientAnswer { reply: Reply::Redirect(target), .. }) = body
        && cluster.has_programs()
        && let Some((_, reply)) = fields.last_mut()
    {
        *reply = target.map_or("ask another node".to_string(), |target| format!("ask {target}"));
    }
    fields
}

/// Writes a field's value as the paper and the message's label do, so an empty log ends at index 0.
fn value_text(name: &str, value: &FieldValue) -> String {
    match value {
        FieldValue::Flag(is_set) => is_set.to_string(),
        // A follower whose log is too short has no conflicting entry, rather than one from term 0.
        FieldValue::None(()) if name != "conflict_term" => "0".to_string(),
        _ => value.to_string(),
    }
}
