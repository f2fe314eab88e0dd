//! Splits a module into a first part that the page starts with, and a second part that loads later.
//!
//! Both parts share the memory, the function table and the globals of the first. The second calls
//! functions of the first by their exports; the first calls those of the second through the table.
//! Until the second part is loaded, such a table slot holds a stub that loads it and then forwards
//! the call.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;

use anyhow::{Context, Result};
use wasm_encoder::reencode::{self, Reencode, RoundtripReencoder};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, Elements, EntityType, ExportKind,
    ExportSection, Function, FunctionSection, ImportSection, Module, TableSection, TableType,
};
use wasmparser::{ExternalKind, FunctionBody, Operator};

use crate::split::graph::Graph;
use crate::split::module::ParsedModule;

/// The module from which the second part imports what it needs of the first.
const FIRST: &str = "0";

/// The functions and data to cut off.
pub(crate) struct Plan<'a> {
    /// The names of the functions that come later.
    pub(crate) later: BTreeSet<&'a str>,
    /// The functions in `later` that the first part may call through the table.
    pub(crate) border: BTreeSet<&'a str>,
    /// The addresses of the data that comes later, in order.
    pub(crate) data: Vec<Range<u32>>,
    /// The function that loads the second part synchronously.
    pub(crate) loads: &'a str,
}

pub(crate) struct Parts {
    pub(crate) first: Vec<u8>,
    pub(crate) later: Vec<u8>,
}

/// Gives functions their new indices.
struct Renumberer<'m>(&'m [Option<u32>]);

impl Reencode for Renumberer<'_> {
    type Error = io::Error;

    fn function_index(&mut self, function: u32) -> Result<u32, reencode::Error<io::Error>> {
        let error = || {
            io::Error::other(format!(
                "Function {function} is in the other half of the split module."
            ))
        };
        let index = self.0.get(function as usize).copied().flatten();
        index.ok_or_else(|| reencode::Error::UserError(error()))
    }
}

/// Splits a module in two.
///
/// Fails if the module is invalid, or not shaped like wasm-bindgen's output.
pub(super) fn cut(whole: &ParsedModule, plan: &Plan) -> Result<Parts> {
    let cut = Cut::new(whole, plan)?;
    Ok(Parts { first: cut.first()?, later: cut.later()? })
}

/// Plans a split: everything that is reachable only through functions that match `is_cut` loads
/// later.
pub(super) fn plan<'a>(
    whole: &ParsedModule,
    graph: &'a Graph<'a>,
    is_cut: impl Fn(&str) -> bool,
    loads: &'a str,
) -> Result<Plan<'a>> {
    let roots = whole.roots(&graph.names().collect())?;
    let is_root = |name: &str| name == loads || roots.contains(name);
    let reached = graph.reach(is_root, |name| !is_root(name) && is_cut(name));
    Ok(Plan {
        later: reached.functions_beyond().collect(),
        border: reached.border().collect(),
        data: reached.data_beyond(),
        loads,
    })
}

struct Cut<'p, 'a> {
    program: &'p ParsedModule<'a>,
    plan: &'p Plan<'p>,
    /// For each function, whether it is in the second part.
    is_later: Vec<bool>,
    /// The functions that come later and are called by the first part.
    called: BTreeSet<u32>,
    /// The functions of the first part that the second calls.
    shared: BTreeSet<u32>,
    /// The function in each slot of the table.
    table: BTreeMap<u32, u32>,
    /// The table slot of each function of the second part.
    places: BTreeMap<u32, u32>,
    /// The size of the table.
    size: u32,
    loads: u32,
}

impl<'p, 'a> Cut<'p, 'a> {
    fn new(program: &'p ParsedModule<'a>, plan: &'p Plan<'p>) -> Result<Self> {
        let loads = program.names.iter().find(|(_, name)| **name == plan.loads);
        let loads = *loads.context("Couldn't find the function that loads the deferred module.")?.0;
        let mut times: BTreeMap<&str, u32> = BTreeMap::new();
        for name in program.names.values() {
            *times.entry(name).or_default() += 1;
        }
        let mut is_later = vec![false; program.functions.len()];
        for (function, name) in &program.names {
            let is_known = times.get(name) == Some(&1) && plan.later.contains(name);
            is_later[*function as usize] =
                is_known && *function as usize >= program.imported && *function != loads;
        }
        // Exported functions stay in the first part.
        for export in program.exports.iter().filter(|export| export.kind == ExternalKind::Func) {
            is_later[export.index as usize] = false;
        }
        let mut cut = Self {
            program,
            plan,
            is_later,
            called: BTreeSet::new(),
            shared: BTreeSet::new(),
            table: program.table()?,
            places: BTreeMap::new(),
            size: u32::try_from(
                program.tables.first().context("The module has no function table.")?.initial,
            )?,
            loads,
        };
        cut.find_calls_between_parts()?;
        for (place, function) in &cut.table {
            if cut.is_later[*function as usize] {
                cut.places.insert(*function, *place);
            }
        }
        for function in &cut.called {
            cut.places.entry(*function).or_insert_with(|| {
                cut.size += 1;
                cut.size - 1
            });
        }
        Ok(cut)
    }

