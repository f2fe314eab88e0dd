//! Splits a small module in two.

use wasm_encoder::{
    GlobalSection, MemorySection, MemoryType, NameMap, NameSection, RefType, TypeSection, ValType,
};
use wasmparser::{Parser, Payload};

use super::*;

/// `main` calls `far`, which calls `near`. `load` is the loader. The data is `farnear` at
/// address 100, and its first three bytes belong to `far`.
fn sample_module() -> Vec<u8> {
    let mut module = Module::new();
    let mut types = TypeSection::new();
    types.ty().function([], []);
    module.section(&types);

    let mut functions = FunctionSection::new();
    (0..4).for_each(|_| {
        functions.function(0);
    });
    module.section(&functions);

    let mut tables = TableSection::new();
    let (element_type, maximum) = (RefType::FUNCREF, Some(1));
    tables.table(TableType { element_type, table64: false, minimum: 1, maximum, shared: false });
    module.section(&tables);

    let mut memories = MemorySection::new();
    let memory = MemoryType {
        minimum: 1,
        maximum: None,
        memory64: false,
        shared: false,
        page_size_log2: None,
    };
    memories.memory(memory);
    module.section(&memories);

    let mut globals = GlobalSection::new();
    let global = wasm_encoder::GlobalType { val_type: ValType::I32, mutable: true, shared: false };
    globals.global(global, &ConstExpr::i32_const(0));
    module.section(&globals);

    let mut exports = ExportSection::new();
    exports.export("main", ExportKind::Func, 0);
    module.section(&exports);

    let mut code = CodeSection::new();
    for calls in [Some(1), Some(2), None, None] {
        let mut body = Function::new([]);
        if let Some(function) = calls {
            body.instructions().call(function);
        }
        body.instructions().end();
        code.function(&body);
    }
    module.section(&code);

    let mut data = DataSection::new();
    data.active(0, &ConstExpr::i32_const(100), *b"farnear");
    module.section(&data);

    let (mut names, mut map) = (NameSection::new(), NameMap::new());
    (0..).zip(["main", "far", "near", "load"]).for_each(|(index, name)| map.append(index, name));
    names.functions(&map);
    module.section(&names);
    module.finish()
}

/// Splits the sample module, deferring `far` and its data.
fn cut_off_far() -> Modules {
    let plan = Plan {
        deferred_functions: ["far"].into(),
        entry_points: ["far"].into(),
        deferred_data: std::iter::once(100..103).collect(),
        loader: "load",
    };
    cut(&ParsedModule::read(&sample_module()).unwrap(), &plan).unwrap()
}

#[test]
fn the_first_module_calls_a_deferred_function_through_the_table() {
    let modules = cut_off_far();
    let first = ParsedModule::read(&modules.first).unwrap();

    // Three functions stay, plus a stub that calls through the table and a stub that loads the
    // deferred module.
    assert_eq!(first.bodies.len(), 5);

    // The table gains slot 1, which starts out with the loading stub, function 4.
    assert_eq!(first.tables[0].initial, 2);
    assert_eq!(first.function_table().unwrap(), [(1, 4)].into());
}

#[test]
fn the_first_module_drops_the_deferred_data_and_exports_what_is_shared() {
    let modules = cut_off_far();
    let first = ParsedModule::read(&modules.first).unwrap();

    assert_eq!(first.data, [(100, &b"\0\0\0near"[..])]);

    // The short names stand for the function, global, table, and memory that both modules use.
    let exports: Vec<_> = first.exports.iter().map(|export| export.name).collect();
    assert_eq!(exports, ["main", "0", "$0", "#0", "@0"]);
}

#[test]
fn the_deferred_module_has_the_function_and_its_data_and_imports_the_rest() {
    let deferred = cut_off_far().deferred;

    let mut imports = Vec::new();
    let mut function_count = 0;
    let mut segments: Vec<&[u8]> = Vec::new();
    for payload in Parser::new(0).parse_all(&deferred) {
        match payload.unwrap() {
            Payload::ImportSection(section) => {
                imports.extend(section.into_imports().map(|import| import.unwrap().name.to_owned()))
            }
            Payload::FunctionSection(section) => function_count += section.count(),
            Payload::DataSection(section) => {
                segments.extend(section.into_iter().map(|segment| segment.unwrap().data))
            }
            _ => {}
        }
    }

    assert_eq!(function_count, 1);
    assert_eq!(segments, [b"far"]);
    // These are the first module's names for the shared function, global, table, and memory.
    assert_eq!(imports, ["0", "$0", "#0", "@0"]);
}

#[test]
fn a_plan_whose_loader_does_not_exist_is_rejected() {
    let plan = Plan {
        deferred_functions: [].into(),
        entry_points: [].into(),
        deferred_data: Vec::new(),
        loader: "gone",
    };

    assert!(cut(&ParsedModule::read(&sample_module()).unwrap(), &plan).is_err());
}
