//! Finds a browser for the tests, along with a WebDriver of the same major version. You can choose
//! your own by setting `CHROMIUM` and `CHROMEDRIVER`.

mod installations;
mod sandbox;

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use self::installations::{HEADLESS_SHELL, Installation, is_snap, query_major_version};
use super::install::install_system_package;
use super::tool::cache_root;
use super::{Toolbox, system};
use crate::output::prefix::PrefixedOutput;

/// The name of the package in `xtask/chromedriver`, and of its binary.
pub(crate) const DRIVER_DOWNLOADER: &str = "fetch-driver";

const SNAP_DRIVER: &str = "/snap/bin/chromium.chromedriver";

/// These flags keep the browser from using the graphics card or contacting other hosts.
const BROWSER_ARGUMENTS: [&str; 6] = [
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Brand {
    /// Chrome or Chromium.
    Chrome,
    Edge,
}

impl Brand {
    fn driver_name(self) -> &'static str {
        match self {
            Self::Chrome => "chromedriver",
            Self::Edge => "msedgedriver",
        }
    }

    /// Returns the environment variable that holds the driver's path. The `wasm-bindgen-test`
    /// runner reads it too.
    pub(crate) fn driver_variable(self) -> String {
        self.driver_name().to_uppercase()
    }
}

/// A browser and a WebDriver that can control it.
#[derive(Debug)]
pub(crate) struct Browser {
    pub(crate) brand: Brand,
    pub(crate) executable: PathBuf,
    pub(crate) driver: PathBuf,
}

/// The result of looking for a browser and its driver.
#[derive(Debug)]
pub(super) enum Lookup {
    Ready(Browser),
    /// This browser is installed, but its driver has to be downloaded.
    NoDriver(Installation),
    NoBrowser,
    /// An environment variable names an unusable browser or driver. The message explains why.
    BadVariable(String),
}

impl Browser {
    /// Finds the browser and its driver, which should be installed by now.
    pub(crate) fn require() -> Result<Self> {
        match find_browser_and_driver()? {
            Lookup::Ready(browser) => Ok(browser),
            _ => bail!("Couldn't find a browser with a matching WebDriver version."),
        }
    }

    /// Finds a browser for a task that opens hundreds of pages. Unless the user has chosen one,
    /// this prefers Chromium's headless shell, which uses less CPU time.
    pub(crate) fn for_many_pages() -> Result<Self> {
        let default_browser = Self::require()?;
        if env::var_os("CHROMIUM").is_some() {
            return Ok(default_browser);
        }

        let candidates = Installation::at(Path::new(HEADLESS_SHELL)).into_iter().collect();
        let chosen_driver = env::var_os(Brand::Chrome.driver_variable()).map(PathBuf::from);
        match pair_with_driver(candidates, chosen_driver, &cache_root()?) {
            Lookup::Ready(headless_shell) => Ok(headless_shell),
            _ => Ok(default_browser),
        }
    }

    /// Returns the WebDriver capabilities for the `wasm-bindgen-test` runner, which adds the flags
    /// for headless mode itself. This may write a launcher script to `folder`.
    pub(crate) fn capabilities(&self, folder: &Path) -> Result<Value> {
        // The runner kills the driver without ending its session, which would leave Chrome running.
        // With this flag, Chrome exits when its pipe to the driver closes.
        let mut arguments = BROWSER_ARGUMENTS.to_vec();
        arguments.push("--remote-debugging-pipe");

        // Device emulation sets the size of the page itself. `--window-size` would include the
        // window's frame, which differs between browsers and systems.
        let laptop_screen = json!({
            "width": 1440,
            "height": 900,
            "pixelRatio": 1,
            "mobile": false,
            "touch": false,
        });
        let mut options =
            json!({ "args": arguments, "mobileEmulation": { "deviceMetrics": laptop_screen } });

        // A snap's driver can start only the browser in the same snap, which it finds by itself.
        if !is_snap(&self.driver) {
            options["binary"] = json!(sandbox::launcher(&self.executable, folder)?);
        }

        Ok(match self.brand {
            Brand::Chrome => json!({ "goog:chromeOptions": options }),
            Brand::Edge => json!({ "ms:edgeOptions": options }),
        })
    }
}

