//! Starts Chromium and chromedriver, and keeps a pool of browsers for tests to reuse.

use std::process::Command;
use std::sync::Mutex;

use kvorum_process::system::scratch::ScratchFolder;
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use thirtyfour::{
    CapabilitiesHelper, ChromiumLikeCapabilities, DesiredCapabilities, LoggingPrefsLogLevel,
    PageLoadStrategy, WebDriver,
};

use super::startup::{start_chromedriver, start_with_log, wait_for_debugger_port};
use crate::files::path_from_env;
use crate::process::Process;

/// Flags that make the browser headless, keep it offline, and make its rendering independent of the
/// screen.
const BROWSER_FLAGS: [&str; 12] = [
    "--headless=new",
    "--disable-gpu",
    // Let scripts read an element's role and name from the accessibility tree.
    "--enable-blink-features=ComputedAccessibilityInfo",
    // Unlike ordinary browsers, the headless shell has no back/forward cache by default.
    "--enable-bfcache",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-lcd-text",
    "--force-color-profile=srgb",
    "--window-size=1440,900",
];

/// The Blink settings that emulate a mouse, which the machine may not have.
const MOUSE_SETTINGS: &str =
    "primaryHoverType=2,availableHoverTypes=2,primaryPointerType=4,availablePointerTypes=4";

/// The flags that chromedriver adds when it starts a browser itself.
const AUTOMATION_FLAGS: [&str; 14] = [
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

/// The pool of unused browsers. They exit with the test process, and the next `ScratchFolder`
/// removes their folders.
static IDLE_BROWSERS: Mutex<Vec<Browser>> = Mutex::new(Vec::new());

/// A running Chromium and its driver. Dropping this stops both.
pub(crate) struct Browser {
    debugger_address: String,
    driver_url: String,
    _processes: [Process; 2],
    /// Holds everything that the processes write. Fields are dropped in order, so this comes last
    /// to outlive them.
    _folder: ScratchFolder,
}

impl Browser {
    /// Starts a browser with a new profile, along with its driver, and waits until both are
    /// listening. `font_settings` are further Blink settings, and may be empty.
    pub(crate) async fn start(font_settings: &str) -> Self {
        let chromium = path_from_env("CHROMIUM");
        let chromedriver = path_from_env("CHROMEDRIVER");
        let scratch = ScratchFolder::new().expect("a folder for the browser");
        let folder = scratch.path();
        let profile = folder.join("profile");

        let mut command = Command::new(chromium);
        // The headless shell saves downloads in its working directory.
        command.current_dir(folder);
        command.args(BROWSER_FLAGS).args(AUTOMATION_FLAGS).arg("--remote-debugging-port=0");
        command.arg(
            format!("--blink-settings={MOUSE_SETTINGS},{font_settings}").trim_end_matches(','),
        );
        // Chromium won't start as root with its sandbox enabled.
        if is_root() {
            command.arg("--no-sandbox");
        }
        if has_little_shared_memory() {
            command.arg("--disable-dev-shm-usage");
        }
        command.arg(format!("--user-data-dir={}", profile.display())).arg("about:blank");
        let browser = start_with_log(&mut command, folder, "browser.log");
        let (driver, driver_port) =
            start_chromedriver(&mut Command::new(chromedriver), folder).await;
        let debugger_port = wait_for_debugger_port(&profile).await;
        Self {
            debugger_address: format!("127.0.0.1:{debugger_port}"),
            driver_url: format!("http://127.0.0.1:{driver_port}"),
            _processes: [driver, browser],
            _folder: scratch,
        }
    }

    /// Takes a browser from the pool, or starts one if the pool is empty.
    pub(crate) async fn take_from_pool() -> Self {
        let idle = IDLE_BROWSERS.lock().expect("nobody panics with it").pop();
        match idle {
            Some(browser) => browser,
            None => Self::start("").await,
        }
    }

    pub(crate) fn return_to_pool(self) {
        IDLE_BROWSERS.lock().expect("nobody panics with it").push(self);
    }

    /// Opens a WebDriver session. Any emulation settings last only as long as the session.
    pub(crate) async fn open_session(&self, records_requests: bool) -> WebDriverResult<WebDriver> {
        let mut capabilities = DesiredCapabilities::chrome();
        capabilities.set_debugger_address(&self.debugger_address)?;
        // Otherwise, the driver would check whether the page is loading around every command.
        capabilities.set_page_load_strategy(PageLoadStrategy::None)?;
        capabilities.set_logging_prefs("browser", LoggingPrefsLogLevel::All)?;
        if records_requests {
            capabilities.set_logging_prefs("performance", LoggingPrefsLogLevel::All)?;
        }
        WebDriver::new(&self.driver_url, capabilities).await
    }
}

/// Resets a browser to one empty tab, without stored data or permissions.
pub(crate) async fn reset(driver: &WebDriver) -> WebDriverResult<()> {
    let mut tabs = driver.windows().await?;
    let tab_to_keep = tabs.pop();
    for tab in tabs {
        driver.switch_to_window(tab).await?;
        driver.close_window().await?;
    }
    if let Some(tab) = tab_to_keep {
        driver.switch_to_window(tab).await?;
    }

    driver.cdp().send_raw("Page.navigate", json!({ "url": "about:blank" })).await?;
    let all_storage = json!({ "origin": "*", "storageTypes": "all" });
    driver.cdp().send_raw("Storage.clearDataForOrigin", all_storage).await?;
    driver.cdp().send_raw("Browser.resetPermissions", ()).await?;
    Ok(())
}

fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|id| id.stdout.trim_ascii() == b"0")
}

/// Whether `/dev/shm` has less than 1 GB free, or can't be measured. Containers get only 64 MB by
/// default, and a page crashes when that fills up.
fn has_little_shared_memory() -> bool {
    const MIN_KILOBYTES: u64 = 1 << 20;
    let Ok(output) = Command::new("df").args(["-Pk", "/dev/shm"]).output() else { return true };

    // The second line describes the file system, and its fourth column is the available space.
    let table = String::from_utf8_lossy(&output.stdout);
    let available =
        table.lines().nth(1).and_then(|row| row.split_whitespace().nth(3)?.parse().ok());
    available.is_none_or(|kilobytes: u64| kilobytes < MIN_KILOBYTES)
}
