//! Checks a program that is written as a class. Its methods become the program's functions, and the
//! fields of a new instance its first memory.
//!
//! The instance is made only after everything else is frozen, so a constructor may run any code.

use std::ops::ControlFlow;

use boa_engine::ast::expression::Identifier;
use boa_engine::ast::function::{ClassDeclaration, ClassElement, ClassElementName};
use boa_engine::ast::property::PropertyName;
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Declaration, Script, Spanned, StatementListItem};
use kvorum_program::Failure;

use super::forbidden::{ASYNC, is_async};
use super::{CheckResult, at_span, refuse};

const MEMBERS: &str = "the class can only have a constructor, fields, and methods, without \
     `extends`, `static`, `#`, or computed names";
const NAME: &str =
    "don't refer to the class outside its body: Kvorum creates an instance for each node";

pub(super) fn check(class: &ClassDeclaration, script: &Script) -> Result<(), Failure> {
    let unsupported = || Err(at_span(class.name().span(), MEMBERS));
    if class.super_ref().is_some() {
        return unsupported();
    }
    for element in class.elements() {
        let name = match element {
            ClassElement::FieldDefinition(field) => field.name(),
            ClassElement::MethodDefinition(method) if !method.is_static() => match method.name() {
                _ if is_async(method.kind()) => return Err(at_span(method.body().span(), ASYNC)),
                ClassElementName::PropertyName(name) => name,
                _ => return unsupported(),
            },
            _ => return unsupported(),
        };
        if matches!(name, PropertyName::Computed(_)) {
            return unsupported();
        }
    }
    script.visit_with(&mut NameUses(class.name())).break_value().map_or(Ok(()), Err)
}

/// Finds the class's name outside of the class, where it is a variable that all nodes would share.
struct NameUses(Identifier);

impl<'ast> Visitor<'ast> for NameUses {
    type BreakTy = Failure;

    fn visit_class_declaration(&mut self, _: &'ast ClassDeclaration) -> CheckResult {
        ControlFlow::Continue(())
    }

    fn visit_identifier(&mut self, node: &'ast Identifier) -> CheckResult {
        if node.sym() == self.0.sym() {
            refuse(node.span(), NAME)
        } else {
            ControlFlow::Continue(())
        }
    }
}

/// The class that is the program, if there is one.
pub(super) fn of(script: &Script) -> Option<&ClassDeclaration> {
    script.statements().statements().iter().find_map(|item| match item {
        StatementListItem::Declaration(declaration) => match &**declaration {
            Declaration::ClassDeclaration(class) => Some(&**class),
            _ => None,
        },
        StatementListItem::Statement(_) => None,
    })
}
