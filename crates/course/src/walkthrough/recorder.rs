//! Turns what a teacher does in the cluster view into the steps of a lesson.
//!
//! The run already records every action, so the recorder has nothing to do while the teacher acts,
//! and *Undo* needs no special handling. When the teacher finishes, the run is replayed. The
//! actions of one instant become a step, which lasts until the last event that says something new.
//!
//! The idle time before the next action stays in the lesson as a `wait`, because otherwise the
//! next election could have a different winner. The player skips over that time.

use std::collections::BTreeSet;

use kvorum_determinism::time::Time;
use kvorum_playground::director::raft_description;
use kvorum_playground::{Input, LogLine, Playground, RunId};
use kvorum_script::recording::{RunPosition, TimedAction};
use kvorum_sim::cluster::{Action, Topic};

use crate::course_file::MAX_TOTAL_WAIT;
use crate::course_file::lesson::Slug;
use crate::lesson::rehearsal::LessonTranscript;
use crate::lesson::summary::{LoggedEvent, summarize};
use crate::playthrough::{MAX_REPLAY_EVENTS, RecordingReplay};
use crate::walkthrough::{Walkthrough, WalkthroughStep};

/// Records a walkthrough by remembering where in the run it began.
#[derive(Debug)]
pub struct WalkthroughRecorder {
    /// The walkthrough, with only the steps that are kept from before this recording.
    walkthrough: Walkthrough,
    run: RunId,
    /// Where the kept steps end and the recording begins.
    start: RunPosition,
    /// The actions before `start`.
    earlier_actions: Vec<TimedAction>,
}

/// The progress of a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordingStatus {
    pub id: Slug,
    pub title: String,
    /// The number of steps that are kept from before this recording.
    pub kept_steps: usize,
    /// The number of actions recorded so far.
    pub action_count: usize,
    /// The label of the latest action.
    pub last_action: Option<String>,
}

/// The actions of one instant, and the events up to the next action.
#[derive(Default)]
struct Episode {
    at: Time,
    actions: Vec<Action>,
    events: Vec<LoggedEvent>,
    /// The text of `events`. It's used to drop repeats, because a partitioned node logs the same
    /// sentence over and over.
    seen_sentences: BTreeSet<String>,
}

impl WalkthroughRecorder {
    /// Starts a new walkthrough that includes everything done so far in the playground's run.
    pub fn from_run(id: Slug, playground: &Playground) -> Self {
        let walkthrough = Walkthrough {
            simulation_version: playground.simulation_version(),
            ..Walkthrough::new(id, playground.recording().cluster_config)
        };
        Self {
            walkthrough,
            run: playground.run_id(),
            start: RunPosition::default(),
            earlier_actions: Vec::new(),
        }
    }

    /// Starts a new run, runs the walkthrough's first `kept_steps` steps in it, and records from
    /// there. The later steps are discarded. Fails if the kept steps can't be run.
    pub fn start_after_steps(
        mut walkthrough: Walkthrough,
        kept_steps: usize,
        playground: &mut Playground,
    ) -> Result<Self, String> {
        walkthrough.steps.truncate(kept_steps);

        // A lesson needs a step, but the cluster and the setup are needed even if none is kept.
        let mut kept = walkthrough.clone();
        if kept.steps.is_empty() {
            kept.steps.push(WalkthroughStep::default());
        }
        let lesson = kept.to_lesson().map_err(|error| error.to_string())?;
        LessonTranscript::run_in(&lesson, playground).into_all_steps()?;

        let start = playground.spot().position;
        let earlier_actions = playground.recording().actions.clone();
        // This input can't be rejected.
        let _ = playground.apply(Input::Play);
        Ok(Self { walkthrough, run: playground.run_id(), start, earlier_actions })
    }

    /// Resumes a recording that [`Self::start_after_steps`] started, once its run has been restored
    /// in `playground`. Fails if the playground has a different run.
    pub fn resume(
        mut walkthrough: Walkthrough,
        kept_steps: usize,
        playground: &Playground,
    ) -> Result<Self, String> {
        let restored = playground.recording();
        if kept_steps == 0 {
            walkthrough.cluster_config = restored.cluster_config;
            walkthrough.simulation_version = playground.simulation_version();
        }

        // Find where the kept steps end in a temporary playground, to leave the restored run alone.
        let recorder =
            Self::start_after_steps(walkthrough, kept_steps, &mut Playground::new(1, 1))?;
        let is_same_run = recorder.walkthrough.cluster_config == restored.cluster_config
            && restored.actions.starts_with(&recorder.earlier_actions);
        if !is_same_run {
            return Err("Recording stopped because the run you were recording is gone.".to_string());
        }
        Ok(Self { run: playground.run_id(), ..recorder })
    }

