//! Finds a program's *sites*, and instruments them so that a step can list what it evaluated.
//!
//! A site is an outermost expression in a function, such as the condition of an `if` or the value
//! of a declaration. For each one, we record the names that it reads and changes, and the
//! conditions that decide whether it runs (its *guards*). A diagnosis uses these facts to trace a
//! failure back to a line.
//!
//! # Design
//!
//! Each site gets a prefix such as ` $begin(7)?0:$end=`. The function `$begin` returns nothing, and
//! `$end` is a setter (`machine/tracing/evaluations.rs`). That way, the expression keeps its value
//! and both of its ends are reported, even though Boa's spans only tell us where it starts.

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

use super::probes::{insert_snippets, start_of};
use super::{CONCATENATION_SETTER, Place, parse};

/// The names of the function and the setter that report an evaluation.
pub(crate) const BEGIN_FUNCTION: &str = "$begin";
pub(crate) const END_SETTER: &str = "$end";

/// The built-in methods that change their collection.
const MUTATING_METHODS: [&str; 11] =
    ["push", "pop", "shift", "unshift", "splice", "sort", "fill", "set", "add", "delete", "clear"];

/// A function with more sites than this is too long to count as a helper.
const MAX_HELPER_SITES: usize = 5;

/// Returns the instrumented source and its sites, or `None` if the source doesn't parse.
pub(crate) fn instrument_sites(text: &str) -> Option<(String, Vec<Site>)> {
    let mut interner = Interner::default();
    let script = parse(text, &mut interner).ok()?;
    let mut finder = SiteFinder {
        interner: &interner,
        sites: Vec::new(),
        insertions: Vec::new(),
        function_names: Vec::new(),
        next_function_name: None,
        scope: Scope::default(),
    };

    // This visitor never breaks.
    let _ = script.visit_with(&mut finder);
    mark_helpers(&mut finder.sites, &finder.function_names);
    Some((insert_snippets(text, finder.insertions), finder.sites))
}

/// Marks the sites in helpers, which are short functions that several other sites use, such as
/// `isMajority` or `termAt`.
fn mark_helpers(sites: &mut [Site], function_names: &[Option<String>]) {
    for (function, name) in function_names.iter().enumerate() {
        let Some(name) = name else { continue };
        let is_inside = |site: &Site| site.functions.contains(&function);
        let mentions = |site: &&Site| site.variables.contains(name) || site.fields.contains(name);

        let site_count = sites.iter().filter(|site| is_inside(site)).count();
        let outside_mentions =
            sites.iter().filter(|site| !is_inside(site)).filter(mentions).count();
        // The site that declares a local function mentions its name without using it.
        let declarations =
            sites.iter().filter(mentions).filter(|site| site.assigns.contains(name)).count();
        let has_several_users = outside_mentions > 1 + declarations;

        if site_count <= MAX_HELPER_SITES && has_several_users {
            for site in sites.iter_mut().filter(|site| is_inside(site)) {
                site.is_in_helper = true;
            }
        }
    }
}

struct SiteFinder<'i> {
    interner: &'i Interner,
    sites: Vec<Site>,
    insertions: Vec<(Place, String)>,
    /// Indexed by function number. A callback has no name.
    function_names: Vec<Option<String>>,
    /// The name that was just visited. If a function body comes next, this is the function's name.
    next_function_name: Option<Sym>,
    scope: Scope,
}

/// The visitor's state within one function.
#[derive(Default)]
struct Scope {
    /// The numbers of this function and the ones around it, outermost first.
    functions: Vec<usize>,
    current_site: Option<usize>,
    /// The sites that decide whether the current statement runs.
    guards: Vec<usize>,
    /// The number of `return`, `break`, `continue`, and `throw` statements so far.
    jump_count: usize,
}

type Flow = ControlFlow<()>;

