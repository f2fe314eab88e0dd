//! A program's timers and saved data, tracked for display only. No run depends on them.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_program::{EffectKind, Event, ProgramValue};

use super::{ProgramProcess, ProgramStep, Server, on_disk};

/// The name of the timer that a card shows as a ring.
const ELECTION: &str = "election";

#[derive(Clone, Debug, Default)]
pub(super) struct DisplayState {
    /// When the election timer was set, by the machine's own clock.
    election_set: Time,
    /// The data that was saved last, so that not every frame has to decode the disk.
    saved: Option<ProgramValue>,
}

impl DisplayState {
    pub(super) fn note(&mut self, step: &ProgramStep) {
        if let Event::Start { saved } = &step.event {
            self.saved.clone_from(saved);
        }
        for effect in &step.effects {
            match &effect.does {
                EffectKind::SetTimer { name, .. } if **name == *ELECTION => {
                    self.election_set = step.context.now
                }
                EffectKind::Save(data) => self.saved = Some(data.clone()),
                _ => {}
            }
        }
    }
}

impl ProgramProcess {
    /// When its election timer was set and when it runs out, by the machine's own clock.
    pub(in crate::cluster) fn election_timer(&self) -> Option<(Time, Time)> {
        let (_, deadline) = self.timers.iter().find(|(name, _)| ***name == *ELECTION)?;
        Some((self.display.election_set, *deadline))
    }
}

impl Server {
    /// The data of its program that the disk has confirmed.
    pub fn saved(&self) -> Option<ProgramValue> {
        self.program()?;
        match &self.hosted {
            Some(hosted) if hosted.saved == hosted.durable => hosted.display.saved.clone(),
            _ => on_disk(self),
        }
    }

    /// The timers of its program, and when each runs out, in true time.
    pub fn timers(&self) -> Vec<(Arc<str>, Time)> {
        let timers = self.hosted.iter().flat_map(|hosted| hosted.timers.iter());
        timers.map(|(name, at)| (Arc::clone(name), self.clock.true_time(*at))).collect()
    }
}
