//! Finds the outermost expressions of a program's functions, and instruments them so that a step
//! can list its evaluations.
//!
//! # Design
//!
//! Each such *site* gets the prefix ` $begin(7)?0:$end=`. The function `$begin` returns nothing,
//! and `$end` is a setter (`machine/tracing/evaluations.rs`). So the expression keeps its value,
//! and both ends are reported although the engine's spans tell only where it begins.

use std::mem;
use std::ops::ControlFlow;

use boa_engine::ast::Spanned;
use boa_engine::ast::declaration::Variable;
use boa_engine::ast::expression::access::{PropertyAccess, PropertyAccessField};
use boa_engine::ast::expression::literal::{Literal, LiteralKind, PropertyDefinition};
use boa_engine::ast::expression::operator::assign::{AssignOp, AssignTarget};
use boa_engine::ast::expression::operator::binary::BinaryOp;
use boa_engine::ast::expression::operator::unary::UnaryOp;
use boa_engine::ast::expression::operator::update::UpdateTarget;
use boa_engine::ast::expression::{Expression, Identifier};
use boa_engine::ast::function::{FormalParameterList, FunctionBody};
use boa_engine::ast::property::PropertyName;
use boa_engine::ast::statement::{Case, Statement};
use boa_engine::ast::visitor::{VisitWith, Visitor};
use boa_engine::interner::{Interner, Sym};
use kvorum_program::{Site, SiteKind};

use super::probes::{insert, start};
use super::{JOINED, Place, parse};

/// The names of the function and the setter that report an evaluation.
pub(crate) const BEGIN: &str = "$begin";
pub(crate) const END: &str = "$end";

/// The built-in methods that change their collection.
const MUTATORS: [&str; 11] =
    ["push", "pop", "shift", "unshift", "splice", "sort", "fill", "set", "add", "delete", "clear"];

/// The most sites of a helper, such as `isMajority` or `termAt`.
const MAX_HELPER_SITES: usize = 5;

/// The instrumented source, and its sites.
pub(crate) fn mark_sites(text: &str) -> Option<(String, Vec<Site>)> {
    let mut interner = Interner::default();
    let script = parse(text, &mut interner).ok()?;
    let mut finder = SiteFinder {
        interner: &interner,
        sites: Vec::new(),
        added: Vec::new(),
        function_names: Vec::new(),
        next_function: None,
        scope: Scope::default(),
    };
    // This visitor never breaks.
    let _ = script.visit_with(&mut finder);
    mark_helpers(&mut finder.sites, &finder.function_names);
    Some((insert(text, finder.added), finder.sites))
}

fn mark_helpers(sites: &mut [Site], function_names: &[Option<String>]) {
    for (function, name) in function_names.iter().enumerate() {
        let Some(name) = name else { continue };
        let is_inside = |site: &Site| site.functions.contains(&function);
        let uses = |site: &&Site| site.variables.contains(name) || site.fields.contains(name);
        let size = sites.iter().filter(|site| is_inside(site)).count();
        let users = sites.iter().filter(|site| !is_inside(site)).filter(uses).count();
        // The site that declares a local function mentions its name, but is no user.
        let declarations =
            sites.iter().filter(uses).filter(|site| site.assigns.contains(name)).count();
        if size <= MAX_HELPER_SITES && users > 1 + declarations {
            for site in sites.iter_mut().filter(|site| is_inside(site)) {
                site.is_in_helper = true;
            }
        }
    }
}

struct SiteFinder<'i> {
    interner: &'i Interner,
    sites: Vec<Site>,
    added: Vec<(Place, String)>,
    /// By the numbers of the functions. A callback has no name.
    function_names: Vec<Option<String>>,
    /// The name that a function has if its body comes next.
    next_function: Option<Sym>,
    scope: Scope,
}

/// The visitor's state within one function.
#[derive(Default)]
struct Scope {
    functions: Vec<usize>,
    /// The site that is being visited.
    site: Option<usize>,
    guards: Vec<usize>,
    /// The number of `return`, `break`, `continue` and `throw` statements so far.
    jumps: usize,
}

type Next = ControlFlow<()>;

