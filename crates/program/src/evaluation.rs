//! A record of the expressions that a step evaluated, which reports search for the causes of a
//! wrong step.

use std::sync::Arc;

/// The role that an expression plays in its function.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SiteKind {
    /// The condition of an `if` or of a loop.
    Condition,
    /// A variable's initial value, the list that a loop iterates over, or an object field that's on
    /// a line of its own.
    Value,
    Return,
    /// A statement that is run for its effect.
    #[default]
    Action,
}

/// An outermost expression in a program's source, with the names that it uses. The functions inside
/// it have their own sites.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Site {
    /// Identifies the site within its program.
    pub id: usize,
    pub first_line: u32,
    pub last_line: u32,
    pub kind: SiteKind,
    /// The IDs of the enclosing functions, with the innermost last.
    pub functions: Vec<usize>,
    /// The conditions in the same function that decide whether it runs, in source order.
    pub guards: Vec<usize>,
    /// The variables and the fields that it reads.
    pub variables: Vec<String>,
    pub fields: Vec<String>,
    /// Its string literals, and the label of its `case`.
    pub texts: Vec<String>,
    /// The fields of the objects that it creates.
    pub keys: Vec<String>,
    /// The variables that it assigns to.
    pub assigns: Vec<String>,
    /// The fields and collections that it changes, each by its last name: `this.disk.log.push(…)`
    /// changes `log`.
    pub mutates: Vec<String>,
    /// For a condition, everything that its branches assign to or mutate.
    pub controls: Vec<String>,
    /// Whether it contains a comparison.
    pub compares: bool,
    /// Whether it contains any operator that makes a decision or calculates a value.
    pub computes: bool,
    /// Whether its function is short, and several other sites use it.
    pub is_in_helper: bool,
}

/// One evaluation of a site. A step's evaluations are listed in the order in which they begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evaluation {
    pub site: Arc<Site>,
    /// The index of the evaluation during which this one happens, such as the call of its function.
    pub parent: Option<usize>,
    /// The result as JavaScript would print it, or `None` for an object. A condition's result is
    /// `true` or `false`.
    pub value: Option<String>,
}
