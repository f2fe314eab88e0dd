//! Reads the course's tester in a student's folder, so that the harness can take its place.

use std::collections::BTreeSet;

use crate::layout::{GoFile, Lab, go_files, test_files};
use crate::tokens::{Token, tokens};

/// Functions of the tester's `config.go` that some solutions use, and our own versions of them.
const TESTER_FUNCTIONS: [(&str, &str); 2] = [
    ("makeSeed", "func makeSeed() int64 { return kvorum_rand.Int63() }"),
    (
        "randstring",
        "func randstring(size int) (text string) {\n\
        for len(text) < size { text += string(rune('a' + kvorum_rand.Intn(26))) }\nreturn\n}",
    ),
];

/// The imports of the helpers file. The `var` uses both, because Go rejects an unused import.
const HELPER_IMPORTS: &str =
    "import (kvorum_rand \"math/rand\"; \"time\")\nvar _, _ = kvorum_rand.Int, time.Now";

impl Lab {
    /// Detects how this year's tester behaves, and returns that as a Go literal for the harness.
    /// The fields are documented at `Tester` in `harness/node/node.go`.
    pub(crate) fn tester_literal(&self) -> String {
        let tester = &self.tester_files;
        let labrpc = go_files(&self.root.join("labrpc"));

        let needs_exact_args = any_contains(&labrpc, &["New", "(", "req", ".", "argsType"]);
        let reads_after_make = tester.iter().any(starts_applier_after_make);
        let skips_index_zero = any_contains(tester, &["CommandIndex", ">", "lastApplied"]);
        let always_installs = any_contains(tester, &["SnapshotValid"])
            && !any_contains(tester, &["CondInstallSnapshot"]);

        format!(
            "node.Tester{{NeedsExactArgs: {needs_exact_args}, ReadsAfterMake: {reads_after_make}, \
            SkipsIndexZero: {skips_index_zero}, AlwaysInstalls: {always_installs}}}"
        )
    }

    /// Returns a Go file that defines the tester's functions and constants that the student's code
    /// uses, or `None` if it uses none. The build leaves out the files that normally define them.
    pub(crate) fn helpers_file(&self) -> Option<String> {
        let package = tokens(&self.files.first()?.text).get(1)?.text;
        let mut used_names = self.possibly_undefined_names();

        let mut definitions = Vec::new();
        for (name, definition) in TESTER_FUNCTIONS {
            if used_names.contains(name) && any_contains(&self.tester_files, &["func", name]) {
                definitions.push(definition);
            }
        }

        let mut tests = test_files(&self.package);
        tests.retain(|file| !self.is_for_maelstrom && file.contains_tokens(&["package", package]));
        let omitted_files = self.tester_files.iter().chain(&tests);
        for declaration in omitted_files.flat_map(|file| constants(&file.text)) {
            // Removing the name keeps us from copying a second declaration for it.
            if declaration.names.iter().any(|name| *name != "_" && used_names.remove(name)) {
                definitions.push(declaration.text);
            }
        }

        if definitions.is_empty() {
            return None;
        }
        Some(format!("package {package}\n{HELPER_IMPORTS}\n{}\n", definitions.join("\n")))
    }

    /// Returns every token in the student's code, except for the constants that it declares itself.
    fn possibly_undefined_names(&self) -> BTreeSet<&str> {
        let all_tokens = self.files.iter().flat_map(|file| tokens(&file.text));
        let mut names: BTreeSet<_> = all_tokens.map(|token| token.text).collect();
        for declaration in self.files.iter().flat_map(|file| constants(&file.text)) {
            names.retain(|name| !declaration.names.contains(name));
        }
        names
    }
}

/// Whether a tester file calls `Make` before it starts the goroutine that reads `applyCh`.
fn starts_applier_after_make(file: &GoFile) -> bool {
    let make = file.find_tokens(&["Make", "("]);
    let applier = file
        .find_tokens(&["go", "applier"])
        .or_else(|| file.find_tokens(&["go", "s", ".", "applier"]));
    matches!((make, applier), (Some(make), Some(applier)) if make < applier)
}

fn any_contains(files: &[GoFile], sequence: &[&str]) -> bool {
    files.iter().any(|file| file.contains_tokens(sequence))
}

/// A top-level `const` declaration, which may be a parenthesized group.
struct ConstDeclaration<'a> {
    names: Vec<&'a str>,
    text: &'a str,
}

/// Finds the top-level `const` declarations in a Go file.
fn constants(source: &str) -> Vec<ConstDeclaration<'_>> {
    let all_tokens = tokens(source);
    let mut depth = 0;
    let top_level_statements = all_tokens.split(|token| {
        match token.text {
            "(" | "{" => depth += 1,
            ")" | "}" => depth -= 1,
            _ => {}
        }
        depth == 0 && token.text == ";"
    });

    let mut declarations = Vec::new();
    for statement in top_level_statements {
        if let [keyword, after_keyword @ ..] = statement
            && keyword.text == "const"
            && let Some(last) = after_keyword.last()
        {
            let names = constant_names(after_keyword);
            declarations.push(ConstDeclaration { names, text: &source[keyword.start..last.end] });
        }
    }
    declarations
}

/// Returns the names that a declaration defines, given the tokens after `const`.
fn constant_names<'a>(after_keyword: &[Token<'a>]) -> Vec<&'a str> {
    let body = match after_keyword {
        [first, rest @ ..] if first.text == "(" => rest,
        _ => after_keyword,
    };

    let mut names = Vec::new();
    for line in body.split(|token| token.text == ";") {
        // A line such as `a, b int = 1, 2` lists its names before the `=`, separated by commas.
        let before_values = line.split(|token| token.text == "=").next().unwrap_or_default();
        let items = before_values.split(|token| token.text == ",");
        let first_tokens = items.filter_map(|item| item.first());
        names.extend(first_tokens.map(|token| token.text).filter(|text| *text != ")"));
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constants_are_found_alone_and_in_blocks_but_not_in_functions() {
        let block = "const (\n\tB = iota // first\n\tC\n)";
        let source = format!("package p\nconst A = (1)\nfunc f() {{\nconst L = 2\n}}\n{block}");

        let found = constants(&source).into_iter().map(|group| (group.names, group.text));

        assert_eq!(Vec::from_iter(found), [(vec!["A"], "const A = (1)"), (vec!["B", "C"], block)]);
    }

    #[test]
    fn every_name_in_a_list_of_constants_is_found() {
        let source = "package p\nconst A, B = X, Y\nconst (\n\tC, D int = iota, 1\n\tE, F\n)\n";

        let names: Vec<_> = constants(source).into_iter().map(|group| group.names).collect();

        assert_eq!(names, [vec!["A", "B"], vec!["C", "D", "E", "F"]]);
    }
}