    /// Whether the playground still shows the run that is being recorded.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.run == playground.run_id()
    }

    /// Reports what has been recorded, up to the instant that the playground shows.
    #[inline(never)]
    pub fn status(&self, playground: &Playground) -> RecordingStatus {
        let recorded = self.start.done..playground.spot().position.done;
        let actions = playground.recording().actions.get(recorded).unwrap_or_default();
        RecordingStatus {
            id: self.walkthrough.id.clone(),
            title: self.walkthrough.title.clone(),
            kept_steps: self.walkthrough.steps.len(),
            action_count: actions.len(),
            last_action: actions.last().map(|timed| timed.action.label().to_string()),
        }
    }

    /// Builds the walkthrough, up to the instant that the playground shows. An error is a message
    /// for the teacher.
    pub fn finish(&self, playground: &Playground) -> Result<Walkthrough, String> {
        let end = playground.spot().position;
        if end < self.start || !playground.recording().actions.starts_with(&self.earlier_actions) {
            return Err(
                "You've gone back to a point before the recording started. Move forward on the \
                 timeline, or cancel the recording."
                    .into(),
            );
        }
        if end.instant.events > MAX_REPLAY_EVENTS || end.instant.at > Time::ZERO + MAX_TOTAL_WAIT {
            return Err(format!(
                "This run is too long for a lesson. The limit is {MAX_TOTAL_WAIT} of cluster \
                 time and {MAX_REPLAY_EVENTS} events. Rewind the run, or record on a new cluster."
            ));
        }

        let mut walkthrough = self.walkthrough.clone();
        append_steps(&mut walkthrough.steps, self.episodes(playground, end), self.start.instant.at);
        if walkthrough.steps.is_empty() {
            return Err(
                "Nothing has been recorded yet. Let the cluster run, or try an action such \
                as setting a key."
                    .into(),
            );
        }

        // Make sure that the result is a valid lesson, which also enforces the size limits.
        walkthrough
            .to_lesson()
            .map_err(|error| format!("Couldn't create the lesson because {error}."))?;
        Ok(walkthrough)
    }

    /// Replays the run from the start of the recording to `end`, and splits it into episodes. The
    /// first episode has no actions, and holds whatever happened before the teacher first acted.
    fn episodes(&self, playground: &Playground, end: RunPosition) -> Vec<Episode> {
        let recording = playground.recording();
        let mut replay =
            RecordingReplay::up_to(recording, playground.simulation_version(), self.start);
        let mut next_action = replay.position().done;
        let mut next_sentence = replay.next_log_line_id();

        let mut episodes = Vec::new();
        let mut current = Episode { at: self.start.instant.at, ..Episode::default() };
        while replay.step_toward(end) {
            let new_actions = &recording.actions[next_action..replay.position().done];
            for TimedAction { when, action } in new_actions {
                if current.actions.is_empty() || current.at != when.at {
                    episodes.push(current);
                    current = Episode { at: when.at, ..Episode::default() };
                }
                current.actions.push(action.clone());
            }
            for line in replay.log_lines_since(next_sentence) {
                current.add_event(line);
            }

            next_action = replay.position().done;
            next_sentence = replay.next_log_line_id();
        }
        episodes.push(current);
        episodes
    }
}

/// Turns episodes into steps at the end of `steps`. The existing steps end at `previous_end`.
fn append_steps(steps: &mut Vec<WalkthroughStep>, episodes: Vec<Episode>, mut previous_end: Time) {
    for episode in episodes {
        if episode.actions.is_empty() && episode.events.is_empty() {
            continue;
        }

        // An episode without an action or a headline only extends the previous step.
        let deserves_own_step = !episode.actions.is_empty()
            || episode.events.iter().any(|event| event.sentence.headline);
        if !deserves_own_step && let Some(previous) = steps.last_mut() {
            // Extending a question could change which answer comes true.
            if previous.is_decided_by_run() {
                continue;
            }
            previous.commands.extend(episode.commands(previous_end));
        } else {
            let commands = episode.commands(previous_end);
            steps.push(WalkthroughStep {
                caption: episode.caption(),
                commands,
                ..WalkthroughStep::default()
            });
        }
        previous_end = episode.end();
    }
}

impl Episode {
    /// Adds a line of the event log, unless it's a repeat or has no visible effect.
    fn add_event(&mut self, line: LogLine<'_>) {
        // Commits and replication are the only minor details that change a node's card.
        if line.is_news() || matches!(line.topic(), Topic::Commit | Topic::Replication) {
            let event = LoggedEvent::new(line);
            let is_new = self.seen_sentences.insert(event.sentence.plain.clone());
            if is_new {
                self.events.push(event);
            }
        }
    }

    /// The time of the last event, or of the actions if nothing followed them.
    fn end(&self) -> Time {
        self.events.last().map_or(self.at, |last| last.sentence.at)
    }

    /// Writes the script that reproduces this episode after a step that ended at `previous_end`.
    /// It waits until the episode begins, performs the actions, and waits for their effects.
    fn commands(&self, previous_end: Time) -> Vec<String> {
        let wait = |from: Time, to: Time| (from < to).then(|| format!("wait {}", to.since(from)));
        let mut commands = Vec::new();
        commands.extend(wait(previous_end, self.at));

        // Switching to the paper's Raft takes several actions, but only one command.
        let mut actions = self.actions.as_slice();
        if let Some(remaining) = actions.strip_prefix(&Action::choose_raft(true)[..]) {
            commands.push("raft paper".to_string());
            actions = remaining;
        }

        for action in actions {
            // Send requests in the background, because the teacher may have moved on before the
            // response arrived.
            let is_request = action.sends_request();
            commands.push(if is_request { format!("{action} &") } else { action.to_string() });
        }

        commands.extend(wait(self.at, self.end()));
        commands
    }

    /// Suggests a caption that says what the teacher did and what came of it.
    fn caption(&self) -> String {
        let events: Vec<_> =
            self.events.iter().filter(|event| !event.sentence.detail).cloned().collect();

        // Describe a switch to the paper's Raft as a whole, instead of rule by rule.
        if self.actions == Action::choose_raft(true) {
            let later: Vec<_> =
                events.into_iter().filter(|event| event.sentence.at > self.at).collect();
            return format!("{} {}", raft_description(true), summarize(&later))
                .trim_end()
                .to_string();
        }

        // Some actions, such as slowing down the network, aren't in the event log, so quote them.
        let is_action_logged = events.first().is_some_and(|first| first.sentence.at == self.at);
        let quoted_action = match self.actions.first() {
            Some(action) if !is_action_logged => format!("`{}`. ", action.label()),
            _ => String::new(),
        };
        format!("{quoted_action}{}", summarize(&events)).trim_end().to_string()
    }
}
