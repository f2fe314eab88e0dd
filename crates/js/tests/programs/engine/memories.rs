//! Plain data goes into a program and comes out as it was.

use std::collections::BTreeMap;

use expect_test::{Expect, expect};
use kvorum_js::JavaScript;
use kvorum_sim::program::{EffectKind, Engine, Event, ProgramValue, Source};
use proptest::prelude::*;

use super::{START, context, deep_copy, run_events, timer};

/// Generates nested values of every kind that a program can store.
fn plain_data() -> impl Strategy<Value = ProgramValue> {
    let text =
        prop_oneof!["[a-c]{0,3}", any::<String>()].prop_map(|text| ProgramValue::text(&text));
    let number = prop_oneof![any::<f64>(), (-5..5).prop_map(f64::from), Just(-0.0), Just(0.5)];
    let number = number
        .prop_map(|number| ProgramValue::Number(if number.is_nan() { f64::NAN } else { number }));
    let leaf = prop_oneof![
        Just(ProgramValue::Null),
        any::<bool>().prop_map(ProgramValue::Bool),
        number,
        text
    ];

    leaf.prop_recursive(4, 60, 8, |inner| {
        let items = || prop::collection::vec(inner.clone(), 0..40);
        let named = prop::collection::btree_map(
            "[a-z_]{1,4}|__proto__|length|constructor",
            inner.clone(),
            0..6,
        );
        let keyed = prop::collection::btree_map("[a-c]{0,2}", inner.clone(), 0..6);
        let entries = |map: BTreeMap<String, ProgramValue>| {
            map.into_iter().map(|(key, value)| (ProgramValue::text(&key), value)).collect()
        };
        prop_oneof![
            items().prop_map(|items| ProgramValue::List(items.into())),
            named.prop_map(|map| ProgramValue::record(
                map.iter().map(|(name, value)| (&**name, value.clone()))
            )),
            keyed.prop_map(move |map| ProgramValue::Map(entries(map))),
            prop::collection::btree_set("[a-c]{0,3}", 0..6).prop_map(|set| ProgramValue::Set(
                set.iter().map(|text| ProgramValue::text(text)).collect()
            )),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]
    #[test]
    fn plain_data_is_unchanged_after_being_loaded_stored_and_sent(data in plain_data()) {
        let text = "({ start(node) { this.data = node.saved }, timer(node) { node.send(\"n2\", \
            structuredClone(this.data)) } })";
        let source = Source::new(text);

        // `start` copies the data from the disk into memory.
        let start = Event::Start { saved: Some(data.clone()) };
        let first = JavaScript.step(&source, None, &context(), &start);
        prop_assert_eq!(first.failed, None);
        prop_assert_eq!(first.memory.get("data"), Some(&data));

        // `timer` sends it. Try the engine's cached objects first, and then a copy that isn't
        // cached.
        for memory in [first.memory.clone(), deep_copy(&first.memory)] {
            let second = JavaScript.step(&source, Some(&memory), &context(), &timer("t"));
            prop_assert_eq!(second.failed, None);
            prop_assert_eq!(&second.memory, &memory);
            let effect = &second.effects[0].kind;
            let is_sent = matches!(effect, EffectKind::Send { message, .. } if *message == data);
            prop_assert!(is_sent);
        }
    }
}

/// Assigns `value` to `this.log.last`, and checks the resulting error.
fn storing_error(value: &str) -> String {
    let program = format!("({{\n  start(node) {{\n    this.log = {{ last: {value} }};\n  }}\n}})");
    run_events(&program, &[START]).trim_end().to_owned()
}

#[track_caller]
fn assert_cannot_store(value: &str, error: Expect) {
    error.assert_eq(&storing_error(value));
}

#[track_caller]
fn assert_not_plain(value: &str, problem: &str) {
    let advice = "you can store and send only strings, numbers, booleans, null, arrays, \
                  plain objects, Maps, and Sets";
    assert_eq!(storing_error(value), format!("3:10 {problem}: {advice}"));
}

#[test]
fn functions_and_symbols_cannot_be_stored() {
    assert_not_plain("() => 1", "`this.log.last` is a function");
    assert_not_plain("Symbol(\"a\")", "`this.log.last` is a symbol");
    assert_not_plain(
        "new Map([[\"a\", [() => 1]]])",
        r#"`this.log.last.get("a")[0]` is a function"#,
    );
}

#[test]
fn objects_that_are_not_plain_data_cannot_be_stored() {
    assert_not_plain("node", "`this.log.last` is not plain data");
    assert_not_plain("new Error(\"a\")", "`this.log.last` is not plain data");
    assert_not_plain("[1].values()", "`this.log.last` is not plain data");
    assert_not_plain("{ get a() { return 1 } }", "`this.log.last.a` is a getter or setter");
    assert_not_plain("{ [Symbol.iterator]: 1 }", "`this.log.last` is an object with symbols");
    assert_not_plain("Object.create({ a: 1 })", "`this.log.last` is not plain data");
    assert_not_plain("Object(1)", "`this.log.last` is not plain data");
}

#[test]
fn a_list_with_gaps_or_named_fields_cannot_be_stored() {
    assert_cannot_store(
        "[1, , 3]",
        expect![
            "3:10 `this.log.last` is a list with gaps: fill it with null, or use an object or a Map"
        ],
    );
    assert_cannot_store(
        "Object.assign([1], { a: 1 })",
        expect!["3:10 `this.log.last` is a list with fields: use an object"],
    );
}

#[test]
fn undefined_cannot_be_stored_in_a_list_or_map() {
    assert_cannot_store(
        "[1, undefined]",
        expect!["3:10 `this.log.last[1]` is undefined: check for a misspelled name, or use null"],
    );
    assert_cannot_store(
        "new Map([[\"a\", undefined]])",
        expect![[
            r#"3:10 `this.log.last.get("a")` is undefined: check for a misspelled name, or use null"#
        ]],
    );
}

#[test]
fn a_string_with_an_unpaired_surrogate_cannot_be_stored() {
    assert_cannot_store(
        "\"😀\"[0]",
        expect![
            "3:10 `this.log.last` contains half of a character: characters such as 😀 have a length of 2"
        ],
    );
}
