//! The same experiments on each protocol: what a request costs, and which clients are served after
//! a fault.
//!
//! No result is hard-coded. Each comes from a script on three nodes, whose run can be watched.

use std::fmt;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::Speed;
use kvorum_playground::formats::{Archive, Bookmark};
use kvorum_raft::NodeId;
use kvorum_script::recording::{Instant, Recording};
use kvorum_script::{Failure, Runner};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::Status;
use kvorum_sim::program::{EffectKind, Event, ProgramValue};

use crate::protocols::Protocol;

/// How long the run of an experiment takes to watch.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(20);

/// A request or fault, applied to a cluster in which n1 has just served a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Experiment {
    Write,
    Read,
    NodeDies,
    LinkIsCut,
    FirstDies,
    FirstIsCutOff,
}

/// The result of an experiment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExperimentResult {
    pub words: String,
    /// `None` for the cost of a request.
    pub service: Option<Service>,
    /// The run, which plays from the beginning of the experiment.
    pub archive: Archive,
}

/// The service that clients get after a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    Full,
    ReadsOnly,
    Blocked,
    Wrong,
}

impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full => "works",
            Self::ReadsOnly => "only reads work",
            Self::Blocked => "no responses",
            Self::Wrong => "wrong answers",
        })
    }
}

impl Experiment {
    pub const ALL: [Self; 6] = [
        Self::Write,
        Self::Read,
        Self::NodeDies,
        Self::LinkIsCut,
        Self::FirstDies,
        Self::FirstIsCutOff,
    ];

    pub const fn title(self) -> &'static str {
        match self {
            Self::Write => "a write",
            Self::Read => "a read",
            Self::NodeDies => "n3 crashes",
            Self::LinkIsCut => "the link between n1 and n3 is cut",
            Self::FirstDies => "n1 crashes during a write",
            Self::FirstIsCutOff => "n1 is cut off during a write",
        }
    }

    const fn script(self) -> &'static str {
        match self {
            Self::Write => "set ada 70/30 via n1 &",
            Self::Read => "get ada from n1 &",
            Self::NodeDies => "kill n3",
            Self::LinkIsCut => "cut n1 <-> n3",
            // The first messages of n1 have arrived, and no answer has.
            Self::FirstDies => "as c9 set ada 70/30 via n1 &\nwait 25ms\nkill n1",
            Self::FirstIsCutOff => "as c9 set ada 70/30 via n1 &\nwait 25ms\npartition n1",
        }
    }

    /// Runs the experiment on a protocol.
    ///
    /// Fails if a line of the script fails, for example because there is no engine for programs.
    pub fn on(self, protocol: &Protocol) -> Result<ExperimentResult, Failure> {
        let mut runner = Runner::default();
        // The other protocols begin with n1 by themselves.
        let election = if protocol.weakness.is_none() { "timeout n1" } else { "" };
        runner.run_script(&format!(
            "cluster 3 seed 1\nprogram example {}\nnetwork latency 10ms\n{election}\nwait 100ms
            set ada 100/0 via n1\nexpect answer ok\nwait 100ms",
            protocol.name
        ))?;
        let began = instant(runner.run());
        runner.run_script(self.script())?;
        let (words, service) = match self {
            Self::Write | Self::Read => (cost(runner.run().clone()), None),
            _ => serve(&mut runner).map(|(words, service)| (words, Some(service)))?,
        };
        runner.run_script("wait 150ms")?;
        Ok(ExperimentResult { words, service, archive: archive(&runner, began) })
    }
}

fn instant(run: &Run) -> Instant {
    Instant { events: run.cluster().events(), at: run.cluster().now() }
}

/// Counts the messages between nodes that the pending request causes, and the time until its
/// answer. Heartbeats are caused by timers, so they don't count.
fn cost(mut run: Run) -> String {
    let began = run.cluster().now();
    let (mut on_the_way, mut messages) = (Vec::<(NodeId, NodeId, ProgramValue)>::new(), 0);
    let mut answered = began;
    let waits = |run: &Run| run.cluster().request_traces().next().is_some();
    while waits(&run) || !on_the_way.is_empty() {
        let has_waited = waits(&run);
        if run.step().is_none() {
            break;
        }
        if has_waited {
            answered = run.cluster().now();
        }
        for step in run.cluster().program_steps() {
            let follows = match &step.event {
                Event::Request { .. } => true,
                Event::Receive { from, message } => {
                    let arrived = (*from, step.node(), message.clone());
                    let place = on_the_way.iter().position(|message| *message == arrived);
                    if let Some(place) = place {
                        on_the_way.remove(place);
                    }
                    place.is_some()
                }
                Event::Start { .. } | Event::Timer { .. } => false,
            };
            for effect in step.effects.iter().filter(|_| follows) {
                if let EffectKind::Send { to, message } = &effect.does {
                    on_the_way.push((step.node(), *to, message.clone()));
                    messages += 1;
                }
            }
        }
    }
    let millis = answered.since(began).as_micros() / 1_000;
    format!("{}, {millis} ms", counted(messages, "message", "messages"))
}

/// Gives the cluster a second to recover. Then a client of each running node writes, and after that
/// each reads.
fn serve(runner: &mut Runner) -> Result<(String, Service), Failure> {
    runner.run_script("wait 1s")?;
    let running =
        runner.run().cluster().servers().filter(|server| server.status() == Status::Running);
    let nodes: Vec<u32> = running.map(|server| server.id().0).collect();
    let mut served = |request: fn(u32) -> String| -> Result<Vec<u32>, Failure> {
        let mut served = Vec::new();
        for &node in &nodes {
            runner.run_script(&format!("as c{node} {}", request(node)))?;
            if runner.answer().is_some_and(|answer| answer.has_come()) {
                served.push(node);
            }
        }
        Ok(served)
    };
    let writes = served(|node| format!("set ada {}/{node} via n{node}", 100 - node))?;
    let reads = served(|node| format!("get ada from n{node}"))?;
    let (service, at) = match (&writes[..], &reads[..]) {
        _ if runner.run().violation_of(Property::Linearizability).is_some() => {
            (Service::Wrong, &nodes)
        }
        ([], []) => (Service::Blocked, &nodes),
        ([], _) => (Service::ReadsOnly, &reads),
        _ => (Service::Full, &writes),
    };
    let left_out = nodes.iter().filter(|node| !at.contains(node)).map(|node| format!("n{node}"));
    let words = match left_out.collect::<Vec<_>>().join(" and ") {
        none if none.is_empty() => service.to_string(),
        some if service == Service::Full => format!("{service}, except at {some}"),
        some => format!("{service}; no response from {some}"),
    };
    Ok((words, service))
}

/// The whole run, shown at the instant at which the experiment began.
fn archive(runner: &Runner, began: Instant) -> Archive {
    let end = instant(runner.run());
    let mut archive = Archive::from(Bookmark::new(Recording::of(runner), end));
    for branch in &mut archive.branches {
        branch.shown = began;
    }
    let lasts = end.at.since(began.at).max(Duration::from_millis(300));
    Archive { speed: Speed::passing(lasts, PLAYBACK_TIME), playing: true, ..archive }
}