impl SiteFinder<'_> {
    /// Makes an expression a site and returns its ID, unless it's outside of all functions.
    fn add_site(&mut self, expression: &Expression, kind: SiteKind) -> Option<usize> {
        if self.scope.functions.is_empty() {
            // The expression may still contain functions.
            let _ = self.visit_expression(expression);
            return None;
        }

        let id = self.sites.len();
        let (line, column) = start_of(expression);
        self.sites.push(Site {
            id,
            first_line: line,
            last_line: line,
            kind,
            functions: self.scope.functions.clone(),
            guards: self.scope.guards.clone(),
            ..Site::default()
        });
        self.insertions.push(((line, column), format!(" {BEGIN_FUNCTION}({id})?0:{END_SETTER}=")));

        self.with_current_site(Some(id), |finder| finder.visit_expression(expression));
        Some(id)
    }

    /// Runs `visit`, and attributes the names that it finds to `site`.
    fn with_current_site(&mut self, site: Option<usize>, visit: impl FnOnce(&mut Self) -> Flow) {
        let outer_site = mem::replace(&mut self.scope.current_site, site);
        let _ = visit(self);
        self.scope.current_site = outer_site;
    }

    /// Makes a declaration's value a site that assigns the variables in `binding`.
    fn add_declaration(&mut self, binding: &impl VisitWith, value: &Expression) -> Option<usize> {
        let id = self.add_site(value, SiteKind::Value)?;
        let variables_in_value = self.sites[id].variables.len();
        let keys_in_value = self.sites[id].keys.len();
        self.with_current_site(Some(id), |finder| binding.visit_with(finder));

        // The visitor records a binding as if it were an expression. In fact, its variables are
        // being assigned, and the keys of a destructuring pattern are fields that are being read.
        let site = &mut self.sites[id];
        site.assigns.extend(site.variables.drain(variables_in_value..));
        site.fields.extend(site.keys.drain(keys_in_value..));
        Some(id)
    }

    /// Visits the statements that the site `guard` controls, and records what they change.
    fn visit_guarded<'s>(
        &mut self,
        guard: Option<usize>,
        body: impl IntoIterator<Item = &'s Statement>,
    ) {
        let first_body_site = self.sites.len();
        let jumps_before = self.scope.jump_count;
        self.scope.guards.extend(guard);
        for statement in body {
            let _ = self.visit_statement(statement);
        }

        let Some(guard) = guard else { return };
        let body_sites = self.sites[first_body_site..].iter();
        let changed_names = body_sites.flat_map(|site| site.assigns.iter().chain(&site.mutates));
        self.sites[guard].controls = changed_names.cloned().collect();

        // A body that can jump, as in `if (isOld) return;`, also guards the rest of the function.
        let can_jump = self.scope.jump_count > jumps_before;
        if !can_jump {
            self.scope.guards.retain(|id| *id != guard);
        }
    }

    fn current_site(&mut self) -> Option<&mut Site> {
        self.sites.get_mut(self.scope.current_site?)
    }

    fn resolve(&self, symbol: Sym) -> String {
        self.interner.resolve_expect(symbol).to_string()
    }

    /// Adds a name to one of the current site's lists, and extends the site to the name's line.
    fn record_name(&mut self, list: fn(&mut Site) -> &mut Vec<String>, identifier: Identifier) {
        let name = self.resolve(identifier.sym());
        // This name comes from our own instrumentation, not from the user.
        if name == CONCATENATION_SETTER {
            return;
        }

        let Some(site) = self.current_site() else { return };
        let line = identifier.span().start().line_number();
        site.first_line = site.first_line.min(line);
        site.last_line = site.last_line.max(line);
        list(site).push(name);
    }

    /// Returns the last name in a property access, ignoring indexes and `length`. For example, it's
    /// `log` in both `this.log[0]` and `this.log.length`.
    fn last_name_in_access(&self, access: &PropertyAccess) -> Option<Identifier> {
        let PropertyAccess::Simple(access) = access else { return None };
        match access.field() {
            PropertyAccessField::Const(name) if self.resolve(name.sym()) != "length" => Some(*name),
            _ => self.last_name(access.target()),
        }
    }

    /// Returns the name of a variable, or the last name in a property access.
    fn last_name(&self, expression: &Expression) -> Option<Identifier> {
        match expression {
            Expression::Identifier(name) => Some(*name),
            Expression::PropertyAccess(access) => self.last_name_in_access(access),
            _ => None,
        }
    }

    /// Records the variable, field, or collection that an expression's outermost operator changes.
    fn record_change(&mut self, expression: &Expression) {
        match expression {
            Expression::Assign(assign) => match assign.lhs() {
                AssignTarget::Identifier(name) => self.record_name(|site| &mut site.assigns, *name),
                AssignTarget::Access(access) => self.record_field_change(access),
                AssignTarget::Pattern(_) => {}
            },
            Expression::Update(update) => match update.target() {
                UpdateTarget::Identifier(name) => self.record_name(|site| &mut site.assigns, *name),
                UpdateTarget::PropertyAccess(access) => self.record_field_change(access),
            },
            Expression::Unary(unary) if unary.op() == UnaryOp::Delete => {
                if let Expression::PropertyAccess(access) = unary.target() {
                    self.record_field_change(access);
                }
            }
            Expression::Call(call) => {
                if let Some(collection) = self.mutated_collection(call.function()) {
                    self.record_name(|site| &mut site.mutates, collection);
                }
            }
            _ => {}
        }
    }

    fn record_field_change(&mut self, access: &PropertyAccess) {
        if let Some(field) = self.last_name_in_access(access) {
            self.record_name(|site| &mut site.mutates, field);
        }
    }

    /// Returns the collection that calling `callee` changes, such as `log` for `this.log.push`.
    fn mutated_collection(&self, callee: &Expression) -> Option<Identifier> {
        let Expression::PropertyAccess(PropertyAccess::Simple(access)) = callee else {
            return None;
        };
        let method = self.resolve(self.last_name(callee)?.sym());
        if !MUTATING_METHODS.contains(&method.as_str()) {
            return None;
        }
        self.last_name(access.target())
    }

    /// Whether `callee` is a function that compares its arguments, such as `Math.min`.
    fn is_comparing_function(&self, callee: &Expression) -> bool {
        let name = self.last_name(callee).map(|name| self.resolve(name.sym()));
        matches!(name.as_deref(), Some("min" | "max" | "has" | "includes"))
    }
}