/// Looks for a browser with a matching driver. If the user has chosen either one with an
/// environment variable, no other is considered.
pub(super) fn find_browser_and_driver() -> Result<Lookup> {
    let browsers = if let Some(file) = env::var_os("CHROMIUM") {
        let Some(browser) = Installation::at(Path::new(&file)) else {
            return Ok(Lookup::BadVariable(format!(
                "CHROMIUM is set to {}, which isn't a browser. Fix or unset the variable.",
                file.display()
            )));
        };
        vec![browser]
    } else {
        Installation::find_all()
    };

    let chosen_driver =
        browsers.first().and_then(|browser| env::var_os(browser.brand.driver_variable()));
    Ok(pair_with_driver(browsers, chosen_driver.map(PathBuf::from), &cache_root()?))
}

/// Picks the first of `browsers` that has a matching driver, or reports what's missing. If the user
/// has chosen a driver, that's the only one considered.
fn pair_with_driver(
    browsers: Vec<Installation>,
    chosen_driver: Option<PathBuf>,
    cache: &Path,
) -> Lookup {
    for browser in &browsers {
        let driver = match &chosen_driver {
            Some(file) => which::which(file).ok().filter(|driver| can_drive(driver, browser)),
            None => find_driver(browser, cache),
        };
        if let Some(driver) = driver {
            let chromium = browser.executable.clone();
            return Lookup::Ready(Browser { brand: browser.brand, executable: chromium, driver });
        }
    }

    let Some(preferred_browser) = browsers.into_iter().next() else { return Lookup::NoBrowser };
    match chosen_driver {
        Some(driver) => Lookup::BadVariable(describe_mismatch(&driver, &preferred_browser)),
        None => Lookup::NoDriver(preferred_browser),
    }
}

/// Looks for a driver for `browser` on the `PATH`, in Chromium's snap, and in Kvorum's cache.
fn find_driver(browser: &Installation, cache: &Path) -> Option<PathBuf> {
    let candidates = [
        PathBuf::from(browser.brand.driver_name()),
        PathBuf::from("chromium.chromedriver"),
        PathBuf::from(SNAP_DRIVER),
        cached_driver_path(browser, cache),
    ];
    candidates.into_iter().filter_map(|file| which::which(file).ok()).find(|driver| {
        // The driver and the browser exchange files in `/tmp`, and a snap has its own `/tmp`.
        let shares_tmp = is_snap(driver) == is_snap(&browser.executable);
        shares_tmp && can_drive(driver, browser)
    })
}

/// Whether `driver` has the same brand and major version as `browser`.
fn can_drive(driver: &Path, browser: &Installation) -> bool {
    let is_edge_driver = driver.file_stem().is_some_and(|stem| stem == Brand::Edge.driver_name());
    let driver_brand = if is_edge_driver { Brand::Edge } else { Brand::Chrome };
    driver_brand == browser.brand && query_major_version(driver) == Some(browser.major_version)
}

/// Explains that the driver chosen by the user doesn't work with `browser`.
fn describe_mismatch(driver: &Path, browser: &Installation) -> String {
    let driver_description = match query_major_version(driver) {
        Some(major_version) => format!("version {major_version}"),
        None => "an unusable driver".to_owned(),
    };
    format!(
        "{} points to {driver_description}, but {} is version {}. Unset the variable to let Kvorum \
         find or download a matching driver.",
        browser.brand.driver_variable(),
        browser.executable.display(),
        browser.major_version
    )
}

fn cached_driver_path(browser: &Installation, cache: &Path) -> PathBuf {
    let name = browser.brand.driver_name();
    cache.join(format!("{name}-{}/{name}{}", browser.major_version, env::consts::EXE_SUFFIX))
}

/// Installs Chromium with apt if Kvorum is allowed to, and then downloads a driver if there's still
/// none that matches the browser.
pub(super) fn install(toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    if system::CHROME.is_installable() {
        install_system_package(&system::CHROME, log)?;
    }
    if let Lookup::NoDriver(browser) = find_browser_and_driver()? {
        download_driver(&browser, toolbox, log)?;
    }

    // Fail now if there's still no browser that works.
    Browser::require()?;
    Ok(())
}

