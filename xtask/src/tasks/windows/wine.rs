//! Runs Wine with its own prefix, so that the user's Windows programs and settings aren't touched.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Result;

use super::WINDOWS_LINKER;
use crate::tools::run as run_command;

/// A replacement for `bcryptprimitives.dll`. Rust's standard library gets random numbers from that
/// library, but Wine 8 doesn't include it.
const BCRYPT_SOURCE: &str = "#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, size); }
";

/// A running Wine server. Dropping it ends every process in its prefix.
pub(super) struct Wine {
    prefix: PathBuf,
}

impl Wine {
    /// Starts Wine with a prefix inside `folder`, creating the prefix if necessary.
    pub(super) fn start(folder: &Path) -> Result<Self> {
        let wine = Self { prefix: folder.join("prefix") };
        fs::create_dir_all(&wine.prefix)?;

        // An interrupted run may have left its server running.
        wine.stop();

        // Start Wine's services now and keep them alive. Otherwise, they would inherit the pipes of
        // a later command and hold them open. After Ctrl-C, the server exits within 120 seconds.
        run_command(wine.silent_command("wineserver").arg("--persistent=120"))?;
        run_command(wine.silent_command("wine").args(["wineboot", "--init"]))?;

        wine.install_bcrypt_if_missing(folder)?;
        Ok(wine)
    }

    /// Compiles [`BCRYPT_SOURCE`] into the prefix, unless the library is already there.
    fn install_bcrypt_if_missing(&self, source_folder: &Path) -> Result<()> {
        let library = self.prefix.join("drive_c/windows/system32/bcryptprimitives.dll");
        if library.exists() {
            return Ok(());
        }

        let source = source_folder.join("random.c");
        fs::write(&source, BCRYPT_SOURCE)?;
        let mut compiler = Command::new(WINDOWS_LINKER);
        run_command(compiler.arg("-shared").arg(source).arg("-ladvapi32").arg("-o").arg(library))
    }

    /// Returns a command that runs a Windows program under Wine.
    pub(super) fn command(&self, program: &Path) -> Command {
        let mut command = self.base_command("wine");
        command.arg(program);
        command
    }

    /// Makes a Cargo command run its Windows executables under this Wine.
    pub(super) fn set_as_runner(&self, cargo: &mut Command) {
        self.set_environment(cargo);
        cargo.env("CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER", "wine");
    }

    fn base_command(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        self.set_environment(&mut command);
        command
    }

    fn set_environment(&self, command: &mut Command) {
        command.env("WINEPREFIX", &self.prefix).env("WINEDEBUG", "-all");

        // Keep Wine from downloading Mono and Gecko, adding entries to the user's menu, starting a
        // debugger after a crash, or opening windows.
        command.env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=");
        command.env_remove("DISPLAY").env_remove("WAYLAND_DISPLAY");

        // Wine uses the locale to convert file names.
        command.env("LC_ALL", "C.UTF-8");
    }

    fn silent_command(&self, name: &str) -> Command {
        let mut command = self.base_command(name);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    fn stop(&self) {
        // This fails if the server isn't running, which is fine.
        let _ = self.silent_command("wineserver").arg("--kill").status();
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        self.stop();
    }
}
