//! Turns what a teacher does on the stage into steps of a talk.
//!
//! # Design
//!
//! The run's recording already has every action, so nothing is noted while the teacher acts, and
//! *Undo* just works. At the end, the run is played again. The actions of one instant become a
//! step, which lasts until the last thing that is new in it. The idle time up to the next action
//! stays in the talk, or the next election would have another winner. The player skips it.

use std::collections::BTreeSet;

use kvorum_determinism::time::Time;
use kvorum_playground::director::raft_words;
use kvorum_playground::{Input, LogLine, Playground, RunId};
use kvorum_script::recording::{RunPosition, TimedAction};
use kvorum_sim::cluster::{Action, ClusterConfig, Topic};

use crate::course_file::MAX_WAITING;
use crate::course_file::lesson::Slug;
use crate::lesson::rehearsal::Rehearsal;
use crate::lesson::summary::{News, summary};
use crate::playthrough::{MAX_EVENTS, Playthrough};
use crate::walkthrough::{Talk, TalkStep};

/// A talk that is being recorded.
#[derive(Debug)]
pub struct Recorder {
    /// The talk with the steps that stay.
    talk: Talk,
    run: RunId,
    /// Where those steps end, and the actions up to there.
    start: RunPosition,
    earlier: Vec<TimedAction>,
}

/// The progress of a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordingStatus {
    pub id: Slug,
    pub title: String,
    /// The number of earlier steps that stay.
    pub kept: usize,
    /// The number of actions, and the last one in words.
    pub actions: usize,
    pub last: Option<String>,
}

/// The actions of one instant, and what follows from them.
#[derive(Default)]
struct Episode {
    at: Time,
    actions: Vec<Action>,
    /// Each sentence once: a node that is cut off says the same again and again.
    news: Vec<News>,
    said: BTreeSet<String>,
}

impl Recorder {
    /// Records a new talk, which begins with everything that was done in the playground's run.
    pub fn of_run(id: Slug, playground: &Playground) -> Self {
        let talk = Talk::new(id, playground.recording().cluster_config);
        Self { talk, run: playground.run_id(), start: RunPosition::default(), earlier: Vec::new() }
    }

    /// Begins a new run, plays the first `kept` steps of a talk in it, and records the others
    /// again. Fails if those can't be played.
    pub fn after(mut talk: Talk, kept: usize, playground: &mut Playground) -> Result<Self, String> {
        talk.steps.truncate(kept);
        if talk.steps.is_empty() {
            let ClusterConfig { nodes, seed } = talk.cluster_config;
            playground.apply(Input::Restart { nodes, seed }).map_err(|why| why.to_string())?;
        } else {
            let lesson = talk.to_lesson().map_err(|why| why.to_string())?;
            Rehearsal::on(&lesson, playground).whole()?;
        }
        let (start, earlier) = (playground.spot().position, playground.recording().actions.clone());
        // This input can't be refused.
        let _ = playground.apply(Input::Play);
        Ok(Self { talk, run: playground.run_id(), start, earlier })
    }

    /// Continues what [`Self::after`] began, in a run that has been restored since. Fails if it is
    /// another run.
    pub fn again(mut talk: Talk, kept: usize, playground: &Playground) -> Result<Self, String> {
        let run = playground.recording();
        if kept == 0 {
            talk.cluster_config = run.cluster_config;
        }
        let recorder = Self::after(talk, kept, &mut Playground::new(1, 1))?;
        let is_same = recorder.talk.cluster_config == run.cluster_config
            && run.actions.starts_with(&recorder.earlier);
        let recorder = is_same.then(|| Self { run: playground.run_id(), ..recorder });
        recorder.ok_or_else(|| {
            "Recording stopped because the run you were recording is gone.".to_string()
        })
    }

