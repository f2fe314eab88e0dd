//! Common mistakes, and their error messages.

use expect_test::expect;
use kvorum_js::JavaScript;
use kvorum_sim::program::{Engine, Source};

use super::{START, describe_failure, play, set};

/// The mistakes that are found before a program runs.
fn check(texts: &[&str]) -> String {
    let outcome = texts.iter().map(|text| match JavaScript.check(&Source::new(*text)) {
        Ok(()) => "fine\n".to_owned(),
        Err(failure) => describe_failure(&failure) + "\n",
    });
    outcome.collect()
}

#[test]
fn a_text_that_is_no_program() {
    let texts = [
        "",
        "({ start(node) { } }",
        "({\n  start(node) {\n    if (a { b() }\n  }\n})",
        "({\n  log: []\n  start(node) { }\n})",
        "({ name: \"n1 })",
        "{\n  log: [],\n  start(node) { },\n}",
        "const A = 1;\n{\n  start(node) { },\n};",
        "export default {\n  start(node) { },\n}",
        "import fs from 'fs';\n({})",
        "class Log { add(entry) { } }\n({})",
        "function start(node) { }",
        "({}); ({})",
        "5 + 5",
        "({ async start(node) { } })",
        "({ start: (node) => { this.term = 1 } })",
        "({ start(node) { return /a+/ } })",
        "({ start(node) { return 5n } })",
        "({ start(node) { return 2 ** node.now } })",
        "({\n  start(node) {\n    const a = node.saved.get(1;\n  }\n})",
        "({\n  start(node) {\n    node.send('n1' 5);\n  }\n})",
        "({\n  start(node) {\n    let a = 1;\n    { let a }\n    let a = 2;\n  }\n})",
    ];
    expect![[r#"
        the program must end with an object in parentheses: ({ start(node) { … } })
        1:1 this `(` is never closed
        3:11 `)` is missing before `{`
        3:3 a comma is missing before `start`
        unterminated string literal
        1:1 the object needs parentheses around it: ({ … })
        2:1 the object needs parentheses around it: ({ … })
        1:1 `import` and `export` aren't supported: write one file with an object in parentheses, ({ … })
        1:1 `import` and `export` aren't supported: write one file with an object in parentheses, ({ … })
        1:7 only the program itself can be a class: use plain objects for its data
        the program must end with an object in parentheses: ({ start(node) { … } })
        a program must have one object in parentheses, but this one has several
        1:1 only constants and functions are allowed outside the program's object, ({ … })
        1:22 `async` isn't supported: continue in a message or timer handler instead
        1:11 an arrow function has no `this` here: write name(node) { … }
        1:25 regular expressions can run too long: use `includes`, `indexOf`, or `split`
        1:25 can't use BigInt: remove the `n`
        1:25 use Math.pow(a, b), because the result of a ** b can vary between machines
        3:31 `)` is missing before `;`
        3:20 a comma or `)` is missing before `5`
        5:9 `a` is already declared on line 3: remove or rename one of them
    "#]].assert_eq(&check(&texts));
}

#[test]
fn a_class_that_could_keep_state_outside_of_its_fields() {
    let texts = [
        "const A = 1\nclass Node { a = A; constructor() { this.b = this.twice() } twice() \
         { return 2 * this.a } }",
        "class Node { }\nnew Node()",
        "class Node { }\nfunction count() { Node = 1 }",
        "class Node { static count = 0 }",
        "class Node { #count = 0 }",
        "class Node extends Map { }",
        "class Node { async start(node) { } }",
        "class Node { }\nclass Log { }",
        "class Node { constructor() { let count = 0; this.next = () => count++ } }",
        "const A = {};\nclass Node {\n  constructor() { A.count = 0 }\n}",
    ];
    expect![[r#"
        fine
        2:5 don't refer to the class outside its body: Kvorum creates an instance for each node
        2:20 don't refer to the class outside its body: Kvorum creates an instance for each node
        1:7 the class can only have a constructor, fields, and methods, without `extends`, `static`, `#`, or computed names
        1:7 the class can only have a constructor, fields, and methods, without `extends`, `static`, `#`, or computed names
        1:7 the class can only have a constructor, fields, and methods, without `extends`, `static`, `#`, or computed names
        1:32 `async` isn't supported: continue in a message or timer handler instead
        2:7 only the program itself can be a class: use plain objects for its data
        1:50 `this.next` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        3:19 `count` is read-only: keep data that changes in a field of `this`
    "#]].assert_eq(&check(&texts));
}

#[test]
fn what_would_be_shared_by_all_nodes() {
    let texts = [
        "let count = 0;\n({})",
        "var count = 0;\n({})",
        "const next = (() => { let n = 0; return () => ++n })();\n({})",
        "const a = { get b() { return 1 } };\n({})",
        "const a = { valueOf() { return 1 } };\n({})",
        "if (true) { }\n({})",
        "const random = Math.random();\n({})",
        "const f = () => 1;\n({ a: f() })",
        "const a = [1, 2].map((x) => x);\n({})",
        "const a = Math.max(1, 2), b = new Map([[1, 2]]), c = Object.keys({ a });\n({})",
    ];
    expect![[r#"
        1:5 `count` would be shared by all nodes: make it a `const`, or use a field such as `this.count`
        1:5 `count` would be shared by all nodes: make it a `const`, or use a field such as `this.count`
        1:53 this call can't run before the node starts: move it into `start`, or replace it with its result
        1:21 a constant can't have getters or setters: use a function
        1:13 this name has a special meaning in JavaScript: choose another one
        only constants and functions are allowed outside the program's object, ({ … })
        1:27 this call can't run before the node starts: move it into `start`, or replace it with its result
        2:8 this call can't run before the node starts: move it into `start`, or replace it with its result
        1:21 this call can't run before the node starts: move it into `start`, or replace it with its result
        fine
    "#]].assert_eq(&check(&texts));
}

#[test]
fn nothing_outside_of_the_memory_changes() {
    let changes = [
        "limit = 2",
        "LIMITS.low = 2",
        "LIMITS.all.push(2)",
        "NAMES.add(\"b\")",
        "NAMES.clear()",
        "help.count = 1",
        "Array.prototype.x = 1",
        "Object.prototype.toString = 1",
        "Math.PI = 3",
        "this.start = 1",
        "node.leader = 1",
        "globalThis.x = 1",
        "[].values().__proto__ = 1; Object.getPrototypeOf([].values()).next = 1",
        "Object.assign(LIMITS, { low: 2 })",
        "new Function(\"return 1\")",
        "(() => 1).constructor(\"return 1\")",
    ];
    let mut outcome = String::new();
    for change in changes {
        let text = format!(
            "const LIMITS = {{ low: 1, all: [] }}, NAMES = new Set([\"a\"]);\n\
             function help() {{ }}\n({{ start(node) {{ {change} }} }})"
        );
        outcome += &play(&text, &[START]);
    }
    expect![[r#"
        3:18 `limit` is not declared: write `let limit`, or use `this.limit` to keep it between steps
        3:18 `low` is read-only: keep data that changes in a field of `this`
        3:33 `0` is read-only: keep data that changes in a field of `this`
        3:27 a constant can't be changed
        3:29 a constant can't be changed
        3:18 `count` is read-only: keep data that changes in a field of `this`
        3:18 `x` is read-only: keep data that changes in a field of `this`
        3:18 cannot redefine property: toString
        3:18 `PI` is read-only: keep data that changes in a field of `this`
        3:18 `start` is read-only: keep data that changes in a field of `this`
        3:18 `node.leader` can't be set: what a node remembers is in `this`
        3:18 `globalThis` is not declared
        3:66 `next` is read-only: keep data that changes in a field of `this`
        3:31 `low` is read-only: keep data that changes in a field of `this`
        3:22 `Function` is not declared
        3:39 strings can't be evaluated as code
    "#]].assert_eq(&outcome);
}

/// The outcome of running each body in `start`.
fn run(bodies: &[&str]) -> String {
    let outcome = bodies.iter().map(|body| {
        let text = format!(
            "function help() {{\n  this.term = 1;\n}}\n({{\n  start(node) {{\n    {body};\n  }}\n\
             }})"
        );
        format!("{body}\n    {}", play(&text, &[START]))
    });
    outcome.collect()
}

#[test]
fn what_the_node_can_not_do() {
    let bodies = [
        "throw \"a text\"",
        "throw new Error(\"an error\")",
        "throw new TypeError(\"a type\")",
        "throw { a: 1 }",
        "throw undefined",
        "node.send(\"n9\", 1)",
        "node.send(2, 1)",
        "node.send([\"n2\", \"n3\"], 1)",
        "node.send(\"n2\")",
        "node.send(\"n2\", { deep: [() => 1] })",
        "node.sendTo(\"n2\", 1)",
        "node.setTimer(\"t\", this.pause * 2)",
        "node.setTimer(\"t\")",
        "node.setTimer(\"t\", -1)",
        "node.setTimer(5, 5)",
        "node.reply(1)",
        "node.reply(undefined, null)",
        "node.reply(1, {})",
    ];
    expect![[r#"
        throw "a text"
            6:11 a text
        throw new Error("an error")
            6:11 an error
        throw new TypeError("a type")
            6:11 a type
        throw { a: 1 }
            6:11 an object was thrown: use new Error("…") to give it a message
        throw undefined
            6:11 undefined was thrown
        node.send("n9", 1)
            6:14 there is no node "n9": the others are n2, n3
        node.send(2, 1)
            6:14 expected a node name such as "n2", but got 2
        node.send(["n2", "n3"], 1)
            6:14 expected a node name such as "n2", but got object
        node.send("n2")
            6:14 `msg` is undefined: check for a misspelled name, or use null
        node.send("n2", { deep: [() => 1] })
            6:14 `msg.deep[0]` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets
        node.sendTo("n2", 1)
            6:5 `node` has no `sendTo`: it has id, peers, now, saved, random(), send(), save(), setTimer(), stopTimer(), reply(), redirect(), log()
        node.setTimer("t", this.pause * 2)
            6:18 the delay for timer "t" is NaN: something in the calculation is undefined
        node.setTimer("t")
            6:18 the delay for timer "t" is not a number
        node.setTimer("t", -1)
            6:18 the delay for timer "t" is negative
        node.setTimer(5, 5)
            6:18 the first argument must be a timer name, such as "election"
        node.reply(1)
            6:15 `node.reply(id, before)` needs the value that the key had before, or null
        node.reply(undefined, null)
            6:15 the first argument must be the `id` of a request
        node.reply(1, {})
            6:15 a reply must be a string or null, but its type is object
    "#]].assert_eq(&run(&bodies));
}

#[test]
fn what_goes_wrong_in_javascript() {
    let bodies = [
        "this.votes.add(1)",
        "this.add(1)",
        "help()",
        "x = 1",
        "this.x = y",
        "const a = 1; a = 2",
        "for (const entry of this.log) { }",
        "const [a] = 5",
        "const { a } = this.log",
        "[1].forEach(function () { this.x = 1 })",
        "Date.now()",
        "setTimeout(() => 1, 5)",
        "null.x = 1",
        "[3, 1].sort((a, b) => a.x.y)",
        "JSON.parse(\"{\")",
        "new Array(-1)",
        "const a = 1;\n    this.term = 2;\n    const b = [this.log.size, this.log.last.term]",
        "const list = [1, 2]\n    list.forEach((x) => this.votes[x].push(x))",
    ];
    expect![[r#"
        this.votes.add(1)
            6:5 `this.votes` is undefined or null here
        this.add(1)
            6:13 `this.add` is not a function
        help()
            2:3 `this` is undefined here: use an arrow function, (x) => …, to keep the outer `this`
        x = 1
            6:5 `x` is not declared: write `let x`, or use `this.x` to keep it between steps
        this.x = y
            6:14 `y` is not declared
        const a = 1; a = 2
            6:18 `a` is a constant
        for (const entry of this.log) { }
            6:25 `this.log` is undefined or null here
        const [a] = 5
            6:17 `5` is not iterable
        const { a } = this.log
            6:19 `this.log` is undefined or null here
        [1].forEach(function () { this.x = 1 })
            6:31 `this` is undefined here: use an arrow function, (x) => …, to keep the outer `this`
        Date.now()
            6:5 `Date` isn't available: use `node.now` to get the time
        setTimeout(() => 1, 5)
            6:5 `setTimeout` isn't available: use `node.setTimer(name, ms)` instead
        null.x = 1
            6:5 `null` is undefined or null here
        [3, 1].sort((a, b) => a.x.y)
            6:31 `a.x` is undefined or null here
        JSON.parse("{")
            6:15 EOF while parsing an object at line 1 column 1
        new Array(-1)
            6:5 invalid array length
        const a = 1;
            this.term = 2;
            const b = [this.log.size, this.log.last.term]
            8:25 `this.log` is undefined or null here
        const list = [1, 2]
            list.forEach((x) => this.votes[x].push(x))
            7:36 `this.votes` is undefined or null here
    "#]]
    .assert_eq(&run(&bodies));
}

#[test]
fn a_value_that_is_undefined_is_named_only_where_it_is_known() {
    let bodies = [
        "const e = [], at = 1;\n    this.x = at === 0 ? 0 : e[at - 1].t",
        "const go = (node, { a }) => a;\n    go(node, undefined)",
        "const { a } = [1].find(() => false)",
        "const list = [];\n    const [a] = list[1];",
    ];
    let said = run(&bodies);
    let sentences: Vec<&str> = said.lines().filter(|line| line.contains('`')).collect();
    let pattern = "can't destructure undefined with a pattern such as `{ a, b }` or `[a, b]`";
    let expected = [
        "`e[at - 1]` is undefined or null here",
        pattern,
        pattern,
        "`list[1]` is undefined or null here",
    ];
    assert_eq!(sentences.len(), expected.len(), "{said}");
    assert!(sentences.iter().zip(expected).all(|(line, end)| line.ends_with(end)), "{said}");
}

#[test]
fn a_failed_step_leaves_what_was_there_and_what_was_logged() {
    let text = "({\n  term: 1,\n  start(node) { this.term = 2 },\n  request(node) {\n    \
        this.term = 3;\n    node.save(this);\n    node.log(\"here\");\n    throw \"oh\";\n  },\n})";
    expect![[r#"
        7: log here
        8:11 oh
    "#]]
    .assert_eq(&play(text, &[START, set("x", "1")]));
    let output = super::first(text, &set("x", "1"));
    assert_eq!(output.memory.to_string(), "{ term: 1 }");
}
