//! Inserts *hooks*, which are calls to the harness (`harness/host/hooks.go`), into a Go file. Every
//! statement stays on its line. For example, `x++` on line 7 becomes
//! `kvorum_.At(7);x++;kvorum_.Done()`.
//!
//! We don't use Go's own parser, because compiling it would double the time of a first build.
//! Finding statements takes much less than parsing anyway. We only have to tell the braces of
//! blocks from those of literals and types.

use crate::tokens::{Token, tokens};

/// The name under which a file imports the hooks.
const HOST: &str = "kvorum_";

/// A statement that starts with one of these gets no `Done` hook, because it either has to stay
/// last in its block or function, or changes no state.
const NO_DONE_HOOK: [&str; 11] = [
    "return",
    "goto",
    "break",
    "continue",
    "fallthrough",
    "panic",
    "defer",
    "go",
    "var",
    "const",
    "type",
];

pub(crate) struct HookedFile {
    pub(crate) text: String,
    /// The lines on which a statement starts, numbered as in the listing of all files.
    pub(crate) statements: Vec<u32>,
}

/// Adds hooks to every statement. `line_offset` is the number of lines that precede this file in
/// the listing.
pub(crate) fn hook_statements(
    source: &str,
    hooks_import_path: &str,
    line_offset: u32,
) -> HookedFile {
    let mut walker = Walker { tokens: tokens(source), line_offset, ..Walker::default() };
    while walker.peek().is_some() {
        walker.skip_operand();
    }

    let Walker { tokens, insertions, mut statements, .. } = walker;
    statements.dedup();
    HookedFile {
        text: apply_insertions(source, &tokens, hooks_import_path, insertions),
        statements,
    }
}

/// Makes each method that saves to a persister notify the harness when it returns.
pub(crate) fn hook_saves(source: &str, hooks_import_path: &str) -> String {
    let tokens = tokens(source);
    let mut insertions = Vec::new();
    for index in 0..tokens.len() {
        let rest = &tokens[index..];
        if is_save_method(rest)
            && let Some(body_brace) = rest.iter().find(|token| token.text == "{")
        {
            insertions.push((body_brace.end, format!("defer {HOST}.Saved();")));
        }
    }
    apply_insertions(source, &tokens, hooks_import_path, insertions)
}

