//! Instruments a program to find the position of an error for which the engine reports only the
//! function.
//!
//! # Design
//!
//! The engine records no position for some operations, such as method lookup. But a failing step is
//! deterministic, so it is repeated with probes in the source: `$at(17), this.votes.add(1)`. The
//! last probe that ran gives the position.

use std::ops::ControlFlow;

use boa_engine::ast::Spanned;
use boa_engine::ast::declaration::{Binding, Variable};
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::operator::Assign;
use boa_engine::ast::expression::operator::assign::AssignTarget;
use boa_engine::ast::expression::{Call, Expression, New, Spread};
use boa_engine::ast::statement::{
    DoWhileLoop, ForInLoop, ForLoop, ForOfLoop, If, Statement, WhileLoop,
};
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::interner::Interner;

use super::{Place, index, parse, place};

/// The name of the probe function, chosen so that no program uses it by accident.
pub(crate) const NOTE: &str = "$at";

/// An instrumented source, and the position of each of its probes.
pub(crate) struct InstrumentedSource {
    pub(crate) text: String,
    pub(crate) probes: Vec<Probe>,
}

#[derive(Clone, Debug)]
pub(crate) struct Probe {
    pub(crate) place: Place,
    /// The source of the expression that may be undefined there.
    pub(crate) object: String,
}

/// Adds the probes to a program's source.
pub(crate) fn trace(text: &str) -> Option<InstrumentedSource> {
    instrument(text, false)
}

/// Like [`trace`], and also probes each branch that would have no probe, such as that of
/// `if (isOld) return;`.
pub(crate) fn trace_branches(text: &str) -> Option<InstrumentedSource> {
    instrument(text, true)
}

fn instrument(text: &str, probes_branches: bool) -> Option<InstrumentedSource> {
    let script = parse(text, &mut Interner::default()).ok()?;
    let lines = text.split('\n').map(|line| line.chars().collect()).collect();
    let mut tracer =
        Tracer { lines, probes: Vec::new(), added: Vec::new(), statement: None, probes_branches };
    // This visitor never breaks.
    let _ = script.visit_with(&mut tracer);
    Some(InstrumentedSource { text: insert(text, tracer.added), probes: tracer.probes })
}

/// Inserts snippets at their positions.
pub(super) fn insert(text: &str, mut added: Vec<(Place, String)>) -> String {
    // The sort is stable: at the same position, the outermost snippet was found first and stays
    // first.
    added.sort_by_key(|(place, _)| *place);
    let mut traced = String::with_capacity(2 * text.len());
    let mut added = added.into_iter().peekable();
    for (line, letters) in (1..).zip(text.split('\n')) {
        for (column, letter) in (1..).zip(letters.chars().map(Some).chain([None])) {
            while let Some((_, note)) = added.next_if(|(place, _)| *place <= (line, column)) {
                traced += &note;
            }
            traced.extend(letter);
        }
        traced.push('\n');
    }
    traced
}

struct Tracer {
    lines: Vec<Vec<char>>,
    probes: Vec<Probe>,
    /// The snippets to insert, with their positions.
    added: Vec<(Place, String)>,
    /// The start of the current statement, which already has a probe.
    statement: Option<Place>,
    probes_branches: bool,
}

impl Tracer {
    /// Wraps an expression in a probe without changing its value: `($at(17), …)`.
    fn wrap(&mut self, expression: &Expression, object: &Expression) {
        let (begin, end) = (start(expression), self.end(expression));
        if self.statement == Some(begin) {
            return;
        }
        let probe = self.probe(begin, object);
        self.added.push((begin, format!("({NOTE}({probe}), ")));
        self.added.push((end, ")".to_owned()));
    }

    fn probe(&mut self, place: Place, object: &Expression) -> usize {
        let object = self.text(start(object), self.end(object));
        self.probes.push(Probe { place, object });
        self.probes.len() - 1
    }

    /// Where an expression ends. The engine's spans leave out the last bracket of `list[0]`.
    fn end(&self, expression: &Expression) -> Place {
        let field = match expression {
            Expression::Binary(binary) => return self.end(binary.rhs()),
            Expression::Unary(unary) => return self.end(unary.target()),
            Expression::Conditional(conditional) => return self.end(conditional.if_false()),
            Expression::PropertyAccess(PropertyAccess::Simple(access)) => Some(access.field()),
            _ => None,
        };
        let Some(PropertyAccessField::Expr(field)) = field else {
            return place(expression.span().end());
        };
        let (line, column) = self.end(field);
        let bracket = self.lines.get(index(line)).and_then(|line| {
            (column..)
                .zip(&line[index(column).min(line.len())..])
                .find(|(_, letter)| **letter == ']')
        });
        (line, bracket.map_or(column, |(bracket, _)| bracket + 1))
    }

