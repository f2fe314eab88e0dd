//! Creates the overlay for a build, which adds our harness to the student's folder and hides the
//! course's tester.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::layout::{GoFile, Lab, directive, go_files};

/// Maps each path to the text that Go should read there, or to `None` to hide the file.
pub(crate) type Overlay = BTreeMap<PathBuf, Option<String>>;

macro_rules! files {
    ($($path:literal)*) => { [$(($path, include_str!(concat!("../harness/", $path)))),*] };
}

const HARNESS_FILES: [(&str, &str); 22] = files![
    "host/garbage.go" "host/hooks.go" "host/record.go" "host/step.go"
    "labgob/labgob.go" "labrpc/labrpc.go" "maelstrom/maelstrom.go"
    "node/codec.go" "node/disk.go" "node/fields.go" "node/form.go" "node/inspect.go" "node/log.go"
    "node/messages.go" "node/node.go" "node/rpc.go" "node/service.go" "node/snapshot.go"
    "node/state.go" "node/trace.go"
    "tester1/annotate.go" "tester1/persister.go"
];

/// The harness packages that stand in for the course's packages of the same name.
const STAND_INS: [&str; 3] = ["labgob", "labrpc", "tester1"];

const MAIN_NAME: &str = "kvorum_main";

/// The start of the generated main file. Without `randseednop=0`, `rand.Seed` would do nothing if
/// go.mod says `go 1.24` or later.
const MAIN_HEADER: &str = "//go:build go1.22\n\n//go:debug randseednop=0\npackage main\n";

/// Returns the folder for a harness package. Unless the package is a stand-in, it gets a prefix so
/// that it can't collide with one of the student's.
fn folder_of(package: &str) -> String {
    if STAND_INS.contains(&package) { package.to_owned() } else { format!("kvorum_{package}") }
}

impl Lab {
    /// Returns the path by which the student's files import the hooks.
    pub(crate) fn hooks_import_path(&self) -> String {
        format!("{}{}", self.prefix, folder_of("host"))
    }

    /// Returns the folder of the `main` package. A Raft lab has none, so the overlay adds one.
    pub(crate) fn main_package(&self) -> PathBuf {
        if self.is_for_maelstrom { self.package.clone() } else { self.root.join(MAIN_NAME) }
    }

    /// Returns the prefix with which one package directly below the root imports another.
    fn sibling_prefix(&self) -> &str {
        if self.prefix.starts_with('.') { "../" } else { &self.prefix }
    }

    /// Returns the overlay that hides the course's tester, and adds the harness and the generated
    /// files. It doesn't include the hooks in the student's files.
    pub(crate) fn overlay(&self) -> Overlay {
        let replaced_files = ["labrpc", "tester1"]
            .into_iter()
            .flat_map(|package| go_files(&self.root.join(package)));
        let hidden_files = replaced_files.chain(self.tester_files.clone());
        let mut overlay: Overlay = hidden_files.map(|file| (file.path, None)).collect();

        // Our `labgob` is only a fallback for folders that don't have one.
        let has_labgob = !go_files(&self.root.join("labgob")).is_empty();
        for (path, text) in HARNESS_FILES {
            let (package, name) = path.split_once('/').unwrap_or_default();
            if package == "labgob" && has_labgob {
                continue;
            }
            let destination = self.root.join(folder_of(package)).join(name);
            overlay.insert(destination, Some(self.rewrite_imports(text)));
        }

        overlay.insert(self.main_package().join(format!("{MAIN_NAME}.go")), Some(self.main_file()));
        if let Some(helpers) = self.helpers_file() {
            overlay.insert(self.package.join("kvorum_helpers.go"), Some(helpers));
        }
        if let Some(go_mod) = self.minimal_go_mod() {
            overlay.insert(go_mod.path, Some(go_mod.text));
        }
        overlay
    }

    /// Changes a harness file's imports, such as `"lab/host"`, to the paths that work in this lab.
    fn rewrite_imports(&self, harness_file: &str) -> String {
        let mut text = harness_file.to_owned();
        for package in ["host", "labgob", "labrpc"] {
            let new_path = format!("\"{}{}\"", self.sibling_prefix(), folder_of(package));
            text = text.replace(&format!("\"lab/{package}\""), &new_path);
        }
        text
    }

    /// Generates the Go file that hands the student's `Make` or `main` function to the harness.
    fn main_file(&self) -> String {
        let prefix = self.sibling_prefix();
        if self.is_for_maelstrom {
            let import = format!("import kvorum_ \"{prefix}{}\"", folder_of("maelstrom"));
            return format!("{MAIN_HEADER}{import}\nfunc init() {{ kvorum_.Serve(main) }}\n");
        }

        let relative_path = self.package.strip_prefix(&self.root).unwrap_or(&self.package);
        let segments: Vec<_> = relative_path.iter().map(|name| name.to_string_lossy()).collect();
        let raft_package = segments.join("/");
        let persister_package = if self.persister().is_some() { &raft_package } else { "tester1" };
        let tester = self.tester_literal();
        format!(
            "{MAIN_HEADER}import (\nnode \"{prefix}{}\"\nraft \"{prefix}{raft_package}\"\n\
             disk \"{prefix}{persister_package}\"\n)\n\
             func init() {{ node.Serve(raft.Make, disk.MakePersister(), {tester}) }}\n\
             func main() {{}}\n",
            folder_of("node")
        )
    }

    /// Returns the file that defines `Persister`, if it's in the student's package, as it was until
    /// 2024. We keep that file because some students add their own code to it.
    pub(crate) fn persister(&self) -> Option<&GoFile> {
        self.files.iter().find(|file| file.contains_tokens(&["type", "Persister", "struct"]))
    }

    /// Returns a copy of the student's go.mod without its requirements, so that Go doesn't download
    /// the tester's dependencies. Returns `None` if the program has dependencies of its own.
    pub(crate) fn minimal_go_mod(&self) -> Option<GoFile> {
        let go_mod = self.go_mod.as_ref()?;
        let module = directive(go_mod, "module")?;

        let mut imports = self.all_files().into_iter().flat_map(|file| file.imports());
        if imports.any(|path| self.is_third_party(&path)) {
            return None;
        }

        // Keep the Go version, because it determines how loop variables are scoped.
        let version = directive(go_mod, "go").unwrap_or("1.16");
        let text = format!("module {module}\ngo {version}\n");
        Some(GoFile { path: go_mod.path.clone(), text })
    }

    /// Whether an import is from outside the lab and starts with a domain, such as `github.com`.
    fn is_third_party(&self, import_path: &str) -> bool {
        let first_segment = import_path.split('/').next().unwrap_or_default();
        !import_path.starts_with(&self.prefix) && first_segment.contains('.')
    }
}