/// Whether `tokens` start with `Persister) Name(` for a method that probably saves, because it has
/// `Save` in its name or takes bytes.
fn is_save_method(tokens: &[Token<'_>]) -> bool {
    let [receiver_type, close, name, open, rest @ ..] = tokens else { return false };
    if [receiver_type.text, close.text, open.text] != ["Persister", ")", "("] {
        return false;
    }

    // The caller of an unexported method may be holding the persister's lock.
    if !name.text.starts_with(char::is_uppercase) {
        return false;
    }

    let mut parameters = rest.iter().take_while(|token| token.text != ")");
    name.text.contains("Save") || parameters.any(|token| token.text == "byte")
}

/// Returns `source` with each piece of code inserted at its byte offset, and the hooks imported.
fn apply_insertions(
    source: &str,
    tokens: &[Token<'_>],
    hooks_import_path: &str,
    mut insertions: Vec<(usize, String)>,
) -> String {
    // Go rejects an unused import, so add it only if there are hooks.
    if let [_package_keyword, package_name, ..] = tokens
        && !insertions.is_empty()
    {
        insertions.push((package_name.end, format!("; import {HOST} {hooks_import_path:?}")));
    }
    insertions.sort_by_key(|(offset, _)| *offset);

    let mut output = String::new();
    let mut copied_up_to = 0;
    for (offset, code) in insertions {
        output += &source[copied_up_to..offset];
        output += &code;
        copied_up_to = offset;
    }
    output + &source[copied_up_to..]
}

/// Walks through a file's tokens and collects the hooks to insert.
#[derive(Default)]
struct Walker<'a> {
    tokens: Vec<Token<'a>>,
    /// The index of the next token.
    next: usize,
    line_offset: u32,
    insertions: Vec<(usize, String)>,
    statements: Vec<u32>,
}

impl<'a> Walker<'a> {
    fn peek(&self) -> Option<&'a str> {
        self.tokens.get(self.next).map(|token| token.text)
    }

    fn previous(&self) -> Option<Token<'a>> {
        self.tokens.get(self.next.checked_sub(1)?).copied()
    }

    /// Whether the next token is one of `texts`. The end of the file counts too, so that loops
    /// terminate on incomplete code.
    fn has_reached(&self, texts: &[&str]) -> bool {
        self.peek().is_none_or(|text| texts.contains(&text))
    }

    /// Skips one token, a pair of brackets, or a function, and hooks any function bodies inside.
    fn skip_operand(&mut self) {
        let previous = self.previous();
        let first = self.peek();
        self.next += 1;

        match first {
            Some("(" | "[" | "{") => self.skip_past(&[")", "]", "}"]),
            // The braces after these keywords belong to the type.
            Some("struct" | "interface") => self.skip_operand(),
            Some("func") => {
                self.skip_signature();

                // In `[]func(){f, g}`, `func` starts a type, and the brace starts a literal.
                let is_type =
                    previous.is_some_and(|token| matches!(token.text, "]" | "chan" | "*"));
                if self.peek() == Some("{") && !is_type {
                    self.hook_block();
                }
            }
            _ => {}
        }
    }

    /// Skips up to and including the first of `terminators` that isn't nested in brackets.
    fn skip_past(&mut self, terminators: &[&str]) {
        while !self.has_reached(terminators) {
            self.skip_operand();
        }
        self.next += 1;
    }

    /// Skips what follows `func`, up to the function's body or the end of the function type.
    fn skip_signature(&mut self) {
        while !self.has_reached(&["{", "}", ")", "]", ",", ";", "=", ":"]) {
            match self.peek() {
                // The result is a function type, which must not claim the body for itself.
                Some("func") => self.next += 1,
                _ => self.skip_operand(),
            }
        }
    }

    /// Consumes a block, including its braces, and puts an `At` hook before each statement.
    fn hook_block(&mut self) {
        self.next += 1;
        while !self.has_reached(&["}"]) {
            match self.peek() {
                Some(";") => self.next += 1,
                Some("case" | "default") => self.skip_past(&[":"]),
                _ => {
                    let first = self.tokens[self.next];
                    let line = self.line_offset + first.line;
                    self.insertions.push((first.start, format!("{HOST}.At({line});")));
                    self.statements.push(line);
                    self.hook_statement();
                }
            }
        }
        self.next += 1;
    }

    /// Consumes a statement, and adds the hooks that are specific to its kind.
    fn hook_statement(&mut self) {
        self.skip_labels();
        match self.peek() {
            // A label may be followed by no statement at all.
            None | Some("}" | ";" | "case" | "default") => {}
            Some("{") => self.hook_block(),
            Some("if" | "switch" | "select") => {
                self.skip_header();
                self.hook_block();
                if self.peek() == Some("else") {
                    self.next += 1;
                    self.hook_statement();
                }
            }
            Some("for") => self.hook_loop(),
            Some(_) => self.hook_simple_statement(),
        }
    }

    /// Skips any labels, such as `outer:`, in front of a statement.
    fn skip_labels(&mut self) {
        while self.tokens.get(self.next + 1).is_some_and(|token| token.text == ":")
            && self.peek() != Some("default")
        {
            self.next += 2;
        }
    }

    /// Consumes a `for` loop. WebAssembly has no preemption, so a loop that might spin gets a
    /// `Round` hook, which makes it sleep now and then.
    fn hook_loop(&mut self) {
        let line = self.line_offset + self.tokens[self.next].line;
        let header = self.skip_header();

        let has_post_statement = header.contains(&";") && header.last() != Some(&";");
        let might_spin = !has_post_statement && !header.contains(&"range");
        if might_spin && let Some(brace) = self.tokens.get(self.next) {
            self.insertions.push((brace.end, format!("{HOST}.Round({line});")));
        }

        self.hook_block();
    }

    /// Skips to the brace that opens the block of an `if`, `for`, `switch`, or `select`. Returns
    /// the first token of each operand that it skipped.
    fn skip_header(&mut self) -> Vec<&'a str> {
        // A brace can also open a literal, as in `range []int{1, 2} {`. In a header, Go allows that
        // only if the literal's type starts with a bracket or a keyword.
        let mut is_in_type = false;
        let mut skipped = Vec::new();
        while let Some(text) = self.peek() {
            if text == "{" && !is_in_type {
                break;
            }

            let follows_operand = self.previous().is_some_and(Token::ends_operand);
            match text {
                "map" | "struct" => is_in_type = true,
                // After an operand, a bracket starts an index instead.
                "[" if !follows_operand => is_in_type = true,
                "{" | "(" => is_in_type = false,
                _ => {}
            }
            skipped.push(text);
            self.skip_operand();
        }
        skipped
    }

    /// Consumes a statement that has no block, and puts a `Done` hook after it. Taking a lock and
    /// sending to the apply channel get their own hooks as well.
    fn hook_simple_statement(&mut self) {
        let first = self.tokens[self.next];
        let mut operands = Vec::new();
        while !self.has_reached(&[";", "}"]) {
            operands.extend(self.peek());
            self.skip_operand();
        }

        if NO_DONE_HOOK.contains(&first.text) {
            return;
        }
        let Some(last) = self.previous() else { return };
        let line = self.line_offset + first.line;

        if sends_to_apply_channel(&operands) {
            self.insertions.push((first.start, format!("{HOST}.Applies({line});")));
        }
        if matches!(operands[..], [.., ".", "Lock" | "RLock", "("]) {
            self.insertions.push((last.end, format!(";{HOST}.Locked({line})")));
        }
        self.insertions.push((last.end, format!(";{HOST}.Done()")));
    }
}

