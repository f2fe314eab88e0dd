//! The steps of the demonstrations with clients. Each shows a failure, and then rewinds and runs
//! again with the cure.
//!
//! A step's `tell` function has to check every claim in its text. The text shares a projector's
//! column with the log, so keep it under 170 characters.

use kvorum_playground::director::{
    Demonstration, committed_store, find_entry, half_transfer, stale_lock,
};
use kvorum_raft::store::{Command, Key, Request};
use kvorum_script::parse_script;
use kvorum_sim::cluster::{Action, Actor, Anomaly, Belief, Cluster, Routine, Status};

use super::stage::{Stage, Telling, require};

pub(super) static PLOTS: [&Plot; 3] = [&LOST_UPDATE, &FROZEN_HOLDER, &HALF_TRANSFER];

#[derive(Debug)]
pub(super) struct Plot {
    pub(super) demonstration: Demonstration,
    pub(super) title: &'static str,
    pub(super) steps: &'static [Step],
}

#[derive(Debug)]
pub(super) struct Step {
    /// The index of the step that this one is the cure for. The run rewinds to just before it.
    pub(super) replaces: Option<usize>,
    /// The step's actions, as lines of a script.
    script: &'static str,
    /// The text while the step plays, which must claim nothing about the run.
    pub(super) wait: &'static str,
    /// Returns the step's text if its moment has come.
    pub(super) tell: fn(&Stage<'_>) -> Option<Telling>,
}

impl Plot {
    pub(super) fn of(demonstration: Demonstration) -> Option<&'static Self> {
        PLOTS.into_iter().find(|plot| plot.demonstration == demonstration)
    }

    /// The actions that add the clients and begin the first step, which also writes the data.
    pub(super) fn setup(&self, cluster: &Cluster) -> Vec<Action> {
        let is_missing =
            |key: &Key| committed_store(cluster).is_none_or(|it| it.get(key).is_none());

        let mut actions = parse_actions("client Ada add\nclient Bob add");
        for mut action in self.steps[0].actions() {
            if let Action::Request { operation, via, .. } = &mut action {
                if matches!(operation.command(), Some(Command::Delete { key }) if is_missing(key)) {
                    continue;
                }
                *via = cluster.leader();
            }
            actions.push(action);
        }
        actions
    }
}

