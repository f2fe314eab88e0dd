//! `cargo xtask serve` as a developer uses it: real processes, the real program `curl`, and a browser beside them. It is
//! the one test with fixed ports, since the original store's lines name one.

use std::env;
use std::fs::{self, File};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use driver::{Outcome, Window};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

/// The lines of the original store's README, and what they print.
const SET: &str = r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#;
const GET: &str = r#"curl "http://localhost:8080/get?key=myKey""#;
const SUCCESS: &str = r#"{"status":"success"}"#;

/// The page is built before it is served.
const BUILD: Duration = Duration::from_secs(900);
const END: Duration = Duration::from_secs(30);

/// The command with all that it starts; it ends with the test.
struct Serve {
    process: Child,
    log: PathBuf,
}

impl Serve {
    async fn start() -> Self {
        let log = env::temp_dir().join(format!("kvorum-serve-{}.txt", std::process::id()));
        let output = File::create(&log).expect("a file for the output");
        let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let process = Command::new(cargo)
            .args(["xtask", "serve", "--release", "--no-autoreload", "true"])
            .stdin(Stdio::null())
            .stdout(output.try_clone().expect("the same file"))
            .stderr(output)
            .spawn()
            .expect("cargo starts");
        let mut serve = Self { process, log };
        let is_there = async {
            while TcpStream::connect("127.0.0.1:8080").is_err() {
                if let Ok(Some(status)) = serve.process.try_wait() {
                    panic!("it ended with {status}: {}", serve.output());
                }
                sleep(Duration::from_millis(200)).await;
            }
        };
        let in_time = timeout(BUILD, is_there).await.is_ok();
        assert!(in_time, "nothing is served: {}", serve.output());
        serve
    }

    fn output(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for Serve {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = fs::remove_file(&self.log);
    }
}

/// What a line prints that is typed into a terminal.
async fn typed(line: &str) -> String {
    let line = line.to_owned();
    let run = move || Command::new("sh").args(["-c", &format!("{line} --silent")]).output();
    let output = spawn_blocking(run).await.expect("it runs").expect("a shell");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim_end().to_owned()
}

#[tokio::test]
async fn a_terminal_asks_the_cluster_that_the_page_shows() -> Outcome {
    let serve = Serve::start().await;
    assert_eq!(typed(SET).await, SUCCESS, "{}", serve.output());
    assert_eq!(typed(GET).await, r#"{"value":"myValue"}"#);

    // The page takes the cluster over as it is, and shows what the terminal asks.
    Window::LAPTOP
        .visit("http://localhost:8080/?speed=1000", async |page| {
            page.sees("myKey = myValue").await?;
            let asking =
                tokio::spawn(typed(r#"curl "http://localhost:8080/set?key=color&value=green""#));
            page.sees("color = green").await?;
            assert_eq!(asking.await?, SUCCESS);
            page.sees("c1").await?;
            page.click("button", "Pause").await?;
            assert!(typed(GET).await.contains("paused"));
            page.click("button", "Play").await?;
            assert_eq!(page.console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;

    // The page is closed. A request may still go to it; that one ends when the hub has noticed and goes on from there.
    let first = typed(GET).await;
    let is_early = first.contains("was closed before it answered");
    assert!(is_early || first == r#"{"value":"myValue"}"#, "{first}");
    assert_eq!(
        typed(r#"curl "http://localhost:8080/get?key=color""#).await,
        r#"{"value":"green"}"#
    );
    assert_eq!(typed(r#"curl "http://localhost:8080/get?key=other""#).await, "Key not found");
    drop(serve);
    let is_over = async {
        while TcpStream::connect("127.0.0.1:8081").is_ok() {
            sleep(Duration::from_millis(100)).await;
        }
    };
    assert!(timeout(END, is_over).await.is_ok(), "the hub ends with the page's server");
    Ok(())
}
