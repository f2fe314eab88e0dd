//! Mistakes that are found before a program runs. Each error is shown as `line:column message`.

use expect_test::{Expect, expect};
use kvorum_js::JavaScript;
use kvorum_sim::program::{Engine, Source};

use super::describe_failure;

#[track_caller]
fn assert_accepted(program: &str) {
    assert_eq!(JavaScript.check(&Source::new(program)), Ok(()));
}

#[track_caller]
fn error_of(program: &str) -> String {
    describe_failure(&JavaScript.check(&Source::new(program)).expect_err(program))
}

#[track_caller]
fn assert_rejected(program: &str, error: Expect) {
    error.assert_eq(&error_of(program));
}

#[track_caller]
fn assert_class_rejected(program: &str) {
    let error = "1:7 the class can only have a constructor, fields, and methods, without \
                 `extends`, `static`, `#`, or computed names";
    assert_eq!(error_of(program), error);
}

#[track_caller]
fn assert_call_too_early(program: &str, place: &str) {
    let advice = "move it into `start`, or replace it with its result";
    let error = format!("{place} this call can't run before the node starts: {advice}");
    assert_eq!(error_of(program), error);
}

#[test]
fn a_syntax_error_is_reported_with_its_cause() {
    assert_rejected("({ start(node) { } }", expect!["1:1 this `(` is never closed"]);
    assert_rejected(
        "({\n  start(node) {\n    if (a { b() }\n  }\n})",
        expect!["3:11 `)` is missing before `{`"],
    );
    assert_rejected(
        "({\n  log: []\n  start(node) { }\n})",
        expect!["3:3 a comma is missing before `start`"],
    );
    assert_rejected("({ name: \"n1 })", expect!["unterminated string literal"]);
    assert_rejected(
        "({\n  start(node) {\n    const a = node.saved.get(1;\n  }\n})",
        expect!["3:31 `)` is missing before `;`"],
    );
    assert_rejected(
        "({\n  start(node) {\n    node.send('n1' 5);\n  }\n})",
        expect!["3:20 a comma or `)` is missing before `5`"],
    );
    assert_rejected(
        "({\n  start(node) {\n    let a = 1;\n    { let a }\n    let a = 2;\n  }\n})",
        expect!["5:9 `a` is already declared on line 3: remove or rename one of them"],
    );
}

#[test]
fn a_program_must_be_a_single_object_in_parentheses() {
    assert_rejected(
        "",
        expect!["the program must end with an object in parentheses: ({ start(node) { … } })"],
    );
    assert_rejected(
        "{\n  log: [],\n  start(node) { },\n}",
        expect!["1:1 the object needs parentheses around it: ({ … })"],
    );
    assert_rejected(
        "const A = 1;\n{\n  start(node) { },\n};",
        expect!["2:1 the object needs parentheses around it: ({ … })"],
    );
    assert_rejected(
        "class Log { add(entry) { } }\n({})",
        expect!["1:7 only the program itself can be a class: use plain objects for its data"],
    );
    assert_rejected(
        "function start(node) { }",
        expect!["the program must end with an object in parentheses: ({ start(node) { … } })"],
    );
    assert_rejected(
        "({}); ({})",
        expect!["a program must have one object in parentheses, but this one has several"],
    );
    assert_rejected(
        "5 + 5",
        expect![
            "1:1 only constants and functions are allowed outside the program's object, ({ … })"
        ],
    );
}

#[test]
fn unsupported_language_features_are_rejected() {
    assert_rejected(
        "export default {\n  start(node) { },\n}",
        expect![
            "1:1 `import` and `export` aren't supported: write one file with an object in parentheses, ({ … })"
        ],
    );
    assert_rejected(
        "import fs from 'fs';\n({})",
        expect![
            "1:1 `import` and `export` aren't supported: write one file with an object in parentheses, ({ … })"
        ],
    );
    assert_rejected(
        "({ async start(node) { } })",
        expect!["1:22 `async` isn't supported: continue in a message or timer handler instead"],
    );
    assert_rejected(
        "({ start(node) { return /a+/ } })",
        expect!["1:25 regular expressions can run too long: use `includes`, `indexOf`, or `split`"],
    );
    assert_rejected(
        "({ start(node) { return 5n } })",
        expect!["1:25 can't use BigInt: remove the `n`"],
    );
    assert_rejected(
        "({ start(node) { return 2 ** node.now } })",
        expect!["1:25 use Math.pow(a, b), because the result of a ** b can vary between machines"],
    );
}

