//! Plain data goes into a program and comes out as it was.

use std::collections::BTreeMap;

use expect_test::expect;
use kvorum_js::JavaScript;
use kvorum_sim::program::{EffectKind, Engine, Event, ProgramValue, Source};
use proptest::prelude::*;

use super::{START, context, copied, play, timer};

fn data() -> impl Strategy<Value = ProgramValue> {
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
    fn data_survives_the_disk_the_memory_and_a_message(data in data()) {
        let text = "({ start(node) { this.data = node.saved }, timer(node) { node.send(\"n2\", \
            structuredClone(this.data)) } })";
        let source = Source::new(text);
        let start = Event::Start { saved: Some(data.clone()) };
        let first = JavaScript.step(&source, None, &context(), &start);
        prop_assert_eq!(first.failed, None);
        prop_assert_eq!(first.memory.get("data"), Some(&data));
        // Once from the cached objects, and once from new ones.
        for memory in [first.memory.clone(), copied(&first.memory)] {
            let second = JavaScript.step(&source, Some(&memory), &context(), &timer("t"));
            prop_assert_eq!(second.failed, None);
            prop_assert_eq!(&second.memory, &memory);
            let does = &second.effects[0].does;
            let is_sent = matches!(does, EffectKind::Send { message, .. } if *message == data);
            prop_assert!(is_sent);
        }
    }
}

#[test]
fn what_is_no_plain_data_is_refused_with_its_field() {
    let values = [
        "() => 1",
        "Symbol(\"a\")",
        "node",
        "new Error(\"a\")",
        "[1].values()",
        "{ get a() { return 1 } }",
        "{ [Symbol.iterator]: 1 }",
        "Object.create({ a: 1 })",
        "[1, , 3]",
        "[1, undefined]",
        "Object.assign([1], { a: 1 })",
        "new Map([[\"a\", undefined]])",
        "new Map([[\"a\", [() => 1]]])",
        "\"😀\"[0]",
        "Object(1)",
    ];
    let mut outcome = String::new();
    for value in values {
        outcome += &play(
            &format!("({{\n  start(node) {{\n    this.log = {{ last: {value} }};\n  }}\n}})"),
            &[START],
        );
    }
    expect![[r#"
        3:10 `this.log.last` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is a symbol: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is not plain data: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is not plain data: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is not plain data: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last.a` is a getter or setter: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is an object with symbols: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is not plain data: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` is a list with gaps: fill it with null, or use an object or a Map
        3:10 `this.log.last[1]` is undefined: check for a misspelled name, or use null
        3:10 `this.log.last` is a list with fields: use an object
        3:10 `this.log.last.get("a")` is undefined: check for a misspelled name, or use null
        3:10 `this.log.last.get("a")[0]` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:10 `this.log.last` contains half of a character: characters such as 😀 have a length of 2
        3:10 `this.log.last` is not plain data: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
    "#]].assert_eq(&outcome);
}