impl SiteFinder<'_> {
    /// Makes an expression a site, and returns its number. The top level has no sites.
    fn add(&mut self, expression: &Expression, kind: SiteKind) -> Option<usize> {
        if self.scope.functions.is_empty() {
            let _ = self.visit_expression(expression);
            return None;
        }
        let (id, begin) = (self.sites.len(), start(expression));
        let (functions, guards) = (self.scope.functions.clone(), self.scope.guards.clone());
        let (first_line, last_line) = (begin.0, begin.0);
        let site = Site { id, first_line, last_line, kind, functions, guards, ..Site::default() };
        self.sites.push(site);
        self.added.push((begin, format!(" {BEGIN}({id})?0:{END}=")));
        self.within(Some(id), |finder| finder.visit_expression(expression));
        Some(id)
    }

    /// Gives a site the names that `visit` finds.
    fn within(&mut self, site: Option<usize>, visit: impl FnOnce(&mut Self) -> Next) {
        let outer = mem::replace(&mut self.scope.site, site);
        let _ = visit(self);
        self.scope.site = outer;
    }

    /// Adds the value of a declaration, whose `binding` has the new variables.
    fn declare(&mut self, binding: &impl VisitWith, value: &Expression) -> Option<usize> {
        let id = self.add(value, SiteKind::Value)?;
        let (read, keys) = (self.sites[id].variables.len(), self.sites[id].keys.len());
        self.within(Some(id), |finder| binding.visit_with(finder));
        let site = &mut self.sites[id];
        site.assigns.extend(site.variables.drain(read..));
        // The keys of a pattern are fields that it reads.
        site.fields.extend(site.keys.drain(keys..));
        Some(id)
    }

    /// Visits the statements that a site controls. If they can jump, it also guards the rest of the
    /// function.
    fn guarded<'s>(&mut self, guard: Option<usize>, body: impl IntoIterator<Item = &'s Statement>) {
        let (first, jumps) = (self.sites.len(), self.scope.jumps);
        self.scope.guards.extend(guard);
        for statement in body {
            let _ = self.visit_statement(statement);
        }
        let Some(guard) = guard else { return };
        let inner = self.sites[first..].iter();
        let changed = inner.flat_map(|site| site.assigns.iter().chain(&site.mutates));
        self.sites[guard].controls = changed.cloned().collect();
        if self.scope.jumps == jumps {
            self.scope.guards.retain(|own| *own != guard);
        }
    }

    fn site(&mut self) -> Option<&mut Site> {
        self.sites.get_mut(self.scope.site?)
    }

    fn name(&self, symbol: Sym) -> String {
        self.interner.resolve_expect(symbol).to_string()
    }

    /// Adds a name to a list of the current site, which then reaches at least to the name's line.
    fn note(&mut self, list: fn(&mut Site) -> &mut Vec<String>, name: Identifier) {
        let (line, name) = (name.span().start().line_number(), self.name(name.sym()));
        if let Some(site) = self.site().filter(|_| name != JOINED) {
            (site.first_line, site.last_line) =
                (site.first_line.min(line), site.last_line.max(line));
            list(site).push(name);
        }
    }

    /// The last name in a chain of fields and elements, apart from `length`.
    fn last_name(&self, access: &PropertyAccess) -> Option<Identifier> {
        let PropertyAccess::Simple(access) = access else { return None };
        match access.field() {
            PropertyAccessField::Const(name) if self.name(name.sym()) != "length" => Some(*name),
            _ => self.name_of(access.target()),
        }
    }

    fn name_of(&self, expression: &Expression) -> Option<Identifier> {
        match expression {
            Expression::Identifier(name) => Some(*name),
            Expression::PropertyAccess(access) => self.last_name(access),
            _ => None,
        }
    }

    /// Notes what the outermost operator of an expression changes.
    fn note_change(&mut self, expression: &Expression) -> Option<()> {
        let (variable, access) = match expression {
            Expression::Assign(assign) => match assign.lhs() {
                AssignTarget::Identifier(name) => (Some(*name), None),
                AssignTarget::Access(access) => (None, Some(access)),
                AssignTarget::Pattern(_) => return None,
            },
            Expression::Update(update) => match update.target() {
                UpdateTarget::Identifier(name) => (Some(*name), None),
                UpdateTarget::PropertyAccess(access) => (None, Some(access)),
            },
            Expression::Unary(unary) if unary.op() == UnaryOp::Delete => match unary.target() {
                Expression::PropertyAccess(access) => (None, Some(access)),
                _ => return None,
            },
            Expression::Call(call) => {
                let Expression::PropertyAccess(PropertyAccess::Simple(method)) = call.function()
                else {
                    return None;
                };
                let name = self.name(self.name_of(call.function())?.sym());
                let collection = self.name_of(method.target());
                let collection = collection.filter(|_| MUTATORS.contains(&name.as_str()))?;
                self.note(|site| &mut site.mutates, collection);
                return Some(());
            }
            _ => return None,
        };
        match variable {
            Some(name) => self.note(|site| &mut site.assigns, name),
            None => self.note(|site| &mut site.mutates, self.last_name(access?)?),
        }
        Some(())
    }
}

