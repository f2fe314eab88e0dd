//! Adds up the judgments of a search's runs. The sum does not depend on the order of the runs.

use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, Property, Run, judgment_of};

/// The judgments of all runs so far. A property holds if it held in some run and broke in none.
#[derive(Clone, Debug, Default)]
pub struct SearchJudgments {
    pub judgments: Judgments,
    /// The runs in which the judge of linearizability gave up. Their answers are no evidence.
    pub undecided_runs: u64,
    /// The property without which the search has tested nothing.
    essential: Option<Property>,
}

impl SearchJudgments {
    /// Adds a run of a search for one property, or for any.
    pub fn add(&mut self, run: &Run, wanted: Option<Property>) {
        self.add_since(&Judgments::new(), run, wanted, false);
    }

    /// Adds a run whose beginning, with the judgments `earlier`, was already added. That evidence
    /// does not count again.
    pub(crate) fn add_since(
        &mut self,
        earlier: &Judgments,
        run: &Run,
        wanted: Option<Property>,
        has_bad_luck: bool,
    ) {
        // Every program must serve clients, whatever else it shows, unless it is a lab in its first
        // part.
        let of_programs = if crate::trial::programs::only_elects(run.cluster()) {
            Property::ElectionSafety
        } else {
            Property::Linearizability
        };
        self.essential = wanted.or(run.cluster().has_programs().then_some(of_programs));
        self.undecided_runs += u64::from(run.linearizability().undecided() > 0);
        let judgments = match wanted {
            Some(property) => vec![(property.name(), run.judgment(property))],
            None => run.judgments(),
        };
        for (property, mut judgment) in judgments {
            if has_bad_luck && property == Property::Liveness.name() {
                judgment =
                    Judgment::not_judged("a run stalled by chance", "Run the test for longer.");
            }
            let known = earlier.iter().find(|(known, _)| *known == property);
            if let (
                Judgment::Holds { count, .. },
                Some((_, Judgment::Holds { count: known, .. })),
            ) = (&mut judgment, known)
            {
                *count = count.saturating_sub(*known);
            }
            self.add_judgment(property, judgment);
        }
    }

    /// Adds the runs of another search for the same property.
    pub fn merge(&mut self, other: &Self) {
        self.essential = self.essential.or(other.essential);
        self.undecided_runs += other.undecided_runs;
        for (property, judgment) in &other.judgments {
            self.add_judgment(property, judgment.clone());
        }
    }

    fn add_judgment(&mut self, property: &'static str, judgment: Judgment) {
        match self.judgments.iter_mut().find(|(known, _)| *known == property) {
            Some((_, sum)) => add(sum, judgment),
            None => self.judgments.push((property, judgment)),
        }
    }

    /// Why a search without findings has no result, if it has none.
    pub fn inconclusive(&self) -> Option<MissingEvidence> {
        let property = self.essential?;
        let missing = judgment_of(&self.judgments, property)?.missing_evidence()?;
        Some(MissingEvidence {
            reason: format!("none of the runs could check {property}"),
            ..*missing
        })
    }
}

fn add(sum: &mut Judgment, other: Judgment) {
    use Judgment::{Broken, Holds, NotJudged};
    let is_replaced = match (&mut *sum, &other) {
        (Holds { count, .. }, Holds { count: more, .. }) => {
            *count += more;
            false
        }
        (Broken { at, how }, Broken { at: other_at, how: other_how }) => {
            (other_at, other_how) < (at, how)
        }
        // A lack of requests only explains the whole search if it explains every run. The text
        // just breaks ties, so that the order of the runs doesn't matter.
        (NotJudged(known), NotJudged(other)) => {
            (!other.lacks_requests(), &other.reason) > (!known.lacks_requests(), &known.reason)
        }
        (Broken { .. }, _) | (_, NotJudged(_)) => false,
        (_, Broken { .. }) | (NotJudged(_), _) => true,
    };
    if is_replaced {
        *sum = other;
    }
}
