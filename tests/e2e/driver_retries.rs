//! Tests of the driver itself, which retries failed starts, conditions that throw, and clicks that
//! miss.

use driver::{Outcome, Site, Window};
use serde_json::json;

#[cfg(unix)]
#[tokio::test]
#[ignore = "thorough"]
async fn chromedriver_is_started_again_if_its_port_is_in_use() -> Outcome {
    use std::net::{Ipv4Addr, TcpListener, TcpStream};
    use std::process::Command;

    use driver::files::path_from_env;
    use driver::start_chromedriver;

    /// Runs chromedriver (`$0`), but only the first time on the port that's in use.
    const COLLIDE_ONCE: &str = r#"mkdir tried && exec "$0" --port="$TAKEN_PORT"; exec "$0" "$@""#;

    let folder = tempfile::tempdir()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let taken_port = listener.local_addr()?.port();
    let mut command = Command::new("sh");
    command.args(["-c", COLLIDE_ONCE]).arg(path_from_env("CHROMEDRIVER"));
    command.current_dir(&folder).env("TAKEN_PORT", taken_port.to_string());

    let (_driver, port) = start_chromedriver(&mut command, folder.path()).await;

    assert!(folder.path().join("tried").exists(), "the port in use was never tried");
    assert_ne!(port, taken_port);
    TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_wait_retries_a_condition_that_throws() -> Outcome {
    /// Throws the first two times, like a script that reads the body of a frame that's still
    /// loading.
    const THROWS_TWICE: &str =
        "((window.attempts = (window.attempts ?? 0) + 1) < 3 ? null : document).body.localName";

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.wait_for_js("the blank page", "() => document.title === 'Frame'", &[]).await?;

            // `wait_for_js` retries.
            assert_eq!(
                page.wait_for_js("a body", &format!("() => {THROWS_TWICE}"), &[]).await?,
                "body"
            );

            // So does `wait_until`, which stops at the first success.
            page.run_js("window.attempts = 0").await?;
            let read_body = async || page.run_js(&format!("return {THROWS_TWICE}")).await.map(Some);
            assert_eq!(page.wait_until("a body", read_body).await?, "body");
            assert_eq!(page.run_js("return window.attempts").await?, 3);
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_click_hits_only_its_target_even_if_the_target_moves() -> Outcome {
    /// Adds the button *Wanted*. When it first gets the event named in `arguments[0]`, another
    /// button takes its place.
    const ADD_MOVING_BUTTON: &str = "window.clicked = [];
        const button = textContent => Object.assign(document.createElement('button'), {
            textContent, onclick: () => clicked.push(textContent) });
        document.body.replaceChildren(button('Wanted'));
        document.body.firstChild.addEventListener(
            arguments[0], () => document.body.prepend(button('Another one')), { once: true }
        );";

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.wait_for_js("the blank page", "() => document.title === 'Frame'", &[]).await?;

            for event in ["pointermove", "pointerdown"] {
                page.driver().execute(ADD_MOVING_BUTTON, vec![json!(event)]).await?;
                page.click("button", "Wanted").await?;
                assert_eq!(page.run_js("return clicked").await?, json!(["Wanted"]), "{event}");
            }
            Ok(())
        })
        .await
}
