//! Checks the code outside of functions. It runs once for many nodes and steps, so it may neither call the program's
//! own functions nor create anything stateful.

use std::ops::ControlFlow;

use boa_engine::ast::declaration::LexicalDeclaration;
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::literal::ObjectMethodDefinition;
use boa_engine::ast::expression::{Call, Expression, New, Optional, TaggedTemplate};
use boa_engine::ast::function::{ArrowFunction, FunctionExpression, GeneratorExpression};
use boa_engine::ast::operations::{ContainsSymbol, contains};
use boa_engine::ast::property::{MethodDefinitionKind, PropertyName};
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Span, Spanned};
use boa_engine::interner::Interner;
use kvorum_sim::program::Failure;

use super::place;
use crate::failure::at;

type CheckResult = ControlFlow<Failure>;

const RUNS: &str = "nothing of a program runs before its node starts: call this in `start`, or write the result here";

/// Visits all code that is outside of functions.
pub(super) struct TopLevelChecker<'a> {
    interner: &'a Interner,
    /// Whether the visitor is inside the program's object, whose functions nothing calls yet.
    in_program: bool,
}

impl<'a> TopLevelChecker<'a> {
    pub(super) fn new(interner: &'a Interner) -> Self {
        Self { interner, in_program: false }
    }

    pub(super) fn check_constants(&mut self, constants: &LexicalDeclaration) -> CheckResult {
        self.in_program = false;
        constants.visit_with(self)
    }

    pub(super) fn check_program(&mut self, object: &Expression) -> CheckResult {
        self.in_program = true;
        object.visit_with(self)
    }

    /// Whether `function` is a built-in that can't call back into the program.
    fn is_harmless(&self, function: &Expression) -> bool {
        let name = |sym| self.interner.resolve_expect(sym).to_string();
        match function {
            Expression::Identifier(own) => {
                ["Array", "Boolean", "Map", "Number", "Set", "String", "Symbol"]
                    .contains(&&*name(own.sym()))
            }
            Expression::PropertyAccess(PropertyAccess::Simple(access)) => {
                let Expression::Identifier(object) = access.target() else { return false };
                let PropertyAccessField::Const(field) = access.field() else { return false };
                match (&*name(object.sym()), &*name(field.sym())) {
                    ("Math", field) => field != "random",
                    ("Object", field) => field != "groupBy",
                    ("Array", field) => field == "of",
                    ("Number" | "String", _) => true,
                    _ => false,
                }
            }
            _ => false,
        }
    }
}

fn refuse(span: Span, why: &str) -> CheckResult {
    ControlFlow::Break(at(Some(place(span.start())), why))
}

impl<'ast> Visitor<'ast> for TopLevelChecker<'_> {
    type BreakTy = Failure;

    fn visit_function_expression(&mut self, _: &'ast FunctionExpression) -> CheckResult {
        ControlFlow::Continue(())
    }

    fn visit_generator_expression(&mut self, _: &'ast GeneratorExpression) -> CheckResult {
        ControlFlow::Continue(())
    }

    fn visit_arrow_function(&mut self, node: &'ast ArrowFunction) -> CheckResult {
        if contains(node.body(), ContainsSymbol::This) {
            let why = "an arrow function has no `this` here: write name(node) { … }";
            return refuse(node.span(), why);
        }
        ControlFlow::Continue(())
    }

    fn visit_object_method_definition(
        &mut self,
        node: &'ast ObjectMethodDefinition,
    ) -> CheckResult {
        let calculates =
            matches!(node.kind(), MethodDefinitionKind::Get | MethodDefinitionKind::Set);
        if calculates && !self.in_program {
            return refuse(node.body().span(), "a constant can't be calculated: write a function");
        }
        self.visit_property_name(node.name())
    }

    fn visit_property_name(&mut self, node: &'ast PropertyName) -> CheckResult {
        match node {
            PropertyName::Computed(name) => {
                refuse(name.span(), "write the name of the field itself")
            }
            PropertyName::Literal(name) => {
                let text = self.interner.resolve_expect(name.sym()).to_string();
                // JavaScript would call these implicitly.
                if ["toJSON", "toString", "valueOf"].contains(&&*text) {
                    return refuse(
                        name.span(),
                        "this name has a meaning in JavaScript: take another one",
                    );
                }
                ControlFlow::Continue(())
            }
        }
    }

    fn visit_call(&mut self, node: &'ast Call) -> CheckResult {
        if !self.is_harmless(node.function()) {
            return refuse(node.span(), RUNS);
        }
        node.visit_with(self)
    }

    fn visit_new(&mut self, node: &'ast New) -> CheckResult {
        if !self.is_harmless(node.constructor()) {
            return refuse(node.span(), RUNS);
        }
        node.arguments().iter().try_for_each(|given| self.visit_expression(given))
    }

    fn visit_optional(&mut self, node: &'ast Optional) -> CheckResult {
        refuse(node.span(), RUNS)
    }

    fn visit_tagged_template(&mut self, node: &'ast TaggedTemplate) -> CheckResult {
        refuse(node.span(), RUNS)
    }
}
