//! Opens the app, finds and clicks elements, and waits for conditions.
//!
//! Elements are identified by role and accessible name, as a screen reader would announce them. A
//! wait polls until its condition holds, and panics with a description of the page if it times out.
//! The code that differs between browsers is in `chromium/devtools.rs` and `engines/roles.rs`.

use std::error::Error;
use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::{WebDriverErrorInfo, WebDriverErrorInner, WebDriverResult};
use thirtyfour::{WebDriver, WebElement};
use tokio::time::{sleep, timeout};

use crate::{chromium, engines, files};

/// The result of a test. Any error makes the test fail.
pub type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// How long a wait may take, allowing for a busy machine. To see failures sooner, set
/// `KVORUM_DEADLINE` to fewer seconds.
static WAIT_TIMEOUT: LazyLock<Duration> = LazyLock::new(|| {
    let seconds = std::env::var("KVORUM_DEADLINE").ok().and_then(|it| it.parse().ok());
    Duration::from_secs(seconds.unwrap_or(90))
});
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// JavaScript for the page's text. It leaves out the last announcement for screen readers, which
/// repeats a caption and can outlast it.
const VISIBLE_TEXT: &str = "document.body.innerText
    .replace(document.getElementById('announcements')?.innerText.trim() ?? '', '')";

/// JavaScript functions that find elements by role and name, and prepare clicks on them.
pub(crate) const ACCESSIBILITY_HELPERS: &str = include_str!("accessibility.js");

/// Where the roles and names of elements come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RoleSource {
    /// Chromium's accessibility tree provides both.
    AccessibilityTree,
    /// WebDriver provides the role, and a script works out the name. Firefox and WebKit use this.
    WebDriver,
}

/// A browser tab that a test controls.
pub struct Page {
    driver: WebDriver,
    role_source: RoleSource,
    /// The app's URL, without a query or a fragment.
    base_url: String,
}

/// Adds a mode that shows the whole app and a fixed speed, unless `url` already sets them. This
/// keeps tests from depending on what a first-time visitor sees.
fn with_default_query(url: &str) -> String {
    let fragment_start = url.find('#').unwrap_or(url.len());
    let (address, fragment) = url.split_at(fragment_start);

    let mut address = address.to_owned();
    for (name, default) in [("mode", "study"), ("speed", "50")] {
        let is_set =
            address.contains(&format!("?{name}=")) || address.contains(&format!("&{name}="));
        if !is_set {
            let separator = if address.contains('?') { '&' } else { '?' };
            address.push_str(&format!("{separator}{name}={default}"));
        }
    }
    format!("{address}{fragment}")
}

impl Page {
    /// Prepares to test the app at `url`, without opening it yet.
    pub(crate) fn new(driver: WebDriver, role_source: RoleSource, url: &str) -> Self {
        let base_url = url.split(['?', '#']).next().unwrap_or_default().to_owned();
        Self { driver, role_source, base_url }
    }

    /// The WebDriver session, for anything that has no method here.
    pub fn driver(&self) -> &WebDriver {
        &self.driver
    }

    pub(crate) fn role_source(&self) -> RoleSource {
        self.role_source
    }

    /// Opens the app with `query`, such as `?seed=42`, and waits until it has started.
    pub async fn open_app(&self, query: &str) -> WebDriverResult<()> {
        self.open_app_at(&format!("{}{query}", self.base_url)).await
    }

    /// Opens `url`, adding the default mode and speed, and waits until the app has started.
    pub async fn open_app_at(&self, url: &str) -> WebDriverResult<()> {
        self.load_url(&with_default_query(url)).await?;
        self.wait_until_started().await
    }

    /// Loads `url` exactly as given, without waiting for the app to start.
    pub async fn load_url(&self, url: &str) -> WebDriverResult<()> {
        match self.role_source {
            RoleSource::AccessibilityTree => chromium::load(self, url).await,
            RoleSource::WebDriver => self.driver.goto(url).await,
        }
    }

    /// Navigates to `about:blank`.
    pub async fn open_blank_page(&self) -> WebDriverResult<()> {
        self.load_url("about:blank").await?;
        self.wait_for_navigation("an empty page", "return location.href === 'about:blank'").await
    }

    /// Waits until `script` returns true. Errors are ignored, because scripts fail while the
    /// browser is navigating.
    pub(crate) async fn wait_for_navigation(
        &self,
        what: &str,
        script: &str,
    ) -> WebDriverResult<()> {
        self.wait_until(what, async || {
            let has_arrived = self.run_js(script).await.is_ok_and(|result| result == true);
            Ok(has_arrived.then_some(()))
        })
        .await
    }

