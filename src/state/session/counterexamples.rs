//! Counterexamples, shown as two branches side by side: with a rule and without it.

use kvorum_course::COUNTEREXAMPLES;
use kvorum_determinism::time::RealTime;
use kvorum_playground::Input;
use kvorum_playground::view::JobProgress;
use kvorum_render::format::sentences::sentence;

use crate::state::session::Session;

impl Session {
    /// Opens the counterexample of the rule at this index of the table: shows the failing branch from its beginning,
    /// and compares it with the correct one. Fails like [`Session::apply`].
    pub(crate) fn open_counterexample(&self, place: usize) -> Result<(), String> {
        let Some(famous) = COUNTEREXAMPLES.get(place) else { return Ok(()) };
        let archive = famous.archive().map_err(|problem| sentence(&problem.to_string()))?;
        self.apply_quietly(Input::Open(Box::new(archive)))?;
        // A counterexample is so short that one or two calls open it.
        while matches!(self.look().progress(), Some(JobProgress::Opening(_))) {
            self.apply_quietly(Input::Advance(RealTime::ZERO))?;
        }
        self.apply(Input::Compare(Some(1)))
    }
}
