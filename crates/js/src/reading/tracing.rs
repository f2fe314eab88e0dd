//! Finds the place of an error for which the engine only knows the function.
//!
//! # Design
//!
//! The engine notes no places for some of what it does, such as to look up a method. But a step that fails does so again. So
//! it runs once more, with a text that notes its way: `$at(17), this.votes.add(1)`. The last note leads to the place.

use std::ops::ControlFlow;

use boa_engine::ast::Spanned;
use boa_engine::ast::declaration::{Binding, Variable};
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::operator::Assign;
use boa_engine::ast::expression::operator::assign::AssignTarget;
use boa_engine::ast::expression::{Call, Expression, New, Spread};
use boa_engine::ast::statement::{
    DoWhileLoop, ForInLoop, ForLoop, ForOfLoop, Statement, WhileLoop,
};
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::interner::Interner;

use super::{Place, parse, place};

/// The function that notes where a program is. Programs can't have a name like it by accident.
pub(crate) const NOTE: &str = "$at";

/// A text that notes where it is, and what the notes mean.
pub(crate) struct Traced {
    pub(crate) text: String,
    pub(crate) marks: Vec<Mark>,
}

#[derive(Clone, Debug)]
pub(crate) struct Mark {
    pub(crate) place: Place,
    /// The text of what may be undefined there.
    pub(crate) object: String,
}

/// Adds the notes to the text of a program.
pub(crate) fn trace(text: &str) -> Option<Traced> {
    let script = parse(text, &mut Interner::default()).ok()?;
    let lines = text.split('\n').map(|line| line.chars().collect()).collect();
    let mut tracer = Tracer { lines, marks: Vec::new(), added: Vec::new(), statement: None };
    // It never breaks.
    let _ = script.visit_with(&mut tracer);
    Some(Traced { text: insert(text, tracer.added), marks: tracer.marks })
}

/// Inserts texts at their places.
pub(super) fn insert(text: &str, mut added: Vec<(Place, String)>) -> String {
    // What begins at the same place begins with the outermost, which was found first.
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
    marks: Vec<Mark>,
    /// What comes where.
    added: Vec<(Place, String)>,
    /// Where the statement begins that has a note of its own.
    statement: Option<Place>,
}

impl Tracer {
    /// Notes an expression: `($at(17), …)`. It has the value that it had.
    fn wrap(&mut self, expression: &Expression, object: &Expression) {
        let (begin, end) = (start(expression), self.end(expression));
        if self.statement == Some(begin) {
            return;
        }
        let mark = self.mark(begin, object);
        self.added.push((begin, format!("({NOTE}({mark}), ")));
        self.added.push((end, ")".to_owned()));
    }

    fn mark(&mut self, place: Place, object: &Expression) -> usize {
        let object = self.text(start(object), self.end(object));
        self.marks.push(Mark { place, object });
        self.marks.len() - 1
    }

    /// Where an expression ends. The engine's spans leave out the last bracket of `list[0]`.
    fn end(&self, expression: &Expression) -> Place {
        let (line, column) = place(expression.span().end());
        let is_element = matches!(expression, Expression::PropertyAccess(PropertyAccess::Simple(access))
            if matches!(access.field(), PropertyAccessField::Expr(_)));
        let letters = self.lines.get(index(line)).filter(|_| is_element);
        let bracket = letters.and_then(|line| {
            (column..).zip(&line[index(column)..]).find(|(_, letter)| **letter == ']')
        });
        (line, bracket.map_or(column, |(bracket, _)| bracket + 1))
    }

    /// A part of the text, if it is in one line.
    fn text(&self, begin: Place, end: Place) -> String {
        let line = self.lines.get(index(begin.0)).filter(|_| begin.0 == end.0);
        let part = line.and_then(|line| line.get(index(begin.1)..index(end.1)));
        part.unwrap_or_default().iter().collect()
    }
}

/// Lines and columns begin with 1.
pub(super) fn index(from_one: u32) -> usize {
    usize::try_from(from_one).unwrap_or(usize::MAX).saturating_sub(1)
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
            let mark = self.mark(begin, object);
            self.added.push((begin, format!("{NOTE}({mark}), ")));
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

    /// `this.a = this.b()` is noted once more when the other function has returned, before the assignment.
    fn visit_assign(&mut self, node: &'ast Assign) -> Next {
        if !matches!(node.rhs(), Expression::Call(_)) {
            return node.visit_with(self);
        }
        let (begin, end) = (start(node.rhs()), self.end(node.rhs()));
        let target = match node.lhs() {
            AssignTarget::Access(PropertyAccess::Simple(access)) => access.target(),
            _ => node.rhs(),
        };
        let mark = self.mark(start(target), target);
        self.added.push((begin, format!("{NOTE}({mark}, ")));
        let next = node.visit_with(self);
        self.added.push((end, ")".to_owned()));
        next
    }

    /// `new a.b()` is no call of `a.b`.
    fn visit_new(&mut self, node: &'ast New) -> Next {
        node.arguments().iter().try_for_each(|given| self.visit_expression(given))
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

/// What a call looks for its function in.
fn object(call: &Call) -> &Expression {
    match call.function() {
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => access.target(),
        function => function,
    }
}
