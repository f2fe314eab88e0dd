//! Rewrites a WebAssembly module to enforce the same execution and memory limits in every engine.
//!
//! In a browser, the only way to stop a runaway call is to terminate the worker it's running in.
//! That isn't an option for the app, which runs its cluster on the main thread. Instead, this crate
//! adds an exported counter, [`FUEL`], to the module. Each loop iteration costs one unit of fuel,
//! and bulk copies and fills cost one unit per 32 bytes. The module traps when it runs out, so the
//! host refills the counter before each call.
//!
//! Use [`metered`] to add the counter to a trusted module. For untrusted modules, use [`confined`],
//! which also charges fuel for function calls and limits memory.

use std::error::Error;

use wasm_encoder::reencode::{Reencode, RoundtripReencoder};
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, ExportKind, ExportSection, Function, FunctionSection,
    GlobalSection, GlobalType, InstructionSink, MemorySection, Module, RawSection, TypeSection,
    ValType,
};
use wasmparser::{
    BinaryReader, CodeSectionReader, FunctionBody, MemorySectionReader, Operator, Parser, Payload,
    TypeRef,
};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// The name of the exported counter.
pub const FUEL: &str = "fuel";

const BYTES_PER_UNIT: i32 = 32;

const PAGE_BYTES: u64 = 1 << 16;

/// Go's table has an item for each function.
const MAX_TABLE_ITEMS: u64 = 1 << 20;

/// A module with limits.
pub struct Metered {
    pub bytes: Vec<u8>,
    /// The module and the name of each function that it imports.
    pub imports: Vec<(String, String)>,
    /// The names under which its own mutable globals are exported. With its memory, they are all of
    /// its state.
    pub globals: Vec<String>,
}

/// The indexes of the items that are added to a module.
#[derive(Default)]
struct Meter {
    fuel: u32,
    /// The function that takes the fuel for a number of bytes, and returns that number.
    charge: u32,
    charge_type: u32,
    charges_calls: bool,
}

/// Adds the counter to a module of our own.
pub fn metered(bytes: &[u8]) -> Result<Metered> {
    rewrite(bytes, None)
}

/// Adds the counter to somebody else's module. Its calls take fuel too, and its memory can't grow
/// beyond `max_bytes`.
pub fn confined(bytes: &[u8], max_bytes: u64) -> Result<Metered> {
    rewrite(bytes, Some(max_bytes / PAGE_BYTES))
}

fn rewrite(bytes: &[u8], max_pages: Option<u64>) -> Result<Metered> {
    let mut meter = Meter { charges_calls: max_pages.is_some(), ..Meter::default() };
    let (mut module, mut imports, mut mutable) = (Module::new(), Vec::new(), Vec::new());
    for payload in Parser::new(0).parse_all(bytes) {
        let payload = payload?;
        check(&payload, &mut imports)?;
        match payload {
            Payload::TypeSection(reader) => {
                let mut types = TypeSection::new();
                RoundtripReencoder.parse_type_section(&mut types, reader)?;
                meter.charge_type = types.len();
                types.ty().function([ValType::I32], [ValType::I32]);
                module.section(&types);
            }
            Payload::FunctionSection(reader) => {
                let mut functions = FunctionSection::new();
                RoundtripReencoder.parse_function_section(&mut functions, reader)?;
                meter.charge = functions.len() + u32::try_from(imports.len())?;
                module.section(functions.function(meter.charge_type));
            }
            Payload::MemorySection(reader) => {
                module.section(&memory(reader, max_pages)?);
            }
            Payload::GlobalSection(reader) => {
                for (index, global) in (0..).zip(reader.clone()) {
                    if global?.ty.mutable {
                        mutable.push(index);
                    }
                }
                let mut globals = GlobalSection::new();
                RoundtripReencoder.parse_global_section(&mut globals, reader)?;
                meter.fuel = globals.len();
                let counter = GlobalType { val_type: ValType::I32, mutable: true, shared: false };
                module.section(globals.global(counter, &ConstExpr::i32_const(0)));
            }
            Payload::ExportSection(reader) => {
                let mut exports = ExportSection::new();
                RoundtripReencoder.parse_export_section(&mut exports, reader)?;
                for index in &mutable {
                    exports.export(&global_name(*index), ExportKind::Global, *index);
                }
                module.section(exports.export(FUEL, ExportKind::Global, meter.fuel));
            }
            Payload::CodeSectionStart { range, .. } => {
                let mut code = CodeSection::new();
                let section = bytes.get(range.clone()).ok_or("its code is truncated")?;
                for body in CodeSectionReader::new(BinaryReader::new(section, range.start))? {
                    code.raw(&meter.instrument(bytes, &body?)?);
                }
                module.section(code.function(&meter.charge_function()));
            }
            // Without them, two builds of the same code are equal, and a cache has both.
            Payload::CustomSection(_) if max_pages.is_some() => {}
            other => {
                if let Some((id, range)) = other.as_section() {
                    module.section(&RawSection { id, data: &bytes[range] });
                }
            }
        }
    }
    let globals = mutable.into_iter().map(global_name).collect();
    Ok(Metered { bytes: module.finish(), imports, globals })
}

