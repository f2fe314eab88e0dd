//! Programs that never end, or exceed other limits.

use expect_test::{Expect, expect};

use super::{START, run_events, timer};

/// Runs `body` as the `start` handler, on line 3, and returns the resulting error.
fn error_of(body: &str) -> String {
    let program = format!("({{\n  start(node) {{\n    {body};\n  }}\n}})");
    run_events(&program, &[START]).trim_end().to_owned()
}

#[track_caller]
fn assert_hits_limit(body: &str, error: Expect) {
    error.assert_eq(&error_of(body));
}

#[track_caller]
fn assert_too_long_at(body: &str, place: &str) {
    assert_eq!(error_of(body), format!("{place} the arrays or strings are too long for one step"));
}

#[track_caller]
fn assert_loop_stops_at(body: &str, place: &str) {
    let error = "a function reached the limit of 100,000 loop iterations in one step";
    assert_eq!(error_of(body), format!("{place} {error}"));
}

#[test]
fn an_infinite_loop_is_stopped() {
    assert_loop_stops_at("while (true) { }", "3:12");
    assert_loop_stops_at("for (;;) { }", "2:15");
    assert_loop_stops_at("for (let i = 0; i >= 0; i++) { }", "3:21");
    assert_loop_stops_at("do { this.n = 1 } while (true)", "3:10");
}

#[test]
fn infinite_or_exponential_recursion_is_stopped() {
    assert_hits_limit(
        "this.start(node)",
        expect!["3:15 function calls are nested 200 levels deep: check for infinite recursion"],
    );
    assert_hits_limit(
        "const f = () => [1].forEach(f); f()",
        expect!["3:21 function calls are nested 200 levels deep: check for infinite recursion"],
    );
    assert_hits_limit(
        "const f = (n) => n < 2 ? n : f(n - 1) + f(n - 2); f(50)",
        expect!["3:45 this step never ends or does too much work"],
    );
    assert_hits_limit(
        "const f = (n) => [1, 2].map(() => n > 0 && f(n - 1)); f(50)",
        expect!["3:48 this step never ends or does too much work"],
    );
}

#[test]
fn the_number_of_effects_in_a_step_is_limited() {
    assert_hits_limit(
        "for (let i = 0; i < 20000; i++) node.setTimer(\"t\" + i, 1)",
        expect!["3:50 a step can't have more than 10000 effects"],
    );
}

#[test]
fn a_built_in_cannot_create_a_huge_string() {
    assert_too_long_at("node.send(\"n2\", \"x\".repeat(2e6))", "3:31");
    assert_too_long_at("this.text = \"x\".repeat(6e6)", "3:27");
    assert_too_long_at("\"x\".repeat(1e9)", "3:15");
    assert_too_long_at("\"x\".padEnd(1e9)", "3:15");
    assert_loop_stops_at("\"x\".repeat(1e5).replaceAll(\"x\", \"y\".repeat(1e5))", "3:47");
    assert_too_long_at("Array(1e4).fill(\"x\".repeat(1e4)).join(\"\")", "3:42");
}

#[test]
fn a_built_in_cannot_iterate_over_a_huge_array() {
    assert_too_long_at("new Array(1e9).fill(0)", "3:24");
    assert_too_long_at("Array.from({ length: 1e9 })", "3:15");
    assert_too_long_at("const a = []; a[4e9] = 1; a.indexOf(2)", "3:40");
    assert_too_long_at("const a = []; a.length = 4e9; [...a]", "3:39");
    assert_too_long_at("Math.max.apply(null, { length: 1e9 })", "3:19");
}

/// Repeating `a = [a, a]` is cheap, but each round doubles the work of traversing `a`.
#[test]
fn a_built_in_cannot_process_hugely_nested_data() {
    assert_too_long_at(
        "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; JSON.stringify(a)",
        "3:72",
    );
    assert_too_long_at(
        "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; a.flat(Infinity)",
        "3:64",
    );
    assert_too_long_at("let a = []; for (let i = 0; i < 50; i++) a = [a, a]; String(a)", "3:64");
    assert_too_long_at(
        "let a = []; for (let i = 0; i < 50000; i++) a = [a]; JSON.stringify(a)",
        "3:72",
    );
    assert_too_long_at("JSON.parse(\"[\".repeat(1e5))", "3:15");
}

#[test]
fn memory_that_is_too_large_too_deep_or_cyclic_is_rejected() {
    assert_hits_limit(
        "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; this.a = a",
        expect!["3:9 `this.a[0][0][0][0][0]…` is larger than 5 MB"],
    );
    assert_hits_limit(
        "let a = []; for (let i = 0; i < 50000; i++) a = [a]; this.a = a",
        expect!["3:9 `this.a[0][0][0][0][0]…` contains itself, or goes more than 100 levels deep"],
    );
    assert_hits_limit(
        "this.self = this",
        expect![
            "3:10 `this.self.self.self.self.self.self…` contains itself, or goes more than 100 levels deep"
        ],
    );
}

