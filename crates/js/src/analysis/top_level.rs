//! Checks the code outside of functions. That code runs once for many nodes and steps, so it may
//! neither call the program's own functions nor create anything that holds state.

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

use super::forbidden::EXTRA_CLASS;
use super::{
    CheckResult, class, failure_at, failure_at_span, into_result, no_object_failure, place_of,
    reject,
};

const NOT_ALLOWED_AT_TOP_LEVEL: &str =
    "only constants and functions are allowed outside the program's object, ({ … })";

const CALL_BEFORE_START: &str = "this call can't run before the node starts: move it into \
     `start`, or replace it with its result";

/// Checks that the script consists of exactly one object or class, along with any constants and
/// functions. Returns the names of the constants.
pub(super) fn check(script: &Script, interner: &Interner) -> Result<Vec<String>, Failure> {
    let class = class::find(script);
    if let Some(class) = class {
        class::check(class, script)?;
    }

    let mut constants = Vec::new();
    let mut object_count = 0;
    for item in script.statements().statements() {
        match item {
            StatementListItem::Declaration(declaration) => {
                constants.extend(check_declaration(declaration, interner)?);
            }
            StatementListItem::Statement(statement) => match &**statement {
                Statement::Empty | Statement::Expression(Expression::Literal(_)) => {}
                Statement::Expression(expression) => {
                    check_program_object(expression, interner)?;
                    object_count += 1;
                }
                Statement::Var(variables) => {
                    return Err(shared_variable_failure(&variables.0, interner));
                }
                _ => return Err(failure_at(None, NOT_ALLOWED_AT_TOP_LEVEL)),
            },
        }
    }

    match (class, object_count) {
        (Some(_), 0) | (None, 1) => Ok(constants),
        (Some(class), _) => Err(failure_at_span(class.name().span(), EXTRA_CLASS)),
        (None, 0) => Err(no_object_failure()),
        (None, _) => Err(failure_at(
            None,
            "a program must have one object in parentheses, but this one has several",
        )),
    }
}

/// Checks a top-level declaration, and returns the names of any constants that it declares.
fn check_declaration(
    declaration: &Declaration,
    interner: &Interner,
) -> Result<Vec<String>, Failure> {
    match declaration {
        Declaration::Lexical(constants @ LexicalDeclaration::Const(_)) => {
            let mut checker = TopLevelChecker { interner, in_program: false };
            into_result(constants.visit_with(&mut checker))?;

            let names = bound_names(constants).into_iter();
            Ok(names.map(|name| interner.resolve_expect(name).to_string()).collect())
        }
        Declaration::Lexical(variables) => {
            Err(shared_variable_failure(variables.variable_list(), interner))
        }
        Declaration::FunctionDeclaration(_)
        | Declaration::GeneratorDeclaration(_)
        | Declaration::ClassDeclaration(_) => Ok(Vec::new()),
        _ => Err(failure_at(None, NOT_ALLOWED_AT_TOP_LEVEL)),
    }
}

/// Checks that a top-level expression is an object literal that can serve as the program.
fn check_program_object(expression: &Expression, interner: &Interner) -> Result<(), Failure> {
    let object @ Expression::ObjectLiteral(_) = expression.flatten() else {
        return Err(failure_at_span(expression.span(), NOT_ALLOWED_AT_TOP_LEVEL));
    };
    into_result(object.visit_with(&mut TopLevelChecker { interner, in_program: true }))
}

/// The failure for a top-level `let` or `var`, which all nodes would share and which would survive
/// their crashes.
fn shared_variable_failure(variables: &VariableList, interner: &Interner) -> Failure {
    let (name, place) = match variables.as_ref().first().map(Variable::binding) {
        Some(Binding::Identifier(name)) => {
            (interner.resolve_expect(name.sym()).to_string(), Some(place_of(name.span().start())))
        }
        // A destructuring pattern has no single name, so use a placeholder.
        _ => ("name".to_owned(), None),
    };
    let why = format!(
        "`{name}` would be shared by all nodes: make it a `const`, or use a field such as \
         `this.{name}`"
    );
    failure_at(place, why)
}

/// Checks the code that runs when the program is loaded. It skips the bodies of functions, since
/// they don't run yet.
struct TopLevelChecker<'a> {
    interner: &'a Interner,
    /// Whether the visitor is inside the program's object, whose functions nothing calls yet.
    in_program: bool,
}

impl TopLevelChecker<'_> {
    /// Whether `function` is a built-in that can't call back into the program.
    fn is_safe_builtin(&self, function: &Expression) -> bool {
        let name = |sym| self.interner.resolve_expect(sym).to_string();
        match function {
            Expression::Identifier(global) => {
                ["Array", "Boolean", "Map", "Number", "Set", "String", "Symbol"]
                    .contains(&&*name(global.sym()))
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

    /// Rejects an arrow function that uses `this`, which wouldn't refer to the node's memory.
    fn visit_arrow_function(&mut self, node: &'ast ArrowFunction) -> CheckResult {
        if contains(node.body(), ContainsSymbol::This) {
            let why = "an arrow function has no `this` here: write name(node) { … }";
            return reject(node.span(), why);
        }
        ControlFlow::Continue(())
    }

    /// Checks a method's name, and rejects getters and setters in constants.
    fn visit_object_method_definition(
        &mut self,
        node: &'ast ObjectMethodDefinition,
    ) -> CheckResult {
        let is_accessor =
            matches!(node.kind(), MethodDefinitionKind::Get | MethodDefinitionKind::Set);
        if is_accessor && !self.in_program {
            return reject(
                node.body().span(),
                "a constant can't have getters or setters: use a function",
            );
        }
        self.visit_property_name(node.name())
    }

    /// Rejects the names that JavaScript calls implicitly, and computed names, which could be any
    /// of them.
    fn visit_property_name(&mut self, node: &'ast PropertyName) -> CheckResult {
        let name = match node {
            PropertyName::Computed(name) => {
                return reject(name.span(), "computed field names aren't allowed here");
            }
            PropertyName::Literal(name) => name,
        };
        match &*self.interner.resolve_expect(name.sym()).to_string() {
            "toJSON" | "toString" | "valueOf" => reject(
                name.span(),
                "this name has a special meaning in JavaScript: choose another one",
            ),
            _ => ControlFlow::Continue(()),
        }
    }

    fn visit_call(&mut self, node: &'ast Call) -> CheckResult {
        if !self.is_safe_builtin(node.function()) {
            return reject(node.span(), CALL_BEFORE_START);
        }
        node.visit_with(self)
    }

    fn visit_new(&mut self, node: &'ast New) -> CheckResult {
        if !self.is_safe_builtin(node.constructor()) {
            return reject(node.span(), CALL_BEFORE_START);
        }
        node.arguments().iter().try_for_each(|arg| self.visit_expression(arg))
    }

    /// Rejects optional chains, which can contain a call, as in `f?.()`.
    fn visit_optional(&mut self, node: &'ast Optional) -> CheckResult {
        reject(node.span(), CALL_BEFORE_START)
    }

    fn visit_tagged_template(&mut self, node: &'ast TaggedTemplate) -> CheckResult {
        reject(node.span(), CALL_BEFORE_START)
    }
}
