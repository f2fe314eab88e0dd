//! Exports an observation as files and pictures. A separate replay of the trace feeds the same
//! writers as for simulated runs.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::formats::export::{ExportedMessage, NodeSentence, Step};
use kvorum_playground::history::event_index::EventIndex;
use kvorum_playground::jobs::WORK_PER_PIECE;
use kvorum_playground::jobs::export::{Replay, StepResult};
use kvorum_playground::jobs::film::FrameSource;
use kvorum_playground::view::{Frame, Motion, StageFacts};
use kvorum_playground::{Export, Exportable, Film, Format, StoryboardJob};
use kvorum_sim::cluster::{Fact, FactKind};

use super::{Moment, Observation};
use crate::cluster::in_flight::Flight;
use crate::cluster::requests::{answer_flight, request_flight};
use crate::format::{Fate, TraceEvent, TraceEventKind};

/// A stretch of a trace that is played again.
#[derive(Debug)]
struct TraceReplay {
    moment: Moment,
    events: Vec<Arc<TraceEvent>>,
    /// How many of the events were played.
    played: usize,
    index: EventIndex,
}

impl Exportable for Observation {
    fn title(&self) -> String {
        self.engine().to_string()
    }

    fn export(&self, format: Format) -> Export {
        Export::new(self.replay(self.first(), self.shown().taken()), format)
    }

    fn storyboard(&self) -> StoryboardJob {
        StoryboardJob::new(self.replay(self.first(), self.shown().taken()))
    }

    fn film(&self, stretch: (Time, Time), frames: u32) -> Film {
        let (from, to) = (self.taken_at(stretch.0), self.taken_at(stretch.1));
        Film::new(self.replay(from, to), stretch, frames)
    }

    fn still_motion(&self) -> Motion {
        self.still_facts().traffic.into()
    }

    fn still_facts(&self) -> StageFacts {
        let cluster = &self.shown().cluster;
        StageFacts { traffic: cluster.traffic(self.now), requests: self.shown().request_facts() }
    }
}

impl Observation {
    /// Starts a replay of the events between these two event counts.
    fn replay(&self, from: usize, to: usize) -> Box<TraceReplay> {
        let events = self.events.get(from - self.first()..to - self.first());
        Box::new(TraceReplay {
            moment: self.moment(from).unwrap_or_default(),
            events: events.unwrap_or_default().to_vec(),
            played: 0,
            index: EventIndex::default(),
        })
    }
}

/// Each event of the trace is a step.
impl Replay for TraceReplay {
    fn go_on(&mut self, look: &mut dyn FnMut(&Step<'_>, &StepResult<'_>)) -> bool {
        for event in self.events[self.played..].iter().take(WORK_PER_PIECE as usize) {
            let (before, told) = (self.moment.position(), self.moment.event_log.numbers().end);
            self.moment.take_and_mark(event, &mut self.index);
            self.played += 1;
            let Moment { cluster, event_log, .. } = &self.moment;
            let step = Step {
                at: cluster.now(),
                received: self.moment.received().map(mail),
                told: event_log.lines(told, 0).map(NodeSentence::of).collect(),
                sent: self.moment.sent(event).map(mail).into_iter().collect(),
                calls: cluster.calls(),
            };
            let marks: Vec<_> = self.index.kinds_after(before).collect();
            let stage = || (cluster.view(step.at), cluster.traffic(step.at).into());
            look(&step, &StepResult { marks: &marks, stage: &stage });
        }
        self.played == self.events.len()
    }

    fn percent(&self) -> u64 {
        (self.played as u64 * 100 / (self.events.len() as u64).max(1)).min(99)
    }
}

impl FrameSource for TraceReplay {
    fn approach(&mut self, at: Time) -> Option<Frame> {
        for _ in 0..WORK_PER_PIECE {
            let Some(event) = self.events.get(self.played).filter(|event| event.at <= at) else {
                let Moment { cluster, event_log, .. } = &self.moment;
                let (view, motion) = (cluster.view(at), self.moment.traffic(at).into());
                return Some(Frame { at, sentence: event_log.caption(), view, motion });
            };
            self.moment.take(event);
            self.played += 1;
        }
        None
    }

    fn facts(&self, at: Time) -> StageFacts {
        let requests = self.moment.request_facts();
        StageFacts { traffic: self.moment.traffic(at), requests }
    }
}

impl Moment {
    /// The message that has arrived with the last event. If a client gives up, nothing was seen to
    /// arrive.
    fn received(&self) -> Option<&Flight> {
        let gives_up = |fact: &Fact| match &fact.what {
            FactKind::Answered { answer, .. } => !answer.has_come(),
            _ => false,
        };
        let (flight, fate) = self.cluster.ended.as_ref()?;
        (*fate == Fate::Arrived && !self.cluster.facts().iter().any(gives_up)).then_some(flight)
    }

    /// The message that `event` sent. It must be the last event applied.
    fn sent(&self, event: &TraceEvent) -> Option<&Flight> {
        let id = match &event.what {
            TraceEventKind::Sent(mail) => mail.id,
            TraceEventKind::Duplicated { copy, .. } => *copy,
            TraceEventKind::Asked { request, .. } => request_flight(*request),
            TraceEventKind::Replied { request, .. } => answer_flight(*request),
            _ => return None,
        };
        self.cluster.flights.get(&id)
    }
}

fn mail(flight: &Flight) -> ExportedMessage {
    let Flight { id, from, to, .. } = *flight;
    ExportedMessage { id, kind: flight.detail().title().into(), from, to }
}
