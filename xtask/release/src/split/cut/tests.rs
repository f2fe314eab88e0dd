//! Splits a small module in two.

use wasm_encoder::{
    GlobalSection, MemorySection, MemoryType, NameMap, NameSection, RefType, TypeSection, ValType,
};
use wasmparser::{Parser, Payload};

use super::*;

/// `main` calls `far`, which calls `near`. `load` is the loader. The first two bytes of data belong
/// to `far`.
fn program() -> Vec<u8> {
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

#[test]
fn a_function_goes_with_its_data_and_is_called_through_the_table() {
    let plan = Plan {
        deferred_functions: ["far"].into(),
        entry_points: ["far"].into(),
        deferred_data: std::iter::once(100..103).collect(),
        loader: "load",
    };
    let parts = cut(&ParsedModule::read(&program()).unwrap(), &plan).unwrap();
    let (first, later) = (ParsedModule::read(&parts.first).unwrap(), parts.deferred);
    // Three functions stay, plus a stub that calls through the table and a stub that loads the
    // deferred module.
    assert_eq!((first.bodies.len(), first.tables[0].initial), (5, 2));
    assert_eq!(first.function_table().unwrap(), [(1, 4)].into());
    assert_eq!(first.data, [(100, &b"\0\0\0near"[..])]);
    let names: Vec<_> = first.exports.iter().map(|export| export.name).collect();
    assert_eq!(names, ["main", "0", "$0", "#0", "@0"]);

    let mut imports = Vec::new();
    for payload in Parser::new(0).parse_all(&later) {
        match payload.unwrap() {
            Payload::ImportSection(section) => {
                imports.extend(section.into_imports().map(|import| import.unwrap().name.to_owned()))
            }
            Payload::FunctionSection(functions) => assert_eq!(functions.count(), 1),
            Payload::DataSection(data) => {
                let data: Vec<_> = data.into_iter().map(|data| data.unwrap().data).collect();
                assert_eq!(data, [b"far"]);
            }
            _ => {}
        }
    }
    assert_eq!(imports, ["0", "$0", "#0", "@0"]);
}

#[test]
fn a_program_without_the_function_that_loads_is_refused() {
    let plan = Plan {
        deferred_functions: [].into(),
        entry_points: [].into(),
        deferred_data: Vec::new(),
        loader: "gone",
    };
    assert!(cut(&ParsedModule::read(&program()).unwrap(), &plan).is_err());
}
