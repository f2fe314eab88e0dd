//! Leads through a demonstration with clients, one step for each press of *Next*.
//!
//! A step performs ordinary actions and plays until its moment has come. The step's text is also the
//! test for that moment: it's a function of the cluster that returns nothing unless it's true. So
//! the panel can't say anything false, whatever the lecturer does in between. If the moment doesn't
//! come, the panel says so and offers to rewind to a step from which it will.
//!
//! `story/plots.rs` has the steps, and `story/stage.rs` the questions that they ask about the cluster.
//! `story/place.rs` brings a demonstration back when its run is reopened.

pub(crate) mod place;
mod plots;
mod stage;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Actor, ActorAction, Cluster};

pub(crate) use self::plots::{FROZEN_HOLDER, HALF_TRANSFER, LOST_UPDATE, Plot};
use self::stage::{Stage, Telling};
use crate::director::{Director, has_cuts, majority_exists, reaches, working_leader};
use crate::view::{Spot, StoryMove, StoryPage};
use crate::{Playground, Problem};

/// How long a step may take. That's enough for a lock to run out twice, with an election between.
const STEP_TIMEOUT: Duration = Duration::from_secs(8);

/// How long a moment may wait for the followers' cards to show it too. It has to be much shorter
/// than a client's pause between two requests.
const SETTLING_TIMEOUT: Duration = Duration::from_millis(70);

/// The node that's drawn in the middle, where every client has a free path to it.
const PREFERRED_LEADER: NodeId = NodeId(1);

const OFF_SCRIPT: &str = "The run has left the script, so this step no longer describes it. You \
    can keep experimenting, or rewind and continue.";

/// A demonstration in progress.
#[derive(Debug)]
pub(crate) struct Story {
    plot: &'static Plot,
    /// One for each step that has begun, so the last one is the current step's.
    visits: Vec<Visit>,
}

#[derive(Clone, Copy, Debug)]
struct Visit {
    /// The position just before the step's actions.
    began: Spot,
    /// Since when the step's text has been true, while the followers catch up.
    true_since: Option<Time>,
    /// Where the step's moment came, or `None` if it hasn't yet.
    arrived: Option<Spot>,
    /// Whether the demonstration can be expected to continue from `arrived`.
    is_safe: bool,
}

impl Visit {
    fn new(began: Spot) -> Self {
        Self { began, true_since: None, arrived: None, is_safe: false }
    }
}

enum State {
    Waiting,
    Arrived(Telling),
    OffScript,
}

impl Plot {
    pub(crate) fn step_count(&self) -> usize {
        self.steps.len()
    }
}

impl Story {
    pub(crate) fn follows(&self, plot: &Plot) -> bool {
        std::ptr::eq(self.plot, plot)
    }

    fn index(&self) -> usize {
        self.visits.len().saturating_sub(1)
    }

    fn tell(&self, cluster: &Cluster) -> Option<Telling> {
        (self.plot.steps[self.index()].tell)(&Stage::new(cluster)?)
    }

    fn state(&self, cluster: &Cluster) -> State {
        let Some(visit) = self.visits.last() else { return State::OffScript };
        if visit.arrived.is_some() {
            return self.tell(cluster).map_or(State::OffScript, State::Arrived);
        }

        let began_at = visit.began.position.instant.at;
        let is_in_time = (began_at..began_at + STEP_TIMEOUT).contains(&cluster.now());
        if is_in_time { State::Waiting } else { State::OffScript }
    }

    /// What the panel shows right now.
    #[inline(never)]
    pub(crate) fn page(&self, playground: &Playground) -> StoryPage {
        let index = self.index();
        let count = self.plot.steps.len();

        let untold = |text: &str| Telling::new(text, &[]);
        let state = self.state(playground.cluster());
        let is_finished = matches!(state, State::Arrived(_)) && index + 1 == count;
        let (Telling { text, subject, .. }, next_label) = match state {
            State::Waiting => (untold(self.plot.steps[index].wait), "Next"),
            State::Arrived(telling) => (telling, if is_finished { "Finish" } else { "Next" }),
            State::OffScript => (untold(OFF_SCRIPT), "Back to the script"),
        };
        let title = self.plot.title;
        StoryPage {
            title,
            number: index + 1,
            count,
            text,
            subject,
            next_label,
            can_go_back: index > 0,
            is_finished,
        }
    }
}

