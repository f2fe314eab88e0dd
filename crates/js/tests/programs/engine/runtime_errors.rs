//! Mistakes that are found while a program runs. Each error is shown as `line:column message`.

use expect_test::{Expect, expect};

use super::{START, first_step, run_events, set_request};

/// Runs `statement` on line 3 of a program that has the constants `LIMITS` and `NAMES` and the
/// function `help`.
fn mutation_error(statement: &str) -> String {
    let program = format!(
        "const LIMITS = {{ low: 1, all: [] }}, NAMES = new Set([\"a\"]);\n\
         function help() {{ }}\n({{ start(node) {{ {statement} }} }})"
    );
    run_events(&program, &[START]).trim_end().to_owned()
}

#[track_caller]
fn assert_mutation_fails(statement: &str, error: Expect) {
    error.assert_eq(&mutation_error(statement));
}

#[track_caller]
fn assert_read_only(statement: &str, place: &str, field: &str) {
    let error = "is read-only: keep data that changes in a field of `this`";
    assert_eq!(mutation_error(statement), format!("{place} `{field}` {error}"));
}

/// Runs `body` as the `start` handler, beginning on line 6. The program also has a function `help`,
/// which uses `this` on line 2.
fn start_error(body: &str) -> String {
    let program = format!(
        "function help() {{\n  this.term = 1;\n}}\n({{\n  start(node) {{\n    {body};\n  }}\n}})"
    );
    run_events(&program, &[START]).trim_end().to_owned()
}

#[track_caller]
fn assert_start_fails(body: &str, error: Expect) {
    error.assert_eq(&start_error(body));
}

#[track_caller]
fn assert_undefined(body: &str, place: &str, value: &str) {
    assert_eq!(start_error(body), format!("{place} `{value}` is undefined or null here"));
}

/// `LIMITS`, `NAMES`, and `help` are declared at the top of the program.
#[test]
fn top_level_constants_and_functions_are_read_only() {
    assert_read_only("LIMITS.low = 2", "3:18", "low");
    assert_read_only("LIMITS.all.push(2)", "3:33", "0");
    assert_mutation_fails("NAMES.add(\"b\")", expect!["3:27 a constant can't be changed"]);
    assert_mutation_fails("NAMES.clear()", expect!["3:29 a constant can't be changed"]);
    assert_read_only("help.count = 1", "3:18", "count");
    assert_read_only("Object.assign(LIMITS, { low: 2 })", "3:31", "low");
}

#[test]
fn built_in_objects_are_read_only() {
    assert_read_only("Array.prototype.x = 1", "3:18", "x");
    assert_mutation_fails(
        "Object.prototype.toString = 1",
        expect!["3:18 cannot redefine property: toString"],
    );
    assert_read_only("Math.PI = 3", "3:18", "PI");
    assert_read_only(
        "[].values().__proto__ = 1; Object.getPrototypeOf([].values()).next = 1",
        "3:66",
        "next",
    );
}

#[test]
fn handlers_and_the_node_object_are_read_only() {
    assert_read_only("this.start = 1", "3:18", "start");
    assert_mutation_fails(
        "node.leader = 1",
        expect!["3:18 `node.leader` can't be set: what a node remembers is in `this`"],
    );
}

#[test]
fn a_step_cannot_create_a_global_variable() {
    assert_mutation_fails(
        "limit = 2",
        expect![
            "3:18 `limit` is not declared: write `let limit`, or use `this.limit` to keep it between steps"
        ],
    );
    assert_mutation_fails("globalThis.x = 1", expect!["3:18 `globalThis` is not declared"]);
}

#[test]
fn a_step_cannot_evaluate_a_string_as_code() {
    assert_mutation_fails("new Function(\"return 1\")", expect!["3:22 `Function` is not declared"]);
    assert_mutation_fails(
        "(() => 1).constructor(\"return 1\")",
        expect!["3:39 strings can't be evaluated as code"],
    );
}