#[test]
fn a_program_with_too_many_nested_brackets_is_rejected() {
    let program = format!("({{ a: {}1{} }})", "[".repeat(5_000), "]".repeat(5_000));

    expect![[r#"
        1:105 brackets are nested more than 100 levels deep
    "#]]
    .assert_eq(&run_events(&program, &[START]));
}

#[test]
fn a_program_that_is_too_long_is_rejected() {
    let program = format!("({{ a: \"{}\" }})", "x".repeat(300_000));

    expect![[r#"
        the program is longer than 200 KB
    "#]]
    .assert_eq(&run_events(&program, &[START]));
}

/// Runs `body` on line 4 of the `start` handler, after `let s = 'x'`. Returns the node's memory or
/// the error.
fn run_start(body: &str) -> String {
    run_events(
        &format!("({{\n  start(node) {{\n    let s = 'x';\n    {body};\n  }}\n}})"),
        &[START],
    )
}

#[test]
fn a_string_cannot_grow_without_limit_through_concatenation() {
    // Doubling `s` 25 times would produce over 33 million characters.
    let bodies = [
        "for (let i = 0; i < 25; i++) s += s",
        "for (let i = 0; i < 25; i++) s = s + s + 1",
        "for (let i = 0; i < 25; i++) s = `${s}${s}`",
        "for (let i = 0; i < 25; i++) s = `😀 ${s + s}`",
        "for (let i = 0; i < 25; i++) s = '😀' && s.trim() + s",
        "for (let i = 0; i < 25; i++) try { s += s } catch { }",
        "const a = [{ s }]; for (let i = 0; i < 25; i++) a.at(0).s += a[0].s",
        "const f = (t, n) => n ? f((t) + t, n - 1) : 0; f(s, 25)",
        "while (true) s += 'some more'",
    ];

    expect![[r#"
        4:34 a string keeps growing or is larger than 5 MB
        4:34 a string keeps growing or is larger than 5 MB
        4:34 a string keeps growing or is larger than 5 MB
        4:34 a string keeps growing or is larger than 5 MB
        4:45 a string keeps growing or is larger than 5 MB
        4:40 a string keeps growing or is larger than 5 MB
        4:53 a string keeps growing or is larger than 5 MB
        4:29 a string keeps growing or is larger than 5 MB
        4:18 a string keeps growing or is larger than 5 MB
    "#]]
    .assert_eq(&bodies.map(run_start).concat());
}

/// The engine rewrites additions and templates in order to check the length of the strings they
/// build.
#[test]
fn string_length_checks_change_neither_results_nor_error_positions() {
    let sums = "let n = 1; this.a = [n + n * 3, -n + n, n++ + n, `${n + n}`.length, n + n > 3 ? s + n : 0,
        typeof `a`, 0 || s + s, (n += n, n), new Set([1]).size + n, [s][0] + s, s?.at(0) + s, ((x) => x + x)(2)]";

    // The rewritten expressions have their usual results.
    let expected = r#"{ a: [4, 0, 3, 1, "x2", "string", "xx", 4, 5, "xx", "xx", 4] }"#;
    assert_eq!(run_start(sums).trim(), expected);

    // A runaway string after them is caught, which shows that the program was rewritten.
    let outcome = run_start(&format!("{sums};\r\nfor (let i = 0; i < 25; i++) s += s"));
    expect![[r#"
        6:30 a string keeps growing or is larger than 5 MB
    "#]]
    .assert_eq(&outcome);

    // An error has the same column after `+`, which is rewritten, as after `-`, which isn't.
    assert_eq!(run_start("s = s + s; this.a.b.c()"), run_start("s = s - s; this.a.b.c()"));
}

#[test]
fn oversized_messages_and_arrays_are_rejected() {
    let bodies = [
        "node.send('n2', s.padEnd(1e7))",
        "s = s.padEnd(9e5); for (let i = 0; i < 100; i++) node.send('n2', s)",
        "let a = [1]; while (true) a = a.concat(a)",
        "[].concat({ length: 4294967295 }, { length: 2 })",
    ];

    expect![[r#"
        4:14 `msg` is larger than 1 MB
        4:63 a step can't send, save, or copy more than 20 MB
        4:43 the arrays or strings are too long for one step
        4:14 the arrays or strings are too long for one step
    "#]]
    .assert_eq(&bodies.map(run_start).concat());
}

/// Each step gets the same budget, however many instructions the engine has already run.
#[test]
fn an_endless_step_is_stopped_at_the_same_point_regardless_of_earlier_steps() {
    // `timer` logs a counter, which shows how far it got.
    let program = "({ start() { for (let i = 0; i < 20000; i++); },
        timer(node) { for (let n = 0; ; n++) { node.log(n); this.start() } } })";

    let as_first_step = run_events(program, &[timer("t")]);
    let after_other_steps = run_events(program, &[START, START, timer("t")]);

    assert_eq!(as_first_step, after_other_steps);
}

/// JavaScript converts each of these to a billion where it wants a length or a count.
const BILLIONS: [&str; 6] = [
    "1e9",
    "'1e9'",
    "[1e9]",
    "new Number(1e9)",
    "{ valueOf: () => 1e9 }",
    "{ [Symbol.toPrimitive]: () => '0x3B9ACA00' }",
];

/// Calls of built-ins whose work grows with `n`.
const COUNTED_CALLS: [&str; 22] = [
    "s.padEnd(n)",
    "s.padStart(n, 'ab')",
    "s.repeat(n)",
    "s.padEnd.call(7, n)",
    "Array.from({ length: n })",
    "Array.from({ get length() { return n } })",
    "Array.from(Object.create({ length: n }))",
    "Array.from(Object.create(Array(+n)))",
    "[].indexOf.call({ length: n }, 1)",
    "[].join.call({ length: n })",
    "[].flat.call({ length: n })",
    "[...[].values.call({ length: n })]",
    "[].concat({ length: n, [Symbol.isConcatSpreadable]: true })",
    "Math.max.apply(null, { length: n })",
    "String.raw({ raw: { length: n } })",
    "String.raw({ get raw() { return Array(+n) } })",
    "[Array(+n)].flat()",
    "[1].flatMap(() => Array(+n))",
    "JSON.stringify({ a: Array(+n) })",
    "JSON.stringify({}, Array(+n))",
    "JSON.stringify(1, (key, value) => key ? value : Array(+n))",
    "[].fill.call({ length: String(+n) }, 0)",
];

fn assert_too_long(body: &str) {
    let outcome = run_start(body);
    assert!(
        outcome.starts_with("4:") && outcome.contains("too long for one step"),
        "{body}: {outcome}"
    );
}

#[test]
fn a_huge_length_is_rejected_by_each_built_in_however_it_is_written() {
    for call in COUNTED_CALLS {
        for billion in BILLIONS {
            assert_too_long(&format!("const n = {billion}; {call}"));
        }
    }
}

#[test]
fn a_huge_string_is_rejected_even_if_it_comes_from_a_conversion_or_callback() {
    let setup = "const long = s.padEnd(1e6), wrapped = { toString: () => long }";

    for call in [
        "s.repeat.call(wrapped, 1e4)",
        "Array(1e4).join(wrapped)",
        "s.concat(...Array(1e4).fill(wrapped))",
        "s.padEnd(1e4, s).replaceAll(s, wrapped)",
        "s.padEnd(1e4, s).replaceAll(s, () => long)",
        "s.padEnd(1e4, s).replaceAll(s, () => wrapped)",
        "long.replace(s, \"$'\".repeat(1e4))",
        "s.padEnd(2e3, s).replaceAll(s, '$`'.repeat(2e3))",
        "String.raw({ raw: Array(1e4).fill(long) })",
        "JSON.parse({ toString: () => '['.repeat(1e5) })",
    ] {
        assert_too_long(&format!("{setup}; {call}"));
    }
}

/// Otherwise a value could be small for the guard, and large for the built-in.
#[test]
fn a_computed_length_is_evaluated_only_once() {
    // `next` returns 2 on its first call, and two billion after that.
    let outcome = [
        "s.padEnd({ valueOf: next })",
        "Array.from({ get length() { return next() } }, () => 0)",
        "[].join.call({ length: { valueOf: next } })",
        "[].fill.call({ get length() { return next() } }, 0)",
    ]
    .map(|call| {
        run_start(&format!("let n = 0; const next = () => n++ ? 2e9 : 2;\nthis.a = {call}"))
    });

    expect![[r#"
        { a: "x " }
        { a: [0, 0] }
        { a: "," }
        5:22 a list with a calculated `length` can't be changed
    "#]]
    .assert_eq(&outcome.concat());
}

#[test]
fn built_ins_with_length_checks_work_normally_on_small_inputs() {
    let calls = "this.a = [s.padEnd('3', '-'), s.repeat([2]), Array.from({ length: '2' }, (_, i) => i),
        [1, 2].join([0]), [1, 2].join(undefined), [1, 2].flatMap((n) => [n, n]), 'aba'.replaceAll('a', (a, i) => i),
        'ab'.replace('a', '$&$&'), String.raw`a${1}b`, new String('ab').concat([1]), JSON.parse(['7']),
        JSON.stringify([1], (_, v) => v), [].concat({ get length() { throw 1 } }).length]";

    expect![[r#"
        { a: ["x--", "xx", [0, 1], "102", "1,2", [1, 1, 2, 2], "0b2", "aab", "a1b", "ab1", 7, "[1]", 1] }
    "#]]
    .assert_eq(&run_start(calls));
}