impl Step {
    const fn new(
        script: &'static str,
        wait: &'static str,
        tell: fn(&Stage<'_>) -> Option<Telling>,
    ) -> Self {
        Self { replaces: None, script, wait, tell }
    }

    const fn replacing(self, index: usize) -> Self {
        Self { replaces: Some(index), ..self }
    }

    pub(super) fn actions(&self) -> Vec<Action> {
        parse_actions(self.script)
    }

    pub(super) fn only_waits(&self) -> bool {
        self.script.is_empty()
    }
}

fn parse_actions(script: &str) -> Vec<Action> {
    let commands = parse_script(script).expect("a plot's script is valid").into_iter();
    let to_action = |(_, command)| match command {
        kvorum_script::Command::Act { action, .. } => action,
        _ => unreachable!("a plot's script has only actions"),
    };
    commands.map(to_action).collect()
}

/// Whether the writes that set the stage have had their responses.
fn is_set_up(stage: &Stage<'_>) -> bool {
    stage.cluster.request_traces().all(|request| !request.client.is_own())
}

static LOST_UPDATE: Plot = Plot {
    demonstration: Demonstration::LostUpdate,
    title: "The lost update",
    steps: &[
        Step::new("set counter 0", "Waiting for `counter` to be set…", counter_is_ready),
        Step::new(
            "client Ada increment counter\nclient Bob increment counter",
            "Waiting for Ada and Bob to read `counter`…",
            both_have_read,
        ),
        Step::new("", "Waiting for both writes…", update_is_lost),
        Step::new(
            "client Ada increment counter retry\nclient Bob increment counter retry",
            "Now for the same run with a cure. Waiting for Ada and Bob to read `counter`…",
            both_have_read,
        )
        .replacing(1),
        Step::new("", "Waiting for both writes…", one_write_is_rejected),
        Step::new("", "Waiting for the retry…", both_additions_count),
    ],
};

fn counter_is_ready(stage: &Stage<'_>) -> Option<Telling> {
    stage.revision_if("counter", "0")?;
    require(is_set_up(stage) && stage.both().iter().all(|actor| stage.is_idle(actor)))?;

    let text = "`counter` is 0, and Ada and Bob each want to add 1. To do that, a client reads the \
        value and then writes the next one.";
    Some(Telling::new(text, &stage.both()))
}

fn both_have_read(stage: &Stage<'_>) -> Option<Telling> {
    let revision = stage.revision_if("counter", "0")?;
    let has_read = |actor: &&Actor| {
        matches!(actor.belief, Belief::Counter { read: 0, .. }) && stage.is_right(actor)
    };
    require(stage.both().iter().all(has_read))?;

    let retries =
        |actor: &Actor| matches!(actor.routine, Some(Routine::Increment { retries: true, .. }));
    let text = match stage.both().map(retries) {
        [false, false] => "Ada and Bob have both read 0, so both plan to write 1. Neither knows \
            about the other."
            .to_string(),
        [true, true] => format!(
            "Again, Ada and Bob have both read 0. But this time, each write has a condition: \
             `counter` must still have revision #{revision}."
        ),
        _ => return None,
    };
    Some(Telling::new(text, &stage.both()).at_entry(stage.index_of(revision)))
}

fn update_is_lost(stage: &Stage<'_>) -> Option<Telling> {
    let revision = stage.revision_if("counter", "1")?;
    let has_added = |actor: &&Actor| matches!(actor.belief, Belief::Incremented { read: 0, .. });
    require(stage.both().iter().all(has_added))?;

    let (late, first) = stage.either_way().into_iter().find(|(late, _)| {
        matches!(&late.anomaly, Some((index, Anomaly::LostUpdate { .. })) if index.get() == revision)
    })?;
    let text = format!(
        "Ada and Bob each added 1, and both writes were committed. But `counter` is 1, because {} \
         overwrote {}'s write without having read it.",
        late.name, first.name
    );
    Some(Telling::new(text, &[late]).at_entry(stage.index_of(revision)))
}

fn one_write_is_rejected(stage: &Stage<'_>) -> Option<Telling> {
    let revision = stage.revision_if("counter", "1")?;
    let (late, first) = stage.either_way().into_iter().find(|(late, first)| {
        matches!(late.belief, Belief::Conflict { .. })
            && matches!(first.belief, Belief::Incremented { read: 0, .. })
    })?;

    let text = format!(
        "{}'s write came first and changed the revision to #{revision}. So the store rejected {1}'s \
         write, and {1} has to read again.",
        first.name, late.name
    );
    Some(Telling::new(text, &[late]).at_entry(stage.last_entry_of(late)?))
}

fn both_additions_count(stage: &Stage<'_>) -> Option<Telling> {
    let revision = stage.revision_if("counter", "2")?;
    let (late, _) = stage.either_way().into_iter().find(|(late, first)| {
        matches!(late.belief, Belief::Incremented { read: 1, .. })
            && matches!(first.belief, Belief::Incremented { read: 0, .. })
    })?;

    let text = format!(
        "{} read 1 this time and wrote 2. With a revision and a retry, both additions count.",
        late.name
    );
    Some(Telling::new(text, &[late]).at_entry(stage.index_of(revision)))
}

static FROZEN_HOLDER: Plot = Plot {
    demonstration: Demonstration::FrozenHolder,
    title: "The frozen lock holder",
    steps: &[
        Step::new("delete lock\ndelete report", "Waiting for `lock` to be free…", lock_is_ready),
        Step::new(
            "client Ada lock lock\nclient Ada write report draft",
            "Waiting for Ada to take the lock and write…",
            ada_has_written,
        ),
        Step::new("client Bob lock lock", "Waiting for Bob to try the lock…", bob_is_waiting),
        Step::new(
            "client Ada pause\nclient Ada write report old\nclient Bob write report final",
            "Waiting for Ada to freeze…",
            ada_is_frozen,
        ),
        Step::new("", "Waiting for the lock to expire…", lock_has_expired),
        Step::new("", "Waiting for Bob to take the lock and write…", bob_has_written),
        Step::new("client Ada resume", "Waiting for Ada's write…", late_write_does_damage),
        Step::new(
            "client Ada pause\nclient Ada write report old fenced\nclient Bob write report final fenced",
            "Now for the same run with a cure. Waiting for Ada to freeze…",
            ada_is_frozen,
        )
        .replacing(3),
        Step::new("", "Waiting for the lock to expire, and for Bob to write…", bob_has_written),
        Step::new("client Ada resume", "Waiting for Ada's write…", late_write_bounces_off),
    ],
};

fn lock_is_ready(stage: &Stage<'_>) -> Option<Telling> {
    require(is_set_up(stage) && stage.stored("lock").is_none())?;
    require(stage.both().iter().all(|actor| stage.is_idle(actor)))?;

    let text = "Ada and Bob both want to write `report`, so they agree to take a lock first. The \
        lock expires unless it's renewed, in case its holder dies.";
    Some(Telling::new(text, &stage.both()))
}

fn ada_has_written(stage: &Stage<'_>) -> Option<Telling> {
    let token = stage.token(stage.ada)?;
    stage.revision_if("report", "draft")?;
    require(stage.has_finished_writing(stage.ada))?;

    let entry = stage.index_of(token);
    let text = format!(
        "Ada took the lock in entry {entry} and wrote `report = draft`. Only the leader times the \
         lock, and each renewal restarts that timer."
    );
    Some(Telling::new(text, &[stage.ada]).at_entry(stage.index_of(token)))
}

fn bob_is_waiting(stage: &Stage<'_>) -> Option<Telling> {
    stage.token(stage.ada)?;
    require(matches!(stage.bob.belief, Belief::HeldBy { .. }) && stage.is_right(stage.bob))?;
    require(stage.bob.status == Status::Running && stage.bob.routine.is_some())?;

    let text = "Bob tried to take the lock too, but Ada holds it. So Bob watches the key and waits \
        for it to change.";
    let telling = Telling::new(text, &[stage.bob]).at_entry(stage.last_entry_of(stage.bob)?);

    // Bob has to send the watch again from time to time, which doesn't make the text untrue.
    let is_pictured = stage.cluster.actor_requests(stage.bob.id).any(|request| request.is_parked);
    Some(Telling { is_pictured, ..telling })
}

fn ada_is_frozen(stage: &Stage<'_>) -> Option<Telling> {
    let token = stage.token(stage.ada)?;
    require(stage.ada.status == Status::Paused)?;

    let text = if stage.ada.waiting_write()?.is_fenced {
        format!(
            "Again, Ada freezes just before a write. But this time, the write carries a fencing \
             token: it counts only if the lock still has revision #{token}."
        )
    } else {
        "Ada freezes just before another write, as a program can during a long garbage collection. \
         A frozen client can't renew its lock."
            .to_string()
    };
    Some(Telling::new(text, &[stage.ada]).at_entry(stage.index_of(token)))
}

/// The old token of Ada, provided that Ada is still frozen and has lost the lock without knowing.
fn frozen_token(stage: &Stage<'_>) -> Option<u64> {
    require(stage.ada.status == Status::Paused)?;
    stale_lock(stage.cluster, stage.ada).map(|(_, token)| token.0)
}

fn lock_has_expired(stage: &Stage<'_>) -> Option<Telling> {
    let token = frozen_token(stage)?;
    // The lock could also have been deleted or overwritten by hand.
    let ends_lock = |request: &Request| {
        request.command.expiries().iter().any(|it| it.key.as_str() == "lock" && it.since.0 >= token)
    };
    let expiry = find_entry(stage.cluster, &ends_lock)?;

    let text = format!(
        "Ada's lock has expired in entry {expiry}. Ada is still frozen and doesn't know, so the \
         belief on Ada's card is now false."
    );
    Some(Telling::new(text, &[stage.ada]).at_entry(expiry))
}

fn bob_has_written(stage: &Stage<'_>) -> Option<Telling> {
    let old_token = frozen_token(stage)?;
    let token = stage.token(stage.bob)?;
    let revision = stage.revision_if("report", "final")?;
    require(stage.has_finished_writing(stage.bob))?;

    let text = format!(
        "Bob took the lock (#{token}) and wrote `report = final`. Ada still believes in the old \
         lock (#{old_token}), so two clients think that they hold it."
    );
    Some(Telling::new(text, &stage.both()).at_entry(stage.index_of(revision)))
}

fn late_write_does_damage(stage: &Stage<'_>) -> Option<Telling> {
    let revision = stage.revision_if("report", "old")?;
    let Some((index, Anomaly::StaleWrite { lock, .. })) = &stage.ada.anomaly else { return None };
    require(index.get() == stage.index_of(revision) && lock.value.as_ref()?.as_str() == "Bob")?;
    require(stage.has_finished_writing(stage.ada))?;

    let text = "Ada woke up and wrote `report = old` while Bob held the lock. Raft committed that \
        like any other write, and Bob's report is gone.";
    Some(Telling::new(text, &[stage.ada]).at_entry(stage.index_of(revision)))
}

fn late_write_bounces_off(stage: &Stage<'_>) -> Option<Telling> {
    stage.revision_if("report", "final")?;
    let Some((index, Anomaly::Fenced { token, lock })) = &stage.ada.anomaly else { return None };
    require(lock.value.is_some() && stage.has_finished_writing(stage.ada))?;

    let text = format!(
        "Ada woke up and sent the write with the token #{token}, but the lock had revision #{}. The \
         store rejected the write, so Bob's report is safe.",
        lock.revision
    );
    Some(Telling::new(text, &[stage.ada]).at_entry(index.get()))
}

static HALF_TRANSFER: Plot = Plot {
    demonstration: Demonstration::HalfTransfer,
    title: "Half a transfer",
    steps: &[
        Step::new(
            "set checking 100\nset savings 0\nclient Bob watch checking savings",
            "Waiting for the balances…",
            accounts_are_ready,
        ),
        Step::new(
            "client Ada transfer checking savings 50",
            "Waiting for Ada's first write…",
            first_write_is_half,
        ),
        Step::new("client Ada kill", "Waiting for Bob to see the balances…", money_is_gone),
        Step::new(
            "client Ada transfer checking savings 50 atomic",
            "Now for the same run with a cure. Waiting for Ada to read the balances…",
            transaction_is_planned,
        )
        .replacing(1),
        Step::new("", "Waiting for Ada's first write…", first_write_is_whole),
        Step::new("client Ada kill", "Waiting for Bob to see the balances…", money_is_safe),
    ],
};

/// The revisions of the two accounts, provided that they have these balances.
fn balances(stage: &Stage<'_>, checking: &str, savings: &str) -> Option<(u64, u64)> {
    Some((stage.revision_if("checking", checking)?, stage.revision_if("savings", savings)?))
}

fn bob_sees_balances(stage: &Stage<'_>) -> bool {
    let Belief::Sees(readings) = &stage.bob.belief else { return false };
    readings.iter().map(|reading| reading.key.as_str()).eq(["checking", "savings"])
        && stage.is_right(stage.bob)
}

/// Keeps a step about Ada's write from stopping while Bob's card still has the old balances. It
/// doesn't wait for a Bob who has been stopped or cut off.
fn once_bob_has_looked(stage: &Stage<'_>, text: impl Into<String>, revision: u64) -> Telling {
    let is_reading = stage.bob.status == Status::Running
        && matches!(stage.bob.routine, Some(Routine::Watch { .. }))
        && !stage.cluster.network().has_cut_clients();
    let telling = Telling::new(text, &[stage.ada]).at_entry(stage.index_of(revision));
    Telling { is_pictured: !is_reading || stage.is_right(stage.bob), ..telling }
}

fn accounts_are_ready(stage: &Stage<'_>) -> Option<Telling> {
    balances(stage, "100", "0")?;
    require(is_set_up(stage) && stage.is_idle(stage.ada) && bob_sees_balances(stage))?;

    let text = "Ada wants to move 50 from `checking` to `savings`. Bob watches both accounts, which \
        should always add up to 100.";
    Some(Telling::new(text, &stage.both()))
}

fn first_write_is_half(stage: &Stage<'_>) -> Option<Telling> {
    let (revision, _) = balances(stage, "50", "0")?;
    half_transfer(stage.ada)?;
    require(matches!(stage.ada.belief, Belief::Debited(_)))?;

    let text = "Ada's first write took 50 from `checking`. It takes a second write to add that to \
        `savings`.";
    Some(once_bob_has_looked(stage, text, revision))
}

fn money_is_gone(stage: &Stage<'_>) -> Option<Telling> {
    let (revision, _) = balances(stage, "50", "0")?;
    half_transfer(stage.ada)?;
    require(stage.ada.status == Status::Down && bob_sees_balances(stage))?;

    let text = "Ada was killed between the two writes. Bob sees a total of 50, and Raft can't \
        help, because it never knew that the writes belonged together.";
    Some(Telling::new(text, &stage.both()).at_entry(stage.index_of(revision)))
}

fn transaction_is_planned(stage: &Stage<'_>) -> Option<Telling> {
    balances(stage, "100", "0")?;
    require(matches!(stage.ada.routine, Some(Routine::Transfer { is_atomic: true, .. })))?;
    require(matches!(stage.ada.belief, Belief::Balances(_)) && stage.is_right(stage.ada))?;

    let text = "Again, Ada has read the balances. But this time, both changes go into one \
        transaction.";
    Some(Telling::new(text, &[stage.ada]))
}

fn first_write_is_whole(stage: &Stage<'_>) -> Option<Telling> {
    let (revision, other_revision) = balances(stage, "50", "50")?;
    require(revision == other_revision && matches!(stage.ada.belief, Belief::Transferred(_)))?;

    let text = format!(
        "Ada's first write is the whole transfer. Entry {} changed both accounts, so there \
         was no moment in between.",
        stage.index_of(revision)
    );
    Some(once_bob_has_looked(stage, text, revision))
}

fn money_is_safe(stage: &Stage<'_>) -> Option<Telling> {
    let (revision, other_revision) = balances(stage, "50", "50")?;
    require(revision == other_revision)?;
    require(stage.ada.status == Status::Down && bob_sees_balances(stage))?;

    let text = "Again, Ada was killed after one write, but Bob sees a total of 100. Whenever a \
        client dies, all of its transaction happens or none of it does.";
    Some(Telling::new(text, &stage.both()).at_entry(stage.index_of(revision)))
}
