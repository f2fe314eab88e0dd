//! Rejects the JavaScript features that programs may not use.

use std::ops::ControlFlow;

use boa_engine::ast::expression::literal::{Literal, LiteralKind, ObjectMethodDefinition};
use boa_engine::ast::expression::operator::assign::AssignOp;
use boa_engine::ast::expression::operator::binary::{ArithmeticOp, BinaryOp};
use boa_engine::ast::expression::operator::{Assign, Binary};
use boa_engine::ast::expression::{ImportCall, RegExpLiteral};
use boa_engine::ast::function::{
    AsyncArrowFunction, AsyncFunctionDeclaration, AsyncFunctionExpression,
    AsyncGeneratorDeclaration, AsyncGeneratorExpression, ClassDeclaration, ClassExpression,
    FunctionBody,
};
use boa_engine::ast::property::MethodDefinitionKind;
use boa_engine::ast::statement::Try;
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Script, Span, Spanned};
use kvorum_program::Failure;

use super::{CheckResult, Place, class, place_of, reject};

pub(super) const ASYNC_UNSUPPORTED: &str =
    "`async` isn't supported: continue in a message or timer handler instead";
pub(super) const EXTRA_CLASS: &str =
    "only the program itself can be a class: use plain objects for its data";
const POWER_OPERATOR: &str =
    "use Math.pow(a, b), because the result of a ** b can vary between machines";

/// Stops at the first forbidden feature, and collects facts for the `AnalyzedProgram` along the
/// way.
#[derive(Default)]
pub(super) struct FeatureChecker {
    pub(super) has_try: bool,
    pub(super) function_starts: Vec<Place>,
    /// The span of the program's class name, if the program is a class.
    program_class: Option<Span>,
}

impl FeatureChecker {
    pub(super) fn check(&mut self, script: &Script) -> CheckResult {
        self.program_class = class::find(script).map(|class| class.name().span());
        script.visit_with(self)
    }
}

pub(super) fn is_async(kind: MethodDefinitionKind) -> bool {
    matches!(kind, MethodDefinitionKind::Async | MethodDefinitionKind::AsyncGenerator)
}

impl<'ast> Visitor<'ast> for FeatureChecker {
    type BreakTy = Failure;

    fn visit_function_body(&mut self, node: &'ast FunctionBody) -> CheckResult {
        self.function_starts.push(place_of(node.span().start()));
        node.visit_with(self)
    }

    fn visit_reg_exp_literal(&mut self, node: &'ast RegExpLiteral) -> CheckResult {
        let why = "regular expressions can run too long: use `includes`, `indexOf`, or `split`";
        reject(node.span(), why)
    }

    fn visit_literal(&mut self, node: &'ast Literal) -> CheckResult {
        match node.kind() {
            LiteralKind::BigInt(_) => reject(node.span(), "can't use BigInt: remove the `n`"),
            _ => ControlFlow::Continue(()),
        }
    }

    fn visit_binary(&mut self, node: &'ast Binary) -> CheckResult {
        if node.op() == BinaryOp::Arithmetic(ArithmeticOp::Exp) {
            return reject(node.span(), POWER_OPERATOR);
        }
        node.visit_with(self)
    }

    fn visit_assign(&mut self, node: &'ast Assign) -> CheckResult {
        if node.op() == AssignOp::Exp {
            return reject(node.span(), POWER_OPERATOR);
        }
        node.visit_with(self)
    }

    fn visit_class_expression(&mut self, node: &'ast ClassExpression) -> CheckResult {
        reject(node.span(), EXTRA_CLASS)
    }

    /// Rejects every class except the one that is the program.
    fn visit_class_declaration(&mut self, node: &'ast ClassDeclaration) -> CheckResult {
        if self.program_class == Some(node.name().span()) {
            return node.visit_with(self);
        }
        reject(node.name().span(), EXTRA_CLASS)
    }

    fn visit_async_arrow_function(&mut self, node: &'ast AsyncArrowFunction) -> CheckResult {
        reject(node.span(), ASYNC_UNSUPPORTED)
    }

    fn visit_async_function_expression(
        &mut self,
        node: &'ast AsyncFunctionExpression,
    ) -> CheckResult {
        reject(node.span(), ASYNC_UNSUPPORTED)
    }

    fn visit_async_function_declaration(
        &mut self,
        node: &'ast AsyncFunctionDeclaration,
    ) -> CheckResult {
        reject(node.name().span(), ASYNC_UNSUPPORTED)
    }

    fn visit_async_generator_expression(
        &mut self,
        node: &'ast AsyncGeneratorExpression,
    ) -> CheckResult {
        reject(node.span(), ASYNC_UNSUPPORTED)
    }

    fn visit_async_generator_declaration(
        &mut self,
        node: &'ast AsyncGeneratorDeclaration,
    ) -> CheckResult {
        reject(node.name().span(), ASYNC_UNSUPPORTED)
    }

    fn visit_object_method_definition(
        &mut self,
        node: &'ast ObjectMethodDefinition,
    ) -> CheckResult {
        if is_async(node.kind()) {
            return reject(node.body().span(), ASYNC_UNSUPPORTED);
        }
        node.visit_with(self)
    }

    fn visit_import_call(&mut self, node: &'ast ImportCall) -> CheckResult {
        reject(node.span(), "a program must be a single file with no imports")
    }

    fn visit_try(&mut self, node: &'ast Try) -> CheckResult {
        self.has_try = true;
        node.visit_with(self)
    }
}