#[test]
fn a_handler_that_uses_this_cannot_be_an_arrow_function() {
    assert_rejected(
        "({ start: (node) => { this.term = 1 } })",
        expect!["1:11 an arrow function has no `this` here: write name(node) { … }"],
    );
}

#[test]
fn a_program_can_be_a_class_with_a_constructor_fields_and_methods() {
    assert_accepted(
        "const A = 1\nclass Node { a = A; constructor() { this.b = this.twice() } twice() \
         { return 2 * this.a } }",
    );
}

#[test]
fn a_class_that_could_keep_state_outside_its_fields_is_rejected() {
    assert_rejected(
        "class Node { }\nnew Node()",
        expect![
            "2:5 don't refer to the class outside its body: Kvorum creates an instance for each node"
        ],
    );
    assert_rejected(
        "class Node { }\nfunction count() { Node = 1 }",
        expect![
            "2:20 don't refer to the class outside its body: Kvorum creates an instance for each node"
        ],
    );
    assert_class_rejected("class Node { static count = 0 }");
    assert_class_rejected("class Node { #count = 0 }");
    assert_class_rejected("class Node extends Map { }");
    assert_rejected(
        "class Node { constructor() { let count = 0; this.next = () => count++ } }",
        expect![
            "1:50 `this.next` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets"
        ],
    );
    assert_rejected(
        "const A = {};\nclass Node {\n  constructor() { A.count = 0 }\n}",
        expect!["3:19 `count` is read-only: keep data that changes in a field of `this`"],
    );
}

#[test]
fn a_class_cannot_have_async_methods() {
    assert_rejected(
        "class Node { async start(node) { } }",
        expect!["1:32 `async` isn't supported: continue in a message or timer handler instead"],
    );
}

#[test]
fn a_program_cannot_have_two_classes() {
    assert_rejected(
        "class Node { }\nclass Log { }",
        expect!["2:7 only the program itself can be a class: use plain objects for its data"],
    );
}

/// All nodes would share such a variable.
#[test]
fn top_level_variables_are_rejected() {
    assert_rejected(
        "let count = 0;\n({})",
        expect![
            "1:5 `count` would be shared by all nodes: make it a `const`, or use a field such as `this.count`"
        ],
    );
    assert_rejected(
        "var count = 0;\n({})",
        expect![
            "1:5 `count` would be shared by all nodes: make it a `const`, or use a field such as `this.count`"
        ],
    );
}

#[test]
fn code_that_would_run_before_the_node_starts_is_rejected() {
    assert_call_too_early("const next = (() => { let n = 0; return () => ++n })();\n({})", "1:53");
    assert_rejected(
        "if (true) { }\n({})",
        expect!["only constants and functions are allowed outside the program's object, ({ … })"],
    );
    assert_call_too_early("const random = Math.random();\n({})", "1:27");
    assert_call_too_early("const f = () => 1;\n({ a: f() })", "2:8");
    assert_call_too_early("const a = [1, 2].map((x) => x);\n({})", "1:21");
}

#[test]
fn a_constant_cannot_have_a_getter_or_a_conversion_method() {
    assert_rejected(
        "const a = { get b() { return 1 } };\n({})",
        expect!["1:21 a constant can't have getters or setters: use a function"],
    );
    assert_rejected(
        "const a = { valueOf() { return 1 } };\n({})",
        expect!["1:13 this name has a special meaning in JavaScript: choose another one"],
    );
}

#[test]
fn a_constant_can_be_computed_with_pure_built_ins() {
    assert_accepted(
        "const a = Math.max(1, 2), b = new Map([[1, 2]]), c = Object.keys({ a });\n({})",
    );
}
