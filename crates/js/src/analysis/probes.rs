//! Instruments a program with *probes*, which are calls that report how far a step has gotten.
//!
//! Boa records no position for some operations, such as looking up a method, so an error there
//! points only to the start of the function. Steps are deterministic, though, so we can repeat a
//! failed step with probes in the source, as in `$at(17), this.votes.add(1)`. The last probe that
//! ran gives the position. `machine/tracing` also uses probes to trace steps and to count lines.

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

use super::{Place, parse, place_of, to_index};

/// The name of the probe function, chosen so that no program uses it by accident.
pub(crate) const PROBE_FUNCTION: &str = "$at";

/// An instrumented source, and the position of each of its probes.
pub(crate) struct InstrumentedSource {
    pub(crate) text: String,
    pub(crate) probes: Vec<Probe>,
}

#[derive(Clone, Debug)]
pub(crate) struct Probe {
    pub(crate) place: Place,
    /// The source text of the expression that may be undefined at this position.
    pub(crate) object: String,
}

/// Adds probes to a program's source, or returns `None` if it doesn't parse.
pub(crate) fn add_probes(text: &str) -> Option<InstrumentedSource> {
    let probes_branches = false;
    instrument(text, probes_branches)
}

/// Like [`add_probes`], but also probes branches that would otherwise have no probe, as in
/// `if (isOld) return;`.
pub(crate) fn add_probes_with_branches(text: &str) -> Option<InstrumentedSource> {
    let probes_branches = true;
    instrument(text, probes_branches)
}

fn instrument(text: &str, probes_branches: bool) -> Option<InstrumentedSource> {
    let script = parse(text, &mut Interner::default()).ok()?;
    let mut inserter = ProbeInserter {
        lines: text.split('\n').map(|line| line.chars().collect()).collect(),
        probes: Vec::new(),
        insertions: Vec::new(),
        statement_start: None,
        probes_branches,
    };

    // This visitor never breaks.
    let _ = script.visit_with(&mut inserter);
    let text = insert_snippets(text, inserter.insertions);
    Some(InstrumentedSource { text, probes: inserter.probes })
}

/// Returns `text` with each snippet inserted at its position, and with a newline appended.
pub(super) fn insert_snippets(text: &str, mut insertions: Vec<(Place, String)>) -> String {
    // The sort must be stable. Among snippets at the same position, the outermost was found first
    // and has to stay first.
    insertions.sort_by_key(|(place, _)| *place);
    let mut pending = insertions.into_iter().peekable();

    let mut output = String::with_capacity(2 * text.len());
    for (line, line_text) in (1..).zip(text.split('\n')) {
        for (column, character) in (1..).zip(line_text.chars().chain(['\n'])) {
            while let Some((_, snippet)) = pending.next_if(|(place, _)| *place <= (line, column)) {
                output += &snippet;
            }
            output.push(character);
        }
    }
    output
}

struct ProbeInserter {
    lines: Vec<Vec<char>>,
    probes: Vec<Probe>,
    insertions: Vec<(Place, String)>,
    /// The start of the current statement, which already has a probe.
    statement_start: Option<Place>,
    probes_branches: bool,
}

impl ProbeInserter {
    /// Wraps an expression in a probe without changing its value, as in `($at(17), …)`. `object` is
    /// the part of it that may be undefined.
    fn wrap_in_probe(&mut self, expression: &Expression, object: &Expression) {
        let start = start_of(expression);
        if self.statement_start == Some(start) {
            return;
        }

        let end = self.end_of(expression);
        let probe = self.register_probe(start, object);
        self.insertions.push((start, format!("({PROBE_FUNCTION}({probe}), ")));
        self.insertions.push((end, ")".to_owned()));
    }

    /// Records a new probe and returns its number. The caller inserts the call into the source.
    fn register_probe(&mut self, place: Place, object: &Expression) -> usize {
        let object = self.source_text(object);
        self.probes.push(Probe { place, object });
        self.probes.len() - 1
    }

    /// Returns where an expression ends. Boa's spans leave out the last bracket of `list[0]`, so
    /// this looks for it in the expression's rightmost operand.
    fn end_of(&self, expression: &Expression) -> Place {
        match expression {
            Expression::Binary(binary) => self.end_of(binary.rhs()),
            Expression::Unary(unary) => self.end_of(unary.target()),
            Expression::Conditional(conditional) => self.end_of(conditional.if_false()),
            Expression::PropertyAccess(PropertyAccess::Simple(access)) => match access.field() {
                PropertyAccessField::Expr(key) => self.after_closing_bracket(self.end_of(key)),
                PropertyAccessField::Const(_) => place_of(expression.span().end()),
            },
            _ => place_of(expression.span().end()),
        }
    }

    /// Returns the position after the next `]` on the same line, or the given one if there's none.
    fn after_closing_bracket(&self, (line, column): Place) -> Place {
        let Some(chars) = self.lines.get(to_index(line)) else { return (line, column) };
        for (bracket_column, character) in (column..).zip(chars.iter().skip(to_index(column))) {
            if *character == ']' {
                return (line, bracket_column + 1);
            }
        }
        (line, column)
    }

    /// Returns the source text of an expression, or an empty string if it spans several lines.
    fn source_text(&self, expression: &Expression) -> String {
        let (start_line, start_column) = start_of(expression);
        let (end_line, end_column) = self.end_of(expression);
        if start_line != end_line {
            return String::new();
        }

        let line = self.lines.get(to_index(start_line));
        let chars = line.and_then(|line| line.get(to_index(start_column)..to_index(end_column)));
        chars.unwrap_or_default().iter().collect()
    }
}

