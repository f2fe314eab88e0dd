//! The expressions that a step has evaluated. A report finds the causes of a wrong step among them.

use std::sync::Arc;

/// The part that an expression has in its function.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SiteKind {
    /// The condition of an `if` or of a loop.
    Condition,
    /// The first value of a variable, the list of a loop, or a field of an object that has its own
    /// line.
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
    /// The number of the site in its program.
    pub id: usize,
    pub first_line: u32,
    pub last_line: u32,
    pub kind: SiteKind,
    /// The numbers of the functions around it, the innermost last.
    pub functions: Vec<usize>,
    /// The conditions of its function on which it depends whether it runs, in the order of the
    /// source.
    pub guards: Vec<usize>,
    /// The variables and the fields that it reads.
    pub variables: Vec<String>,
    pub fields: Vec<String>,
    /// Its string literals, and the label of its `case`.
    pub texts: Vec<String>,
    /// The fields of the objects that it creates.
    pub keys: Vec<String>,
    /// The variables that it gives a value.
    pub assigns: Vec<String>,
    /// The fields and collections that it changes, each by its last name: `this.disk.log.push(…)`
    /// changes `log`.
    pub mutates: Vec<String>,
    /// For a condition: all that its branches assign or mutate.
    pub controls: Vec<String>,
    /// Whether it has a comparison, and whether it has any operator that decides or calculates.
    pub compares: bool,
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
    /// The result as JavaScript writes it, unless it is an object. A condition has `true` or
    /// `false`.
    pub value: Option<String>,
}
