//! Exports the app as a standalone HTML file, and provides scenarios that test it from a `file://`
//! URL.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use kvorum_course::LESSONS;

use crate::{Outcome, Page, code, files, stories};

/// Runs `kvorum export page` with `arguments`, and returns the HTML.
pub fn export_html(arguments: &[&str]) -> String {
    let mut command = Command::new(files::binaries_folder().join("kvorum-tested"));
    command.args(["export", "page", "--page", &files::app_folder()]).args(arguments);
    let output = command.output().expect("kvorum starts");

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// The standalone HTML file, with no run or assignment in it. Exporting takes seconds, so the tests
/// share this copy.
pub static PLAIN_HTML: LazyLock<String> = LazyLock::new(|| export_html(&[]));

/// Writes `html` to the output folder, and returns its `file://` URL.
pub fn save_html(name: &str, html: &str) -> String {
    let path = files::output_path(name);
    fs::write(&path, html).expect("the folder for tests can be written to");
    format!("file://{}", path.display())
}

/// Checks that a run survives a reload, and that the first lesson can be completed.
pub async fn check_reload_and_lesson(page: &Page) -> Outcome {
    page.open_app(stories::FAST_QUERY).await?;
    stories::check_run_survives_reload(page).await?;

    page.open_app("?seed=1&speed=2000").await?;
    stories::check_lesson(page, LESSONS[0].text).await
}

/// Checks that a counterexample search in *Code* mode works without loading any external resource.
/// The search uses every part of the standalone file.
pub async fn check_offline_search(page: &Page) -> Outcome {
    code::check_counterexample_search(page).await?;

    let list_external_resources =
        "return performance.getEntriesByType('resource').map(entry => entry.name)
        .filter(address => !/^(blob|data):/.test(address)).join()";
    assert_eq!(page.run_js(list_external_resources).await?, "");
    assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
    Ok(())
}
