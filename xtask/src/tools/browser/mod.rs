//! The browser for tests, and a driver of the same version. `CHROMIUM` and `CHROMEDRIVER` name
//! others than the usual ones.

mod installations;
mod sandbox;

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use self::installations::{HEADLESS_SHELL, Installation, is_snap, major_version};
use super::tool::cache;
use super::{Toolbox, install, system};
use crate::output::prefix::{PrefixedOutput, Verbosity};

/// The package and the binary of `xtask/chromedriver`.
pub(crate) const DOWNLOADER: &str = "fetch-driver";

const SNAP_DRIVER: &str = "/snap/bin/chromium.chromedriver";

/// No graphics card, and no requests to other hosts.
const ARGUMENTS: [&str; 6] = [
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
    fn driver(self) -> &'static str {
        match self {
            Self::Chrome => "chromedriver",
            Self::Edge => "msedgedriver",
        }
    }

    /// The environment variable that names its driver, also for the runner of `wasm-bindgen-test`.
    pub(crate) fn variable(self) -> String {
        self.driver().to_uppercase()
    }
}

#[derive(Debug)]
pub(crate) struct Browser {
    pub(crate) brand: Brand,
    pub(crate) chromium: PathBuf,
    pub(crate) driver: PathBuf,
}

/// The result of looking for a browser and its driver.
#[derive(Debug)]
pub(super) enum Lookup {
    Ready(Browser),
    /// The driver of this browser has to be downloaded.
    NoDriver(Installation),
    NoBrowser,
    /// A variable names a file that can't be used, as this sentence says.
    BadVariable(String),
}

impl Browser {
    /// The installed browser.
    pub(crate) fn found() -> Result<Self> {
        match lookup()? {
            Lookup::Ready(browser) => Ok(browser),
            _ => bail!("Couldn't find a browser with a matching WebDriver version."),
        }
    }

    /// The browser for tasks that open hundreds of pages: the headless shell, which takes less
    /// processor time, if it is installed and the user has named no browser.
    pub(crate) fn for_many_pages() -> Result<Self> {
        let browser = Self::found()?;
        if env::var_os("CHROMIUM").is_some() {
            return Ok(browser);
        }
        let shell = Installation::at(Path::new(HEADLESS_SHELL)).into_iter().collect();
        let named = env::var_os(Brand::Chrome.variable()).map(PathBuf::from);
        match pair(shell, named, &cache()?) {
            Lookup::Ready(shell) => Ok(shell),
            _ => Ok(browser),
        }
    }

    /// The WebDriver capabilities for the runner of `wasm-bindgen-test`, which adds the flags for a
    /// headless browser. A script may be written into `folder`.
    pub(crate) fn capabilities(&self, folder: &Path) -> Result<Value> {
        // The runner kills the driver without ending its session. Chrome ends when this pipe
        // closes.
        let arguments: Vec<_> = ARGUMENTS.into_iter().chain(["--remote-debugging-pipe"]).collect();
        // This sets the size of the page. `--window-size` would include a frame, which differs
        // between browsers and systems.
        let laptop = json!({
            "width": 1440,
            "height": 900,
            "pixelRatio": 1,
            "mobile": false,
            "touch": false,
        });
        let mut options =
            json!({ "args": arguments, "mobileEmulation": { "deviceMetrics": laptop } });
        // The driver of a snap can start only the browser inside that snap, and finds it by itself.
        if !is_snap(&self.driver) {
            options["binary"] = json!(sandbox::launcher(&self.chromium, folder)?);
        }
        Ok(match self.brand {
            Brand::Chrome => json!({ "goog:chromeOptions": options }),
            Brand::Edge => json!({ "ms:edgeOptions": options }),
        })
    }

    /// The browser's own executable. Debian's command is a script that starts it as a child.
    pub(crate) fn without_script(&self) -> PathBuf {
        let name = self.chromium.strip_prefix("/usr/bin").ok();
        let executable = name.map(|name| Path::new("/usr/lib/chromium").join(name));
        executable.filter(|file| file.is_file()).unwrap_or_else(|| self.chromium.clone())
    }
}

pub(super) fn lookup() -> Result<Lookup> {
    let browsers = match env::var_os("CHROMIUM") {
        None => Installation::all(),
        Some(file) => match Installation::at(Path::new(&file)) {
            Some(browser) => vec![browser],
            None => {
                let file = file.display();
                let why = format!(
                    "CHROMIUM is set to {file}, which isn't a browser. Fix or unset the variable."
                );
                return Ok(Lookup::BadVariable(why));
            }
        },
    };
    let named = browsers.first().and_then(|browser| env::var_os(browser.brand.variable()));
    Ok(pair(browsers, named.map(PathBuf::from), &cache()?))
}

