//! Go labs on the page, in any browser. They are those of `tests/labs`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use kvorum_playground::{Bookmark, Program};
use serde_json::Value;
use thirtyfour::error::WebDriverResult;
use tokio::task::spawn_blocking;

use crate::{Hub, Outcome, Page, files, stories};

/// `kvorum nodes` on a copy of a lab, until it is dropped.
pub struct Lab {
    /// The address of the page, with a slash at its end.
    pub address: String,
    kvorum: &'static str,
    folder: PathBuf,
    _hub: Hub,
}

/// All tests share this cache, so that a module is compiled only once.
fn cache() -> PathBuf {
    files::output_path("lab-cache")
}

impl Lab {
    /// Serves three nodes of the lab `name`. `kvorum` is the binary, and `test` names the copy.
    /// Each of `edits` is a file, a text in it, and its replacement.
    pub async fn serve(kvorum: &'static str, name: &str, test: &str, edits: &[[&str; 3]]) -> Self {
        let folder = files::output_path(&format!("lab-{test}"));
        // An earlier run may have left a copy.
        let _ = fs::remove_dir_all(&folder);
        copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../labs").join(name), &folder);
        edits.iter().for_each(|[file, old, new]| replace(&folder.join(file), old, new));
        let mut command = Command::new(kvorum);
        command.env("KVORUM_CACHE", cache()).arg("nodes").arg(&folder);
        command.args(["--nodes", "3", "--no-open", "--port", "0", "--page", &files::page()]);
        let (hub, addresses) = Hub::spawn(&mut command, 1).await;
        let address = format!("{}/", addresses.first().expect("the lab is built and served"));
        Self { address, kvorum, folder, _hub: hub }
    }

    /// Saves a file of the lab with a text replaced.
    pub fn edit(&self, file: &str, old: &str, new: &str) {
        replace(&self.folder.join(file), old, new);
    }

    /// The result of `kvorum replay --json` for a link or a file.
    pub async fn replay(&self, run: &str) -> Value {
        let mut command = Command::new(self.kvorum);
        command.env("KVORUM_CACHE", cache()).args(["replay", "--json", run]);
        let done = spawn_blocking(move || command.output()).await.expect("it is awaited");
        let done = done.expect("kvorum starts");
        serde_json::from_slice(&done.stdout).unwrap_or_else(|_| panic!("{done:?}"))
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder for the copy");
    for entry in fs::read_dir(from).expect("the lab").flatten() {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() {
            copy(&from, &to);
        } else {
            fs::copy(from, to).expect("a copy");
        }
    }
}

fn replace(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file).expect("a file of the lab");
    assert_eq!(text.matches(old).count(), 1, "{old} in {}", file.display());
    fs::write(file, text.replace(old, new)).expect("the file is saved");
}

/// The file of the module that a link's run names.
pub fn module_of(link: &str) -> Vec<u8> {
    let program = Program::of(&Bookmark::parse(link).expect("a link").recording);
    let digest = program.and_then(|it| it.source.module()).expect("a run of a module").digest;
    fs::read(cache().join(format!("modules/{digest}.wasm"))).expect("the module is in the cache")
}

/// The lab `fixed-leader` stores a value, also across a restart, and the browser reaches the digest
/// of the terminal. The page is left paused. Returns the link, the digest and the time of its
/// instant.
pub async fn stores_a_value(page: &Page, lab: &Lab) -> WebDriverResult<(String, String, String)> {
    page.goto(&format!("{}?seed=4&speed=2000&mode=study", lab.address)).await?;
    page.shows("list", "The cluster now", "of 3").await?;
    assert_eq!(page.leader(&[]).await?, 1);
    page.set("color", "blue", 1).await?;
    page.answered("set color blue", "success").await?;
    page.press_on(2, "Kill").await?;
    page.shows("group", "n2", "Down").await?;
    page.press_on(2, "Restart").await?;
    page.shows_value(2, "blue").await?;
    page.get("color").await?;
    page.answered("get color", "blue").await?;
    page.click("button", "Pause").await?;
    let (link, digest, time) = stories::shared(page).await?;
    assert_eq!(lab.replay(&link).await["digest"], digest);
    Ok((link, digest, time))
}

/// [`stores_a_value`], and workers play the lab's storms.
pub async fn runs_and_searches(page: &Page, lab: &Lab) -> Outcome {
    stores_a_value(page, lab).await?;
    page.menu("Code").await?;
    page.click("button", "Find a counterexample").await?;
    let has_played = "() => /(^|\\D)[1-9]\\d* \
        runs?|Found/.test(document.querySelector('.workbench-search > [role=status]').innerText)";
    page.awaits("a storm that a worker has played", has_played, &[]).await?;
    Ok(())
}