/// Whether a statement sends to a channel with "apply" in its name, as in `rf.applyCh <- msg`.
fn sends_to_apply_channel(operands: &[&str]) -> bool {
    let Some(arrow) = operands.iter().position(|text| *text == "<-") else { return false };
    let channel = &operands[..arrow];

    let is_assignment_or_call = channel.iter().any(|text| matches!(*text, "=" | ":=" | "("));
    !is_assignment_or_call && channel.iter().any(|text| text.to_lowercase().contains("apply"))
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use super::*;
    use crate::layout::go_files;

    /// Adds hooks to a function body. In the result, `@` stands for the hook before a statement
    /// and `$` for the hook after it. The body is on line 12 of the listing.
    fn add_hooks(body: &str) -> String {
        let text = hook_statements(&format!("package p\nfunc f() {{{body}}}"), "h", 10).text;
        let body = text.strip_prefix("package p; import kvorum_ \"h\"\nfunc f() {").unwrap();

        let abbreviations = [("kvorum_.At(12);", "@"), (";kvorum_.Done()", "$"), ("kvorum_.", "")];
        abbreviations.iter().fold(body[..body.len() - 1].to_owned(), |text, (long, short)| {
            text.replace(long, short)
        })
    }

    #[test]
    fn statements_are_hooked_in_blocks_but_not_in_literals_or_types() {
        // `@` and `$` mark where the hooks before and after a statement belong.
        for expected in [
            "@x := T{a: 1, b: []int{2}}$; @return x",
            "@if x := []int{1}; x[0] > 0 { @x[0]++$ } else if y { @panic(1) } else { @y = `}`$ }",
            "@for _, x := range map[int]struct{}{1: {}} { @g(x, '{', \"\\\"}\")$ }",
            "@go func() interface{} { @return nil }()",
            "@all := []func(){g, func() { @g()$ }}$",
            "@var h func(int) int = func(x int) int { @return x }",
            "@switch y := x.(type) { case int, []byte: @g(y[1:])$; default: }",
            "@outer: for i := 0; i < 3; i++ { @continue outer }; @end: ",
            "@select { case x := <-c: @g(x)$; case c <- T{a: 1}: }",
            "@x = 1.$ /* } */; @type t struct { f func() }",
        ] {
            let source = expected.replace(['@', '$'], "");
            assert_eq!(add_hooks(&source), expected);
        }
    }

    #[test]
    fn a_loop_gets_a_hook_for_each_iteration() {
        assert_eq!(add_hooks("for !done() {}"), "@for !done() {Round(12);}");
        assert_eq!(add_hooks("for i := 0; ; {}"), "@for i := 0; ; {Round(12);}");
    }

    #[test]
    fn taking_a_lock_gets_a_hook_unless_it_is_deferred() {
        assert_eq!(
            add_hooks("rf.mu.Lock(); defer rf.mu.Lock()"),
            "@rf.mu.Lock();Locked(12)$; @defer rf.mu.Lock()"
        );
    }

    #[test]
    fn sending_on_the_apply_channel_gets_a_hook_but_receiving_does_not() {
        assert_eq!(
            add_hooks("rf.applyCh <- m; m = <-rf.applyCh"),
            "@Applies(12);rf.applyCh <- m$; @m = <-rf.applyCh$"
        );
    }

    #[test]
    fn a_multiline_statement_is_hooked_once_and_before_its_trailing_comment() {
        let hooked = hook_statements(
            "package p\r\nfunc f() {\r\n\tx = a + // b\r\n\t\tc // d\r\n\tx--\r\n}\r\n",
            "h",
            0,
        );

        // The assignment spans lines 3 and 4, and `x--` is on line 5.
        assert_eq!(hooked.statements, [3, 5]);
        assert!(hooked.text.contains("\t\tc;kvorum_.Done() // d\r\n"), "{}", hooked.text);
    }

    #[test]
    fn only_exported_persister_methods_that_save_are_hooked() {
        for (method, is_hooked) in [
            ("Save(state, snapshot []byte)", true),
            ("OnlySaveState(state *bytes.Buffer)", true),
            ("Store(state []byte)", true),
            ("saveLocked(state []byte)", false),
            ("ReadSnapshot() []byte", false),
        ] {
            let text = hook_saves(&format!("package p\nfunc (p *Persister) {method} {{}}"), "h");
            assert_eq!(text.contains("Saved()"), is_hooked, "{method}");
        }
    }

    /// Go's own library is the most varied code that every machine with Go has.
    #[test]
    #[ignore = "needs Go"]
    fn go_standard_library_packages_still_parse_after_hooking() {
        let root =
            Command::new("go").args(["env", "GOROOT"]).output().expect("Go is on the PATH").stdout;
        let root = Path::new(str::from_utf8(&root).unwrap().trim()).join("src");

        // Hook every file, which must not change its number of lines.
        let folder = tempfile::tempdir().unwrap();
        let mut statements = 0;
        let packages =
            ["encoding/gob", "go/types", "net/http", "reflect", "slices", "text/template"];
        for (number, file) in
            packages.iter().flat_map(|package| go_files(&root.join(package))).enumerate()
        {
            let hooked = hook_statements(&file.text, "h", 0);
            assert_eq!(hooked.text.lines().count(), file.text.lines().count(), "{}", file.name());
            statements += hooked.statements.len();
            std::fs::write(folder.path().join(format!("{number}-{}", file.name())), hooked.text)
                .unwrap();
        }

        // gofmt reports syntax errors on stderr.
        let parsed = Command::new("gofmt").arg("-l").arg(folder.path()).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&parsed.stderr), "");
        assert!(statements > 20_000, "{statements}");
    }

    #[test]
    fn hooking_a_truncated_file_does_not_panic_or_change_its_line_count() {
        let source = "package p\n\
            func f(a [2]é) { L: for { if x := (T{1}); 'é' { g(\"\\é\") } else { /* x */ } } }";

        for (end, _) in source.char_indices() {
            let truncated = &source[..end];
            let hooked = hook_statements(truncated, "h", 0);
            assert_eq!(hooked.text.lines().count(), truncated.lines().count());
        }
    }
}
