//! Reads the outputs of a traced step, in which a call stack precedes each record
//! (`harness/node/trace.go`).

use std::sync::Arc;

use kvorum_program::ProgramValue::{List, Text};
use kvorum_program::module::HANDLER;
use kvorum_program::{EffectKind, Event, StepTrace};

use crate::json;
use crate::module::Manifest;
use crate::records::StepReader;
use crate::wasi::Output;

/// The change with which a handler says yes in its reply.
const CONSENT: &str = "consent";

pub(crate) fn read(
    manifest: &Manifest,
    event: &Event,
    mut reader: StepReader<'_>,
    outputs: Vec<Output>,
) -> StepTrace {
    let (mut trace, mut stack) = (StepTrace::default(), Vec::new());
    for output in outputs {
        let record = match &output {
            Output::Record(_, text) => json::parse(text).unwrap_or_default(),
            Output::Message(..) | Output::Print(..) => Default::default(),
        };
        match record.as_list() {
            Some([Text(kind), List(places)]) if **kind == *"stack" => {
                stack =
                    places.iter().filter_map(|place| manifest.line_of(place.as_str()?)).collect();
            }
            Some([Text(kind), Text(name)]) if **kind == *"changed" => {
                trace.changes.retain(|(own, _)| own != name);
                trace.changes.push((Arc::clone(name), std::mem::take(&mut stack)));
            }
            _ => {
                reader.read(output);
                let own = std::mem::take(&mut stack);
                let Some(effect) = reader.effects.get(trace.effects.len()) else { continue };
                // A reply leaves after its handler has returned.
                let is_reply = own.is_empty() && matches!(effect.does, EffectKind::Send { .. });
                let consent = trace.changes.iter().find(|(name, _)| is_reply && **name == *CONSENT);
                trace.effects.push(consent.map_or(own, |(_, lines)| lines.clone()));
            }
        }
    }
    if matches!(event, Event::Start { .. }) {
        trace.changes.retain(|(name, _)| **name != *HANDLER);
        trace.changes.push((HANDLER.into(), Vec::from_iter(restoring_line(manifest))));
    }
    trace
}

/// The line at which a lab begins to restore its state.
fn restoring_line(manifest: &Manifest) -> Option<u32> {
    let files = manifest.listing.files.iter();
    let lines = files.flat_map(|file| (file.offset.saturating_add(1)..).zip(file.text.lines()));
    let first =
        |words: &str| lines.clone().find(|(_, text)| text.contains(words)).map(|line| line.0);
    first(") readPersist(").or_else(|| first(".ReadRaftState("))
}
