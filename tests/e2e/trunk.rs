//! Tests `trunk serve` with real processes, `curl`, and a browser. These tests run the README's
//! commands unchanged, so they use fixed ports and can't run at the same time.

use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

use driver::serve::{
    CURL_GET, CURL_SET, DevServer, GET_RESPONSE, SET_RESPONSE, run_curl, xtask_serve,
};
use driver::{Outcome, Window, files, stories};
use tokio::time::{sleep, timeout};

const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);

#[tokio::test]
#[ignore = "needs Trunk"]
async fn plain_trunk_serve_lets_you_add_kill_set_and_get() -> Outcome {
    let mut command = Command::new(files::path_from_env("TRUNK"));
    command.arg("serve").current_dir(env!("REPOSITORY")).env_remove("NO_COLOR");
    // Keep Trunk off the network, and away from the release in `dist/`.
    command.envs([("TRUNK_OFFLINE", "true"), ("TRUNK_SKIP_VERSION_CHECK", "true")]);
    command.env("TRUNK_BUILD_DIST", files::output_path("plain-trunk"));

    let mut serve = DevServer::start(&mut command, "plain-trunk");
    serve.wait_for_output("server listening at", 1).await;
    // The JavaScript engine is built in the background, and served once it's ready.
    serve.wait_for_output("engine: ready", 1).await;
    let head = run_curl("curl --head http://localhost:8080/code-engine.wasm").await;
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");

    Window::LAPTOP
        .open_at(
            &format!("http://localhost:8080/{}", stories::FAST_QUERY),
            stories::check_main_journey,
        )
        .await
}

/// Passing `--no-autoreload`, which only Trunk knows, makes `xtask serve` use Trunk.
#[tokio::test]
#[ignore = "needs Trunk"]
async fn curl_and_the_page_share_one_cluster_under_trunk_serve() -> Outcome {
    let mut serve = DevServer::start(&mut xtask_serve(&["--no-autoreload", "true"]), "trunk-serve");
    serve.wait_for_output("server listening at", 1).await;

    // Requests work before any page is open.
    assert_eq!(run_curl(CURL_SET).await, SET_RESPONSE, "{}", serve.output());
    assert_eq!(run_curl(CURL_GET).await, GET_RESPONSE);

    // The page takes over the cluster with its data, and shows further requests.
    Window::LAPTOP
        .open_at("http://localhost:8080/?speed=1000", async |page| {
            page.wait_for_text("myKey = myValue").await?;
            let pending_write =
                tokio::spawn(run_curl(r#"curl "http://localhost:8080/set?key=color&value=green""#));
            page.wait_for_text("color = green").await?;
            assert_eq!(pending_write.await?, SET_RESPONSE);
            page.wait_for_text("c1").await?;

            // While the page is paused, a request gets an explanation.
            page.click("button", "Pause").await?;
            assert!(run_curl(CURL_GET).await.contains("paused"));
            page.click("button", "Play").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;

    // The server continues the cluster once the page is closed. The first request may fail, if the
    // server forwards it to the page before noticing.
    let first = run_curl(CURL_GET).await;
    let reached_closed_page = first.contains("was closed before it responded");
    assert!(reached_closed_page || first == GET_RESPONSE, "{first}");
    assert_eq!(
        run_curl(r#"curl "http://localhost:8080/get?key=color""#).await,
        r#"{"value":"green"}"#
    );
    assert_eq!(run_curl(r#"curl "http://localhost:8080/get?key=other""#).await, "Key not found");

    // The JavaScript engine is built in the background, and served once it's ready.
    serve.wait_for_output("engine: ready", 1).await;
    for file in ["code-editor.js", "code-engine.wasm"] {
        let head = run_curl(&format!("curl --head http://localhost:8080/{file}")).await;
        assert!(head.starts_with("HTTP/1.1 200"), "{file}: {head}");
    }

    // The Kvorum server, on port 8081, exits along with Trunk.
    serve.kill();
    let port_closes = async {
        while TcpStream::connect("127.0.0.1:8081").is_ok() {
            sleep(Duration::from_millis(100)).await;
        }
    };
    assert!(
        timeout(SHUTDOWN_TIMEOUT, port_closes).await.is_ok(),
        "the Kvorum server outlived Trunk"
    );
    Ok(())
}
