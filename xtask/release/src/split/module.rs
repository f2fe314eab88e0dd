//! Parses the parts of a WebAssembly module that splitting needs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use anyhow::{Result, ensure};
use wasm_encoder::Module;
use wasmparser::{
    CustomSectionReader, DataKind, Element, ElementItems, ElementKind, Export, ExternalKind,
    FuncType, FunctionBody, KnownCustom, Name, Operator, Parser, Payload, TypeRef,
};

/// A parsed module. Indices are those of the unsplit module.
#[derive(Default)]
pub(super) struct ParsedModule<'a> {
    whole: &'a [u8],
    /// The sections that are copied unchanged, by id.
    raw: BTreeMap<u8, Range<usize>>,
    pub(super) types: Vec<FuncType>,
    /// The type of each function. The imported ones come first.
    pub(super) functions: Vec<u32>,
    pub(super) imported: usize,
    pub(super) names: BTreeMap<u32, &'a str>,
    pub(super) globals: Vec<wasmparser::GlobalType>,
    pub(super) tables: Vec<wasmparser::TableType>,
    pub(super) memories: Vec<wasmparser::MemoryType>,
    pub(super) exports: Vec<Export<'a>>,
    pub(super) start: Option<u32>,
    elements: Vec<Element<'a>>,
    pub(super) bodies: Vec<FunctionBody<'a>>,
    pub(super) data: Vec<(u32, &'a [u8])>,
}

impl<'a> ParsedModule<'a> {
    /// Reads a module that wasm-bindgen has written.
    pub(super) fn read(whole: &'a [u8]) -> Result<Self> {
        let mut program = Self { whole, ..Self::default() };
        for payload in Parser::new(0).parse_all(whole) {
            let payload = payload?;
            if let Some((id @ (1 | 2 | 5 | 6), range)) = payload.as_section() {
                program.raw.insert(id, range);
            }
            program.take(payload)?;
        }
        Ok(program)
    }

    fn take(&mut self, payload: Payload<'a>) -> Result<()> {
        match payload {
            Payload::TypeSection(types) => {
                self.types = read_all(types.into_iter_err_on_gc_types())?
            }
            Payload::ImportSection(imports) => {
                for import in imports.into_imports() {
                    let TypeRef::Func(kind) = import?.ty else {
                        anyhow::bail!("Only function imports are supported.");
                    };
                    self.functions.push(kind);
                }
                self.imported = self.functions.len();
            }
            Payload::FunctionSection(functions) => self.functions.extend(read_all(functions)?),
            Payload::TableSection(reader) => {
                self.tables.extend(read_all(reader)?.iter().map(|table| table.ty))
            }
            Payload::MemorySection(memories) => self.memories = read_all(memories)?,
            Payload::GlobalSection(reader) => {
                self.globals.extend(read_all(reader)?.iter().map(|global| global.ty))
            }
            Payload::ExportSection(exports) => self.exports = read_all(exports)?,
            Payload::StartSection { func, .. } => self.start = Some(func),
            Payload::ElementSection(elements) => self.elements = read_all(elements)?,
            Payload::CodeSectionEntry(body) => self.bodies.push(body),
            Payload::DataSection(data) => {
                for segment in data {
                    let segment = segment?;
                    let DataKind::Active { offset_expr, .. } = &segment.kind else {
                        anyhow::bail!("Only active data segments are supported.");
                    };
                    self.data.push((constant(offset_expr)?, segment.data));
                }
            }
            Payload::CustomSection(custom) => self.names.extend(function_names(&custom)?),
            _ => {}
        }
        Ok(())
    }

    /// The names of the functions that must be in the first part: exports, the start function,
    /// functions with ambiguous names, and those called by functions that the linker did not know.
    pub(super) fn roots(&self, known: &BTreeSet<&str>) -> Result<BTreeSet<&'a str>> {
        let name = |function: u32| self.names.get(&function).copied();
        let exports = self.exports.iter().filter(|export| export.kind == ExternalKind::Func);
        let called = exports.map(|export| export.index).chain(self.start);
        let mut roots: BTreeSet<&str> = called.filter_map(name).collect();
        let mut seen = BTreeSet::new();
        roots.extend(self.names.values().copied().filter(|name| !seen.insert(*name)));
        for (function, body) in (self.imported as u32..).zip(&self.bodies) {
            if name(function).is_some_and(|name| known.contains(name)) {
                continue;
            }
            for operator in body.get_operators_reader()? {
                if let Operator::Call { function_index } = operator? {
                    roots.extend(name(function_index));
                }
            }
        }
        Ok(roots)
    }

    /// The functions in the first table, by slot.
    pub(super) fn table(&self) -> Result<BTreeMap<u32, u32>> {
        let mut table = BTreeMap::new();
        for element in &self.elements {
            let ElementKind::Active { table_index: None | Some(0), offset_expr } = &element.kind
            else {
                anyhow::bail!("Only active element segments for the first table are supported.");
            };
            let ElementItems::Functions(functions) = &element.items else {
                anyhow::bail!("The table can only contain functions.");
            };
            for (place, function) in (constant(offset_expr)?..).zip(functions.clone()) {
                ensure!(
                    table.insert(place, function?).is_none(),
                    "A slot in the function table is initialized twice."
                );
            }
        }
        Ok(table)
    }

    /// Copies a section as it is.
    pub(super) fn copy(&self, module: &mut Module, id: u8) {
        if let Some(range) = self.raw.get(&id) {
            let data = &self.whole[range.clone()];
            module.section(&wasm_encoder::RawSection { id, data });
        }
    }
}

pub(super) fn read_all<T>(
    items: impl IntoIterator<Item = wasmparser::Result<T>>,
) -> Result<Vec<T>> {
    Ok(items.into_iter().collect::<Result<_, _>>()?)
}

/// The index and the name of each function; empty unless this is the section of names.
pub(super) fn function_names<'a>(custom: &CustomSectionReader<'a>) -> Result<Vec<(u32, &'a str)>> {
    let KnownCustom::Name(subsections) = custom.as_known() else { return Ok(Vec::new()) };
    let mut names = Vec::new();
    for subsection in subsections {
        if let Name::Function(functions) = subsection? {
            names.extend(read_all(functions)?.iter().map(|naming| (naming.index, naming.name)));
        }
    }
    Ok(names)
}

fn constant(expression: &wasmparser::ConstExpr) -> Result<u32> {
    match expression.get_operators_reader().read()? {
        Operator::I32Const { value } => Ok(value as u32),
        _ => anyhow::bail!("Only constant offsets are supported."),
    }
}