    /// The source between two positions; empty if they are on different lines.
    fn text(&self, begin: Place, end: Place) -> String {
        let line = self.lines.get(index(begin.0)).filter(|_| begin.0 == end.0);
        let part = line.and_then(|line| line.get(index(begin.1)..index(end.1)));
        part.unwrap_or_default().iter().collect()
    }
}

/// Where an expression begins. The engine's spans of calls begin with their parenthesis.
pub(super) fn start(expression: &Expression) -> Place {
    match expression {
        Expression::Call(call) => start(call.function()),
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => start(access.target()),
        Expression::Optional(optional) => start(optional.target()),
        Expression::Binary(binary) => start(binary.lhs()),
        Expression::Conditional(conditional) => start(conditional.condition()),
        Expression::Assign(assign) => match assign.lhs() {
            AssignTarget::Access(PropertyAccess::Simple(access)) => start(access.target()),
            _ => place(assign.span().start()),
        },
        other => place(other.span().start()),
    }
}

type Next = ControlFlow<()>;

impl<'ast> Visitor<'ast> for Tracer {
    type BreakTy = ();

    fn visit_statement(&mut self, node: &'ast Statement) -> Next {
        if let Statement::Expression(expression) = node
            && !matches!(expression, Expression::Parenthesized(_) | Expression::Literal(_))
        {
            let begin = start(expression);
            let object = match expression {
                Expression::Call(call) => object(call),
                other => other,
            };
            let probe = self.probe(begin, object);
            self.added.push((begin, format!("{NOTE}({probe}), ")));
            self.statement = Some(begin);
        }
        node.visit_with(self)
    }

    fn visit_expression(&mut self, node: &'ast Expression) -> Next {
        if let Expression::Call(call) = node {
            self.wrap(node, object(call));
        }
        node.visit_with(self)
    }

    /// In `this.a = this.b()`, adds another probe between the call's return and the assignment.
    fn visit_assign(&mut self, node: &'ast Assign) -> Next {
        if !matches!(node.rhs(), Expression::Call(_)) {
            return node.visit_with(self);
        }
        let (begin, end) = (start(node.rhs()), self.end(node.rhs()));
        let target = match node.lhs() {
            AssignTarget::Access(PropertyAccess::Simple(access)) => access.target(),
            _ => node.rhs(),
        };
        let probe = self.probe(start(target), target);
        self.added.push((begin, format!("{NOTE}({probe}, ")));
        let next = node.visit_with(self);
        self.added.push((end, ")".to_owned()));
        next
    }

    /// Writes `if ((isOld) && $at(17, true))` where the branch has no probe of its own.
    fn visit_if(&mut self, node: &'ast If) -> Next {
        let first = self.added.len();
        self.visit_expression(node.cond())?;
        let probes = self.probes.len();
        self.visit_statement(node.body())?;
        if self.probes_branches && self.probes.len() == probes {
            let (begin, end) = (start(node.cond()), self.end(node.cond()));
            let probe = self.probe(begin, node.cond());
            self.added.insert(first, (begin, "(".to_owned()));
            self.added.push((end, format!(") && {NOTE}({probe}, true)")));
        }
        node.else_node().map_or(Next::Continue(()), |other| self.visit_statement(other))
    }

    /// `new a.b()` is not a call of `a.b`.
    fn visit_new(&mut self, node: &'ast New) -> Next {
        node.arguments().iter().try_for_each(|arg| self.visit_expression(arg))
    }

    fn visit_variable(&mut self, node: &'ast Variable) -> Next {
        if let (Binding::Pattern(_), Some(value)) = (node.binding(), node.init()) {
            self.wrap(value, value);
        }
        node.visit_with(self)
    }

    fn visit_spread(&mut self, node: &'ast Spread) -> Next {
        self.wrap(node.target(), node.target());
        node.visit_with(self)
    }

    fn visit_for_of_loop(&mut self, node: &'ast ForOfLoop) -> Next {
        self.wrap(node.iterable(), node.iterable());
        node.visit_with(self)
    }

    fn visit_for_in_loop(&mut self, node: &'ast ForInLoop) -> Next {
        self.wrap(node.target(), node.target());
        node.visit_with(self)
    }

    fn visit_while_loop(&mut self, node: &'ast WhileLoop) -> Next {
        self.wrap(node.condition(), node.condition());
        node.visit_with(self)
    }

    fn visit_do_while_loop(&mut self, node: &'ast DoWhileLoop) -> Next {
        self.wrap(node.cond(), node.cond());
        node.visit_with(self)
    }

    fn visit_for_loop(&mut self, node: &'ast ForLoop) -> Next {
        if let Some(part) = node.condition().or(node.final_expr()) {
            self.wrap(part, part);
        }
        node.visit_with(self)
    }
}

/// The receiver of a method call, or else the called expression.
fn object(call: &Call) -> &Expression {
    match call.function() {
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => access.target(),
        function => function,
    }
}