impl<'ast> Visitor<'ast> for SiteFinder<'_> {
    type BreakTy = ();

    fn visit_function_body(&mut self, node: &'ast FunctionBody) -> Next {
        let functions = [&self.scope.functions[..], &[self.function_names.len()]].concat();
        let name = self.next_function.take().map(|name| self.name(name));
        self.function_names.push(name);
        let outer = mem::replace(&mut self.scope, Scope { functions, ..Scope::default() });
        let next = node.visit_with(self);
        self.scope = outer;
        next
    }

    fn visit_formal_parameter_list(&mut self, _: &'ast FormalParameterList) -> Next {
        Next::Continue(())
    }

    fn visit_statement(&mut self, node: &'ast Statement) -> Next {
        match node {
            // A literal may be the directive "use strict".
            Statement::Expression(Expression::Literal(_)) => {}
            Statement::Expression(expression) => _ = self.add(expression, SiteKind::Action),
            Statement::Return(returned) => {
                _ = returned.target().and_then(|value| self.add(value, SiteKind::Return));
                self.scope.jumps += 1;
            }
            Statement::Break(_) | Statement::Continue(_) | Statement::Throw(_) => {
                self.scope.jumps += 1;
            }
            Statement::If(branch) => {
                let guard = self.add(branch.cond(), SiteKind::Condition);
                self.guarded(guard, [branch.body()].into_iter().chain(branch.else_node()));
            }
            Statement::WhileLoop(while_loop) => {
                // `while (true)` decides nothing.
                let test = Some(while_loop.condition())
                    .filter(|condition| !matches!(condition, Expression::Literal(_)));
                let guard = test.and_then(|test| self.add(test, SiteKind::Condition));
                self.guarded(guard, [while_loop.body()]);
            }
            Statement::ForLoop(for_loop) => {
                for_loop.init().map_or(Next::Continue(()), |init| init.visit_with(self))?;
                let guard =
                    for_loop.condition().and_then(|test| self.add(test, SiteKind::Condition));
                _ = for_loop.final_expr().and_then(|step| self.add(step, SiteKind::Action));
                self.guarded(guard, [for_loop.body()]);
            }
            Statement::ForOfLoop(for_of) => {
                let guard = self.declare(for_of.initializer(), for_of.iterable());
                self.guarded(guard, [for_of.body()]);
            }
            Statement::ForInLoop(for_in) => {
                let guard = self.declare(for_in.initializer(), for_in.target());
                self.guarded(guard, [for_in.body()]);
            }
            _ => return node.visit_with(self),
        }
        Next::Continue(())
    }

    fn visit_case(&mut self, node: &'ast Case) -> Next {
        let first = self.sites.len();
        node.body().visit_with(self)?;
        if let Some(Expression::Literal(label)) = node.condition()
            && let LiteralKind::String(label) = label.kind()
        {
            let label = self.name(*label);
            let inner = self.sites[first..].iter_mut();
            for site in inner {
                site.texts.push(label.clone());
            }
        }
        Next::Continue(())
    }

    fn visit_variable(&mut self, node: &'ast Variable) -> Next {
        let Some(value) = node.init() else { return node.visit_with(self) };
        self.declare(node.binding(), value);
        Next::Continue(())
    }

    fn visit_expression(&mut self, node: &'ast Expression) -> Next {
        self.next_function = None;
        self.note_change(node);
        let (compares, computes) = match node {
            Expression::Binary(binary) => (matches!(binary.op(), BinaryOp::Relational(_)), true),
            Expression::Assign(assignment) => (false, assignment.op() != AssignOp::Assign),
            Expression::Conditional(_) | Expression::Update(_) => (false, true),
            Expression::Call(call) => {
                let name = self.name_of(call.function()).map(|name| self.name(name.sym()));
                let is_choice = matches!(name.as_deref(), Some("min" | "max" | "has" | "includes"));
                (is_choice, is_choice)
            }
            _ => (false, false),
        };
        if let Some(site) = self.site() {
            site.compares |= compares;
            site.computes |= computes;
        }
        node.visit_with(self)
    }

    fn visit_property_definition(&mut self, node: &'ast PropertyDefinition) -> Next {
        let first_line = self.site().map(|site| site.first_line);
        match node {
            PropertyDefinition::Property(name, value)
                if first_line.is_some_and(|line| line < start(value).0) =>
            {
                let field = self.add(value, SiteKind::Value);
                self.within(field, |finder| finder.visit_property_name(name));
                return Next::Continue(());
            }
            PropertyDefinition::IdentifierReference(name) => {
                self.note(|site| &mut site.keys, *name)
            }
            _ => {}
        }
        node.visit_with(self)
    }

    fn visit_property_name(&mut self, node: &'ast PropertyName) -> Next {
        if let PropertyName::Literal(name) = node {
            self.next_function = Some(name.sym());
            self.note(|site| &mut site.keys, *name);
        }
        node.visit_with(self)
    }

    fn visit_property_access_field(&mut self, node: &'ast PropertyAccessField) -> Next {
        if let PropertyAccessField::Const(name) = node {
            self.note(|site| &mut site.fields, *name);
        }
        node.visit_with(self)
    }

    fn visit_identifier(&mut self, node: &'ast Identifier) -> Next {
        self.next_function = Some(node.sym());
        self.note(|site| &mut site.variables, *node);
        Next::Continue(())
    }

    fn visit_literal(&mut self, node: &'ast Literal) -> Next {
        if let LiteralKind::String(text) = node.kind() {
            let text = self.name(*text);
            if let Some(site) = self.site() {
                site.texts.push(text);
            }
        }
        Next::Continue(())
    }
}