/// Whether the nodes and the network are in a state that lets every step succeed.
pub(crate) fn is_healthy(cluster: &Cluster) -> bool {
    majority_exists(cluster) && !has_cuts(cluster)
}

/// Sets the stage as a single undo step, and skips ahead to the first moment.
#[inline(never)]
pub(crate) fn start(playground: &mut Playground, plot: &'static Plot) -> Result<(), Problem> {
    playground.context.story = None;
    // A recorded future would interfere with the steps.
    playground.fork()?;
    let began = playground.spot();

    play_until(playground, &|playground| working_leader(playground.cluster()).is_some())?;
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

    playground.context.story = Some(Box::new(Story { plot, visits: vec![Visit::new(began)] }));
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

    play_until(playground, &|playground| {
        let cluster = playground.cluster();
        working_leader(cluster).is_some_and(|leader| leader.transfer().is_none())
    })?;
    Ok(true)
}

/// Handles a command from the panel. Without a demonstration in progress, it does nothing.
#[inline(never)]
pub(crate) fn apply(playground: &mut Playground, story_move: StoryMove) -> Result<(), Problem> {
    let Some(story) = &playground.context.story else { return Ok(()) };
    let is_last = story.visits.len() == story.plot.steps.len();

    match (story_move, story.state(playground.cluster())) {
        (StoryMove::Next, State::Waiting) => skip_to_moment(playground),
        (StoryMove::Next, State::OffScript) => return_to_script(playground),
        (StoryMove::Next, State::Arrived(_)) if !is_last => begin_next_step(playground),
        (StoryMove::Next | StoryMove::Close, _) => {
            playground.context.story = None;
            Ok(())
        }
        (StoryMove::Back, _) => go_back(playground),
    }
}

/// The position from which the demonstration continues after `story_move`, or `None` if the move
/// neither rewinds nor acts.
#[inline(never)]
pub(crate) fn destination(playground: &Playground, story_move: StoryMove) -> Option<Spot> {
    let story @ Story { plot, visits } = playground.context.story.as_deref()?;
    let fallback = || {
        let safe = visits.iter().rfind(|visit| visit.is_safe);
        safe.map_or(visits.first().map(|visit| visit.began), |visit| visit.arrived)
    };

    match (story_move, story.state(playground.cluster())) {
        (StoryMove::Close, _) | (StoryMove::Next, State::Waiting) => None,
        (StoryMove::Back, _) => visits[visits.len().saturating_sub(2)].arrived,
        (StoryMove::Next, State::OffScript) => fallback(),
        (StoryMove::Next, State::Arrived(_)) => {
            let step = plot.steps.get(visits.len())?;
            match step.replaces {
                Some(failed_step) => Some(visits[failed_step].began),
                None if playground.cluster().check_all(&step.actions()).is_err() => fallback(),
                None => Some(playground.spot()),
            }
        }
    }
}

fn begin_next_step(playground: &mut Playground) -> Result<(), Problem> {
    let Some(story) = &playground.context.story else { return Ok(()) };
    let step = &story.plot.steps[story.visits.len()];

    if let Some(failed_step) = step.replaces {
        rewind(playground, story.visits[failed_step].began)?;
        playground.fork()?;
    }

    let began = playground.spot();
    match playground.act_all(&step.actions()) {
        // The lecturer has changed a client, for example by giving it another routine.
        Err(Problem::Refused(_)) => return return_to_script(playground),
        result => result?,
    }

    if let Some(story) = &mut playground.context.story {
        story.visits.push(Visit::new(began));
    }
    playground.set_playing(true);
    check_moment(playground);
    Ok(())
}

