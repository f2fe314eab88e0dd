//! Programs that never end, or exceed other limits.

use expect_test::expect;

use super::{START, play, timer};

/// Function bodies that never end or do far too much.
const BODIES: [&str; 28] = [
    "while (true) { }",
    "for (;;) { }",
    "for (let i = 0; i >= 0; i++) { }",
    "do { this.n = 1 } while (true)",
    "this.start(node)",
    "const f = () => [1].forEach(f); f()",
    "const f = (n) => n < 2 ? n : f(n - 1) + f(n - 2); f(50)",
    "const f = (n) => [1, 2].map(() => n > 0 && f(n - 1)); f(50)",
    "for (let i = 0; i < 20000; i++) node.setTimer(\"t\" + i, 1)",
    "node.send(\"n2\", \"x\".repeat(2e6))",
    "this.text = \"x\".repeat(6e6)",
    "\"x\".repeat(1e9)",
    "\"x\".padEnd(1e9)",
    "\"x\".repeat(1e5).replaceAll(\"x\", \"y\".repeat(1e5))",
    "new Array(1e9).fill(0)",
    "Array.from({ length: 1e9 })",
    "const a = []; a[4e9] = 1; a.indexOf(2)",
    "const a = []; a.length = 4e9; [...a]",
    "Math.max.apply(null, { length: 1e9 })",
    "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; JSON.stringify(a)",
    "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; a.flat(Infinity)",
    "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; String(a)",
    "let a = []; for (let i = 0; i < 50; i++) a = [a, a]; this.a = a",
    "let a = []; for (let i = 0; i < 50000; i++) a = [a]; this.a = a",
    "let a = []; for (let i = 0; i < 50000; i++) a = [a]; JSON.stringify(a)",
    "this.self = this",
    "JSON.parse(\"[\".repeat(1e5))",
    "Array(1e4).fill(\"x\".repeat(1e4)).join(\"\")",
];