/// Chooses the first browser that has a driver of its major version. `named` is the only driver to
/// consider.
fn pair(browsers: Vec<Installation>, named: Option<PathBuf>, cache: &Path) -> Lookup {
    for browser in &browsers {
        let usual =
            [browser.brand.driver(), "chromium.chromedriver", SNAP_DRIVER].map(PathBuf::from);
        let drivers = match &named {
            Some(driver) => vec![driver.clone()],
            None => usual.into_iter().chain([downloaded_driver(browser, cache)]).collect(),
        };
        let mut drivers = drivers.into_iter().filter_map(|name| which::which(name).ok());
        let is_its_own = |driver: &PathBuf| {
            let is_edges = driver.file_stem().is_some_and(|stem| stem == Brand::Edge.driver());
            // A snap has a `/tmp` of its own, in which the driver and the browser exchange files.
            let shares_files = named.is_some() || is_snap(driver) == is_snap(&browser.executable);
            is_edges == (browser.brand == Brand::Edge)
                && shares_files
                && major_version(driver) == Some(browser.major)
        };
        if let Some(driver) = drivers.find(is_its_own) {
            let (brand, chromium) = (browser.brand, browser.executable.clone());
            return Lookup::Ready(Browser { brand, chromium, driver });
        }
    }
    let Some(browser) = browsers.into_iter().next() else { return Lookup::NoBrowser };
    let Some(driver) = named else { return Lookup::NoDriver(browser) };
    let version = major_version(&driver)
        .map_or("an unusable driver".to_owned(), |major| format!("version {major}"));
    Lookup::BadVariable(format!(
        "{} points to {version}, but {} is version {}. Unset the variable to let Kvorum find or \
         download a matching driver.",
        browser.brand.variable(),
        browser.executable.display(),
        browser.major
    ))
}

fn downloaded_driver(browser: &Installation, cache: &Path) -> PathBuf {
    let name = browser.brand.driver();
    cache.join(format!("{name}-{}/{name}{}", browser.major, env::consts::EXE_SUFFIX))
}

/// Installs Debian's browser if there is none, and downloads a driver if none has the browser's
/// version.
pub(super) fn install(toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    if system::can_install() {
        install::debian(&system::CHROME, log)?;
    }
    if let Lookup::NoDriver(browser) = lookup()? {
        download_driver(&browser, toolbox, log)?;
    }
    Browser::found().map(drop)
}

fn download_driver(browser: &Installation, toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    let Installation { brand, executable, major } = browser;
    let name = brand.driver();
    log.say(&format!(
        "{} needs {name} {major}, which isn't installed. Building a tool to download it (about a \
         minute, first run only).",
        executable.display()
    ));
    let file = downloaded_driver(browser, &cache()?);
    fs::create_dir_all(file.parent().context("The driver's path has no parent folder.")?)?;
    let mut command = toolbox.cargo(&["run", "--locked", "--profile", "chores"])?;
    command.args(["--package", DOWNLOADER, "--features", "download"]);
    log.run(command.args(["--", name, &major.to_string()]).arg(file), Verbosity::Progress)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::sandbox::write_script;
    use super::*;

    /// Writes a program that prints a version. No real driver has so low a one, so the PATH has no
    /// effect.
    fn program(file: PathBuf, version: &str) -> PathBuf {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        write_script(&file, &format!("echo '{version}'")).unwrap();
        // A thread that forks meanwhile holds the file open for a moment, and until then it can't
        // be started.
        while major_version(&file).is_none() {}
        file
    }

    /// Like Ubuntu's scripts in `/usr/bin`, it names the snap's program.
    fn script_of_snap(file: PathBuf, version: &str) -> PathBuf {
        program(file, &format!("{version} from /snap/bin/chromium"))
    }

    #[test]
    fn the_driver_of_a_snap_gets_only_the_snap_and_is_not_given_its_path() {
        let folder = tempfile::tempdir().unwrap();
        let cache = folder.path();
        let chrome = program(cache.join("chrome"), "Google Chrome 31.0.1650.57");
        let snap = script_of_snap(cache.join("chromium-browser"), "Chromium 31.0.1650.57");
        script_of_snap(cache.join("chromedriver-31/chromedriver"), "ChromeDriver 31.0.1.2");
        let both = [&chrome, &snap].map(|file| Installation::at(file).unwrap());

        assert!(matches!(pair(both[..1].to_vec(), None, cache), Lookup::NoDriver(_)));
        let Lookup::Ready(browser) = pair(both.to_vec(), None, cache) else { panic!() };
        assert_eq!(browser.chromium, snap);
        let capabilities = browser.capabilities(cache).unwrap();
        assert!(!capabilities["goog:chromeOptions"].as_object().unwrap().contains_key("binary"));
    }

    #[test]
    fn a_browser_gets_only_a_driver_of_its_brand_and_version() {
        let folder = tempfile::tempdir().unwrap();
        let cache = folder.path();
        let chrome = program(cache.join("chrome"), "Google Chrome 31.0.1650.57");
        let edge = program(cache.join("edge"), "Microsoft Edge 32.0.7.1");
        let browsers = || [&chrome, &edge].map(|path| Installation::at(path).unwrap()).to_vec();
        assert!(matches!(pair(Vec::new(), None, cache), Lookup::NoBrowser));
        assert!(matches!(
            pair(browsers(), None, cache),
            Lookup::NoDriver(browser) if browser.major == 31
        ));

        let other =
            program(cache.join("chromedriver-32/chromedriver"), "ChromeDriver 32.0.1.2 (ab)");
        assert!(matches!(pair(browsers(), None, cache), Lookup::NoDriver(_)));
        let Lookup::BadVariable(why) = pair(browsers(), Some(other), cache) else { panic!() };
        assert!(why.starts_with("CHROMEDRIVER points to version 32, but "), "{why}");

        for (file, brand) in [
            ("msedgedriver-32/msedgedriver", Brand::Edge),
            ("chromedriver-31/chromedriver", Brand::Chrome),
        ] {
            let major = if brand == Brand::Edge { 32 } else { 31 };
            let driver = program(cache.join(file), &format!("Driver {major}.0.9.9"));
            let Lookup::Ready(browser) = pair(browsers(), None, cache) else { panic!("{file}") };
            assert_eq!((browser.brand, browser.driver), (brand, driver));
        }
    }
}
