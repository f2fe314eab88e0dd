//! The page of a store with a data folder.

use std::process::Command;

use driver::serve::{GET, SET, SUCCESS, VALUE, typed};
use driver::{Hub, Outcome, Page, Window, files, stories};

#[tokio::test]
async fn a_write_outlives_undo_dropped_history_and_a_lesson() -> Outcome {
    let folder = tempfile::tempdir()?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_kvorum"));
    command.args(["--no-open", "--port", "0", "--page"]).arg(files::page());
    let (_hub, addresses) =
        Hub::spawn(command.arg("--data").arg(folder.path().join("shop")), 1).await;
    let curl =
        async |line: &str| typed(&line.replace("http://localhost:8080", &addresses[0])).await;
    let story = async |page: &Page| {
        page.sees("Kept in").await?;
        page.leader(&[]).await?;
        page.press_on(5, "Kill").await?;
        assert_eq!(curl(SET).await, SUCCESS);
        page.click("button", "Undo").await?;
        page.find("dialog", "Take back 1 write?").await?;
        page.click("button", "Keep it").await?;

        let large = SET.replace("myKey", "large").replace("myValue", &"x".repeat(60_000));
        for _ in 0..6 {
            assert_eq!(curl(&large).await, SUCCESS);
        }
        page.sees("older history was dropped").await?;
        page.reload().await?;
        page.sees("older history was dropped").await?;

        stories::choose(page, "One copy is not enough").await?;
        page.sees("Only on this page").await?;
        assert_eq!(curl(GET).await, VALUE);
        page.leave().await?;
        assert_eq!(curl(GET).await, VALUE);
        Ok(())
    };
    Window::LAPTOP.visit(&format!("{}/?speed=1000", addresses[0]), story).await
}
