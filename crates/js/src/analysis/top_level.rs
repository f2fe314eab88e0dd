//! Checks the code outside of functions. It runs once for many nodes and steps, so it may neither
//! call the program's own functions nor create anything stateful.

use std::ops::ControlFlow;

use boa_engine::ast::declaration::{
    Binding, Declaration, LexicalDeclaration, Variable, VariableList,
};
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::literal::ObjectMethodDefinition;
use boa_engine::ast::expression::{Call, Expression, New, Optional, TaggedTemplate};
use boa_engine::ast::function::{ArrowFunction, FunctionExpression, GeneratorExpression};
use boa_engine::ast::operations::{ContainsSymbol, bound_names, contains};
use boa_engine::ast::property::{MethodDefinitionKind, PropertyName};
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Script, Spanned, Statement, StatementListItem};
use boa_engine::interner::Interner;
use kvorum_program::Failure;

use super::forbidden::CLASS;
use super::{CheckResult, at_span, class, place, refuse};
use crate::analysis::{at, no_object};

const OUTSIDE: &str =
    "only constants and functions are allowed outside the program's object, ({ … })";

const RUNS: &str = "this call can't run before the node starts: move it into `start`, or replace \
     it with its result";

/// Checks the top-level statements. Returns the names of the constants.
pub(super) fn check(script: &Script, interner: &Interner) -> Result<Vec<String>, Failure> {
    let (mut constants, mut objects) = (Vec::new(), 0);
    let class = class::of(script);
    class.map_or(Ok(()), |class| class::check(class, script))?;
    for item in script.statements().statements() {
        let checked = match item {
            StatementListItem::Declaration(declaration) => match &**declaration {
                Declaration::Lexical(declaration @ LexicalDeclaration::Const(_)) => {
                    let names = bound_names(declaration).into_iter();
                    constants.extend(names.map(|name| interner.resolve_expect(name).to_string()));
                    declaration.visit_with(&mut TopLevelChecker { interner, in_program: false })
                }
                Declaration::FunctionDeclaration(_)
                | Declaration::GeneratorDeclaration(_)
                | Declaration::ClassDeclaration(_) => continue,
                Declaration::Lexical(lexical) => {
                    return Err(variable(lexical.variable_list(), interner));
                }
                _ => return Err(at(None, OUTSIDE)),
            },
            StatementListItem::Statement(statement) => match &**statement {
                Statement::Empty | Statement::Expression(Expression::Literal(_)) => continue,
                Statement::Expression(expression) => {
                    let object @ Expression::ObjectLiteral(_) = expression.flatten() else {
                        return Err(at_span(expression.span(), OUTSIDE));
                    };
                    objects += 1;
                    object.visit_with(&mut TopLevelChecker { interner, in_program: true })
                }
                Statement::Var(variables) => return Err(variable(&variables.0, interner)),
                _ => return Err(at(None, OUTSIDE)),
            },
        };
        checked.break_value().map_or(Ok(()), Err)?;
    }
    match (class, objects) {
        (Some(_), 0) | (None, 1) => Ok(constants),
        (Some(class), _) => Err(at_span(class.name().span(), CLASS)),
        (None, 0) => Err(no_object()),
        _ => {
            Err(at(None, "a program must have one object in parentheses, but this one has several"))
        }
    }
}

/// A variable outside of the object would be shared by all nodes, and survive their crashes.
fn variable(variables: &VariableList, interner: &Interner) -> Failure {
    let (name, place) = match variables.as_ref().first().map(Variable::binding) {
        Some(Binding::Identifier(name)) => {
            (interner.resolve_expect(name.sym()).to_string(), Some(place(name.span().start())))
        }
        _ => ("name".to_owned(), None),
    };
    let why = format!(
        "`{name}` would be shared by all nodes: make it a `const`, or use a field such as \
         `this.{name}`"
    );
    at(place, why)
}

/// Visits all code that is outside of functions.
struct TopLevelChecker<'a> {
    interner: &'a Interner,
    /// Whether the visitor is inside the program's object, whose functions nothing calls yet.
    in_program: bool,
}

impl TopLevelChecker<'_> {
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
            return refuse(
                node.body().span(),
                "a constant can't have getters or setters: use a function",
            );
        }
        self.visit_property_name(node.name())
    }

    fn visit_property_name(&mut self, node: &'ast PropertyName) -> CheckResult {
        let name = match node {
            PropertyName::Computed(name) => {
                return refuse(name.span(), "computed field names aren't allowed here");
            }
            PropertyName::Literal(name) => name,
        };
        match &*self.interner.resolve_expect(name.sym()).to_string() {
            // JavaScript would call these implicitly.
            "toJSON" | "toString" | "valueOf" => refuse(
                name.span(),
                "this name has a special meaning in JavaScript: choose another one",
            ),
            _ => ControlFlow::Continue(()),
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
        node.arguments().iter().try_for_each(|arg| self.visit_expression(arg))
    }

    fn visit_optional(&mut self, node: &'ast Optional) -> CheckResult {
        refuse(node.span(), RUNS)
    }

    fn visit_tagged_template(&mut self, node: &'ast TaggedTemplate) -> CheckResult {
        refuse(node.span(), RUNS)
    }
}
