//! Decides what to defer, and writes the first and deferred modules.
//!
//! The first module exports its memory, tables, and globals, and the deferred module imports them.
//! Data keeps its address and functions keep their table slots, so all pointers stay valid. Only
//! direct calls between the modules need more work:
//!
//! * The deferred module imports the functions of the first module that it calls.
//! * The first module can't import from a module that doesn't exist yet. Instead, it calls a
//!   *forwarding stub*, which calls the deferred function through its table slot.
//!
//! At startup, that slot holds a *loading stub*, which loads the deferred module. Loading it
//! overwrites the slot with the real function, which the stub then calls. Function pointers work
//! the same way, because a function pointer is just the number of a slot.
//!
//! Functions are identified by their index in the original module, unless it's called a new index.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;

use anyhow::{Context, Result};
use wasm_encoder::reencode::{self, Reencode, RoundtripReencoder};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, Elements, EntityType, ExportKind,
    ExportSection, Function, FunctionSection, ImportSection, Module, SectionId, StartSection,
    TableSection, TableType,
};
use wasmparser::{ExternalKind, FunctionBody, Operator};

use crate::split::graph::Graph;
use crate::split::module::ParsedModule;

/// The module name under which the deferred module imports from the first one.
const FIRST_MODULE: &str = "0";

// The first module exports each global, table, and memory under a prefix followed by its index.
const GLOBAL_PREFIX: char = '$';
const TABLE_PREFIX: char = '#';
const MEMORY_PREFIX: char = '@';

/// What to move to the deferred module. Functions are identified by their mangled names.
pub(super) struct Plan<'a> {
    deferred_functions: BTreeSet<&'a str>,
    /// The deferred functions that the first module's code or data refers to.
    entry_points: BTreeSet<&'a str>,
    /// Address ranges, in ascending order.
    deferred_data: Vec<Range<u32>>,
    /// The function that loads the deferred module synchronously.
    loader: &'a str,
}

pub(super) struct Modules {
    pub(super) first: Vec<u8>,
    pub(super) deferred: Vec<u8>,
}

/// Plans to defer the functions that satisfy `is_listed`, along with everything that only they can
/// reach. The module's roots and the `loader` are never deferred.
pub(super) fn plan<'a>(
    original: &ParsedModule,
    graph: &'a Graph<'a>,
    is_listed: impl Fn(&str) -> bool,
    loader: &'a str,
) -> Result<Plan<'a>> {
    let roots = original.roots(&graph.function_names().collect())?;
    let is_root = |name: &str| name == loader || roots.contains(name);
    let reachability = graph.walk(is_root, |name| !is_root(name) && is_listed(name));

    Ok(Plan {
        deferred_functions: reachability.unreached_functions().collect(),
        entry_points: reachability.boundary_functions().collect(),
        deferred_data: reachability.unreached_data(),
        loader,
    })
}

/// Splits a module in two. Fails if it's invalid or doesn't look like wasm-bindgen's output.
pub(super) fn cut(original: &ParsedModule, plan: &Plan) -> Result<Modules> {
    let splitter = Splitter::new(original, plan)?;
    Ok(Modules { first: splitter.first_module()?, deferred: splitter.deferred_module()? })
}

/// Maps each function's original index to its index in a new module, if it has one there.
type NewIndices = [Option<u32>];

/// Copies function bodies into a new module, updating the function indices in their instructions.
struct Renumberer<'m>(&'m NewIndices);

impl Reencode for Renumberer<'_> {
    type Error = io::Error;

    fn function_index(&mut self, function: u32) -> Result<u32, reencode::Error<io::Error>> {
        let new_index = self.0.get(function as usize).copied().flatten();
        new_index.ok_or_else(|| {
            let message = format!("Function {function} is in the other half of the split module.");
            reencode::Error::UserError(io::Error::other(message))
        })
    }
}

