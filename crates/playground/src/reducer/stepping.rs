//! Advances the run one event at a time.

use kvorum_determinism::time::Time;
use kvorum_raft::Note;
use kvorum_sim::cluster::{FactKind, Hop, RequestTrace};

use super::remarks::describe_trigger;
use crate::{Playground, Problem};

impl Playground {
    /// Handles whatever is due next, which may be an event, a recorded action, or the end of a
    /// wait. Returns `false` if nothing is due by `until`. Fails if a running script fails.
    pub(crate) fn handle_next_event(&mut self, until: Time) -> Result<bool, Problem> {
        // `end_timed_wait` is downloaded after startup, so don't call it unless it's needed.
        if self.context.lesson_wait.is_some() && self.end_timed_wait(until) {
            return Ok(true);
        }

        // Stop at the script's deadline, so that its next line runs at exactly the right time.
        let script_deadline = self.console.script_deadline().filter(|deadline| *deadline <= until);
        let violations_before = self.run().violations().len();
        let (history, playback) = self.context.run.history_and_playback();
        let Some(finished_requests) =
            history.handle_next_event(playback, script_deadline.unwrap_or(until))
        else {
            return match script_deadline {
                Some(deadline) => self.skip_to_script_deadline(deadline),
                None => Ok(false),
            };
        };

        self.revision += 1;
        self.deliver_answers(&finished_requests);
        self.pause_on_new_violation(violations_before);
        self.poll_lesson_wait(&finished_requests);
        self.consult_conductor();
        self.poll_script_wait(&finished_requests)?;
        Ok(true)
    }

    /// Moves the clock to the script's deadline, when no event is due before it, and ends the wait.
    /// Returns whether the wait ended.
    fn skip_to_script_deadline(&mut self, deadline: Time) -> Result<bool, Problem> {
        let (history, playback) = self.context.run.history_and_playback();
        history.advance_clock(playback, deadline);

        // The clock stops short if the run reaches its length limit.
        if self.now() < deadline {
            return Ok(false);
        }
        self.on_script_deadline()
    }

    /// Pauses if the number of violations has grown beyond `violations_before`.
    pub(crate) fn pause_on_new_violation(&mut self, violations_before: usize) {
        if self.run().violations().len() > violations_before {
            self.playing = false;
        }
    }

    /// Pauses, handles exactly one event, and describes it to the user in a remark. Fails if the
    /// run has reached its length limit or a running script fails.
    pub(crate) fn step_with_remark(&mut self) -> Result<(), Problem> {
        self.context.run.check_length_limit()?;
        self.playing = false;

        // Describe the event's trigger now, because handling it removes it from the queue.
        let actors = self.run().cluster().actors().to_vec();
        let next_event = self.context.run.playback.run.cluster_mut().upcoming();
        let trigger = next_event.map(|(_, event)| describe_trigger(&event, &actors));
        let first_new_sentence = self.sentences(0).next_back().map_or(0, |last| last.id + 1);

        let events_before = self.run().cluster().events();
        self.step()?;
        if self.run().cluster().events() == events_before {
            return Ok(());
        }

        let sentences = self.sentences_for_step(first_new_sentence);
        self.remarks.on_step(sentences, trigger);
        Ok(())
    }

    /// Returns the event log's sentences from `first_id` on, to be read as one paragraph.
    fn sentences_for_step(&self, first_id: u64) -> Vec<String> {
        // A leader's new entry is logged twice, as a step of the request and as Raft's own note.
        let has_proposal = self.lines(first_id).any(|line| {
            matches!(line.fact(), Some(FactKind::Server(_, Note::Proposed { noop: false, .. })))
        });

        let mut sentences = Vec::new();
        for line in self.lines(first_id) {
            let is_append =
                matches!(line.fact(), Some(FactKind::Request { hop: Hop::Appended { .. }, .. }));
            if !(has_proposal && is_append) {
                sentences.push(line.sentence().text);
            }
        }
        sentences
    }

    /// Handles exactly one event, if there is one, along with any recorded actions that come before
    /// it. Fails if a running script fails.
    pub(crate) fn step(&mut self) -> Result<(), Problem> {
        let events_before = self.run().cluster().events();
        while self.run().cluster().events() == events_before {
            let made_progress = self.handle_next_event(Time::END)?;
            if !made_progress {
                break;
            }
        }
        Ok(())
    }

    /// Passes each response to the console and the external clients, which pick out their own.
    pub(crate) fn deliver_answers(&mut self, finished_requests: &[RequestTrace]) {
        for request in finished_requests {
            if let Some((_, answer)) = &request.answer {
                self.console.on_answer(request, answer);
                self.outside_requests.on_answer(request, answer);
            }
        }
    }
}
