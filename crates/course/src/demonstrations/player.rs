//! Leads through a demonstration with clients, one step for each press of *Next*.
//!
//! A step performs ordinary actions and plays until its moment has come. The step's text is also the
//! test for that moment: it's a function of the cluster that returns nothing unless it's true. So
//! the panel can't say anything false, whatever the lecturer does in between. If the moment doesn't
//! come, the panel says so and offers to rewind to a step from which it will.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::demonstrations::is_free;
use kvorum_playground::director::{
    Demonstration, has_cuts, majority_exists, reaches, working_leader,
};
use kvorum_playground::view::Subject;
use kvorum_playground::{Conductor, Playground, Problem, Spot};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Actor, ActorAction, Cluster};

use super::plots::{Plot, Step};
use super::stage::{Stage, Telling};

/// How long a step may take. That's enough for a lock to run out twice, with an election between.
const STEP_TIMEOUT: Duration = Duration::from_secs(8);

/// How long a moment may wait for the followers' cards to show it too. It has to be much shorter
/// than a client's pause between two requests.
const SETTLING_TIMEOUT: Duration = Duration::from_millis(70);

/// The node that's drawn in the middle, where every client has a free path to it.
const PREFERRED_LEADER: NodeId = NodeId(1);

const OFF_SCRIPT: &str = "The run has left the script, so this step no longer describes it. You \
    can keep experimenting, or rewind and continue.";

/// The current step, as the guide's panel displays it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    pub title: &'static str,
    /// The step's number, starting at 1.
    pub number: usize,
    pub count: usize,
    /// A few sentences, with code between backticks.
    pub text: String,
    pub subject: Subject,
    /// The label of the button that sends [`Move::Next`].
    pub next_label: &'static str,
    /// Whether the last step's moment has come, so that [`Move::Next`] ends the demonstration.
    pub is_finished: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// Starts the next step, or skips to the end of the one that's playing.
    Next,
    /// Rewinds to the previous step.
    Back,
    /// Ends the demonstration and leaves the cluster as it is.
    Close,
}

/// A demonstration in progress. It has to see every event, so the playground holds it.
#[derive(Debug)]
pub(super) struct PlotPlayer {
    pub(super) plot: &'static Plot,
    /// One for each step that has begun, so the last one is the current step's.
    pub(super) visits: Vec<Visit>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Visit {
    /// The position just before the step's actions.
    pub(super) began: Spot,
    /// Since when the step's text has been true, while the followers catch up.
    pub(super) true_since: Option<Time>,
    /// Where the step's moment came, or `None` if it hasn't yet.
    pub(super) arrived: Option<Spot>,
    /// Whether the demonstration can be expected to continue from `arrived`.
    pub(super) is_safe: bool,
}

impl Visit {
    pub(super) fn new(began: Spot) -> Self {
        Self { began, true_since: None, arrived: None, is_safe: false }
    }
}

enum State {
    Waiting,
    Arrived(Telling),
    OffScript,
}

impl PlotPlayer {
    fn index(&self) -> usize {
        self.visits.len() - 1
    }

    fn tell(&self, cluster: &Cluster) -> Option<Telling> {
        (self.plot.steps[self.index()].tell)(&Stage::new(cluster)?)
    }