#[test]
fn a_step_ends_whatever_the_program_does() {
    let mut outcome = String::new();
    for body in BODIES {
        outcome += &format!(
            "{body}\n    {}",
            play(&format!("({{\n  start(node) {{\n    {body};\n  }}\n}})"), &[START])
        );
    }
    expect![[r#"
        while (true) { }
            3:12 a function reached the limit of 100,000 loop iterations in one step
        for (;;) { }
            2:15 a function reached the limit of 100,000 loop iterations in one step
        for (let i = 0; i >= 0; i++) { }
            3:21 a function reached the limit of 100,000 loop iterations in one step
        do { this.n = 1 } while (true)
            3:10 a function reached the limit of 100,000 loop iterations in one step
        this.start(node)
            3:15 function calls are nested 200 levels deep: check for infinite recursion
        const f = () => [1].forEach(f); f()
            3:21 function calls are nested 200 levels deep: check for infinite recursion
        const f = (n) => n < 2 ? n : f(n - 1) + f(n - 2); f(50)
            3:45 this step never ends or does too much work
        const f = (n) => [1, 2].map(() => n > 0 && f(n - 1)); f(50)
            3:48 this step never ends or does too much work
        for (let i = 0; i < 20000; i++) node.setTimer("t" + i, 1)
            3:50 a step can't have more than 10000 effects
        node.send("n2", "x".repeat(2e6))
            3:31 the arrays or strings are too long for one step
        this.text = "x".repeat(6e6)
            3:27 the arrays or strings are too long for one step
        "x".repeat(1e9)
            3:15 the arrays or strings are too long for one step
        "x".padEnd(1e9)
            3:15 the arrays or strings are too long for one step
        "x".repeat(1e5).replaceAll("x", "y".repeat(1e5))
            3:47 a function reached the limit of 100,000 loop iterations in one step
        new Array(1e9).fill(0)
            3:24 the arrays or strings are too long for one step
        Array.from({ length: 1e9 })
            3:15 the arrays or strings are too long for one step
        const a = []; a[4e9] = 1; a.indexOf(2)
            3:40 the arrays or strings are too long for one step
        const a = []; a.length = 4e9; [...a]
            3:39 the arrays or strings are too long for one step
        Math.max.apply(null, { length: 1e9 })
            3:19 the arrays or strings are too long for one step
        let a = []; for (let i = 0; i < 50; i++) a = [a, a]; JSON.stringify(a)
            3:72 the arrays or strings are too long for one step
        let a = []; for (let i = 0; i < 50; i++) a = [a, a]; a.flat(Infinity)
            3:64 the arrays or strings are too long for one step
        let a = []; for (let i = 0; i < 50; i++) a = [a, a]; String(a)
            3:64 the arrays or strings are too long for one step
        let a = []; for (let i = 0; i < 50; i++) a = [a, a]; this.a = a
            3:9 `this.a[0][0][0][0][0]…` is larger than 5 MB
        let a = []; for (let i = 0; i < 50000; i++) a = [a]; this.a = a
            3:9 `this.a[0][0][0][0][0]…` contains itself, or goes more than 100 levels deep
        let a = []; for (let i = 0; i < 50000; i++) a = [a]; JSON.stringify(a)
            3:72 the arrays or strings are too long for one step
        this.self = this
            3:10 `this.self.self.self.self.self.self…` contains itself, or goes more than 100 levels deep
        JSON.parse("[".repeat(1e5))
            3:15 the arrays or strings are too long for one step
        Array(1e4).fill("x".repeat(1e4)).join("")
            3:42 the arrays or strings are too long for one step
    "#]].assert_eq(&outcome);
}

#[test]
fn a_text_of_brackets_or_without_end_is_refused() {
    let deep = format!("({{ a: {}1{} }})", "[".repeat(5_000), "]".repeat(5_000));
    expect![[r#"
        1:105 brackets are nested more than 100 levels deep
    "#]]
    .assert_eq(&play(&deep, &[START]));
    let long = format!("({{ a: \"{}\" }})", "x".repeat(300_000));
    expect![[r#"
        the program is longer than 200 KB
    "#]]
    .assert_eq(&play(&long, &[START]));
}

fn start(body: &str) -> String {
    play(&format!("({{\n  start(node) {{\n    let s = 'x';\n    {body};\n  }}\n}})"), &[START])
}

#[test]
fn a_text_can_not_grow_without_end() {
    for body in [
        "for (let i = 0; i < 25; i++) s += s",
        "for (let i = 0; i < 25; i++) s = s + s + 1",
        "for (let i = 0; i < 25; i++) s = `${s}${s}`",
        "for (let i = 0; i < 25; i++) s = `😀 ${s + s}`",
        "for (let i = 0; i < 25; i++) s = '😀' && s.trim() + s",
        "for (let i = 0; i < 25; i++) try { s += s } catch { }",
        "const a = [{ s }]; for (let i = 0; i < 25; i++) a.at(0).s += a[0].s",
        "const f = (t, n) => n ? f((t) + t, n - 1) : 0; f(s, 25)",
        "while (true) s += 'some more'",
    ] {
        let outcome = start(body);
        assert!(
            outcome.starts_with("4:") && outcome.contains("a string keeps growing"),
            "{body}: {outcome}"
        );
    }
}

#[test]
fn measuring_texts_changes_neither_results_nor_places() {
    let sums = "let n = 1; this.a = [n + n * 3, -n + n, n++ + n, `${n + n}`.length, n + n > 3 ? s + n : 0,
        typeof `a`, 0 || s + s, (n += n, n), new Set([1]).size + n, [s][0] + s, s?.at(0) + s, ((x) => x + x)(2)]";
    let expected = r#"{ a: [4, 0, 3, 1, "x2", "string", "xx", 4, 5, "xx", "xx", 4] }"#;
    assert_eq!(start(sums).trim(), expected);
    let outcome = start(&format!("{sums};\r\nfor (let i = 0; i < 25; i++) s += s"));
    assert!(outcome.contains("string keeps growing"), "these sums are measured: {outcome}");
    assert_eq!(start("s = s + s; this.a.b.c()"), start("s = s - s; this.a.b.c()"));
}

#[test]
fn large_data_is_refused() {
    let outcome = [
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
    .assert_eq(&outcome.map(start).concat());
}

/// The machine has fewer instructions left the second time.
#[test]
fn a_step_without_an_end_fails_the_same_after_other_steps() {
    let text = "({ start() { for (let i = 0; i < 20000; i++); },
        timer(node) { for (let n = 0; ; n++) { node.log(n); this.start() } } })";
    assert_eq!(play(text, &[timer("t")]), play(text, &[START, START, timer("t")]));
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
    let outcome = start(body);
    assert!(
        outcome.starts_with("4:") && outcome.contains("too long for one step"),
        "{body}: {outcome}"
    );
}

#[test]
fn a_length_is_guarded_in_every_form() {
    for (call, billion) in COUNTED_CALLS.iter().flat_map(|call| BILLIONS.map(|it| (call, it))) {
        assert_too_long(&format!("const n = {billion}; {call}"));
    }
}

#[test]
fn a_text_is_guarded_in_every_form() {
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
        assert_too_long(&format!(
            "const long = s.padEnd(1e6), wrapped = {{ toString: () => long }}; {call}"
        ));
    }
}

/// Otherwise a value could be small for the guard, and large for the built-in.
#[test]
fn a_length_is_calculated_once() {
    let outcome = [
        "s.padEnd({ valueOf: next })",
        "Array.from({ get length() { return next() } }, () => 0)",
        "[].join.call({ length: { valueOf: next } })",
        "[].fill.call({ get length() { return next() } }, 0)",
    ]
    .map(|call| start(&format!("let n = 0; const next = () => n++ ? 2e9 : 2;\nthis.a = {call}")));
    expect![[r#"
        { a: "x " }
        { a: [0, 0] }
        { a: "," }
        5:22 a list with a calculated `length` can't be changed
    "#]]
    .assert_eq(&outcome.concat());
}

#[test]
fn small_lengths_work_in_every_form() {
    let calls = "this.a = [s.padEnd('3', '-'), s.repeat([2]), Array.from({ length: '2' }, (_, i) => i),
        [1, 2].join([0]), [1, 2].join(undefined), [1, 2].flatMap((n) => [n, n]), 'aba'.replaceAll('a', (a, i) => i),
        'ab'.replace('a', '$&$&'), String.raw`a${1}b`, new String('ab').concat([1]), JSON.parse(['7']),
        JSON.stringify([1], (_, v) => v), [].concat({ get length() { throw 1 } }).length]";
    expect![[r#"
        { a: ["x--", "xx", [0, 1], "102", "1,2", [1, 1, 2, 2], "0b2", "aab", "a1b", "ab1", 7, "[1]", 1] }
    "#]]
    .assert_eq(&start(calls));
}
