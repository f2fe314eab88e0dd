//! A Wine with a prefix of its own, so that the user's Windows programs and settings are left
//! alone.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Result;

use super::WINDOWS_LINKER;
use crate::tools::run as run_command;

/// Rust's standard library gets random numbers from `bcryptprimitives.dll`, which Wine 8 lacks.
/// This is its replacement.
const RANDOM_LIBRARY: &str = "#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, size); }
";

/// Dropping it ends all processes of its prefix.
pub(super) struct Wine {
    prefix: PathBuf,
}

impl Wine {
    pub(super) fn start(folder: &Path) -> Result<Self> {
        let wine = Self { prefix: folder.join("prefix") };
        fs::create_dir_all(&wine.prefix)?;
        // An interrupted run may have left its server.
        wine.stop();
        // Wine's services start here and stay, or they would inherit the pipes of a command and
        // keep them open. After Ctrl-C, the server ends by itself within these seconds.
        run_command(wine.silent("wineserver").arg("--persistent=120"))?;
        run_command(wine.silent("wine").args(["wineboot", "--init"]))?;
        let library = wine.prefix.join("drive_c/windows/system32/bcryptprimitives.dll");
        if !library.exists() {
            let source = folder.join("random.c");
            fs::write(&source, RANDOM_LIBRARY)?;
            let mut command = Command::new(WINDOWS_LINKER);
            run_command(
                command.arg("-shared").arg(source).arg("-ladvapi32").arg("-o").arg(library),
            )?;
        }
        Ok(wine)
    }

    /// A command that runs a Windows program.
    pub(super) fn command(&self, program: &Path) -> Command {
        let mut command = self.tool("wine");
        command.arg(program);
        command
    }

    /// Makes a Cargo command run its Windows executables under this Wine.
    pub(super) fn set_as_runner(&self, cargo: &mut Command) {
        self.set_environment(cargo);
        cargo.env("CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER", "wine");
    }

    fn tool(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        self.set_environment(&mut command);
        command
    }

    fn set_environment(&self, command: &mut Command) {
        command.env("WINEPREFIX", &self.prefix).env("WINEDEBUG", "-all");
        // No downloads of Mono and Gecko, no entries in the user's menu, no debugger after a crash,
        // and no windows.
        command.env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=");
        command.env_remove("DISPLAY").env_remove("WAYLAND_DISPLAY");
        // Wine converts the names of files by the locale.
        command.env("LC_ALL", "C.UTF-8");
    }

    fn silent(&self, name: &str) -> Command {
        let mut command = self.tool(name);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    fn stop(&self) {
        // This fails if no server runs, which is the goal.
        let _ = self.silent("wineserver").arg("--kill").status();
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        self.stop();
    }
}