    /// Reloads the page, and waits until the app has started.
    pub async fn reload(&self) -> WebDriverResult<()> {
        match self.role_source {
            RoleSource::AccessibilityTree => chromium::reload(self).await?,
            RoleSource::WebDriver => self.driver.refresh().await?,
        }
        self.wait_until_started().await
    }

    /// Waits until the app has replaced the loading message and the static placeholder.
    async fn wait_until_started(&self) -> WebDriverResult<()> {
        let what = "an end of the line that the page is being loaded";
        let has_started = "() => document.readyState !== 'loading' \
            && !document.querySelector('#boot, [data-starting], #cover:not([hidden])')";
        self.wait_for_js(what, has_started, &[]).await?;

        match self.role_source {
            RoleSource::AccessibilityTree => Ok(()),
            RoleSource::WebDriver => engines::remove_shadows(self).await,
        }
    }

    /// Returns all elements with this role and accessible name, without waiting for any to appear.
    pub async fn find_all(&self, role: &str, name: &str) -> WebDriverResult<Vec<WebElement>> {
        match self.role_source {
            RoleSource::AccessibilityTree => chromium::find_all(self, role, name).await,
            RoleSource::WebDriver => engines::find_all(self, role, name).await,
        }
    }

    /// Returns the role and accessible name of the element that has the keyboard focus.
    pub async fn focused_role_and_name(&self) -> WebDriverResult<(String, String)> {
        match self.role_source {
            RoleSource::AccessibilityTree => chromium::focused_role_and_name(self).await,
            RoleSource::WebDriver => engines::focused_role_and_name(self).await,
        }
    }

    /// Returns the errors logged since the console was last read. Firefox and WebKit report only a
    /// crash of the app.
    pub async fn take_console_errors(&self) -> WebDriverResult<Vec<String>> {
        match self.role_source {
            RoleSource::AccessibilityTree => chromium::take_console_errors(self).await,
            RoleSource::WebDriver => engines::crash_messages(self).await,
        }
    }

    /// Returns the unread console messages, or just the crash message in Firefox and WebKit.
    async fn take_available_messages(&self) -> WebDriverResult<Vec<String>> {
        match self.role_source {
            RoleSource::AccessibilityTree => self.take_console_messages().await,
            RoleSource::WebDriver => engines::crash_messages(self).await,
        }
    }

    /// Waits for the element with this role and accessible name, and returns it.
    ///
    /// # Panics
    /// If it doesn't appear, or if there are several, which users couldn't tell apart either.
    pub async fn find(&self, role: &str, name: &str) -> WebDriverResult<WebElement> {
        let what = format!("a {role} named {name:?}");
        if self.role_source == RoleSource::AccessibilityTree {
            let element =
                self.wait_for_js(&what, "findByRole", &[json!(role), json!(name)]).await?;
            return WebElement::from_json(element, self.driver.handle().clone());
        }

        let found = self
            .wait_until(&what, async || {
                let found = self.find_all(role, name).await?;
                Ok((!found.is_empty()).then_some(found))
            })
            .await?;
        assert_eq!(found.len(), 1, "several elements are a {role} named {name:?}");
        Ok(found.into_iter().next().expect("one element"))
    }

    /// Waits until no element has this role and accessible name.
    pub async fn wait_until_gone(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let what = format!("an end of the {role} {name:?}");
        if self.role_source == RoleSource::AccessibilityTree {
            let is_gone = "(role, name) => findAllByRole(role, name).length === 0";
            return self.wait_for_js(&what, is_gone, &[json!(role), json!(name)]).await.map(drop);
        }

        self.wait_until(&what, async || {
            Ok(self.find_all(role, name).await?.is_empty().then_some(()))
        })
        .await
    }

