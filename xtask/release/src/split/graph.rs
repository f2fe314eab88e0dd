//! The reference graph of a linked module, built from the relocations that the linker left in it
//! (`--emit-relocs`).
//!
//! Nodes are functions and pieces of constant data. The format is described in the tool conventions
//! of WebAssembly, `Linking.md`.

use std::ops::Range;

use anyhow::{Context, Result, ensure};
use wasmparser::{
    CustomSectionReader, DataKind, DataSectionReader, KnownCustom, Linking, Operator, Parser,
    Payload, RelocSectionReader, SymbolInfo, TypeRef,
};

use super::module::{function_names, read_all};

/// A piece of data: its addresses in memory.
type Addresses = Range<u32>;

/// A node's index: functions come first, then data.
type Node = usize;

#[derive(Default)]
pub(crate) struct Graph<'a> {
    /// The name of each function.
    names: Vec<&'a str>,
    /// Sorted by start address.
    data: Vec<Addresses>,
    /// For each node, the nodes that it refers to.
    edges: Vec<Vec<Node>>,
}

/// The relevant sections of a linked module.
#[derive(Default)]
struct Sections<'a> {
    functions: usize,
    names: Vec<(u32, &'a str)>,
    code_start: usize,
    /// The file range of each function body.
    bodies: Vec<Range<usize>>,
    data_start: usize,
    segments: Vec<Segment>,
    symbols: Vec<SymbolInfo<'a>>,
    code: Vec<(usize, usize)>,
    data: Vec<(usize, usize)>,
}

/// A segment of data: where it is in the file, and in memory.
struct Segment {
    file: Range<usize>,
    address: u32,
}

/// The functions and data that are reached.
pub(crate) struct Reachability<'g, 'a> {
    graph: &'g Graph<'a>,
    is_reached: Vec<bool>,
}

impl<'a> Graph<'a> {
    /// Reads a linked module; `None` if it was linked without its relocations.
    pub(crate) fn read(linked: &'a [u8]) -> Result<Option<Self>> {
        let sections = Sections::read(linked)?;
        if sections.code.is_empty() {
            return Ok(None);
        }
        let mut names = vec![""; sections.functions];
        for (function, name) in &sections.names {
            *names
                .get_mut(*function as usize)
                .context("The name section refers to a function that doesn't exist.")? = name;
        }
        let mut graph = Self { names, ..Self::default() };
        graph.connect(&sections)?;
        Ok(Some(graph))
    }

    fn connect(&mut self, sections: &Sections) -> Result<()> {
        let mut data: Vec<(Addresses, usize)> = Vec::new();
        for (number, symbol) in sections.symbols.iter().enumerate() {
            let SymbolInfo::Data { symbol: Some(place), .. } = symbol else { continue };
            // Zero-initialized memory has no segment in the file.
            if let Some(segment) = sections.segments.get(place.index as usize) {
                let start = segment.address + place.offset;
                data.push((start..start + place.size, number));
            }
        }
        data.sort_by_key(|(addresses, _)| (addresses.start, addresses.end));
        let functions = self.names.len();
        let mut nodes: Vec<Option<Node>> = vec![None; sections.symbols.len()];
        for (number, symbol) in sections.symbols.iter().enumerate() {
            if let SymbolInfo::Func { index, .. } = symbol {
                nodes[number] = Some(*index as usize);
            }
        }
        for (place, (_, number)) in data.iter().enumerate() {
            nodes[*number] = Some(functions + place);
        }
        self.data = data.into_iter().map(|(addresses, _)| addresses).collect();
        self.edges = vec![Vec::new(); functions + self.data.len()];

        let imported = functions - sections.bodies.len();
        for (offset, symbol) in &sections.code {
            let at = sections.code_start + offset;
            let body = sections.bodies.partition_point(|body| body.end <= at);
            let target = nodes.get(*symbol).copied().flatten();
            self.edges[imported + body].extend(target);
        }
        for (offset, symbol) in &sections.data {
            let at = sections.data_start + offset;
            let segment = sections.segments.iter().find(|segment| segment.file.contains(&at));
            let segment = segment.context("A relocation is outside the data segments.")?;
            let address = segment.address + (at - segment.file.start) as u32;
            let Some(target) = nodes.get(*symbol).copied().flatten() else { continue };
            let holders = self.data_at(address);
            ensure!(!holders.is_empty(), "Found a relocation in data that has no symbol.");
            for place in holders {
                self.edges[functions + place].push(target);
            }
        }
        Ok(())
    }

    /// The pieces of data that contain this address. Only strings overlap, and these are short.
    fn data_at(&self, address: u32) -> Vec<usize> {
        const MAX_OVERLAPPING: usize = 64;
        let end = self.data.partition_point(|addresses| addresses.start <= address);
        let start = end.saturating_sub(MAX_OVERLAPPING);
        (start..end).filter(|place| self.data[*place].contains(&address)).collect()
    }