/// Returns where an expression starts. Boa's span for a call starts at its parenthesis, so this
/// descends to the expression's leftmost operand.
pub(super) fn start_of(expression: &Expression) -> Place {
    match expression {
        Expression::Call(call) => start_of(call.function()),
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => start_of(access.target()),
        Expression::Optional(optional) => start_of(optional.target()),
        Expression::Binary(binary) => start_of(binary.lhs()),
        Expression::Conditional(conditional) => start_of(conditional.condition()),
        Expression::Assign(assign) => match assign.lhs() {
            AssignTarget::Access(PropertyAccess::Simple(access)) => start_of(access.target()),
            _ => place_of(assign.span().start()),
        },
        other => place_of(other.span().start()),
    }
}

type Flow = ControlFlow<()>;

impl<'ast> Visitor<'ast> for ProbeInserter {
    type BreakTy = ();

    /// Puts a probe in front of each expression statement, as in `$at(17), this.term++`.
    fn visit_statement(&mut self, node: &'ast Statement) -> Flow {
        if let Statement::Expression(expression) = node
            && !matches!(expression, Expression::Parenthesized(_) | Expression::Literal(_))
        {
            let start = start_of(expression);
            let object = match expression {
                Expression::Call(call) => receiver_or_callee(call),
                other => other,
            };
            let probe = self.register_probe(start, object);
            self.insertions.push((start, format!("{PROBE_FUNCTION}({probe}), ")));
            self.statement_start = Some(start);
        }
        node.visit_with(self)
    }

    /// Probes each call.
    fn visit_expression(&mut self, node: &'ast Expression) -> Flow {
        if let Expression::Call(call) = node {
            self.wrap_in_probe(node, receiver_or_callee(call));
        }
        node.visit_with(self)
    }

    /// In `this.a = this.b()`, adds another probe between the call's return and the assignment.
    fn visit_assign(&mut self, node: &'ast Assign) -> Flow {
        if !matches!(node.rhs(), Expression::Call(_)) {
            return node.visit_with(self);
        }

        let target = match node.lhs() {
            AssignTarget::Access(PropertyAccess::Simple(access)) => access.target(),
            _ => node.rhs(),
        };
        let probe = self.register_probe(start_of(target), target);

        // The call becomes the probe's second argument, so it runs first.
        let call_end = self.end_of(node.rhs());
        self.insertions.push((start_of(node.rhs()), format!("{PROBE_FUNCTION}({probe}, ")));
        let flow = node.visit_with(self);
        self.insertions.push((call_end, ")".to_owned()));
        flow
    }

    /// If branches are being probed and this one has no probe in its body, adds one to the
    /// condition, as in `if ((isOld) && $at(17, true))`.
    fn visit_if(&mut self, node: &'ast If) -> Flow {
        let condition = node.cond();
        let first_insertion = self.insertions.len();
        self.visit_expression(condition)?;

        let probes_before_body = self.probes.len();
        self.visit_statement(node.body())?;
        let body_has_probe = self.probes.len() > probes_before_body;

        if self.probes_branches && !body_has_probe {
            let start = start_of(condition);
            let end = self.end_of(condition);
            let probe = self.register_probe(start, condition);
            // The parenthesis must also enclose any probes within the condition.
            self.insertions.insert(first_insertion, (start, "(".to_owned()));
            self.insertions.push((end, format!(") && {PROBE_FUNCTION}({probe}, true)")));
        }

        match node.else_node() {
            Some(else_branch) => self.visit_statement(else_branch),
            None => Flow::Continue(()),
        }
    }

    /// Visits only the arguments, because `new a.b()` isn't a call to `a.b`.
    fn visit_new(&mut self, node: &'ast New) -> Flow {
        node.arguments().iter().try_for_each(|arg| self.visit_expression(arg))
    }

    /// Probes the value of a destructuring declaration, which fails if the value is undefined.
    fn visit_variable(&mut self, node: &'ast Variable) -> Flow {
        if let (Binding::Pattern(_), Some(value)) = (node.binding(), node.init()) {
            self.wrap_in_probe(value, value);
        }
        node.visit_with(self)
    }

    fn visit_spread(&mut self, node: &'ast Spread) -> Flow {
        self.wrap_in_probe(node.target(), node.target());
        node.visit_with(self)
    }

    fn visit_for_of_loop(&mut self, node: &'ast ForOfLoop) -> Flow {
        self.wrap_in_probe(node.iterable(), node.iterable());
        node.visit_with(self)
    }

    fn visit_for_in_loop(&mut self, node: &'ast ForInLoop) -> Flow {
        self.wrap_in_probe(node.target(), node.target());
        node.visit_with(self)
    }

    fn visit_while_loop(&mut self, node: &'ast WhileLoop) -> Flow {
        self.wrap_in_probe(node.condition(), node.condition());
        node.visit_with(self)
    }

    fn visit_do_while_loop(&mut self, node: &'ast DoWhileLoop) -> Flow {
        self.wrap_in_probe(node.cond(), node.cond());
        node.visit_with(self)
    }

    /// Probes the loop's condition, or its update expression if it has no condition.
    fn visit_for_loop(&mut self, node: &'ast ForLoop) -> Flow {
        if let Some(expression) = node.condition().or(node.final_expr()) {
            self.wrap_in_probe(expression, expression);
        }
        node.visit_with(self)
    }
}

/// Returns `a` for the method call `a.b()`, and `f` for the plain call `f()`.
fn receiver_or_callee(call: &Call) -> &Expression {
    match call.function() {
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => access.target(),
        function => function,
    }
}