/// The layout that both modules have to agree on.
struct Splitter<'p, 'a> {
    original: &'p ParsedModule<'a>,
    plan: &'p Plan<'p>,
    loader: u32,
    /// For each function, whether it moves to the deferred module.
    deferred: Vec<bool>,
    /// The deferred functions that the first module calls directly.
    called_from_first: BTreeSet<u32>,
    /// The first module's functions that the deferred module calls directly.
    called_from_deferred: BTreeSet<u32>,
    /// The function in each slot of the original function table.
    original_table: BTreeMap<u32, u32>,
    /// The table slot of each deferred function that needs one.
    deferred_slots: BTreeMap<u32, u32>,
    /// The size of the function table, including the slots that we add.
    table_size: u32,
}

impl<'p, 'a> Splitter<'p, 'a> {
    fn new(original: &'p ParsedModule<'a>, plan: &'p Plan<'p>) -> Result<Self> {
        let (&loader, _) = original
            .function_names
            .iter()
            .find(|(_, name)| **name == plan.loader)
            .context("Couldn't find the function that loads the deferred module.")?;
        let original_table = original.function_table()?;
        let table_type = original.tables.first().context("The module has no function table.")?;

        let mut splitter = Self {
            original,
            plan,
            loader,
            deferred: vec![false; original.function_types.len()],
            called_from_first: BTreeSet::new(),
            called_from_deferred: BTreeSet::new(),
            original_table,
            deferred_slots: BTreeMap::new(),
            table_size: u32::try_from(table_type.initial)?,
        };
        splitter.mark_deferred_functions();
        splitter.find_calls_between_modules()?;
        splitter.assign_table_slots();
        Ok(splitter)
    }

    /// Marks the functions that the plan names, except for imports, exports, and the loader. A name
    /// that several functions share doesn't identify any of them, so they stay too.
    fn mark_deferred_functions(&mut self) {
        let ambiguous_names = self.original.ambiguous_names();
        for (&function, name) in &self.original.function_names {
            self.deferred[function as usize] = self.plan.deferred_functions.contains(name)
                && !ambiguous_names.contains(name)
                && function >= self.original.import_count
                && function != self.loader;
        }

        for function in self.original.exported_functions() {
            self.deferred[function as usize] = false;
        }
    }

    /// Records the target of every `call` or `ref.func` that crosses from one module to the other.
    fn find_calls_between_modules(&mut self) -> Result<()> {
        let original = self.original;
        for (caller, body) in original.defined_functions() {
            for operator in body.get_operators_reader()? {
                let (Operator::Call { function_index: callee }
                | Operator::RefFunc { function_index: callee }) = operator?
                else {
                    continue;
                };

                if !self.is_deferred(caller) && self.is_deferred(callee) {
                    self.called_from_first.insert(callee);
                } else if self.is_deferred(caller) && !self.is_deferred(callee) {
                    self.called_from_deferred.insert(callee);
                }
            }
        }
        Ok(())
    }

    /// Finds the table slots of the deferred functions. One that the first module calls directly
    /// needs a slot for its forwarding stub to call, so the table grows if it doesn't have one.
    fn assign_table_slots(&mut self) {
        for (&slot, &function) in &self.original_table {
            if self.is_deferred(function) {
                self.deferred_slots.insert(function, slot);
            }
        }

        for &function in &self.called_from_first {
            if let Entry::Vacant(entry) = self.deferred_slots.entry(function) {
                entry.insert(self.table_size);
                self.table_size += 1;
            }
        }
    }

    fn is_deferred(&self, function: u32) -> bool {
        self.deferred[function as usize]
    }

    fn type_of(&self, function: u32) -> u32 {
        self.original.function_types[function as usize]
    }

    fn slot_of(&self, function: u32) -> Result<u32> {
        let slot = self.deferred_slots.get(&function).copied();
        slot.context("A deferred function has no slot in the function table.")
    }