    /// Whether the playground still shows the run that is being recorded.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.run == playground.run_id()
    }

    #[inline(never)]
    pub fn status(&self, playground: &Playground) -> RecordingStatus {
        let done = self.start.done..playground.spot().position.done;
        let actions = playground.recording().actions.get(done).unwrap_or_default();
        RecordingStatus {
            id: self.talk.id.clone(),
            title: self.talk.title.clone(),
            kept: self.talk.steps.len(),
            actions: actions.len(),
            last: actions.last().map(|timed| timed.action.label().to_string()),
        }
    }

    /// The talk up to the instant that is shown. Fails with a sentence for the teacher.
    pub fn finish(&self, playground: &Playground) -> Result<Talk, String> {
        let end = playground.spot().position;
        if end < self.start || !playground.recording().actions.starts_with(&self.earlier) {
            return Err(
                "You've gone back to a point before the recording started. Move forward on the \
                 timeline, or cancel the recording."
                    .into(),
            );
        }
        if end.instant.events > MAX_EVENTS || end.instant.at > Time::ZERO + MAX_WAITING {
            return Err(format!(
                "This run is too long for a walkthrough. The limit is {MAX_WAITING} of cluster \
                 time and {MAX_EVENTS} events. Rewind the run, or record on a new cluster."
            ));
        }
        let (mut talk, mut now) = (self.talk.clone(), self.start.instant.at);
        for episode in self.episodes(playground, end) {
            if episode.actions.is_empty() && episode.news.is_empty() {
                continue;
            }
            let is_sequel = episode.actions.is_empty()
                && !episode.news.iter().any(|item| item.sentence.headline);
            match talk.steps.last_mut().filter(|_| is_sequel) {
                // A longer step could have another answer.
                Some(last) if last.lets_the_run_decide() => continue,
                Some(last) => last.commands.extend(episode.to_step(now).commands),
                None => talk.steps.push(episode.to_step(now)),
            }
            now = episode.end();
        }
        if talk.steps.is_empty() {
            return Err(
                "Nothing has been recorded yet. Let the cluster run, or try an action such \
                as setting a key."
                    .into(),
            );
        }
        talk.to_lesson()
            .map_err(|why| format!("Couldn't create the walkthrough because {why}."))?;
        Ok(talk)
    }

    /// The first episode has no action.
    fn episodes(&self, playground: &Playground, end: RunPosition) -> Vec<Episode> {
        let recording = playground.recording();
        let mut run = Playthrough::at(recording, playground.behavior(), self.start);
        let (mut done, mut next_sentence) = (run.position().done, run.next_sentence());
        let mut episodes = Vec::new();
        let mut episode = Episode { at: self.start.instant.at, ..Episode::default() };
        while run.step_to(end) {
            for TimedAction { when, action } in &recording.actions[done..run.position().done] {
                if episode.actions.is_empty() || episode.at != when.at {
                    let next = Episode { at: when.at, ..Episode::default() };
                    episodes.push(std::mem::replace(&mut episode, next));
                }
                episode.actions.push(action.clone());
            }
            for line in run.lines(next_sentence) {
                episode.hear(line);
            }
            (done, next_sentence) = (run.position().done, run.next_sentence());
        }
        episodes.push(episode);
        episodes
    }
}

impl Episode {
    fn hear(&mut self, line: LogLine<'_>) {
        // Of the details, only those change a card.
        if line.is_news() || matches!(line.topic(), Topic::Commit | Topic::Replication) {
            let news = News::of(line);
            if self.said.insert(news.sentence.plain.clone()) {
                self.news.push(news);
            }
        }
    }

    fn end(&self) -> Time {
        self.news.last().map_or(self.at, |last| last.sentence.at)
    }

    /// Its step, after one that has ended at `now`.
    fn to_step(&self, now: Time) -> TalkStep {
        let wait = |from: Time, to: Time| (from < to).then(|| format!("wait {}", to.since(from)));
        // A request must not hold up the step: it may have had no answer when the teacher went on.
        let line = |action: &Action| match action.asker() {
            Some(_) => format!("{action} &"),
            None => action.to_string(),
        };
        let others = self.actions.strip_prefix(&Action::choose_raft(true)[..]);
        let commands =
            wait(now, self.at).into_iter().chain(others.map(|_| "raft paper".to_string()));
        let commands = commands.chain(others.unwrap_or(&self.actions).iter().map(line));
        let commands = commands.chain(wait(self.at, self.end())).collect();
        TalkStep { caption: self.caption(), commands, ..TalkStep::default() }
    }

    fn caption(&self) -> String {
        let news: Vec<_> = self.news.iter().filter(|item| !item.sentence.detail).cloned().collect();
        if self.actions == Action::choose_raft(true) {
            let later: Vec<_> =
                news.into_iter().filter(|item| item.sentence.at > self.at).collect();
            return format!("{} {}", raft_words(true), summary(&later)).trim_end().to_string();
        }
        // Some actions, such as a slower network, have no sentence.
        let has_sentence = news.first().is_some_and(|first| first.sentence.at == self.at);
        let action = self.actions.first().filter(|_| !has_sentence);
        let action = action.map(|action| format!("`{}`. ", action.label())).unwrap_or_default();
        format!("{action}{}", summary(&news)).trim_end().to_string()
    }
}
