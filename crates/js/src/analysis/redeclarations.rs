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

use super::place;
use crate::analysis::at;

/// The first name that a block declares again.
pub(super) fn declared_twice(script: &Script, interner: &Interner) -> Option<Failure> {
    script.visit_with(&mut Blocks(interner)).break_value()
}

struct Blocks<'a>(&'a Interner);

impl<'ast> Visitor<'ast> for Blocks<'_> {
    type BreakTy = Failure;

    fn visit_statement_list(&mut self, list: &'ast StatementList) -> ControlFlow<Failure> {
        let mut lines = BTreeMap::new();
        for item in list.statements() {
            let StatementListItem::Declaration(declaration) = item else { continue };
            let Declaration::Lexical(declaration) = &**declaration else { continue };
            for variable in declaration.variable_list().as_ref() {
                let Binding::Identifier(name) = variable.binding() else { continue };
                let here = place(name.span().start());
                if let Some(first) = lines.insert(name.sym(), here.0) {
                    let name = self.0.resolve_expect(name.sym());
                    let why = format!(
                        "`{name}` is already declared on line {first}: remove or rename one of \
                         them"
                    );
                    return ControlFlow::Break(at(Some(here), why));
                }
            }
        }
        list.visit_with(self)
    }

    fn visit_function_body(&mut self, body: &'ast FunctionBody) -> ControlFlow<Failure> {
        self.visit_statement_list(body.statement_list())
    }
}