    /// Returns the function bodies that stay in the first module. They're sorted to put exported
    /// functions together and similar code together, because that compresses better.
    fn kept_bodies(&self) -> Vec<(u32, &'p FunctionBody<'a>)> {
        let mut bodies: Vec<_> = self.original.defined_functions().collect();
        bodies.retain(|(function, _)| !self.is_deferred(*function));
        bodies.sort_by_key(|(function, body)| {
            (!self.called_from_deferred.contains(function), body.as_bytes())
        });
        bodies
    }

    /// Returns the functions that stay in the first module, imports included, in their new order.
    fn kept_functions(&self) -> impl Iterator<Item = u32> {
        let defined = self.kept_bodies().into_iter().map(|(function, _)| function);
        (0..self.original.import_count).chain(defined)
    }

    /// Returns the functions that the deferred module imports from the first one. Both modules use
    /// a function's position in this list as its name.
    fn shared_functions(&self) -> impl Iterator<Item = u32> {
        self.kept_functions().filter(|function| self.called_from_deferred.contains(function))
    }

    /// Gives `functions` consecutive new indices, starting at 0.
    fn assign_indices(&self, functions: impl Iterator<Item = u32>) -> Vec<Option<u32>> {
        let mut new_indices = vec![None; self.original.function_types.len()];
        for (new_index, function) in (0_u32..).zip(functions) {
            new_indices[function as usize] = Some(new_index);
        }
        new_indices
    }

    /// Returns the deferred parts of the data segment at `address`, as offsets into its `bytes`.
    /// A range of deferred data that's outside this segment comes out empty.
    fn deferred_ranges(&self, address: u32, bytes: &[u8]) -> Vec<Range<usize>> {
        let offset_of = |bound: u32| (bound.saturating_sub(address) as usize).min(bytes.len());
        let ranges = self.plan.deferred_data.iter();
        ranges.map(|range| offset_of(range.start)..offset_of(range.end)).collect()
    }
}

/// Writing the first module.
impl Splitter<'_, '_> {
    /// Encodes the first module. Its functions are the ones that stay, then the forwarding stubs,
    /// and then the loading stubs.
    fn first_module(&self) -> Result<Vec<u8>> {
        // A forwarding stub stands in for its deferred function, so renumbering redirects calls.
        let forwarded = self.called_from_first.iter().copied();
        let new_indices = self.assign_indices(self.kept_functions().chain(forwarded));
        let (functions, code) = self.first_code(&new_indices)?;
        let table = self.first_table(&new_indices)?;

        // WebAssembly requires the sections to be in this order.
        let mut module = Module::new();
        self.original.copy_section(SectionId::Type, &mut module);
        self.original.copy_section(SectionId::Import, &mut module);
        module.section(&functions);
        module.section(&self.table_section()?);
        self.original.copy_section(SectionId::Memory, &mut module);
        self.original.copy_section(SectionId::Global, &mut module);
        module.section(&self.export_section(&new_indices)?);
        if let Some(start) = self.original.start.and_then(|start| new_indices[start as usize]) {
            module.section(&StartSection { function_index: start });
        }
        module.section(&element_section(&table));
        module.section(&code);
        module.section(&self.first_data());
        Ok(module.finish())
    }

    /// Encodes the types and bodies of the first module's functions, including the stubs.
    fn first_code(&self, new_indices: &NewIndices) -> Result<(FunctionSection, CodeSection)> {
        let mut functions = FunctionSection::new();
        let mut code = CodeSection::new();
        for (function, body) in self.kept_bodies() {
            functions.function(self.type_of(function));
            Renumberer(new_indices).parse_function_body(&mut code, body.clone())?;
        }

        for &function in &self.called_from_first {
            functions.function(self.type_of(function));
            code.function(&self.stub(function, None)?);
        }

        let loader = new_indices[self.loader as usize];
        for function in self.functions_with_loading_stubs() {
            functions.function(self.type_of(function));
            code.function(&self.stub(function, loader)?);
        }
        Ok((functions, code))
    }

