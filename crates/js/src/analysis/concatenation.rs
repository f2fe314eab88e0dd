//! Instruments string concatenation, so that `s += s` can't exhaust the computer's memory.
//!
//! # Design
//!
//! The engine has no limit for `+`. So the program runs with ` $joined=` in front of each
//! expression that may concatenate strings. An assignment has the value of its right side, and
//! `$joined` is a setter that measures it (`machine/sandbox/guards.rs`). Line numbers don't change;
//! [`restore`] corrects the column and the message of a failure.
//!
//! `return node.send(…)` gets the assignment too. The engine notes no position for a call whose
//! result is returned at once, so the effect would get the first line of the function.

use std::ops::ControlFlow;

use boa_engine::ast::Script;
use boa_engine::ast::expression::Expression;
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::literal::LiteralKind;
use boa_engine::ast::expression::operator::assign::AssignOp;
use boa_engine::ast::expression::operator::binary::{ArithmeticOp, BinaryOp};
use boa_engine::ast::statement::Return;
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::interner::Interner;
use kvorum_program::Failure;

use super::probes::{insert, start};
use super::{Place, index};

/// The name of the setter, and the text that calls it.
pub(crate) const JOINED: &str = "$joined";
const PREFIX: &str = " $joined=";

/// The methods of `node` that have an effect.
const EFFECTS: [&str; 7] = ["send", "reply", "redirect", "save", "setTimer", "stopTimer", "log"];

/// The program's source with the assignments inserted.
pub(super) fn measured(text: &str, script: &Script, interner: &Interner) -> String {
    let mut joins = Joins { interner, added: Vec::new(), operands: Vec::new() };
    // This visitor never breaks.
    let _ = script.visit_with(&mut joins);
    insert(text, joins.added)
}

/// Maps a failure in the instrumented source back to the original source.
pub(crate) fn restore(failure: &Failure, measured: &str) -> Failure {
    let place = failure.place.map(|(line, column)| {
        let text = measured.lines().nth(index(line)).unwrap_or_default();
        let added: usize = text
            .match_indices(PREFIX)
            .map(|(at, _)| {
                index(column).saturating_sub(text[..at].chars().count()).min(PREFIX.len())
            })
            .sum();
        (line, column - u32::try_from(added).unwrap_or_default())
    });
    Failure { place, why: failure.why.replace(PREFIX, "").into() }
}

struct Joins<'ast> {
    interner: &'ast Interner,
    added: Vec<(Place, String)>,
    /// The parts of the current expression that bind more tightly than an assignment.
    operands: Vec<&'ast Expression>,
}

impl<'ast> Visitor<'ast> for Joins<'ast> {
    type BreakTy = ();

    fn visit_expression(&mut self, node: &'ast Expression) -> ControlFlow<()> {
        if !self.operands.iter().any(|operand| std::ptr::eq(*operand, node)) && joins(node) {
            self.added.push((start(node), PREFIX.to_owned()));
        }
        let outer = std::mem::replace(&mut self.operands, operands(node));
        let next = node.visit_with(self);
        self.operands = outer;
        next
    }

    fn visit_return(&mut self, node: &'ast Return) -> ControlFlow<()> {
        if let Some(result) = node.target().filter(|target| has_effect(target, self.interner)) {
            self.added.push((start(result), PREFIX.to_owned()));
        }
        node.visit_with(self)
    }
}

fn has_effect(expression: &Expression, interner: &Interner) -> bool {
    if let Expression::Call(call) = expression
        && let Expression::PropertyAccess(PropertyAccess::Simple(access)) = call.function()
        && let PropertyAccessField::Const(name) = access.field()
    {
        return interner
            .resolve_expect(name.sym())
            .utf8()
            .is_some_and(|name| EFFECTS.contains(&name));
    }
    false
}

fn operands(expression: &Expression) -> Vec<&Expression> {
    match expression {
        Expression::Binary(binary) if binary.op() != BinaryOp::Comma => {
            vec![binary.lhs(), binary.rhs()]
        }
        Expression::Unary(unary) => vec![unary.target()],
        Expression::Conditional(conditional) => vec![conditional.condition()],
        Expression::PropertyAccess(PropertyAccess::Simple(access)) => vec![access.target()],
        Expression::Optional(optional) => vec![optional.target()],
        Expression::Call(call) => vec![call.function()],
        _ => Vec::new(),
    }
}

/// Whether the expression may concatenate strings. `index + 1` is left alone: it is frequent, and
/// can't double a string.
fn joins(expression: &Expression) -> bool {
    let is_number = |part: &Expression| match part {
        Expression::Literal(literal) => matches!(literal.kind(), LiteralKind::Int(_)),
        _ => false,
    };
    match expression {
        Expression::TemplateLiteral(_) => true,
        Expression::Assign(assign) => assign.op() == AssignOp::Add && !is_number(assign.rhs()),
        Expression::Binary(binary) => match binary.op() {
            BinaryOp::Arithmetic(ArithmeticOp::Add) => {
                !is_number(binary.rhs()) || joins(binary.lhs())
            }
            BinaryOp::Logical(_) => joins(binary.lhs()) || joins(binary.rhs()),
            _ => false,
        },
        _ => false,
    }
}
