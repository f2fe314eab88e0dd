//! Checks a program that's written as a class. Its methods become the program's functions, and the
//! fields of a new instance become a node's initial memory.
//!
//! The instance is created only after everything else is frozen, so a constructor may run any code.

use std::ops::ControlFlow;

use boa_engine::ast::expression::Identifier;
use boa_engine::ast::function::{ClassDeclaration, ClassElement, ClassElementName};
use boa_engine::ast::property::PropertyName;
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Declaration, Script, Spanned, StatementListItem};
use kvorum_program::Failure;

use super::forbidden::{ASYNC_UNSUPPORTED, is_async};
use super::{CheckResult, failure_at_span, into_result, reject};

const UNSUPPORTED_MEMBER: &str = "the class can only have a constructor, fields, and methods, \
     without `extends`, `static`, `#`, or computed names";
const NAME_USED_OUTSIDE: &str =
    "don't refer to the class outside its body: Kvorum creates an instance for each node";

/// Checks that the class has only supported members, and that no code outside it uses its name.
pub(super) fn check(class: &ClassDeclaration, script: &Script) -> Result<(), Failure> {
    let unsupported = || Err(failure_at_span(class.name().span(), UNSUPPORTED_MEMBER));
    if class.super_ref().is_some() {
        return unsupported();
    }

    for element in class.elements() {
        let name = match element {
            ClassElement::FieldDefinition(field) => field.name(),
            ClassElement::MethodDefinition(method) if !method.is_static() => {
                if is_async(method.kind()) {
                    return Err(failure_at_span(method.body().span(), ASYNC_UNSUPPORTED));
                }
                let ClassElementName::PropertyName(name) = method.name() else {
                    return unsupported();
                };
                name
            }
            _ => return unsupported(),
        };
        if matches!(name, PropertyName::Computed(_)) {
            return unsupported();
        }
    }

    into_result(script.visit_with(&mut OutsideUseFinder { class_name: class.name() }))
}

/// Finds the class's name outside the class, where it's a variable that all nodes would share.
struct OutsideUseFinder {
    class_name: Identifier,
}

impl<'ast> Visitor<'ast> for OutsideUseFinder {
    type BreakTy = Failure;

    /// Skips the class itself, which may use its own name.
    fn visit_class_declaration(&mut self, _: &'ast ClassDeclaration) -> CheckResult {
        ControlFlow::Continue(())
    }

    fn visit_identifier(&mut self, node: &'ast Identifier) -> CheckResult {
        if node.sym() == self.class_name.sym() {
            reject(node.span(), NAME_USED_OUTSIDE)
        } else {
            ControlFlow::Continue(())
        }
    }
}

/// Returns the first top-level class, which is the program if there is one.
pub(super) fn find(script: &Script) -> Option<&ClassDeclaration> {
    script.statements().statements().iter().find_map(|item| match item {
        StatementListItem::Declaration(declaration) => match &**declaration {
            Declaration::ClassDeclaration(class) => Some(&**class),
            _ => None,
        },
        StatementListItem::Statement(_) => None,
    })
}
