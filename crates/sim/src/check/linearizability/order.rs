//! Recording an order that explains each state.

use std::rc::Rc;

use kvorum_raft::store::Key;

use super::{History, Linearizability, States};
use crate::cluster::RequestId;

/// Records how a state was reached: `()` records nothing, [`Linearization`] the order of operations.
pub trait Trail: Clone + Default {
    /// The trail extended by an operation.
    #[must_use]
    fn then(&self, id: RequestId, place: Place) -> Self;
}

/// The place of an operation in the order so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Last,
    /// Last, and it is a set.
    Set,
    BeforeLatestSet,
}

impl Trail for () {
    fn then(&self, _id: RequestId, _place: Place) -> Self {}
}

/// Operations in the order in which they took effect. States share common prefixes.
#[derive(Clone, Debug, Default)]
pub struct Linearization(Option<Rc<Link>>);

#[derive(Debug)]
struct Link {
    last: RequestId,
    place: Place,
    before: Linearization,
}

impl Trail for Linearization {
    fn then(&self, id: RequestId, place: Place) -> Self {
        Self(Some(Rc::new(Link { last: id, place, before: self.clone() })))
    }
}

impl Linearization {
    /// The operations, the earliest first.
    fn operations(&self) -> Vec<RequestId> {
        let (mut operations, mut overwritten) = (Vec::new(), Vec::new());
        let mut order = self;
        while let Some(link) = &order.0 {
            match link.place {
                Place::Last => operations.push(link.last),
                Place::Set => {
                    operations.extend([link.last].into_iter().chain(overwritten.drain(..)))
                }
                Place::BeforeLatestSet => overwritten.push(link.last),
            }
            order = &link.before;
        }
        operations.append(&mut overwritten);
        operations.reverse();
        operations
    }
}

impl Linearizability {
    /// A judge in the same state that records orders from here on.
    pub fn with_orders(&self) -> Linearizability<Linearization> {
        let keys = self.keys.iter().map(|(key, history)| (key.clone(), history.with_trail()));
        Linearizability {
            keys: keys.collect(),
            key_of: self.key_of.clone(),
            undecided: self.undecided,
            answers: self.answers,
        }
    }
}

impl History<()> {
    fn with_trail<T: Trail>(&self) -> History<T> {
        History {
            under_way: self.under_way.clone(),
            begun: self.begun,
            abandoned: self.abandoned.clone(),
            loose: self.loose.clone(),
            states: self.states.as_ref().map(States::with_trail),
        }
    }
}

impl Linearizability<Linearization> {
    /// For each key, an order of the operations since orders are recorded, without those that need
    /// not have taken effect yet; `None` if too many were pending at once.
    pub fn orders(&self) -> impl Iterator<Item = (&Key, Option<Vec<RequestId>>)> {
        self.keys.iter().map(|(key, history)| {
            let order = history.states.as_ref().and_then(States::shortest);
            (key, order.map(Linearization::operations))
        })
    }
}