#[test]
fn a_thrown_value_becomes_the_error_message() {
    assert_start_fails("throw \"a text\"", expect!["6:11 a text"]);
    assert_start_fails("throw new Error(\"an error\")", expect!["6:11 an error"]);
    assert_start_fails("throw new TypeError(\"a type\")", expect!["6:11 a type"]);
    assert_start_fails(
        "throw { a: 1 }",
        expect![[r#"6:11 an object was thrown: use new Error("…") to give it a message"#]],
    );
    assert_start_fails("throw undefined", expect!["6:11 undefined was thrown"]);
}

#[test]
fn send_rejects_an_invalid_recipient_or_message() {
    assert_start_fails(
        "node.send(\"n9\", 1)",
        expect![[r#"6:14 there is no node "n9": the others are n2, n3"#]],
    );
    assert_start_fails(
        "node.send(2, 1)",
        expect![[r#"6:14 expected a node name such as "n2", but got 2"#]],
    );
    assert_start_fails(
        "node.send([\"n2\", \"n3\"], 1)",
        expect![[r#"6:14 expected a node name such as "n2", but got object"#]],
    );
    assert_start_fails(
        "node.send(\"n2\")",
        expect!["6:14 `msg` is undefined: check for a misspelled name, or use null"],
    );
    assert_start_fails(
        "node.send(\"n2\", { deep: [() => 1] })",
        expect![
            "6:14 `msg.deep[0]` is a function: you can store and send only strings, numbers, booleans, null, arrays, plain objects, Maps, and Sets"
        ],
    );
}

#[test]
fn calling_an_unknown_node_method_lists_the_known_ones() {
    assert_start_fails(
        "node.sendTo(\"n2\", 1)",
        expect![
            "6:5 `node` has no `sendTo`: it has id, peers, now, saved, random(), send(), save(), setTimer(), stopTimer(), reply(), redirect(), log()"
        ],
    );
}

#[test]
fn set_timer_rejects_an_invalid_name_or_delay() {
    assert_start_fails(
        "node.setTimer(\"t\", this.pause * 2)",
        expect![[
            r#"6:18 the delay for timer "t" is NaN: something in the calculation is undefined"#
        ]],
    );
    assert_start_fails(
        "node.setTimer(\"t\")",
        expect![[r#"6:18 the delay for timer "t" is not a number"#]],
    );
    assert_start_fails(
        "node.setTimer(\"t\", -1)",
        expect![[r#"6:18 the delay for timer "t" is negative"#]],
    );
    assert_start_fails(
        "node.setTimer(5, 5)",
        expect![[r#"6:18 the first argument must be a timer name, such as "election""#]],
    );
}

#[test]
fn reply_rejects_an_invalid_request_id_or_value() {
    assert_start_fails(
        "node.reply(1)",
        expect!["6:15 `node.reply(id, before)` needs the value that the key had before, or null"],
    );
    assert_start_fails(
        "node.reply(undefined, null)",
        expect!["6:15 the first argument must be the `id` of a request"],
    );
    assert_start_fails(
        "node.reply(1, {})",
        expect!["6:15 a reply must be a string or null, but its type is object"],
    );
}

#[test]
fn using_an_undefined_value_names_the_expression() {
    assert_undefined("this.votes.add(1)", "6:5", "this.votes");
    assert_undefined("for (const entry of this.log) { }", "6:25", "this.log");
    assert_undefined("const { a } = this.log", "6:19", "this.log");
    assert_undefined("null.x = 1", "6:5", "null");
    assert_undefined("[3, 1].sort((a, b) => a.x.y)", "6:31", "a.x");
    assert_undefined(
        "const a = 1;\n    this.term = 2;\n    const b = [this.log.size, this.log.last.term]",
        "8:25",
        "this.log",
    );
    assert_undefined(
        "const list = [1, 2]\n    list.forEach((x) => this.votes[x].push(x))",
        "7:36",
        "this.votes",
    );
}

/// `help` is a top-level function that assigns to `this.term`.
#[test]
fn using_this_in_a_plain_function_suggests_an_arrow_function() {
    assert_start_fails(
        "help()",
        expect![
            "2:3 `this` is undefined here: use an arrow function, (x) => …, to keep the outer `this`"
        ],
    );
    assert_start_fails(
        "[1].forEach(function () { this.x = 1 })",
        expect![
            "6:31 `this` is undefined here: use an arrow function, (x) => …, to keep the outer `this`"
        ],
    );
}

#[test]
fn misusing_a_variable_names_the_variable() {
    assert_start_fails(
        "x = 1",
        expect!["6:5 `x` is not declared: write `let x`, or use `this.x` to keep it between steps"],
    );
    assert_start_fails("this.x = y", expect!["6:14 `y` is not declared"]);
    assert_start_fails("const a = 1; a = 2", expect!["6:18 `a` is a constant"]);
}

#[test]
fn a_value_of_the_wrong_type_is_named_in_the_error() {
    assert_start_fails("this.add(1)", expect!["6:13 `this.add` is not a function"]);
    assert_start_fails("const [a] = 5", expect!["6:17 `5` is not iterable"]);
}

#[test]
fn using_the_real_clock_suggests_the_simulated_one() {
    assert_start_fails(
        "Date.now()",
        expect!["6:5 `Date` isn't available: use `node.now` to get the time"],
    );
    assert_start_fails(
        "setTimeout(() => 1, 5)",
        expect!["6:5 `setTimeout` isn't available: use `node.setTimer(name, ms)` instead"],
    );
}

#[test]
fn an_error_from_a_built_in_keeps_its_message() {
    assert_start_fails(
        "JSON.parse(\"{\")",
        expect!["6:15 EOF while parsing an object at line 1 column 1"],
    );
    assert_start_fails("new Array(-1)", expect!["6:5 invalid array length"]);
}

#[test]
fn an_undefined_value_is_named_only_if_its_expression_is_known() {
    // The error names the list element that is undefined.
    assert_undefined(
        "const e = [], at = 1;\n    this.x = at === 0 ? 0 : e[at - 1].t",
        "7:39",
        "e[at - 1]",
    );
    assert_undefined("const list = [];\n    const [a] = list[1];", "7:17", "list[1]");

    // For a parameter or the result of a call, it only says that destructuring failed.
    assert_start_fails(
        "const go = (node, { a }) => a;\n    go(node, undefined)",
        expect!["7:7 can't destructure undefined with a pattern such as `{ a, b }` or `[a, b]`"],
    );
    assert_start_fails(
        "const { a } = [1].find(() => false)",
        expect!["6:19 can't destructure undefined with a pattern such as `{ a, b }` or `[a, b]`"],
    );
}

#[test]
fn a_failed_step_keeps_its_log_lines_but_discards_its_other_changes() {
    let program = r#"({
  term: 1,
  start(node) { this.term = 2 },
  request(node) {
    this.term = 3;
    node.save(this);
    node.log("here");
    throw "oh";
  },
})"#;

    // The `save` on line 6 isn't among the effects.
    expect![[r#"
        7: log here
        8:11 oh
    "#]]
    .assert_eq(&run_events(program, &[START, set_request("x", "1")]));

    // The assignment on line 5 is undone. `start` doesn't run here, so the term is still 1.
    let output = first_step(program, &set_request("x", "1"));
    assert_eq!(output.memory.to_string(), "{ term: 1 }");
}