    /// Returns the deferred functions that the first module might call before they're loaded. Only
    /// deferred code uses the other deferred slots, so those can start out empty.
    fn functions_with_loading_stubs(&self) -> Vec<u32> {
        let is_used_by_first = |function: &u32| {
            let name = self.original.function_names.get(function).copied().unwrap_or_default();
            self.called_from_first.contains(function) || self.plan.entry_points.contains(name)
        };
        self.deferred_slots.keys().copied().filter(is_used_by_first).collect()
    }

    /// Builds a stub that passes its arguments on to whatever is in `function`'s table slot. Given
    /// the new index of the `loader`, it calls that first, which puts the real function there.
    fn stub(&self, function: u32, loader: Option<u32>) -> Result<Function> {
        let type_index = self.type_of(function);
        let parameter_count = self.original.types[type_index as usize].params().len() as u32;

        let mut body = Function::new([]);
        let mut code = body.instructions();
        if let Some(loader) = loader {
            code.call(loader);
        }
        for parameter in 0..parameter_count {
            code.local_get(parameter);
        }
        code.i32_const(self.slot_of(function)? as i32).call_indirect(0, type_index).end();
        Ok(body)
    }

    /// Returns the new index of the function that each table slot holds at startup.
    fn first_table(&self, new_indices: &NewIndices) -> Result<BTreeMap<u32, u32>> {
        let mut table = BTreeMap::new();
        for (&slot, &function) in &self.original_table {
            if !self.is_deferred(function)
                && let Some(new_index) = new_indices[function as usize]
            {
                table.insert(slot, new_index);
            }
        }

        // The loading stubs come after all the functions in `new_indices`.
        let first_stub = new_indices.iter().flatten().count() as u32;
        for (stub, function) in (first_stub..).zip(self.functions_with_loading_stubs()) {
            table.insert(self.slot_of(function)?, stub);
        }
        Ok(table)
    }

    /// Copies the table declarations, enlarging the function table to fit the slots that we added.
    fn table_section(&self) -> Result<TableSection> {
        let mut section = TableSection::new();
        for (index, table) in self.original.tables.iter().enumerate() {
            let mut table = RoundtripReencoder.table_type(*table)?;
            let is_function_table = index == 0;
            if is_function_table {
                table.minimum = self.table_size.into();
                table.maximum = table.maximum.map(|maximum| maximum.max(self.table_size.into()));
            }
            section.table(table);
        }
        Ok(section)
    }

    /// Encodes the original exports, followed by everything that the deferred module imports.
    fn export_section(&self, new_indices: &NewIndices) -> Result<ExportSection> {
        let mut section = ExportSection::new();
        for export in &self.original.exports {
            let kind = RoundtripReencoder.export_kind(export.kind)?;
            let index = match export.kind {
                ExternalKind::Func => new_indices[export.index as usize]
                    .context("An exported function is missing.")?,
                _ => export.index,
            };
            section.export(export.name, kind, index);
        }

        for (position, function) in self.shared_functions().enumerate() {
            let index = new_indices[function as usize].context("A shared function is missing.")?;
            section.export(&position.to_string(), ExportKind::Func, index);
        }

        for (kind, prefix, count) in [
            (ExportKind::Global, GLOBAL_PREFIX, self.original.globals.len()),
            (ExportKind::Table, TABLE_PREFIX, self.original.tables.len()),
            (ExportKind::Memory, MEMORY_PREFIX, self.original.memories.len()),
        ] {
            for index in 0..count as u32 {
                section.export(&format!("{prefix}{index}"), kind, index);
            }
        }
        Ok(section)
    }

    /// Copies the data segments, replacing deferred data with zeros, which wasm-opt then drops.
    fn first_data(&self) -> DataSection {
        let mut section = DataSection::new();
        for &(address, bytes) in &self.original.data {
            let mut kept = bytes.to_vec();
            for range in self.deferred_ranges(address, bytes) {
                kept[range].fill(0);
            }
            section.active(0, &ConstExpr::i32_const(address as i32), kept);
        }
        section
    }
}

