//! A Chromium and its driver, and the sessions in which tests use it.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

use kvorum_process::system::scratch::ScratchFolder;
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use thirtyfour::{
    CapabilitiesHelper, ChromiumLikeCapabilities, DesiredCapabilities, LoggingPrefsLogLevel,
    PageLoadStrategy, WebDriver,
};
use tokio::time::{sleep, timeout};

use crate::files::program;
use crate::process::{self, Process};

/// Headless, offline, and with rendering that does not depend on the screen. The last flag emulates
/// a mouse, which the machine may not have.
const ARGUMENTS: [&str; 13] = [
    "--headless=new",
    "--disable-gpu",
    // Scripts can ask for an element's role and name, as the accessibility tree has them.
    "--enable-blink-features=ComputedAccessibilityInfo",
    // The headless shell keeps no page for the way back otherwise, unlike people's browsers.
    "--enable-bfcache",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-lcd-text",
    "--force-color-profile=srgb",
    "--window-size=1440,900",
    "--blink-settings=primaryHoverType=2,availableHoverTypes=2,primaryPointerType=4,availablePointerTypes=4",
];

/// The flags that chromedriver adds when it starts a browser itself.
const FOR_A_DRIVER: [&str; 14] = [
    "--allow-pre-commit-input",
    "--disable-background-timer-throttling",
    "--disable-backgrounding-occluded-windows",
    "--disable-client-side-phishing-detection",
    "--disable-default-apps",
    "--disable-features=IgnoreDuplicateNavs,Prewarm",
    "--disable-hang-monitor",
    "--disable-popup-blocking",
    "--disable-prompt-on-repost",
    "--enable-automation",
    "--no-service-autorun",
    "--password-store=basic",
    "--test-type=webdriver",
    "--use-mock-keychain",
];

const START_TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(20);

/// The pool of unused browsers. They exit with the test process, and the next `ScratchFolder`
/// removes their folders.
static IDLE: Mutex<Vec<Browser>> = Mutex::new(Vec::new());

/// A browser with one tab. It ends when it is dropped.
pub(crate) struct Browser {
    /// The browser's debugging address.
    address: String,
    /// The driver's URL.
    driver: String,
    _processes: [Process; 2],
    /// The folder for all that both processes write. It is declared last, so that they end before
    /// it is removed.
    _folder: ScratchFolder,
}

impl Browser {
    pub(crate) async fn start() -> Self {
        let [chromium, driver] = ["CHROMIUM", "CHROMEDRIVER"].map(program);
        let scratch = ScratchFolder::new().expect("a folder for the browser");
        let folder = scratch.path();
        let profile = folder.join("profile");
        let mut command = Command::new(chromium);
        // The headless shell saves downloads in its working directory.
        command.current_dir(folder);
        command.args(ARGUMENTS).args(FOR_A_DRIVER).arg("--remote-debugging-port=0");
        // Chromium refuses to start as root with its sandbox.
        command.args(is_root().then_some("--no-sandbox"));
        command.args(has_little_shared_memory().then_some("--disable-dev-shm-usage"));
        command.arg(format!("--user-data-dir={}", profile.display())).arg("about:blank");
        let browser = start(&mut command, folder, "browser.log");
        let mut command = Command::new(driver);
        let driver = start(command.arg("--port=0"), folder, "driver.log");

        let port = port_in(&profile.join("DevToolsActivePort"), "").await;
        let driver_port = port_in(&folder.join("driver.log"), "successfully on port ").await;
        Self {
            address: format!("127.0.0.1:{port}"),
            driver: format!("http://127.0.0.1:{driver_port}"),
            _processes: [driver, browser],
            _folder: scratch,
        }
    }

    /// Takes a browser from the pool, or starts one if the pool is empty.
    pub(crate) async fn borrow() -> Self {
        let idle = IDLE.lock().expect("nobody panics with it").pop();
        match idle {
            Some(browser) => browser,
            None => Self::start().await,
        }
    }

    /// Returns the browser to the pool.
    pub(crate) fn give_back(self) {
        IDLE.lock().expect("nobody panics with it").push(self);
    }

    /// Opens a new session. Emulation settings end with the session.
    pub(crate) async fn session(&self, notes_requests: bool) -> WebDriverResult<WebDriver> {
        let mut wanted = DesiredCapabilities::chrome();
        wanted.set_debugger_address(&self.address)?;
        // Otherwise the driver checks before and after each command whether the page is loading.
        wanted.set_page_load_strategy(PageLoadStrategy::None)?;
        wanted.set_logging_prefs("browser", LoggingPrefsLogLevel::All)?;
        if notes_requests {
            wanted.set_logging_prefs("performance", LoggingPrefsLogLevel::All)?;
        }
        WebDriver::new(&self.driver, wanted).await
    }
}

/// Resets a browser to one empty tab, without stored data or permissions.
pub(crate) async fn tidy(driver: &WebDriver) -> WebDriverResult<()> {
    let mut tabs = driver.windows().await?;
    let last = tabs.pop();
    for tab in tabs {
        driver.switch_to_window(tab).await?;
        driver.close_window().await?;
    }
    if let Some(last) = last {
        driver.switch_to_window(last).await?;
    }
    driver.cdp().send_raw("Page.navigate", json!({ "url": "about:blank" })).await?;
    let all = json!({ "origin": "*", "storageTypes": "all" });
    driver.cdp().send_raw("Storage.clearDataForOrigin", all).await?;
    driver.cdp().send_raw("Browser.resetPermissions", ()).await?;
    Ok(())
}

fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|id| id.stdout.trim_ascii() == b"0")
}

/// A container's `/dev/shm` has 64 MB by default, and a page crashes when it is full. Chromium can
/// use ordinary files instead.
fn has_little_shared_memory() -> bool {
    const MIN_KILOBYTES: u64 = 1 << 20;
    let Ok(output) = Command::new("df").args(["-Pk", "/dev/shm"]).output() else { return true };
    let table = String::from_utf8_lossy(&output.stdout);
    let available =
        table.lines().nth(1).and_then(|row| row.split_whitespace().nth(3)?.parse().ok());
    available.is_none_or(|kilobytes: u64| kilobytes < MIN_KILOBYTES)
}

fn start(command: &mut Command, folder: &Path, log: &str) -> Process {
    let log = File::create(folder.join(log)).expect("a file for its output");
    command.env("TMPDIR", folder).stderr(log.try_clone().expect("the same file")).stdout(log);
    process::start(command)
}

/// Waits until the file contains a port number after `words`, and returns it.
async fn port_in(file: &Path, words: &str) -> String {
    let reading = async {
        loop {
            let text = fs::read_to_string(file).unwrap_or_default();
            let rest = text.split_once(words).map_or("", |(_, rest)| rest);
            // The number is complete only once another character follows it.
            if let Some((port, _)) = rest.split_once(|letter: char| !letter.is_ascii_digit()) {
                return port.to_owned();
            }
            sleep(PAUSE).await;
        }
    };
    let never = |_| {
        let text = fs::read_to_string(file).unwrap_or_default();
        panic!("the browser or its driver does not start; {} says {text:?}", file.display());
    };
    timeout(START_TIMEOUT, reading).await.unwrap_or_else(never)
}
