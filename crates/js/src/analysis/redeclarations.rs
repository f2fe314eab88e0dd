//! Detects names that are declared twice in one block. JavaScript forbids that, but Boa accepts it
//! in methods.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use boa_engine::ast::declaration::{Binding, Declaration};
use boa_engine::ast::function::FunctionBody;
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::ast::{Script, Spanned, StatementList, StatementListItem};
use boa_engine::interner::Interner;
use kvorum_program::Failure;

use super::{CheckResult, failure_at, place_of};

/// Reports the first `let` or `const` that repeats a name from the same block.
pub(super) fn find_first(script: &Script, interner: &Interner) -> Option<Failure> {
    script.visit_with(&mut RedeclarationFinder { interner }).break_value()
}

struct RedeclarationFinder<'a> {
    interner: &'a Interner,
}

impl<'ast> Visitor<'ast> for RedeclarationFinder<'_> {
    type BreakTy = Failure;

    /// Checks the declarations of one block, and then the blocks that are nested in it.
    fn visit_statement_list(&mut self, list: &'ast StatementList) -> CheckResult {
        let mut declaration_lines = BTreeMap::new();
        for item in list.statements() {
            let StatementListItem::Declaration(declaration) = item else { continue };
            let Declaration::Lexical(declaration) = &**declaration else { continue };

            for variable in declaration.variable_list().as_ref() {
                let Binding::Identifier(name) = variable.binding() else { continue };
                let (line, column) = place_of(name.span().start());
                if let Some(first_line) = declaration_lines.insert(name.sym(), line) {
                    let name = self.interner.resolve_expect(name.sym());
                    let why = format!(
                        "`{name}` is already declared on line {first_line}: remove or rename one \
                         of them"
                    );
                    return ControlFlow::Break(failure_at(Some((line, column)), why));
                }
            }
        }
        list.visit_with(self)
    }

    fn visit_function_body(&mut self, body: &'ast FunctionBody) -> CheckResult {
        self.visit_statement_list(body.statement_list())
    }
}