/// Builds and runs `xtask/chromedriver` to download the driver for `browser` into Kvorum's cache.
fn download_driver(browser: &Installation, toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    let Installation { brand, executable, major_version } = browser;
    let name = brand.driver_name();
    log.print(&format!(
        "{} needs {name} {major_version}, which isn't installed. Building a tool to download it \
         (about a minute, first run only).",
        executable.display()
    ));

    let file = cached_driver_path(browser, &cache_root()?);
    fs::create_dir_all(file.parent().context("The driver's path has no parent folder.")?)?;

    let mut command = toolbox.cargo(&["run", "--locked", "--profile", "chores"])?;
    command.args(["--package", DRIVER_DOWNLOADER, "--features", "download"]);
    command.args(["--", name, &major_version.to_string()]).arg(file);
    log.run(&mut command)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::sandbox::write_script;
    use super::*;

    /// Writes a program that prints a version. No real driver has so low a one, so the PATH has no
    /// effect.
    fn fake_program(file: PathBuf, version: &str) -> PathBuf {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        write_script(&file, &format!("echo '{version}'")).unwrap();
        // A thread that forks meanwhile holds the file open for a moment, and until then it can't
        // be started.
        while query_major_version(&file).is_none() {}
        file
    }

    /// Writes a fake program that mentions the snap's path, as Ubuntu's scripts in `/usr/bin` do.
    fn fake_snap_wrapper(file: PathBuf, version: &str) -> PathBuf {
        fake_program(file, &format!("{version} from /snap/bin/chromium"))
    }

    /// Installs two fake browsers in `folder`. Chrome comes first, so it's the preferred one.
    fn chrome_31_and_edge_32(folder: &Path) -> Vec<Installation> {
        let chrome = fake_program(folder.join("chrome"), "Google Chrome 31.0.1650.57");
        let edge = fake_program(folder.join("edge"), "Microsoft Edge 32.0.7.1");
        [&chrome, &edge].map(|file| Installation::at(file).unwrap()).to_vec()
    }

    #[track_caller]
    fn expect_ready(lookup: Lookup) -> Browser {
        let Lookup::Ready(browser) = lookup else { panic!("no browser was paired with a driver") };
        browser
    }

    #[test]
    fn a_snap_driver_is_paired_only_with_the_snap_browser() {
        let folder = tempfile::tempdir().unwrap();
        let cache = folder.path();
        let chrome = fake_program(cache.join("chrome"), "Google Chrome 31.0.1650.57");
        let snap = fake_snap_wrapper(cache.join("chromium-browser"), "Chromium 31.0.1650.57");
        fake_snap_wrapper(cache.join("chromedriver-31/chromedriver"), "ChromeDriver 31.0.1.2");

        // Chrome has the right version, but it isn't a snap.
        let only_chrome = vec![Installation::at(&chrome).unwrap()];
        assert!(matches!(pair_with_driver(only_chrome, None, cache), Lookup::NoDriver(_)));

        let both = [&chrome, &snap].map(|file| Installation::at(file).unwrap()).to_vec();
        let browser = expect_ready(pair_with_driver(both, None, cache));
        assert_eq!(browser.executable, snap);

        // The driver is left to find the snap's executable by itself.
        let capabilities = browser.capabilities(cache).unwrap();
        assert!(!capabilities["goog:chromeOptions"].as_object().unwrap().contains_key("binary"));
    }

    #[test]
    fn the_lookup_reports_when_no_browser_is_installed() {
        let cache = tempfile::tempdir().unwrap();

        assert!(matches!(pair_with_driver(Vec::new(), None, cache.path()), Lookup::NoBrowser));
    }

    #[test]
    fn a_browser_is_paired_only_with_a_driver_of_its_brand_and_version() {
        let folder = tempfile::tempdir().unwrap();
        let cache = folder.path();
        let browsers = chrome_31_and_edge_32(cache);
        let look_up = |chosen_driver| pair_with_driver(browsers.clone(), chosen_driver, cache);

        // Without any drivers, the lookup asks for one for Chrome.
        assert!(matches!(look_up(None), Lookup::NoDriver(browser) if browser.major_version == 31));

        // This driver has the wrong version for Chrome, and the wrong brand for Edge.
        let mismatched =
            fake_program(cache.join("chromedriver-32/chromedriver"), "ChromeDriver 32.0.1.2 (ab)");
        assert!(matches!(look_up(None), Lookup::NoDriver(_)));

        // Choosing it explicitly is an error.
        let Lookup::BadVariable(error) = look_up(Some(mismatched)) else {
            panic!("the mismatched driver wasn't rejected")
        };
        assert!(error.starts_with("CHROMEDRIVER points to version 32, but "), "{error}");

        // Edge is used once it has a driver...
        let driver = fake_program(cache.join("msedgedriver-32/msedgedriver"), "Driver 32.0.9.9");
        let browser = expect_ready(look_up(None));
        assert_eq!((browser.brand, browser.driver), (Brand::Edge, driver));

        // ...until Chrome has one too.
        let driver = fake_program(cache.join("chromedriver-31/chromedriver"), "Driver 31.0.9.9");
        let browser = expect_ready(look_up(None));
        assert_eq!((browser.brand, browser.driver), (Brand::Chrome, driver));
    }
}