/// Keeps up with the run after an event.
#[inline(never)]
pub(crate) fn follow(playground: &mut Playground) {
    let spot = playground.spot();
    let Some(story) = &mut playground.context.story else { return };

    // If the next step only waits, pressing Play starts it just as Next does.
    let has_moved_on = story
        .visits
        .last()
        .and_then(|visit| visit.arrived)
        .is_some_and(|arrived| arrived.position < spot.position);
    if has_moved_on && story.plot.steps.get(story.visits.len()).is_some_and(|it| it.only_waits()) {
        story.visits.push(Visit::new(spot));
    }
    check_moment(playground);
}

/// Pauses if the moment that the current step is waiting for has come.
fn check_moment(playground: &mut Playground) {
    let spot = playground.spot();
    let cluster = playground.context.run.playback.run.cluster();
    let Some(story) = &mut playground.context.story else { return };
    if story.visits.last().is_none_or(|visit| visit.arrived.is_some()) {
        return;
    }

    let is_true = story.tell(cluster).is_some_and(|telling| telling.is_pictured);
    let Some(visit) = story.visits.last_mut() else { return };
    if !is_true {
        visit.true_since = None;
        return;
    }

    let true_since = *visit.true_since.get_or_insert(cluster.now());
    if have_all_applied(cluster) || cluster.now().since(true_since) >= SETTLING_TIMEOUT {
        visit.arrived = Some(spot);
        visit.is_safe = is_healthy(cluster) && !cluster.network().has_cut_clients();
        playground.set_playing(false);
    }
}

fn have_all_applied(cluster: &Cluster) -> bool {
    let latest = cluster.latest_store().map(|(index, _)| index);
    cluster.running_nodes().all(|node| node.last_applied() == latest)
}

/// Runs the rest of the current step at once, and pauses whether or not its moment comes.
fn skip_to_moment(playground: &mut Playground) -> Result<(), Problem> {
    let result = play_until(playground, &|playground| {
        let story = playground.context.story.as_ref();
        story.is_none_or(|story| !matches!(story.state(playground.cluster()), State::Waiting))
    });
    playground.set_playing(false);
    result
}

/// Handles events until `is_done`, but for no longer than [`STEP_TIMEOUT`].
fn play_until(
    playground: &mut Playground,
    is_done: &dyn Fn(&Playground) -> bool,
) -> Result<(), Problem> {
    let deadline = playground.now() + STEP_TIMEOUT;
    while !is_done(playground) {
        if !playground.handle_next_event(deadline)? {
            // Nothing may be running, and then only the clock can end the wait.
            let (history, playback) = playground.context.run.history_and_playback();
            history.advance_clock(playback, deadline);
            break;
        }
    }
    Ok(())
}

/// Rewinds to the moment of the previous step.
fn go_back(playground: &mut Playground) -> Result<(), Problem> {
    let Some(story) = &mut playground.context.story else { return Ok(()) };
    if story.visits.len() > 1 {
        story.visits.pop();
    }

    match story.visits.last().and_then(|visit| visit.arrived) {
        Some(arrived) => rewind(playground, arrived),
        None => Ok(()),
    }
}

/// Rewinds to the latest moment from which the demonstration can continue, and leaves what the
/// lecturer did afterward in a branch of its own.
fn return_to_script(playground: &mut Playground) -> Result<(), Problem> {
    let Some(story) = &mut playground.context.story else { return Ok(()) };
    while story.visits.len() > 1 && story.visits.last().is_some_and(|visit| !visit.is_safe) {
        story.visits.pop();
    }

    let plot = story.plot;
    let Some(visit) = story.visits.last_mut() else { return Ok(()) };
    // If this moment leads astray again, the cause must be older, so the next try starts earlier.
    let is_safe = std::mem::take(&mut visit.is_safe);
    match (visit.arrived, visit.began) {
        (Some(arrived), _) if is_safe => {
            rewind(playground, arrived)?;
            playground.fork()
        }
        (_, began) => {
            rewind(playground, began)?;
            start(playground, plot)
        }
    }
}

fn rewind(playground: &mut Playground, spot: Spot) -> Result<(), Problem> {
    playground.return_to(spot)?;
    while playground.finish_seeking() == Err(Problem::Seeking) {}

    // If the director saw the jump and the next actions together, it would treat them as old news.
    playground.with_director(Director::follow_input);
    Ok(())
}