    fn find_calls_between_parts(&mut self) -> Result<()> {
        for (function, body) in (self.program.imported..).zip(&self.program.bodies) {
            let is_later = self.is_later[function];
            for operator in body.get_operators_reader()? {
                let (Operator::Call { function_index: target }
                | Operator::RefFunc { function_index: target }) = operator?
                else {
                    continue;
                };
                match (is_later, self.is_later[target as usize]) {
                    (false, true) => self.called.insert(target),
                    (true, false) => self.shared.insert(target),
                    _ => false,
                };
            }
        }
        Ok(())
    }

    fn type_of(&self, function: u32) -> u32 {
        self.program.functions[function as usize]
    }

    /// The table slot of a function of the second part.
    fn place(&self, function: u32) -> Result<u32> {
        self.places
            .get(&function)
            .copied()
            .context("A deferred function has no slot in the function table.")
    }

    /// A stub that calls `function` through the table. If `loads` is given, the stub calls that
    /// first.
    fn stub(&self, function: u32, loads: Option<u32>) -> Result<Function> {
        let type_index = self.type_of(function);
        let parameters = self.program.types[type_index as usize].params().len() as u32;
        let mut body = Function::new([]);
        let mut code = body.instructions();
        if let Some(loads) = loads {
            code.call(loads);
        }
        for local in 0..parameters {
            code.local_get(local);
        }
        code.i32_const(self.place(function)? as i32).call_indirect(0, type_index).end();
        Ok(body)
    }

    /// The functions that stay. Exported ones and similar ones are neighbors, which compresses
    /// better.
    fn first_bodies(&self) -> Vec<(usize, &'p FunctionBody<'a>)> {
        let bodies = (self.program.imported..).zip(&self.program.bodies);
        let mut bodies: Vec<_> = bodies.filter(|(function, _)| !self.is_later[*function]).collect();
        bodies.sort_by_key(|(function, body)| {
            (!self.shared.contains(&(*function as u32)), body.as_bytes())
        });
        bodies
    }

    /// The shared functions in the order of the first part. Each is exported under its position in
    /// this list.
    fn shared_in_order(&self) -> impl Iterator<Item = usize> {
        let bodies = self.first_bodies().into_iter().map(|(function, _)| function);
        (0..self.program.imported)
            .chain(bodies)
            .filter(|function| self.shared.contains(&(*function as u32)))
    }

    fn first(&self) -> Result<Vec<u8>> {
        let program = self.program;
        let mut indexes = 0..;
        let bodies = self.first_bodies();
        let mut map: Vec<Option<u32>> = vec![None; program.functions.len()];
        let staying = (0..program.imported).chain(bodies.iter().map(|(function, _)| *function));
        for function in staying {
            map[function] = indexes.next();
        }
        for function in &self.called {
            map[*function as usize] = indexes.next();
        }
        let loads = map[self.loads as usize];
        // The contents of the table until the second part is there.
        let is_awaited = |function: &u32| {
            let name = program.names.get(function).copied().unwrap_or_default();
            self.called.contains(function) || self.plan.border.contains(name)
        };
        let awaited: Vec<u32> = self.places.keys().copied().filter(is_awaited).collect();

        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        for (function, body) in bodies {
            functions.function(program.functions[function]);
            Renumberer(&map).parse_function_body(&mut code, body.clone())?;
        }
        for function in &self.called {
            functions.function(self.type_of(*function));
            code.function(&self.stub(*function, None)?);
        }
        for function in &awaited {
            functions.function(self.type_of(*function));
            code.function(&self.stub(*function, loads)?);
        }
        let staying = self.table.iter().filter(|(_, function)| !self.is_later[**function as usize]);
        let mut filled = renumbered(staying, &map);
        for (function, loader) in awaited.iter().zip(indexes) {
            filled.insert(self.place(*function)?, loader);
        }

        let mut module = Module::new();
        program.copy(&mut module, 1);
        program.copy(&mut module, 2);
        module.section(&functions);
        module.section(&self.tables()?);
        program.copy(&mut module, 5);
        program.copy(&mut module, 6);
        module.section(&self.exports(&map)?);
        if let Some(start) = program.start.and_then(|start| map[start as usize]) {
            module.section(&wasm_encoder::StartSection { function_index: start });
        }
        module.section(&elements(&filled));
        module.section(&code);
        module.section(&self.first_data());
        Ok(module.finish())
    }

    /// The tables. The first one grows by a slot for each direct call target that has moved to the
    /// second part.
    fn tables(&self) -> Result<TableSection> {
        let mut section = TableSection::new();
        for (number, table) in self.program.tables.iter().enumerate() {
            let mut table = RoundtripReencoder.table_type(*table)?;
            if number == 0 {
                table.minimum = self.size.into();
                table.maximum = table.maximum.map(|max| max.max(self.size.into()));
            }
            section.table(table);
        }
        Ok(section)
    }

