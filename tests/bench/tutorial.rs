//! Follows the tutorial in `docs/test-your-system` up to its picture of the failing run. The bug
//! and the commands are read from the page, so the picture shows what its readers see.

use std::fs;
use std::path::Path;
use std::process::Command;

use driver::{KvorumServer, Outcome, Page, files};

const TUTORIAL: &str = include_str!("../../docs/test-your-system/README.md");
const RAFT: &str = include_str!("../../content/programs/raft.js");

/// Opens the failing run in the app, using `folder` for the tutorial's files. Returns the server,
/// which the page needs.
pub(crate) async fn open_failing_run(page: &Page, folder: &Path) -> Outcome<KvorumServer> {
    let program = RAFT.replace(changed_line('-'), changed_line('+'));
    fs::write(folder.join("raft.js"), program)?;
    let test = tutorial_command("test", folder).output()?;
    assert_eq!(test.status.code(), Some(1), "the test should find the bug: {test:?}");

    let mut open = tutorial_command("open", folder);
    open.args(["--no-open", "--port", "0", "--page"]).arg(files::app_folder());
    let (server, addresses) = KvorumServer::start_on_own_port(&mut open, 1).await;

    page.load_url(&addresses[0]).await?;
    page.click("button", "Run the program").await?;
    page.wait_for_report("First wrong step").await?;
    Ok(server)
}

/// Returns the line that the tutorial's diff removes (`-`) or adds (`+`).
fn changed_line(sign: char) -> &'static str {
    let (_, diff) = TUTORIAL.split_once("```diff").expect("the tutorial has a diff");
    diff.lines().find_map(|line| line.strip_prefix(sign)).expect("the diff replaces a line")
}

/// Returns the tutorial's first command that uses `subcommand`.
fn tutorial_command(subcommand: &str, folder: &Path) -> Command {
    let mut commands = TUTORIAL.lines().filter_map(|line| line.strip_prefix("    kvorum "));
    let arguments = commands.find(|arguments| arguments.starts_with(subcommand)).expect(subcommand);

    let mut command = Command::new(env!("CARGO_BIN_EXE_kvorum-tested"));
    command.args(arguments.split_whitespace()).current_dir(folder);
    command
}