fn global_name(index: u32) -> String {
    format!("global{index}")
}

/// Refuses sections that could get around the limits, and lists the imports.
fn check(payload: &Payload<'_>, imports: &mut Vec<(String, String)>) -> Result<()> {
    match payload {
        Payload::ImportSection(reader) => {
            for import in reader.clone().into_imports() {
                let import = import?;
                if !matches!(import.ty, TypeRef::Func(_)) {
                    return Err("it imports something other than functions".into());
                }
                imports.push((import.module.to_owned(), import.name.to_owned()));
            }
        }
        Payload::TableSection(reader) => {
            for table in reader.clone() {
                if table?.ty.initial > MAX_TABLE_ITEMS || reader.count() > 1 {
                    return Err("its tables are too large".into());
                }
            }
        }
        _ => {}
    }
    Ok(())
}

fn memory(reader: MemorySectionReader<'_>, max_pages: Option<u64>) -> Result<MemorySection> {
    let mut memories = MemorySection::new();
    for memory in reader {
        let mut memory = RoundtripReencoder.memory_type(memory?)?;
        memory.maximum = max_pages.or(memory.maximum);
        if memory.maximum.is_some_and(|max| memory.minimum > max) || !memories.is_empty() {
            return Err("it needs too much memory".into());
        }
        memories.memory(memory);
    }
    Ok(memories)
}

impl Meter {
    /// A function's body that takes fuel. `bytes` is the whole module.
    fn instrument(&self, bytes: &[u8], body: &FunctionBody<'_>) -> Result<Vec<u8>> {
        let (mut output, mut copied) = (Vec::new(), body.range().start);
        let mut copy_up_to = |output: &mut Vec<u8>, end: usize| {
            output.extend_from_slice(&bytes[std::mem::replace(&mut copied, end)..end]);
        };
        let mut operators = body.get_operators_reader()?;
        if self.charges_calls {
            copy_up_to(&mut output, operators.original_position());
            self.take_one(&mut output);
        }
        while !operators.eof() {
            match operators.read_with_offset()? {
                (Operator::Loop { .. }, _) => {
                    copy_up_to(&mut output, operators.original_position());
                    self.take_one(&mut output);
                }
                // The number of bytes is on top of the stack.
                (Operator::MemoryCopy { .. } | Operator::MemoryFill { .. }, start) => {
                    copy_up_to(&mut output, start);
                    InstructionSink::new(&mut output).call(self.charge);
                }
                (Operator::GlobalSet { global_index }, _) if global_index >= self.fuel => {
                    return Err("it sets an undefined global variable".into());
                }
                (Operator::TableGrow { .. }, _) => return Err("it grows a table".into()),
                _ => {}
            }
        }
        copy_up_to(&mut output, body.range().end);
        Ok(output)
    }

    fn take_one(&self, output: &mut Vec<u8>) {
        let mut code = InstructionSink::new(output);
        code.global_get(self.fuel).i32_const(1).i32_sub().global_set(self.fuel);
        code.global_get(self.fuel).i32_const(0).i32_lt_s();
        code.if_(BlockType::Empty).unreachable().end();
    }

    /// The next loop notices if this function has taken the last fuel.
    fn charge_function(&self) -> Function {
        let mut function = Function::new([]);
        let mut code = function.instructions();
        code.global_get(self.fuel).local_get(0).i32_const(BYTES_PER_UNIT).i32_div_u();
        code.i32_sub().global_set(self.fuel).local_get(0).end();
        function
    }
}