    fn state(&self, cluster: &Cluster) -> State {
        let visit = self.visits[self.index()];
        if visit.arrived.is_some() {
            return self.tell(cluster).map_or(State::OffScript, State::Arrived);
        }

        let began_at = visit.began.position.instant.at;
        let is_in_time = (began_at..began_at + STEP_TIMEOUT).contains(&cluster.now());
        if is_in_time { State::Waiting } else { State::OffScript }
    }
}

impl Conductor for PlotPlayer {
    /// Pauses if the moment that the current step is waiting for has come.
    fn observe(&mut self, cluster: &Cluster, spot: Spot) -> bool {
        if let Some(arrived) = self.visits[self.index()].arrived {
            // If the next step only waits, pressing Play starts it just as Next does.
            let only_waits = self.plot.steps.get(self.visits.len()).is_some_and(Step::only_waits);
            if !only_waits || spot.position <= arrived.position {
                return false;
            }
            self.visits.push(Visit::new(spot));
        }

        let is_true = self.tell(cluster).is_some_and(|telling| telling.is_pictured);
        let Some(visit) = self.visits.last_mut() else { return false };
        if !is_true {
            visit.true_since = None;
            return false;
        }

        let true_since = *visit.true_since.get_or_insert(cluster.now());
        if have_all_applied(cluster) || cluster.now().since(true_since) >= SETTLING_TIMEOUT {
            visit.arrived = Some(spot);
            visit.is_safe = is_healthy(cluster) && !cluster.network().has_cut_clients();
        }
        visit.arrived.is_some()
    }
}

/// The demonstration with clients that's in progress. A classic one is just an ordinary run.
pub fn running(playground: &Playground) -> Option<Demonstration> {
    Some(playground.conductor::<PlotPlayer>()?.plot.demonstration)
}

/// The current step of the demonstration with clients that's in progress.
#[inline(never)]
pub fn page(playground: &Playground) -> Option<Page> {
    let player: &PlotPlayer = playground.conductor()?;
    let Plot { title, steps, .. } = player.plot;
    let number = player.visits.len();

    let untold = |text: &str| Telling::new(text, &[]);
    let state = player.state(playground.cluster());
    let is_finished = matches!(state, State::Arrived(_)) && number == steps.len();
    let (Telling { text, subject, .. }, next_label) = match state {
        State::Waiting => (untold(steps[player.index()].wait), "Next"),
        State::Arrived(telling) => (telling, if is_finished { "Finish" } else { "Next" }),
        State::OffScript => (untold(OFF_SCRIPT), "Back to the script"),
    };
    Some(Page { title, number, count: steps.len(), text, subject, next_label, is_finished })
}

/// Whether [`Demonstration::OF_CLIENTS`] can start now, even in the middle of one of them.
#[inline(never)]
pub fn can_start_plot(playground: &Playground) -> bool {
    is_free(playground) && is_healthy(playground.cluster())
}

/// Whether the nodes and the network are in a state that lets every step succeed.
fn is_healthy(cluster: &Cluster) -> bool {
    majority_exists(cluster) && !has_cuts(cluster)
}

/// Sets the stage as a single undo step, and skips ahead to the first moment.
pub(super) fn start(playground: &mut Playground, plot: &'static Plot) -> Result<(), Problem> {
    playground.set_conductor(None);
    // A recorded future would interfere with the steps.
    playground.fork()?;
    let visits = vec![Visit::new(playground.spot())];

    playground.play_until(STEP_TIMEOUT, &|it| working_leader(it.cluster()).is_some())?;
    let has_transferred = move_leader_to_clients(playground)?;

    // Other clients could use the same names or keys.
    let remove =
        |actor: &Actor| Action::Actor { name: actor.name.clone(), action: ActorAction::Remove };
    let mut setup: Vec<Action> = playground.cluster().actors().iter().map(remove).collect();
    setup.extend(plot.setup(playground.cluster()));
    for (position, action) in setup.iter().enumerate() {
        playground.act(action)?;
        if position > 0 || has_transferred {
            playground.merge_into_previous_undo_step();
        }
    }

    playground.set_conductor(Some(Box::new(PlotPlayer { plot, visits })));
    skip_to_moment(playground)
}

/// Hands leadership to [`PREFERRED_LEADER`] if that's possible. Returns whether it tried to.
fn move_leader_to_clients(playground: &mut Playground) -> Result<bool, Problem> {
    let cluster = playground.cluster();
    let can_transfer = working_leader(cluster).is_some_and(|leader| {
        leader.id() != PREFERRED_LEADER
            && leader.config().is_voter(PREFERRED_LEADER)
            && reaches(cluster, leader.id(), PREFERRED_LEADER)
    });
    if !can_transfer || playground.act(&Action::Transfer(PREFERRED_LEADER)).is_err() {
        return Ok(false);
    }

    playground.play_until(STEP_TIMEOUT, &|playground| {
        working_leader(playground.cluster()).is_some_and(|leader| leader.transfer().is_none())
    })?;
    Ok(true)
}

/// Handles a command from the panel. Without a demonstration in progress, it does nothing.
#[inline(never)]
pub fn apply(playground: &mut Playground, next_move: Move) -> Result<(), Problem> {
    playground.apply_steps(|playground| {
        let Some(player) = playground.conductor::<PlotPlayer>() else { return Ok(()) };
        let next_step = player.plot.steps.get(player.visits.len());

        match (next_move, player.state(playground.cluster())) {
            (Move::Next, State::Waiting) => skip_to_moment(playground),
            (Move::Next, State::OffScript) => return_to_script(playground),
            (Move::Next, State::Arrived(_)) if let Some(step) = next_step => {
                let replaced = step.replaces.map(|failed_step| player.visits[failed_step].began);
                begin_step(playground, step, replaced)
            }
            (Move::Next | Move::Close, _) => {
                playground.set_conductor(None);
                Ok(())
            }
            (Move::Back, _) => go_back(playground),
        }
    })
}

/// The position from which the demonstration continues after `next_move`, or `None` if the move
/// neither rewinds nor acts.
#[inline(never)]
pub fn destination(playground: &Playground, next_move: Move) -> Option<Spot> {
    let player @ PlotPlayer { plot, visits } = playground.conductor()?;
    let last_safe = visits.iter().rfind(|visit| visit.is_safe);
    let fallback = last_safe.map_or(Some(visits[0].began), |visit| visit.arrived);

    match (next_move, player.state(playground.cluster())) {
        (Move::Close, _) | (Move::Next, State::Waiting) => None,
        (Move::Back, _) => visits[visits.len().saturating_sub(2)].arrived,
        (Move::Next, State::OffScript) => fallback,
        (Move::Next, State::Arrived(_)) => {
            let step = plot.steps.get(visits.len())?;
            match step.replaces {
                Some(failed_step) => Some(visits[failed_step].began),
                None if playground.cluster().check_all(&step.actions()).is_err() => fallback,
                None => Some(playground.spot()),
            }
        }
    }
}

/// Begins `step` now, or else in a new branch at the beginning of the step that it replaces.
fn begin_step(
    playground: &mut Playground,
    step: &Step,
    replaced: Option<Spot>,
) -> Result<(), Problem> {
    if let Some(spot) = replaced {
        playground.rewind(spot)?;
        playground.fork()?;
    }

    let began = playground.spot();
    match playground.act_all(&step.actions()) {
        // The lecturer has changed a client, for example by giving it another routine.
        Err(Problem::Refused(_)) => return return_to_script(playground),
        result => result?,
    }

    if let Some(PlotPlayer { visits, .. }) = playground.conductor_mut() {
        visits.push(Visit::new(began));
    }
    playground.set_playing(true);
    playground.consult_conductor();
    Ok(())
}

fn have_all_applied(cluster: &Cluster) -> bool {
    let latest = cluster.latest_store().map(|(index, _)| index);
    cluster.running_nodes().all(|node| node.last_applied() == latest)
}

/// Runs the rest of the current step at once, and pauses whether or not its moment comes.
fn skip_to_moment(playground: &mut Playground) -> Result<(), Problem> {
    let result = playground.play_until(STEP_TIMEOUT, &|playground| {
        let player = playground.conductor::<PlotPlayer>();
        player.is_none_or(|player| !matches!(player.state(playground.cluster()), State::Waiting))
    });
    playground.set_playing(false);
    result
}

/// Rewinds to the moment of the previous step.
fn go_back(playground: &mut Playground) -> Result<(), Problem> {
    let Some(PlotPlayer { visits, .. }) = playground.conductor_mut() else { return Ok(()) };
    if visits.len() > 1 {
        visits.pop();
    }

    match visits.last().and_then(|visit| visit.arrived) {
        Some(arrived) => playground.rewind(arrived),
        None => Ok(()),
    }
}

/// Rewinds to the latest moment from which the demonstration can continue, and leaves what the
/// lecturer did afterward in a branch of its own.
fn return_to_script(playground: &mut Playground) -> Result<(), Problem> {
    let Some(player) = playground.conductor_mut::<PlotPlayer>() else { return Ok(()) };
    let plot = player.plot;
    let index = player.visits.iter().rposition(|visit| visit.is_safe).unwrap_or(0);
    player.visits.truncate(index + 1);

    let visit = &mut player.visits[index];
    // If this moment leads astray again, the cause must be older, so the next try starts earlier.
    let is_safe = std::mem::take(&mut visit.is_safe);
    match (visit.arrived, visit.began) {
        (Some(arrived), _) if is_safe => {
            playground.rewind(arrived)?;
            playground.fork()
        }
        (_, began) => {
            playground.rewind(began)?;
            start(playground, plot)
        }
    }
}
