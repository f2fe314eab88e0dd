//! Opens the runs that come with Kvorum: counterexamples and incidents.

use kvorum_course::{COUNTEREXAMPLES, INCIDENTS};
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::JobProgress;
use kvorum_playground::{Archive, Input};
use kvorum_render::format::sentences::sentence;

use crate::state::notice::{Notice, Offer};
use crate::state::session::Session;

/// Opens the counterexample of the rule at this index of the table: shows the failing branch from its beginning,
/// and compares it with the correct one. Fails like [`Session::apply`].
pub(crate) fn open_counterexample(session: &Session, place: usize) -> Result<(), String> {
    let Some(counterexample) = COUNTEREXAMPLES.get(place) else { return Ok(()) };
    let archive = counterexample.archive().map_err(|problem| sentence(&problem.to_string()))?;
    open_at_once(session, archive)?;
    session.apply(Input::Compare(Some(1)))
}

/// Opens the incident at this index of the list. It is paused, so that the user can read its report first.
#[inline(never)]
pub(crate) fn open_incident(session: &Session, place: usize) -> Result<(), String> {
    let Some(incident) = INCIDENTS.get(place) else { return Ok(()) };
    let archive = incident.archive();
    let report = Notice::news(archive.introduction.note()).titled(incident.title());
    open_at_once(session, archive)?;
    session.show_notice(report.offering(Offer::Watch));
    Ok(())
}

/// Opens a short run, which plays in one or two calls.
#[inline(never)]
fn open_at_once(session: &Session, archive: Archive) -> Result<(), String> {
    session.apply_quietly(Input::Open(Box::new(archive)))?;
    while matches!(session.look().progress(), Some(JobProgress::Opening(_))) {
        session.apply_quietly(Input::Advance(RealTime::ZERO))?;
    }
    Ok(())
}
