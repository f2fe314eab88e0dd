//! The commands to run on both Linux and Windows, and the input files that they need.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

const PASSED: &str = "exit status: 0";
const FAILED: &str = "exit status: 1";
const TOO_DEEP: &str = "function calls are nested 200 levels deep";

/// Command lines, each with the strings that its output must contain. The order matters, because
/// later commands read the files that earlier ones write.
///
/// None of them uses `--json`, because a binary that was built along with the tests enables
/// different `serde_json` features, and so orders keys differently.
pub(super) const COMMANDS: &[(&str, &[&str])] = &[
    ("--version", &["kvorum", PASSED]),
    ("run figure-8.kvorum --details --link --save figure-8.saved", &["1 passed", PASSED]),
    ("replay figure-8.saved", &["digest", PASSED]),
    ("run paxos.kvorum --save paxos.saved", &["1 passed", PASSED]),
    ("replay paxos.saved", &["digest", PASSED]),
    ("replay step-down.kvorum --end", &["digest", FAILED]),
    ("run crlf/Grüße.kvorum --program crlf/raft.js --save crlf/raft.saved", &["1 passed", PASSED]),
    ("replay crlf/raft.saved", &["digest", "São Paulo", PASSED]),
    ("run crlf/Grüße.kvorum --program recursive.js", &[TOO_DEEP, FAILED]),
    ("export csv figure-8.saved", &[PASSED]),
    ("export space-time figure-8.saved", &["<svg", PASSED]),
    ("export jepsen crlf/raft.saved --into histories", &["histories/city.edn", PASSED]),
    ("import crlf/etcd-1.log crlf/etcd-2.log crlf/etcd-3.log --save etcd.trace", &[PASSED]),
    ("replay etcd.trace", &[PASSED]),
    ("swarm --seeds 0..20", &["20 runs", PASSED]),
    ("swarm --rule-off step-down --seeds 0..20 --shrink --link", &["run=1.", FAILED]),
    ("swarm --program recursive.js --seeds 0..2", &[TOO_DEEP, FAILED]),
    ("grade answers", &["200 of 200", TOO_DEEP, "2 of 3 submissions passed", FAILED]),
];

const PATHS: &[&str] = &["/", "/styles/base.css", "/set?key=city&value=Oslo", "/get?key=city"];

/// Command lines that start a server, each with the paths to request and the strings that the
/// responses must contain.
pub(super) const SERVERS: &[(&str, &[&str], &[&str])] = &[
    ("--no-open --port 0 --page page", PATHS, &[r#"content="here""#, "text/css", "Oslo"]),
    (
        "class --no-open --listen 127.0.0.1:0 --page page",
        PATHS,
        &[r#"content="class""#, "text/css", "Oslo"],
    ),
];

/// Command lines that would start other processes, which isn't supported on Windows.
pub(super) const UNSUPPORTED_COMMANDS: [&str; 7] = [
    "nodes raft.exe",
    "etcd",
    "run figure-8.kvorum --on etcd",
    "run figure-8.kvorum --on raft.exe",
    "run figure-8.kvorum --on raft.exe --simulated",
    "run --on raft.exe --storm 1s",
    "swarm --on raft.exe",
];

/// The files to copy from the repository, and their names in the working folder.
const COPIED_FILES: [(&str, &str); 10] = [
    ("tests/data/scripts/figure-8.kvorum", "figure-8.kvorum"),
    // This lesson runs a built-in program, whose digest depends on the checkout's line endings.
    ("content/lessons/paxos.kvorum", "paxos.kvorum"),
    ("content/counterexamples/step-down.kvorum", "step-down.kvorum"),
    ("content/programs/raft.js", "crlf/raft.js"),
    ("tests/library/readers/samples/etcd-json-1.log", "crlf/etcd-1.log"),
    ("tests/library/readers/samples/etcd-json-2.log", "crlf/etcd-2.log"),
    ("tests/library/readers/samples/etcd-json-3.log", "crlf/etcd-3.log"),
    ("xtask/src/tasks/windows/answers.txt", "answers/class.txt"),
    // The server accepts the app's source files, so we don't have to build the app.
    ("index.html", "page/index.html"),
    ("styles/base.css", "page/styles/base.css"),
];

/// A script with a byte order mark, as Notepad may save it.
const SCRIPT: &str =
    "\u{feff}cluster 3 seed 7\nwait leader\nset city \"São Paulo\"\nexpect answer ok\n";

/// A program that recurses forever. Each call goes through a built-in function, so it uses the
/// native stack.
const RECURSIVE_PROGRAM: &str = "({ start() { const f = () => [1].forEach(f); f(); } })";

/// Writes the input files to a working folder. Those in `crlf/` get Windows line endings.
pub(super) fn write_inputs(root: &Path, folder: &Path) -> Result<()> {
    let write = |name: &str, text: &str| {
        let file = folder.join(name);
        let line_ending = if name.starts_with("crlf/") { "\r\n" } else { "\n" };
        if let Some(parent) = file.parent() {
            fs::create_dir_all(parent)?;
        }
        fs::write(file, text.replace('\n', line_ending))
    };

    for (source, name) in COPIED_FILES {
        let text = fs::read_to_string(root.join(source))
            .with_context(|| format!("Couldn't read {source}."))?;
        write(name, &text)?;
    }
    write("crlf/Grüße.kvorum", SCRIPT)?;
    Ok(write("recursive.js", RECURSIVE_PROGRAM)?)
}