    /// The names of all functions.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'a str> {
        self.names.iter().copied()
    }

    /// Finds everything reachable from the root functions without passing through a function that
    /// matches `is_cut`.
    pub(crate) fn reach(
        &self,
        is_root: impl Fn(&str) -> bool,
        is_cut: impl Fn(&str) -> bool,
    ) -> Reachability<'_, 'a> {
        let mut is_reached = vec![false; self.edges.len()];
        let cut: Vec<bool> = self.names.iter().map(|name| is_cut(name)).collect();
        let is_cut = |node: Node| cut.get(node).copied().unwrap_or_default();
        let mut open =
            Vec::from_iter((0..self.names.len()).filter(|function| is_root(self.names[*function])));
        while let Some(node) = open.pop() {
            if !is_cut(node) && !std::mem::replace(&mut is_reached[node], true) {
                open.extend(&self.edges[node]);
            }
        }
        Reachability { graph: self, is_reached }
    }
}

impl<'a> Reachability<'_, 'a> {
    /// The functions that are not reached.
    pub(crate) fn functions_beyond(&self) -> impl Iterator<Item = &'a str> {
        let names = self.graph.names.iter().zip(&self.is_reached);
        names.filter(|(_, is_reached)| !**is_reached).map(|(name, _)| *name)
    }

    /// The unreached functions that a reached node refers to.
    pub(crate) fn border(&self) -> impl Iterator<Item = &'a str> {
        let nodes = (0..self.is_reached.len()).filter(|node| self.is_reached[*node]);
        let targets = nodes.flat_map(|node| &self.graph.edges[node]);
        let beyond = targets.filter(|target| !self.is_reached[**target]);
        beyond.filter_map(|target| self.graph.names.get(*target).copied())
    }

    /// The addresses of data that nothing reached refers to.
    pub(crate) fn data_beyond(&self) -> Vec<Addresses> {
        let first = self.graph.names.len();
        let mut beyond: Vec<Addresses> = Vec::new();
        // The end of the reached data so far. The data is sorted by start address.
        let mut reached_end = 0;
        for (place, addresses) in self.graph.data.iter().enumerate() {
            if self.is_reached[first + place] {
                while let Some(last) = beyond.last_mut().filter(|last| last.end > addresses.start) {
                    last.end = addresses.start;
                    if last.start < last.end {
                        break;
                    }
                    beyond.pop();
                }
                reached_end = reached_end.max(addresses.end);
                continue;
            }
            let covered = beyond.last().map_or(reached_end, |last| last.end.max(reached_end));
            let start = addresses.start.max(covered);
            if start < addresses.end {
                match beyond.last_mut().filter(|last| last.end == start) {
                    Some(last) => last.end = addresses.end,
                    None => beyond.push(start..addresses.end),
                }
            }
        }
        beyond
    }
}

impl<'a> Sections<'a> {
    fn read(linked: &'a [u8]) -> Result<Self> {
        let mut sections = Self::default();
        for payload in Parser::new(0).parse_all(linked) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        let is_function = matches!(import?.ty, TypeRef::Func(_));
                        sections.functions += usize::from(is_function);
                    }
                }
                Payload::FunctionSection(functions) => {
                    sections.functions += functions.count() as usize;
                }
                Payload::CodeSectionStart { range, .. } => sections.code_start = range.start,
                Payload::CodeSectionEntry(body) => sections.bodies.push(body.range()),
                Payload::DataSection(data) => sections.read_data(data)?,
                Payload::CustomSection(custom) => sections.read_custom(&custom)?,
                _ => {}
            }
        }
        Ok(sections)
    }

    fn read_data(&mut self, data: DataSectionReader) -> Result<()> {
        self.data_start = data.range().start;
        for segment in data {
            let segment = segment?;
            let DataKind::Active { offset_expr, .. } = &segment.kind else { continue };
            let Operator::I32Const { value } = offset_expr.get_operators_reader().read()? else {
                continue;
            };
            let file = segment.range.end - segment.data.len()..segment.range.end;
            self.segments.push(Segment { file, address: value as u32 });
        }
        Ok(())
    }

    fn read_custom(&mut self, custom: &CustomSectionReader<'a>) -> Result<()> {
        self.names.extend(function_names(custom)?);
        match (custom.as_known(), custom.name()) {
            (KnownCustom::Linking(linking), _) => {
                for section in linking.subsections() {
                    if let Linking::SymbolTable(symbols) = section? {
                        self.symbols = read_all(symbols)?;
                    }
                }
            }
            (KnownCustom::Reloc(section), "reloc.CODE") => self.code.extend(references(&section)?),
            (KnownCustom::Reloc(section), "reloc.DATA") => self.data.extend(references(&section)?),
            _ => {}
        }
        Ok(())
    }
}

/// The offset and the symbol index of each relocation that refers to a function or to data.
fn references(relocations: &RelocSectionReader) -> Result<Vec<(usize, usize)>> {
    use wasmparser::RelocationType as Type;
    let is_reference = |kind| {
        matches!(kind, Type::FunctionIndexLeb | Type::TableIndexI32 | Type::TableIndexSleb)
            || matches!(kind, Type::MemoryAddrI32 | Type::MemoryAddrLeb | Type::MemoryAddrSleb)
    };
    let references = read_all(relocations.entries())?
        .into_iter()
        .filter(|relocation| is_reference(relocation.ty));
    Ok(references
        .map(|relocation| (relocation.offset as usize, relocation.index as usize))
        .collect())
}
