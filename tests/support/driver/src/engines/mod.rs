//! Firefox and WebKit, each with its driver and, where it needs one, a screen.

mod roles;

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{Capabilities, WebDriver, WebElement};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::files::{self, program};
use crate::page::{Outcome, Page, RoleSource};
use crate::process::{self, Process};

pub(crate) use roles::{find_all, focused, prepare, stopped};

/// Wide enough for all of the page, and no higher than needed: WebKit paints without a graphics
/// card.
const WIDTH: u32 = 1440;
const HEIGHT: u32 = 820;

/// The timeout of a driver's command, and of its start.
const DRIVER_TIMEOUT: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    Firefox,
    WebKit,
}

/// A running driver and, if its browser needs one, a virtual screen. Both stop on drop.
pub struct RunningDriver {
    engine: Engine,
    port: u16,
    /// The browser's home folder. The driver's log stays there after the tests.
    home: PathBuf,
    _driver: Process,
    _screen: Option<Process>,
}

impl Engine {
    /// Starts the engine's driver. Tests run side by side, so each names its own folder.
    pub async fn start(self, folder: &str) -> RunningDriver {
        let home = files::output_path(&format!("{self:?}-{folder}"));
        // A fresh home folder makes this a first visit, and keeps the user's own folder clean.
        let _ = fs::remove_dir_all(&home);
        fs::create_dir_all(&home).expect("a folder for the browser");
        let screen = (self == Self::WebKit).then(screen);
        let port = free_port();
        let mut command = match self {
            Self::Firefox => firefox_driver(port, &home),
            Self::WebKit => webkit_driver(port),
        };
        if let Some((_, number)) = &screen {
            command.env("DISPLAY", format!(":{number}"));
        }
        let log = File::create(home.join("driver.log")).expect("a file for the driver's words");
        command.env("HOME", &home).stderr(log.try_clone().expect("the same file")).stdout(log);
        let _driver = process::start(&mut command);
        let running =
            RunningDriver { engine: self, port, home, _driver, _screen: screen.map(|it| it.0) };
        running.wait_until_ready().await;
        running
    }

    fn capabilities(self) -> Value {
        match self {
            Self::Firefox => json!({
                "moz:firefoxOptions": {
                    "binary": program("FIREFOX").to_string_lossy(),
                    "args": ["-headless"],
                    // A fixed color scheme, regardless of the system's.
                    "prefs": { "layout.css.prefers-color-scheme.content-override": 1 },
                },
            }),
            Self::WebKit => json!({
                "webkitgtk:browserOptions": {
                    "binary": program("MINIBROWSER").to_string_lossy(),
                    "args": ["--automation"],
                },
            }),
        }
    }
}

impl RunningDriver {
    /// Starts the browser, runs the test on a page that is not open yet, and ends the browser in
    /// any case.
    pub async fn visit<F>(&self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        let browser = self.browser().await?;
        let test = async |driver| test(&Page::new(driver, RoleSource::Elements, url)).await;
        browser.run_and_quit(test).await?;
        Ok(())
    }

    async fn browser(&self) -> WebDriverResult<WebDriver> {
        let Value::Object(capabilities) = self.engine.capabilities() else { unreachable!() };
        let address = format!("http://127.0.0.1:{}", self.port);
        let builder = WebDriver::builder(address, Capabilities::from(capabilities));
        let driver = builder.request_timeout(DRIVER_TIMEOUT).connect().await?;
        driver.set_window_rect(0, 0, WIDTH, HEIGHT).await?;
        Ok(driver)
    }

    async fn wait_until_ready(&self) {
        let ready = async {
            while TcpStream::connect(("127.0.0.1", self.port)).await.is_err() {
                sleep(PAUSE).await;
            }
        };
        let log = self.home.join("driver.log");
        let never = || panic!("{:?}'s driver does not answer: see {}", self.engine, log.display());
        timeout(DRIVER_TIMEOUT, ready).await.unwrap_or_else(|_| never());
    }
}

fn firefox_driver(port: u16, home: &Path) -> Command {
    let mut command = Command::new(program("GECKODRIVER"));
    command.arg(format!("--port={port}")).arg("--websocket-port=0");
    command.arg("--profile-root").arg(home);
    command
}

fn webkit_driver(port: u16) -> Command {
    let mut command = Command::new(program("WEBKITDRIVER"));
    command.arg(format!("--port={port}"));
    // The sandbox does not work in a container, and a virtual screen has no graphics card.
    command.env("WEBKIT_FORCE_SANDBOX", "0").env("WEBKIT_DISABLE_COMPOSITING_MODE", "1");
    command
}

/// Starts a virtual screen (Xvfb), and returns it with the display number that it chose.
fn screen() -> (Process, String) {
    let mut command = Command::new(program("XVFB"));
    command.args(["-displayfd", "1", "-screen", "0", "1600x1200x24", "-nolisten", "tcp"]);
    let mut screen = process::start(command.stdout(Stdio::piped()).stderr(Stdio::null()));
    let mut number = String::new();
    let output = screen.child_mut().stdout.take().expect("stdout is piped");
    let read = BufReader::new(output).read_line(&mut number);
    assert!(read.is_ok_and(|bytes| bytes > 0), "the screen does not start");
    (screen, number.trim().to_owned())
}

/// A port that is free now.
fn free_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    listener.local_addr().expect("the port's number").port()
}

/// Clicks an element. If that takes scrolling, this waits for the page to be redrawn first.
/// WebKit's driver can otherwise click a different element, probably because the page is still
/// moving.
pub(crate) async fn click(page: &Page, element: &WebElement) -> WebDriverResult<()> {
    let reveal = "const [it, done] = arguments;
        const top = () => it.getBoundingClientRect().top;
        const settle = before => {
            const now = top();
            if (now === before) return done();
            requestAnimationFrame(() => requestAnimationFrame(() => settle(now)));
        };
        const start = top();
        it.scrollIntoView({ block: 'nearest' });
        settle(start);";
    page.driver().execute_async(reveal, vec![element.to_json()?]).await?;
    element.click().await
}
