//! Reads the course's tester in a student's folder, so that the harness can take its place.

use std::collections::BTreeSet;

use crate::layout::{GoFile, Lab, go_files, test_files};
use crate::tokens::tokens;

/// Functions of the tester's `config.go` that some solutions use, and our own versions of them.
const FUNCTIONS: [(&str, &str); 2] = [
    ("makeSeed", "func makeSeed() int64 { return kvorum_rand.Int63() }"),
    (
        "randstring",
        "func randstring(size int) (text string) {\n\
        for len(text) < size { text += string(rune('a' + kvorum_rand.Intn(26))) }\nreturn\n}",
    ),
];

const IMPORTS: &str =
    "import (kvorum_rand \"math/rand\"; \"time\")\nvar _, _ = kvorum_rand.Int, time.Now";

impl Lab {
    /// The `Tester` of `harness/node/node.go` for this folder.
    pub(crate) fn tester_literal(&self) -> String {
        let (tester, labrpc) = (&self.tester_files, go_files(&self.root.join("labrpc")));
        let needs_exact_args = any_has(&labrpc, &["New", "(", "req", ".", "argsType"]);
        let reads_after_make = tester.iter().any(|file| {
            let reader = file.position(&["go", "applier"]);
            let reader = reader.or_else(|| file.position(&["go", "s", ".", "applier"]));
            file.position(&["Make", "("]).is_some_and(|make| Some(make) < reader)
        });
        let skips_index_zero = any_has(tester, &["CommandIndex", ">", "lastApplied"]);
        let always_installs =
            any_has(tester, &["SnapshotValid"]) && !any_has(tester, &["CondInstallSnapshot"]);
        format!(
            "node.Tester{{NeedsExactArgs: {needs_exact_args}, ReadsAfterMake: {reads_after_make}, \
            SkipsIndexZero: {skips_index_zero}, AlwaysInstalls: {always_installs}}}"
        )
    }

    /// A file with the tester's functions and constants that the student's code uses, if any.
    pub(crate) fn helpers(&self) -> Option<String> {
        let words = self.files.iter().flat_map(|file| tokens(&file.text));
        let mut used: BTreeSet<_> = words.map(|token| token.text).collect();
        for own in self.files.iter().flat_map(|file| constants(&file.text)) {
            used.retain(|name| !own.names.contains(name));
        }
        let mut needed = Vec::new();
        for (name, text) in FUNCTIONS {
            if used.contains(name) && any_has(&self.tester_files, &["func", name]) {
                needed.push(text);
            }
        }
        let package = tokens(&self.files.first()?.text).get(1)?.text;
        let mut tests = test_files(&self.package);
        tests.retain(|file| !self.is_for_maelstrom && file.has(&["package", package]));
        for group in self.tester_files.iter().chain(&tests).flat_map(|file| constants(&file.text)) {
            if group.names.iter().any(|name| *name != "_" && used.remove(name)) {
                needed.push(group.text);
            }
        }
        (!needed.is_empty())
            .then(|| format!("package {package}\n{IMPORTS}\n{}\n", needed.join("\n")))
    }
}

fn any_has(files: &[GoFile], words: &[&str]) -> bool {
    files.iter().any(|file| file.has(words))
}

/// A `const` outside of functions, with or without parentheses.
struct ConstDeclaration<'a> {
    names: Vec<&'a str>,
    text: &'a str,
}

fn constants(source: &str) -> Vec<ConstDeclaration<'_>> {
    let (mut declarations, mut depth) = (Vec::new(), 0);
    for statement in tokens(source).split(|token| {
        depth += i32::from(matches!(token.text, "(" | "{"));
        depth -= i32::from(matches!(token.text, ")" | "}"));
        depth == 0 && token.text == ";"
    }) {
        if let [keyword, .., last] = statement
            && keyword.text == "const"
        {
            let inner = &statement[if statement[1].text == "(" { 2 } else { 1 }..];
            let lines = inner.split(|token| token.text == ";");
            let names = lines.filter_map(|line| Some(line.first()?.text));
            let names = names.filter(|name| *name != ")").collect();
            declarations.push(ConstDeclaration { names, text: &source[keyword.start..last.end] });
        }
    }
    declarations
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
}
