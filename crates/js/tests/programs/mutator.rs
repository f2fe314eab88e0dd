//! The mutator of programs, and the choice of its mutants.

use expect_test::expect;
use kvorum_course::EXERCISES;

use crate::mutation::mutator::mutants;
use crate::mutation::subjects::{gap_mutants, sample};

/// Returns each mutant of a function body on its own line, with `/` in place of line breaks.
fn mutate_body(body: &str) -> String {
    let all = mutants(&format!("f() {{{body}}}"));
    all.iter().map(|it| it.program[5..it.program.len() - 1].replace('\n', "/") + "\n").collect()
}

#[test]
fn comparisons_and_min_are_swapped_and_small_numbers_change_by_one() {
    expect![[r#"
        let a = b < Math.min(1, 150) === c;
        let a = b >= Math.min(1, 150) === c;
        let a = b <= Math.max(1, 150) === c;
        let a = b <= Math.min(0, 150) === c;
        let a = b <= Math.min(2, 150) === c;
        let a = b <= Math.min(1, 150) !== c;
    "#]]
    .assert_eq(&mutate_body("let a = b <= Math.min(1, 150) === c;"));
}

#[test]
fn a_length_changes_by_one_where_it_is_read() {
    // `a.length` is assigned, so it stays. The first mutant deletes the whole statement.
    expect![[r#"
        ;
        a.length = c * (this.b[i].f(x).size + 1);
        a.length = c * (this.b[i].f(x).size - 1);
    "#]]
    .assert_eq(&mutate_body("a.length = c * this.b[i].f(x).size;"));
}

#[test]
fn conditions_and_their_operands_are_replaced_with_constants() {
    expect![[r#"
        if (true && !b(x) || c) {} else if (d) return;
        if (false || c) {} else if (d) return;
        if (false) {} else if (d) return;
        if (true) {} else if (d) return;
        if (a && true || c) {} else if (d) return;
        if (a && !b(x) || false) {} else if (d) return;
        if (a && !b(x) || c) {} else if (true) return;
        if (a && !b(x) || c) {} else if (d) ;
    "#]]
    .assert_eq(&mutate_body("if (a && !b(x) || c) {} else if (d) return;"));
}

#[test]
fn each_statement_is_deleted_whether_or_not_it_ends_in_a_semicolon() {
    // In the snapshot, `/` stands for a line break.
    expect![[r#"
        ;//b++/switch (k) { case A: c(() => { d() }); }
        a({/})/;/switch (k) { case A: c(() => { d() }); }
        a({/})/b++/switch (k) { case A: ; }
        a({/})/b++/switch (k) { case A: c(() => { ; }); }
    "#]]
    .assert_eq(&mutate_body("a({\n})\nb++\nswitch (k) { case A: c(() => { d() }); }"));
}

#[test]
fn strings_and_comments_are_not_mutated() {
    assert_eq!(mutate_body("const a = ['\\' < 1', \"&&\", `é > ${0}`]; // b(1);\n/* c < 2 */"), "");
}

#[test]
fn a_mutant_is_named_after_its_position_and_change() {
    let names: Vec<String> =
        mutants("f() {\n  a(b,\n c != d);\n}").iter().map(ToString::to_string).collect();

    assert_eq!(names, ["2:3 `a(b, c != d)` is left out", "3:4 `!=` becomes `==`"]);
}

/// A mutant's neighbors are the lines of code just before and after a line that it has emptied.
#[test]
fn a_mutant_has_neighbors_only_if_it_deletes_a_whole_line() {
    let all = mutants("f() {\n  a();\n  // Why.\n  b();\n  if (c) d();\n  e();\n}");

    let deletions = all.iter().filter(|mutant| mutant.to_string().ends_with("left out"));
    let neighbors: Vec<Vec<u32>> = deletions.map(|mutant| mutant.neighbors()).collect();

    let expected = [
        vec![1, 4], // `a()`: the comment on line 3 is skipped.
        vec![2, 5], // `b()`
        vec![],     // `d()`: the `if` remains on its line.
        vec![5],    // `e()`: the closing brace doesn't count.
    ];
    assert_eq!(neighbors, expected);
}

#[test]
fn only_the_lines_that_a_student_fills_in_are_mutated() {
    // In this exercise, `build-once`, the student writes the lines that use `this.answers`.
    let exercise = &EXERCISES[7];
    let solution = exercise.solution();

    let all = gap_mutants(exercise);

    assert_eq!(all.len(), 5);
    for (name, mutant) in &all {
        let line = solution.lines().nth(*mutant.lines.start() as usize - 1).unwrap();
        assert!(line.contains("this.answers"), "{name} changes `{line}`");
    }
}

fn sample_of_100(size: usize, seed: u64) -> Vec<u32> {
    sample((0..100).collect(), size, seed)
}

#[test]
fn a_sample_has_the_requested_size_unless_there_are_too_few_items() {
    assert_eq!(sample_of_100(5, 1).len(), 5);
    assert_eq!(sample_of_100(200, 1).len(), 100);
}

#[test]
fn a_sample_contains_the_smaller_samples_with_the_same_seed() {
    let small = sample_of_100(5, 1);
    let large = sample_of_100(20, 1);

    assert!(small.iter().all(|item| large.contains(item)));
}

#[test]
fn different_seeds_give_different_samples() {
    assert_ne!(sample_of_100(5, 1), sample_of_100(5, 2));
}