/// Writing the deferred module.
impl Splitter<'_, '_> {
    /// Encodes the deferred module. It needs no exports, because instantiating it writes its
    /// functions into the first module's table and its data into the first module's memory.
    fn deferred_module(&self) -> Result<Vec<u8>> {
        let mut bodies: Vec<_> = self.original.defined_functions().collect();
        bodies.retain(|(function, _)| self.is_deferred(*function));
        let defined = bodies.iter().map(|(function, _)| *function);
        let new_indices = self.assign_indices(self.shared_functions().chain(defined));
        let imports = self.import_section()?;

        let mut functions = FunctionSection::new();
        let mut code = CodeSection::new();
        for (function, body) in bodies {
            functions.function(self.type_of(function));
            Renumberer(&new_indices).parse_function_body(&mut code, body.clone())?;
        }

        let table: BTreeMap<u32, u32> = self
            .deferred_slots
            .iter()
            .filter_map(|(&function, &slot)| Some((slot, new_indices[function as usize]?)))
            .collect();

        let mut module = Module::new();
        self.original.copy_section(SectionId::Type, &mut module);
        module.section(&imports);
        module.section(&functions);
        module.section(&element_section(&table));
        module.section(&code);
        module.section(&self.deferred_data());
        Ok(module.finish())
    }

    /// Imports the shared functions and all the globals, tables, and memories of the first module.
    fn import_section(&self) -> Result<ImportSection> {
        let mut section = ImportSection::new();
        for (position, function) in self.shared_functions().enumerate() {
            let function_type = EntityType::Function(self.type_of(function));
            section.import(FIRST_MODULE, &position.to_string(), function_type);
        }
        for (index, global) in self.original.globals.iter().enumerate() {
            let global = RoundtripReencoder.global_type(*global)?;
            section.import(FIRST_MODULE, &format!("{GLOBAL_PREFIX}{index}"), global);
        }
        for (index, table) in self.original.tables.iter().enumerate() {
            // The function table may have outgrown its original maximum.
            let table = TableType { maximum: None, ..RoundtripReencoder.table_type(*table)? };
            section.import(FIRST_MODULE, &format!("{TABLE_PREFIX}{index}"), table);
        }
        for (index, memory) in self.original.memories.iter().enumerate() {
            let memory = RoundtripReencoder.memory_type(*memory)?;
            section.import(FIRST_MODULE, &format!("{MEMORY_PREFIX}{index}"), memory);
        }
        Ok(section)
    }

    /// Encodes a segment for each range of deferred data. A range that's all zeros needs none,
    /// because the first module leaves zeros there.
    fn deferred_data(&self) -> DataSection {
        let mut section = DataSection::new();
        for &(address, bytes) in &self.original.data {
            for range in self.deferred_ranges(address, bytes) {
                let start = ConstExpr::i32_const((address + range.start as u32) as i32);
                let deferred = &bytes[range];
                if deferred.iter().any(|byte| *byte != 0) {
                    section.active(0, &start, deferred.iter().copied());
                }
            }
        }
        section
    }
}

/// Encodes the contents of the function table, with one segment for each run of adjacent slots.
fn element_section(functions_by_slot: &BTreeMap<u32, u32>) -> ElementSection {
    let mut runs: Vec<(u32, Vec<u32>)> = Vec::new();
    for (&slot, &function) in functions_by_slot {
        match runs.last_mut() {
            Some((start, run)) if *start + run.len() as u32 == slot => run.push(function),
            _ => runs.push((slot, vec![function])),
        }
    }

    let mut section = ElementSection::new();
    for (start, run) in runs {
        section.active(None, &ConstExpr::i32_const(start as i32), Elements::Functions(run.into()));
    }
    section
}

#[cfg(test)]
mod tests;