    fn exports(&self, map: &[Option<u32>]) -> Result<ExportSection> {
        let mut section = ExportSection::new();
        for export in &self.program.exports {
            let kind = RoundtripReencoder.export_kind(export.kind)?;
            let index = match export.kind {
                ExternalKind::Func => {
                    map[export.index as usize].context("An exported function is missing.")?
                }
                _ => export.index,
            };
            section.export(export.name, kind, index);
        }
        for (number, function) in self.shared_in_order().enumerate() {
            let index = map[function].context("A shared function is missing.")?;
            section.export(&number.to_string(), ExportKind::Func, index);
        }
        for (kind, letter, count) in self.shared_items() {
            for index in 0..count {
                section.export(&format!("{letter}{index}"), kind, index);
            }
        }
        Ok(section)
    }

    /// The globals, tables and memories that both parts share: each kind with its export prefix and
    /// its count.
    fn shared_items(&self) -> [(ExportKind, char, u32); 3] {
        let program = self.program;
        [
            (ExportKind::Global, '$', program.globals.len() as u32),
            (ExportKind::Table, '#', program.tables.len() as u32),
            (ExportKind::Memory, '@', program.memories.len() as u32),
        ]
    }

    fn first_data(&self) -> DataSection {
        let mut section = DataSection::new();
        for (address, bytes) in &self.program.data {
            let mut bytes = bytes.to_vec();
            for range in &self.plan.data {
                let from = range.start.saturating_sub(*address) as usize;
                let to = (range.end.saturating_sub(*address) as usize).min(bytes.len());
                // The optimizer drops zeroed data.
                if let Some(bytes) = bytes.get_mut(from..to) {
                    bytes.fill(0);
                }
            }
            section.active(0, &ConstExpr::i32_const(*address as i32), bytes);
        }
        section
    }

    fn later_data(&self) -> DataSection {
        let mut section = DataSection::new();
        for (address, bytes) in &self.program.data {
            for range in &self.plan.data {
                let from = range.start.max(*address);
                let (start, end) = (from - address, range.end.saturating_sub(*address));
                let end = (end as usize).min(bytes.len());
                let bytes = bytes.get(start as usize..end).unwrap_or_default();
                if bytes.iter().any(|byte| *byte != 0) {
                    section.active(0, &ConstExpr::i32_const(from as i32), bytes.iter().copied());
                }
            }
        }
        section
    }

    fn later(&self) -> Result<Vec<u8>> {
        let program = self.program;
        let mut map: Vec<Option<u32>> = vec![None; program.functions.len()];
        let mut imports = ImportSection::new();
        for (index, function) in (0_u32..).zip(self.shared_in_order()) {
            let entity = EntityType::Function(program.functions[function]);
            imports.import(FIRST, &index.to_string(), entity);
            map[function] = Some(index);
        }
        self.import_shared_items(&mut imports)?;
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        let later = (0..program.functions.len()).filter(|function| self.is_later[*function]);
        for (index, function) in (self.shared.len() as u32..).zip(later) {
            map[function] = Some(index);
            functions.function(program.functions[function]);
        }
        for (function, body) in (program.imported..).zip(&program.bodies) {
            if self.is_later[function] {
                Renumberer(&map).parse_function_body(&mut code, body.clone())?;
            }
        }
        let filled =
            renumbered(self.places.iter().map(|(function, place)| (place, function)), &map);

        let mut module = Module::new();
        program.copy(&mut module, 1);
        module.section(&imports);
        module.section(&functions);
        module.section(&elements(&filled));
        module.section(&code);
        module.section(&self.later_data());
        Ok(module.finish())
    }

    fn import_shared_items(&self, imports: &mut ImportSection) -> Result<()> {
        let program = self.program;
        for (index, global) in program.globals.iter().enumerate() {
            let global = RoundtripReencoder.global_type(*global)?;
            imports.import(FIRST, &format!("${index}"), global);
        }
        for (index, table) in program.tables.iter().enumerate() {
            let table = RoundtripReencoder.table_type(*table)?;
            let table = TableType { maximum: None, ..table };
            imports.import(FIRST, &format!("#{index}"), table);
        }
        for (index, memory) in program.memories.iter().enumerate() {
            let memory = RoundtripReencoder.memory_type(*memory)?;
            imports.import(FIRST, &format!("@{index}"), memory);
        }
        Ok(())
    }
}

/// Slots of the table, with the new indices of their functions.
fn renumbered<'s>(
    slots: impl Iterator<Item = (&'s u32, &'s u32)>,
    map: &[Option<u32>],
) -> BTreeMap<u32, u32> {
    slots.filter_map(|(place, function)| Some((*place, map[*function as usize]?))).collect()
}

/// An element section for the first table, with one segment per run of adjacent slots.
fn elements(filled: &BTreeMap<u32, u32>) -> ElementSection {
    let mut section = ElementSection::new();
    let mut runs: Vec<(u32, Vec<u32>)> = Vec::new();
    for (place, function) in filled {
        match runs.last_mut() {
            Some((start, run)) if *start + run.len() as u32 == *place => run.push(*function),
            _ => runs.push((*place, vec![*function])),
        }
    }
    for (start, run) in runs {
        section.active(None, &ConstExpr::i32_const(start as i32), Elements::Functions(run.into()));
    }
    section
}

#[cfg(test)]
mod tests;