impl<'ast> Visitor<'ast> for SiteFinder<'_> {
    type BreakTy = ();

    /// Gives the function a number, and visits its body in a new scope.
    fn visit_function_body(&mut self, node: &'ast FunctionBody) -> Flow {
        let mut functions = self.scope.functions.clone();
        functions.push(self.function_names.len());
        let name = self.next_function_name.take().map(|name| self.resolve(name));
        self.function_names.push(name);

        let outer_scope = mem::replace(&mut self.scope, Scope { functions, ..Scope::default() });
        let flow = node.visit_with(self);
        self.scope = outer_scope;
        flow
    }

    /// Skips parameters, which would otherwise be mistaken for the function's name.
    fn visit_formal_parameter_list(&mut self, _: &'ast FormalParameterList) -> Flow {
        Flow::Continue(())
    }

    /// Makes sites of a statement's expressions, and tracks which of them guard later statements.
    fn visit_statement(&mut self, node: &'ast Statement) -> Flow {
        match node {
            // A literal may be the directive "use strict".
            Statement::Expression(Expression::Literal(_)) => {}
            Statement::Expression(expression) => _ = self.add_site(expression, SiteKind::Action),
            Statement::Return(returned) => {
                if let Some(value) = returned.target() {
                    self.add_site(value, SiteKind::Return);
                }
                self.scope.jump_count += 1;
            }
            Statement::Break(_) | Statement::Continue(_) | Statement::Throw(_) => {
                self.scope.jump_count += 1;
            }
            Statement::If(branch) => {
                let guard = self.add_site(branch.cond(), SiteKind::Condition);
                self.visit_guarded(guard, [branch.body()].into_iter().chain(branch.else_node()));
            }
            Statement::WhileLoop(while_loop) => {
                let guard = match while_loop.condition() {
                    // `while (true)` decides nothing.
                    Expression::Literal(_) => None,
                    condition => self.add_site(condition, SiteKind::Condition),
                };
                self.visit_guarded(guard, [while_loop.body()]);
            }
            Statement::ForLoop(for_loop) => {
                if let Some(init) = for_loop.init() {
                    init.visit_with(self)?;
                }
                let guard =
                    for_loop.condition().and_then(|test| self.add_site(test, SiteKind::Condition));
                if let Some(update) = for_loop.final_expr() {
                    self.add_site(update, SiteKind::Action);
                }
                self.visit_guarded(guard, [for_loop.body()]);
            }
            Statement::ForOfLoop(for_of) => {
                let guard = self.add_declaration(for_of.initializer(), for_of.iterable());
                self.visit_guarded(guard, [for_of.body()]);
            }
            Statement::ForInLoop(for_in) => {
                let guard = self.add_declaration(for_in.initializer(), for_in.target());
                self.visit_guarded(guard, [for_in.body()]);
            }
            _ => return node.visit_with(self),
        }
        Flow::Continue(())
    }

    /// Adds a string label, as in `case "vote":`, to the texts of every site under that label.
    fn visit_case(&mut self, node: &'ast Case) -> Flow {
        let first_body_site = self.sites.len();
        node.body().visit_with(self)?;

        if let Some(Expression::Literal(label)) = node.condition()
            && let LiteralKind::String(label) = label.kind()
        {
            let label = self.resolve(*label);
            for site in &mut self.sites[first_body_site..] {
                site.texts.push(label.clone());
            }
        }
        Flow::Continue(())
    }

    fn visit_variable(&mut self, node: &'ast Variable) -> Flow {
        let Some(value) = node.init() else { return node.visit_with(self) };
        self.add_declaration(node.binding(), value);
        Flow::Continue(())
    }

    /// Records what an expression changes, and whether it compares or computes anything.
    fn visit_expression(&mut self, node: &'ast Expression) -> Flow {
        self.next_function_name = None;
        self.record_change(node);

        let compares = match node {
            Expression::Binary(binary) => matches!(binary.op(), BinaryOp::Relational(_)),
            Expression::Call(call) => self.is_comparing_function(call.function()),
            _ => false,
        };
        let computes = match node {
            Expression::Binary(_) | Expression::Conditional(_) | Expression::Update(_) => true,
            Expression::Assign(assignment) => assignment.op() != AssignOp::Assign,
            _ => compares,
        };
        if let Some(site) = self.current_site() {
            site.compares |= compares;
            site.computes |= computes;
        }

        node.visit_with(self)
    }

    /// Visits a field of an object literal. A value that starts below the current site's first line
    /// becomes a site of its own, so that it's reported with its own line.
    fn visit_property_definition(&mut self, node: &'ast PropertyDefinition) -> Flow {
        let first_line = self.current_site().map(|site| site.first_line);
        if let PropertyDefinition::Property(name, value) = node {
            let (value_line, _) = start_of(value);
            if first_line.is_some_and(|first_line| first_line < value_line) {
                let field_site = self.add_site(value, SiteKind::Value);
                self.with_current_site(field_site, |finder| finder.visit_property_name(name));
                return Flow::Continue(());
            }
        }

        // In the shorthand `{ term }`, the variable's name is also a key.
        if let PropertyDefinition::IdentifierReference(name) = node {
            self.record_name(|site| &mut site.keys, *name);
        }
        node.visit_with(self)
    }

    /// Records an object's key, which is also the name of the method that may follow it.
    fn visit_property_name(&mut self, node: &'ast PropertyName) -> Flow {
        if let PropertyName::Literal(name) = node {
            self.next_function_name = Some(name.sym());
            self.record_name(|site| &mut site.keys, *name);
        }
        node.visit_with(self)
    }

    fn visit_property_access_field(&mut self, node: &'ast PropertyAccessField) -> Flow {
        if let PropertyAccessField::Const(name) = node {
            self.record_name(|site| &mut site.fields, *name);
        }
        node.visit_with(self)
    }

    /// Records a variable, which is also the name of the function that may follow it.
    fn visit_identifier(&mut self, node: &'ast Identifier) -> Flow {
        self.next_function_name = Some(node.sym());
        self.record_name(|site| &mut site.variables, *node);
        Flow::Continue(())
    }

    fn visit_literal(&mut self, node: &'ast Literal) -> Flow {
        if let LiteralKind::String(text) = node.kind() {
            let text = self.resolve(*text);
            if let Some(site) = self.current_site() {
                site.texts.push(text);
            }
        }
        Flow::Continue(())
    }
}
