//! Runs tests in Firefox and WebKit. Each has its own WebDriver server, and WebKit also needs a
//! virtual display.

mod roles;

use std::fs;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::{WebDriverErrorInner, WebDriverResult};
use thirtyfour::{Capabilities, WebDriver, WebElement};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::files::{self, path_from_env};
use crate::page::{Outcome, Page, RoleSource};
use crate::process::{self, Process};

pub(crate) use roles::{crash_messages, find_all, focused_role_and_name, remove_shadows};

/// The window is wide enough for the whole app, but no taller than necessary, because WebKit
/// renders without a GPU.
const WINDOW_WIDTH: u32 = 1440;
const WINDOW_HEIGHT: u32 = 820;

/// How long the driver may take to start, or to respond to a command.
const DRIVER_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A browser engine other than Chromium.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    Firefox,
    WebKit,
}

/// A running WebDriver server, which stops when this is dropped.
pub struct RunningDriver {
    engine: Engine,
    port: u16,
    /// The browser's home folder. The driver's log stays there after the tests.
    home: PathBuf,
    _driver: Process,
    _display: Option<VirtualDisplay>,
}

/// A running Xvfb server, which stops when this is dropped.
struct VirtualDisplay {
    number: String,
    _process: Process,
}

impl Engine {
    /// Starts this engine's driver, and waits until it accepts connections. Tests run in parallel,
    /// so each must pass a different `folder` name.
    pub async fn start_driver(self, folder: &str) -> RunningDriver {
        let home = files::output_path(&format!("{self:?}-{folder}"));
        // A fresh home folder makes this a first visit, and keeps the user's own folder clean.
        let _ = fs::remove_dir_all(&home);
        fs::create_dir_all(&home).expect("a folder for the browser");

        let display = match self {
            Self::Firefox => None,
            Self::WebKit => Some(start_virtual_display()),
        };

        let port = free_port();
        let mut command = match self {
            Self::Firefox => firefox_driver_command(port, &home),
            Self::WebKit => webkit_driver_command(port),
        };
        if let Some(display) = &display {
            command.env("DISPLAY", format!(":{}", display.number));
        }
        command.env("HOME", &home);
        let driver = process::start_logging_to(&mut command, &home.join("driver.log"));

        let running =
            RunningDriver { engine: self, port, home, _driver: driver, _display: display };
        running.wait_until_ready().await;
        running
    }

    /// The WebDriver capabilities that tell the driver how to start the browser.
    fn capabilities(self) -> Value {
        match self {
            Self::Firefox => json!({
                "moz:firefoxOptions": {
                    "binary": path_from_env("FIREFOX").to_string_lossy(),
                    "args": ["-headless"],
                    // Use the same color scheme regardless of the system's.
                    "prefs": { "layout.css.prefers-color-scheme.content-override": 1 },
                },
            }),
            Self::WebKit => json!({
                "webkitgtk:browserOptions": {
                    "binary": path_from_env("MINIBROWSER").to_string_lossy(),
                    "args": ["--automation"],
                },
            }),
        }
    }
}

impl RunningDriver {
    /// Starts the browser, runs `test`, and closes the browser even if the test fails. It's up to
    /// the test to open the app at `url`.
    pub async fn with_browser<F>(&self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        let browser = self.start_browser().await?;
        let test = async |driver| test(&Page::new(driver, RoleSource::WebDriver, url)).await;
        browser.run_and_quit(test).await?;
        Ok(())
    }

    async fn start_browser(&self) -> WebDriverResult<WebDriver> {
        let Value::Object(capabilities) = self.engine.capabilities() else { unreachable!() };
        let address = format!("http://127.0.0.1:{}", self.port);
        let builder = WebDriver::builder(address, Capabilities::from(capabilities));
        let driver = builder.request_timeout(DRIVER_TIMEOUT).connect().await?;
        driver.set_window_rect(0, 0, WINDOW_WIDTH, WINDOW_HEIGHT).await?;
        Ok(driver)
    }

    async fn wait_until_ready(&self) {
        let ready = async {
            while TcpStream::connect(("127.0.0.1", self.port)).await.is_err() {
                sleep(POLL_INTERVAL).await;
            }
        };

        if timeout(DRIVER_TIMEOUT, ready).await.is_err() {
            let log = self.home.join("driver.log");
            panic!("{:?}'s driver does not answer: see {}", self.engine, log.display());
        }
    }
}

fn firefox_driver_command(port: u16, home: &Path) -> Command {
    let mut command = Command::new(path_from_env("GECKODRIVER"));
    command.arg(format!("--port={port}")).arg("--websocket-port=0");
    command.arg("--profile-root").arg(home);
    command
}

fn webkit_driver_command(port: u16) -> Command {
    let mut command = Command::new(path_from_env("WEBKITDRIVER"));
    command.arg(format!("--port={port}"));
    // The sandbox doesn't work in a container, and a virtual display has no GPU.
    command.env("WEBKIT_FORCE_SANDBOX", "0").env("WEBKIT_DISABLE_COMPOSITING_MODE", "1");
    command
}

/// Starts Xvfb, and waits until it has chosen a display number.
fn start_virtual_display() -> VirtualDisplay {
    let mut command = Command::new(path_from_env("XVFB"));
    command.args(["-displayfd", "1", "-screen", "0", "1600x1200x24", "-nolisten", "tcp"]);
    let mut xvfb = process::start(command.stdout(Stdio::piped()).stderr(Stdio::null()));

    // `-displayfd 1` makes Xvfb choose a free display number and print it to stdout.
    let mut number = String::new();
    let output = xvfb.child_mut().stdout.take().expect("stdout is piped");
    let read = BufReader::new(output).read_line(&mut number);
    assert!(read.is_ok_and(|bytes| bytes > 0), "the screen does not start");
    VirtualDisplay { number: number.trim().to_owned(), _process: xvfb }
}

/// Returns a port that's free at the moment, without reserving it.
fn free_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    listener.local_addr().expect("the port's number").port()
}

/// Clicks `element`, waiting for as long as something else covers it.
pub(crate) async fn click(page: &Page, element: &WebElement) -> WebDriverResult<()> {
    let try_click = async || match scroll_and_click(page, element).await {
        // The driver doesn't click a covered element, so trying again can't click it twice.
        Err(error) if matches!(*error, WebDriverErrorInner::ElementClickIntercepted(_)) => Ok(None),
        // Other errors go to the caller, which may need to find the element again.
        result => Ok(Some(result)),
    };
    page.wait_until(&format!("{element} with nothing over it"), try_click).await?
}

/// Scrolls `element` into view, waits until it has stopped moving, and clicks it. Without the wait,
/// WebKit's driver can click a different element, probably because the page is still scrolling.
async fn scroll_and_click(page: &Page, element: &WebElement) -> WebDriverResult<()> {
    let scroll_and_settle = "const [it, done] = arguments;
        const top = () => it.getBoundingClientRect().top;
        const settle = before => {
            const now = top();
            if (now === before) return done();
            requestAnimationFrame(() => requestAnimationFrame(() => settle(now)));
        };
        const start = top();
        it.scrollIntoView({ block: 'nearest' });
        settle(start);";
    page.driver().execute_async(scroll_and_settle, vec![element.to_json()?]).await?;
    element.click().await
}