    /// Waits for the element with this role and name, and clicks it. In Chromium, this also waits
    /// until it's stationary and uncovered, and tries again if the click misses.
    pub async fn click(&self, role: &str, name: &str) -> WebDriverResult<()> {
        if self.role_source == RoleSource::WebDriver {
            return engines::click(self, &self.find(role, name).await?).await;
        }

        let what = format!("the {role} {name:?} at rest, with nothing over it");
        let aim = "(role, name) => {
            const element = findByRole(role, name);
            return element && aimAt(element);
        }";
        self.click_until_hit(&what, aim, &[json!(role), json!(name)]).await
    }

    /// Like [`Page::click`], for an element that has already been found.
    pub async fn click_element(&self, element: &WebElement) -> WebDriverResult<()> {
        if self.role_source == RoleSource::WebDriver {
            // A lesson's answers ignore clicks at first, in case *Next* was double-clicked.
            self.wait_until("an element that takes clicks", async || {
                Ok((element.css_value("pointer-events").await? != "none").then_some(()))
            })
            .await?;
            return engines::click(self, element).await;
        }

        let what = format!("{element} at rest, with nothing over it");
        self.click_until_hit(&what, "aimAt", &[element.to_json()?]).await
    }

    /// Clicks the point that the JavaScript function `aim` returns, and repeats that until a click
    /// reaches the element that was aimed at.
    async fn click_until_hit(
        &self,
        what: &str,
        aim: &str,
        arguments: &[Value],
    ) -> WebDriverResult<()> {
        self.wait_until(what, async || {
            let Some(point) = self.poll_in_page(aim, arguments).await? else { return Ok(None) };
            chromium::click_at(self, serde_json::from_value(point)?).await?;

            // The script fails if the click opened another page, so an error counts as a hit.
            let is_pending = self.run_js("return !!window.pendingClick").await;
            let has_missed = is_pending.is_ok_and(|is_pending| is_pending == true);
            Ok(if has_missed { None } else { Some(()) })
        })
        .await
    }

    /// Waits for an element of the static placeholder that's shown while the app loads. This takes
    /// a CSS selector, because lookups by role ignore the placeholder.
    pub async fn find_in_placeholder(&self, selector: &str) -> WebDriverResult<WebElement> {
        let find = "selector => document.querySelector(`body > .page ${selector}`)";
        let what = format!("{selector} in the first picture");
        let element = self.wait_for_js(&what, find, &[json!(selector)]).await?;
        WebElement::from_json(element, self.driver.handle().clone())
    }

    /// Like [`Page::wait_for_js_on_element`], but passes `function` the element's text, joined into
    /// one line.
    pub(crate) async fn wait_for_js_on_text(
        &self,
        role: &str,
        name: &str,
        what: &str,
        function: &str,
        argument: Value,
    ) -> WebDriverResult<Value> {
        let what = format!("{what} in the {role} {name:?}");
        let condition = format!("(it, given) => ({function})(singleLineText(it), given)");
        self.wait_for_js_on_element(&what, (role, name), &condition, argument).await
    }

    /// Like [`Page::wait_for_js`], but calls `function` with the element that has this role and
    /// name, followed by `argument`.
    pub async fn wait_for_js_on_element(
        &self,
        what: &str,
        (role, name): (&str, &str),
        function: &str,
        argument: Value,
    ) -> WebDriverResult<Value> {
        if self.role_source == RoleSource::AccessibilityTree {
            let condition = format!(
                "(role, name, given) => {{
                    const it = findByRole(role, name);
                    return it && ({function})(it, given);
                }}"
            );
            return self.wait_for_js(what, &condition, &[json!(role), json!(name), argument]).await;
        }

        let condition = format!("(it, given) => it.isConnected && ({function})(it, given)");
        self.wait_until(what, async || {
            let element = self.find(role, name).await?;
            self.poll_in_page(&condition, &[element.to_json()?, argument.clone()]).await
        })
        .await
    }

    /// Waits until `text` is visible anywhere in the running app.
    pub async fn wait_for_text(&self, text: &str) -> WebDriverResult<()> {
        let is_shown = format!(
            "text => document.querySelector('body:not([data-starting])')
                && {VISIBLE_TEXT}.includes(text)"
        );
        self.wait_for_js(&format!("the text {text:?}"), &is_shown, &[json!(text)]).await.map(drop)
    }

    /// Waits until `text` is no longer visible anywhere on the page.
    pub async fn wait_until_text_gone(&self, text: &str) -> WebDriverResult<()> {
        let is_gone = format!("text => !{VISIBLE_TEXT}.includes(text)");
        self.wait_for_js(&format!("an end of the text {text:?}"), &is_gone, &[json!(text)])
            .await
            .map(drop)
    }

    /// Runs JavaScript in the page, and returns the value of its `return` statement.
    pub async fn run_js(&self, script: &str) -> WebDriverResult<Value> {
        Ok(self.driver.execute(script, Vec::new()).await?.json().clone())
    }

    /// Waits until the JavaScript `function` returns anything but `false`, `null`, or `undefined`,
    /// and returns that value. The polling happens inside the page, because every WebDriver command
    /// is slow during playback.
    ///
    /// Panics on timeout, using `what` to describe the condition.
    pub async fn wait_for_js(
        &self,
        what: &str,
        function: &str,
        arguments: &[Value],
    ) -> WebDriverResult<Value> {
        self.wait_until(what, async || self.poll_in_page(function, arguments).await).await
    }

    /// Polls `function` inside the page, and returns `None` if it has no result after a few
    /// seconds. The function can fail the test immediately by throwing a string.
    async fn poll_in_page(
        &self,
        function: &str,
        arguments: &[Value],
    ) -> WebDriverResult<Option<Value>> {
        let script =
            format!("{ACCESSIBILITY_HELPERS}\nconst condition = {function};\n{POLLING_LOOP}");
        let response = self.driver.execute_async(script, arguments.to_vec()).await?;
        let response = response.json();

        if let Some(failure) = response["failure"].as_str() {
            panic!("{failure}; {}", self.describe_for_failure().await);
        }
        if let Some(error) = response["error"].as_str() {
            let info = WebDriverErrorInfo::new(error.to_owned());
            return Err(WebDriverErrorInner::JavascriptError(info).into());
        }
        Ok(response.get("value").cloned())
    }

    /// Polls `check` until it returns `Some`, and returns the value. Errors that can occur while a
    /// page or an element is still loading are retried.
    ///
    /// Panics on timeout, using `what` to describe the condition.
    pub async fn wait_until<T>(
        &self,
        what: &str,
        check: impl AsyncFnMut() -> WebDriverResult<Option<T>>,
    ) -> WebDriverResult<T> {
        self.wait_with_timeout(*WAIT_TIMEOUT, what, check).await
    }

    /// Waits until `holds` returns true.
    pub async fn wait_for(
        &self,
        what: &str,
        mut holds: impl AsyncFnMut() -> WebDriverResult<bool>,
    ) -> WebDriverResult<()> {
        self.wait_until(what, async || Ok(holds().await?.then_some(()))).await
    }

    /// Like [`Page::wait_until`], for work that may outlast the usual timeout.
    pub(crate) async fn wait_with_timeout<T>(
        &self,
        time_limit: Duration,
        what: &str,
        mut check: impl AsyncFnMut() -> WebDriverResult<Option<T>>,
    ) -> WebDriverResult<T> {
        let mut last_error = String::new();
        let polling = async {
            loop {
                match check().await {
                    Ok(Some(value)) => return Ok(value),
                    Ok(None) => last_error.clear(),
                    Err(error) if is_retryable(&error) => last_error = format!("{error}; "),
                    Err(error) => return Err(error),
                }
                sleep(POLL_INTERVAL).await;
            }
        };

        if let Ok(result) = timeout(time_limit, polling).await {
            return result;
        }
        panic!(
            "{what} did not come within {time_limit:?}; {last_error}{}",
            self.describe_for_failure().await
        )
    }

    /// Writes a screenshot to a PNG file.
    pub async fn save_screenshot(&self, file: &Path) -> WebDriverResult<()> {
        if self.role_source == RoleSource::AccessibilityTree {
            self.render_full_viewport().await?;
        }
        self.driver.screenshot(file).await
    }

    /// Saves a screenshot, and describes the page's text and console for a failure message.
    pub async fn describe_for_failure(&self) -> String {
        let test_name = std::thread::current().name().unwrap_or("page").replace("::", "-");
        let path = files::output_path(&format!("{test_name}.png"));
        let screenshot_note = match self.save_screenshot(&path).await {
            Ok(()) => format!("see {}", path.display()),
            Err(error) => format!("no picture of it: {error}"),
        };

        let text = self.run_js("return document.body.innerText").await.unwrap_or_default();
        let messages = self.take_available_messages().await.unwrap_or_default();
        format!("the page shows {text}; its console says {messages:?}; {screenshot_note}")
    }
}

