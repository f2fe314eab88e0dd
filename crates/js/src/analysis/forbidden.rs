//! Rejects the features of JavaScript that programs may not use.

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

use super::{CheckResult, Place, class, place, refuse};

pub(super) const ASYNC: &str =
    "`async` isn't supported: continue in a message or timer handler instead";
pub(super) const CLASS: &str =
    "only the program itself can be a class: use plain objects for its data";
const POWER: &str = "use Math.pow(a, b), because the result of a ** b can vary between machines";

/// Visits the whole program.
#[derive(Default)]
pub(super) struct Rules {
    /// Whether the program contains a `try` statement.
    pub(super) catches: bool,
    /// Where the functions begin.
    pub(super) functions: Vec<Place>,
    /// The position of the name of the class that is the program.
    class: Option<Span>,
}

impl Rules {
    pub(super) fn check(&mut self, script: &Script) -> CheckResult {
        self.class = class::of(script).map(|class| class.name().span());
        script.visit_with(self)
    }
}

pub(super) fn is_async(kind: MethodDefinitionKind) -> bool {
    matches!(kind, MethodDefinitionKind::Async | MethodDefinitionKind::AsyncGenerator)
}

impl<'ast> Visitor<'ast> for Rules {
    type BreakTy = Failure;

    fn visit_function_body(&mut self, node: &'ast FunctionBody) -> CheckResult {
        self.functions.push(place(node.span().start()));
        node.visit_with(self)
    }

    fn visit_reg_exp_literal(&mut self, node: &'ast RegExpLiteral) -> CheckResult {
        let why = "regular expressions can run too long: use `includes`, `indexOf`, or `split`";
        refuse(node.span(), why)
    }

    fn visit_literal(&mut self, node: &'ast Literal) -> CheckResult {
        match node.kind() {
            LiteralKind::BigInt(_) => refuse(node.span(), "can't use BigInt: remove the `n`"),
            _ => ControlFlow::Continue(()),
        }
    }

    fn visit_binary(&mut self, node: &'ast Binary) -> CheckResult {
        if node.op() == BinaryOp::Arithmetic(ArithmeticOp::Exp) {
            return refuse(node.span(), POWER);
        }
        node.visit_with(self)
    }

    fn visit_assign(&mut self, node: &'ast Assign) -> CheckResult {
        if node.op() == AssignOp::Exp {
            return refuse(node.span(), POWER);
        }
        node.visit_with(self)
    }

    fn visit_class_expression(&mut self, node: &'ast ClassExpression) -> CheckResult {
        refuse(node.span(), CLASS)
    }

    fn visit_class_declaration(&mut self, node: &'ast ClassDeclaration) -> CheckResult {
        if self.class == Some(node.name().span()) {
            return node.visit_with(self);
        }
        refuse(node.name().span(), CLASS)
    }

    fn visit_async_arrow_function(&mut self, node: &'ast AsyncArrowFunction) -> CheckResult {
        refuse(node.span(), ASYNC)
    }

    fn visit_async_function_expression(
        &mut self,
        node: &'ast AsyncFunctionExpression,
    ) -> CheckResult {
        refuse(node.span(), ASYNC)
    }

    fn visit_async_function_declaration(
        &mut self,
        node: &'ast AsyncFunctionDeclaration,
    ) -> CheckResult {
        refuse(node.name().span(), ASYNC)
    }

    fn visit_async_generator_expression(
        &mut self,
        node: &'ast AsyncGeneratorExpression,
    ) -> CheckResult {
        refuse(node.span(), ASYNC)
    }

    fn visit_async_generator_declaration(
        &mut self,
        node: &'ast AsyncGeneratorDeclaration,
    ) -> CheckResult {
        refuse(node.name().span(), ASYNC)
    }

    fn visit_object_method_definition(
        &mut self,
        node: &'ast ObjectMethodDefinition,
    ) -> CheckResult {
        if is_async(node.kind()) {
            return refuse(node.body().span(), ASYNC);
        }
        node.visit_with(self)
    }

    fn visit_import_call(&mut self, node: &'ast ImportCall) -> CheckResult {
        refuse(node.span(), "a program must be a single file with no imports")
    }

    fn visit_try(&mut self, node: &'ast Try) -> CheckResult {
        self.catches = true;
        node.visit_with(self)
    }
}
