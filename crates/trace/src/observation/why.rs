//! Answers to *Why?*, from the causes that were noted with each event (`causes/`).

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::history::operation_history::{Bar, KeyHistory, OperationStatus};
use kvorum_playground::jobs::causality::graph::{
    CausalDetail, CausalEvent, CauseRef, observed_slice,
};
use kvorum_playground::view::{CauseKind, Contradiction, ContraryFact, Explanation};
use kvorum_script::Question;
use kvorum_sim::check::{Evidence, Property};

use super::{Observation, Source};
use crate::causes::unseen;
use crate::checks::{ConflictingFact, EventStamp};
use crate::format::TraceEventKind;

impl Observation {
    /// The latest explanation.
    pub fn explanation(&self) -> Option<Rc<Explanation>> {
        self.explanation.clone()
    }

    /// Answers a question as of the instant that is shown. A live cluster goes on meanwhile.
    pub(super) fn explain(&mut self, question: Question) -> Rc<Explanation> {
        self.playing &= self.source == Source::Live && self.past.is_none();
        let (at, found) = match question {
            Question::Broken(property) => match self.why_broken(property) {
                Some((at, why)) => (at.max(self.now), Ok(why)),
                None => (self.now, Err(format!("{property} holds at this point."))),
            },
            _ => (self.now, self.shown().causes.answer(&question, &self.shown().cluster)),
        };
        let (answer, unseen) = match found.map(|why| observed_slice(&why)) {
            Ok((steps, unseen)) => (Ok(steps), unseen),
            Err(instead) => (Err(instead), None),
        };
        self.explanation.insert(Rc::new(Explanation { question, at, answer, unseen })).clone()
    }

    /// The time and the causal event of a property's violation, which may come after the shown
    /// instant.
    fn why_broken(&self, property: &str) -> Option<(Time, CauseRef)> {
        let judges = &self.last.cluster.judges;
        let broken = judges.violations.iter().find(|violation| violation.property == property)?;
        let Contradiction { broken_by, facts, .. } = self
            .all_contradictions()
            .into_iter()
            .find(|contradiction| contradiction.property == property)?;
        let causes = match broken.evidence {
            Some(evidence) => facts.iter().flat_map(|fact| self.why_fact(fact, evidence)).collect(),
            None => {
                vec![unseen("the causes of this violation, which its writer has found".to_string())]
            }
        };
        let words = format!("A property was violated. {}.", broken_by.text);
        let detail = CausalDetail::Observed { node: None, words };
        let why = CausalEvent::last(broken_by.spot.position, detail, CauseKind::Broken, causes);
        Some((broken_by.at, why))
    }

    /// The events that have established one of the facts of a contradiction.
    fn why_fact(&self, fact: &ContraryFact, evidence: Evidence) -> Vec<CauseRef> {
        let ContraryFact { title, made_by } = fact;
        let moment = usize::try_from(made_by.events).ok().and_then(|taken| self.moment(taken));
        let mut causes =
            moment.map_or(Vec::new(), |moment| moment.causes.behind(evidence, made_by.node));
        if causes.is_empty() {
            causes.push(unseen(format!("what led to “{title}”")));
        } else if let Evidence::TwoLeaders { .. }
        | Evidence::TwoVotes { .. }
        | Evidence::NoOrder { .. } = evidence
        {
            // The causes already state the fact.
            return causes;
        }
        let words = format!("{title}. {}", made_by.text);
        let detail = CausalDetail::Observed { node: made_by.node, words };
        vec![CausalEvent::last(made_by.spot.position, detail, CauseKind::Server, causes)]
    }

    /// A minimal set of non-linearizable operations, if linearizability is broken at the shown
    /// instant.
    pub fn operations_without_order(&self) -> Vec<Bar> {
        let mut violations = self.shown().cluster.judges.violations.iter();
        let broken =
            violations.find(|violation| violation.property == Property::Linearizability.name());
        broken.map_or(Vec::new(), |violation| self.without_order_after(violation.when.taken))
    }

    /// For a non-linearizable answer, the judges name the last write before it, which may be merely
    /// concurrent. This replaces that write with an operation that really contradicts the answer.
    pub(super) fn all_contradictions(&self) -> Vec<Contradiction> {
        let mut all = self.last.cluster.judges.contradictions();
        if let Some(found) = all
            .iter_mut()
            .find(|contradiction| contradiction.property == Property::Linearizability.name())
            && let Ok(taken) = usize::try_from(found.broken_by.events)
            && let Some(older) = self.contradicted.get_or_init(|| self.contradicted_by(taken))
        {
            found.facts = [older].into_iter().chain(found.facts.last()).cloned().collect();
        }
        all
    }

    /// Among the operations that are non-linearizable after this event, the last one answered
    /// before it.
    fn contradicted_by(&self, taken: usize) -> Option<ContraryFact> {
        let bars = self.without_order_after(taken);
        let before = self.events.get(..taken.checked_sub(self.first() + 1)?)?;
        before.iter().enumerate().rev().find_map(|(place, event)| {
            let TraceEventKind::Answered { request, .. } = event.what else { return None };
            let bar = bars.iter().find(|bar| bar.id == request)?;
            let when = EventStamp { at: event.at, taken: self.first() + place + 1 };
            Some(ConflictingFact::answer(when, &bar.operation, bar.answer.as_ref()?).view())
        })
    }

    fn without_order_after(&self, taken: usize) -> Vec<Bar> {
        let Some(moment) = self.moment(taken) else { return Vec::new() };
        let of_key = |history: &KeyHistory| match &history.status {
            OperationStatus::Contradictory { bars, .. } => {
                Some(bars.iter().filter_map(|place| history.bars.get(*place)).cloned().collect())
            }
            OperationStatus::Ordered(_) | OperationStatus::Undecided => None,
        };
        let operations = moment.operations.operations(moment.cluster.now());
        operations.keys.iter().find_map(of_key).unwrap_or_default()
    }
}