/// The script that polls `condition` inside the page. A slow attempt is followed by a longer pause.
const POLLING_LOOP: &str = "const conditionArguments = [...arguments];
    const done = conditionArguments.pop();
    const giveUpAt = Date.now() + 3_000;
    let attempts = 0;
    const attempt = async () => {
        attempts += 1;
        const startedAt = Date.now();
        try {
            const value = (await condition(...conditionArguments)) ?? false;
            if (value !== false) return done({ value });
        } catch (thrown) {
            const isFailure = typeof thrown === 'string';
            return done(isFailure ? { failure: thrown } : { error: String(thrown) });
        }
        if (attempts > 2 && Date.now() > giveUpAt) done({});
        else setTimeout(attempt, Math.max(20, 3 * (Date.now() - startedAt)));
    };
    attempt();";

/// Whether `error` may be temporary, because a script failed or the page changed during a command.
fn is_retryable(error: &WebDriverErrorInner) -> bool {
    use WebDriverErrorInner::{
        JavascriptError, NoSuchElement, ScriptTimeout, StaleElementReference, WebDriverTimeout,
    };

    match error {
        JavascriptError(_) | NoSuchElement(_) | StaleElementReference(_) => true,
        // A script never finishes if the page reloads while it's waiting.
        ScriptTimeout(_) => true,
        WebDriverTimeout(info) => info.value.message.contains("aborted by navigation"),
        _ => false,
    }
}
