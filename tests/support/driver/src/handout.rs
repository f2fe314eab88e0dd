//! The page as one file, opened from `file://`.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use kvorum_course::LESSONS;

use crate::{Outcome, Page, code, files, stories};

/// The output of `kvorum export page` with these arguments.
pub fn export(arguments: &[&str]) -> String {
    let mut command = Command::new(files::programs().join("kvorum"));
    command.args(["export", "page", "--page", &files::page()]).args(arguments);
    let output = command.output().expect("kvorum starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// The file without a run or an assignment. Packing takes seconds, so the tests share it.
pub static PLAIN: LazyLock<String> = LazyLock::new(|| export(&[]));

/// Writes a file, and returns its address.
pub fn save(name: &str, html: &str) -> String {
    let path = files::output_path(name);
    fs::write(&path, html).expect("the folder for tests can be written to");
    format!("file://{}", path.display())
}

/// A leader, set, kill, get, a reload, and a lesson.
pub async fn reload_and_lesson(page: &Page) -> Outcome {
    page.go(stories::FAST).await?;
    stories::reload_and_go_on(page).await?;
    page.go("?seed=1&speed=2000").await?;
    stories::lesson(page, LESSONS[0].text).await
}

/// A search in *Code*, which needs every part of the file and loads nothing else.
pub async fn search(page: &Page) -> Outcome {
    code::counterexample(page).await?;
    let loaded = "return performance.getEntriesByType('resource').map(entry => entry.name)
        .filter(address => !/^(blob|data):/.test(address)).join()";
    assert_eq!(page.script(loaded).await?, "");
    assert_eq!(page.console_errors().await?, Vec::<String>::new());
    Ok(())
}
