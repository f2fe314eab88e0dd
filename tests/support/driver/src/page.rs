//! A page as a user meets it: elements are found by role and accessible name. Waits have a deadline
//! and never a fixed time.
//!
//! `chromium/devtools.rs` and `engines/roles.rs` read roles, names and errors from the engines.

use std::error::Error;
use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::{WebDriverErrorInfo, WebDriverErrorInner, WebDriverResult};
use thirtyfour::{WebDriver, WebElement};
use tokio::time::{sleep, timeout};

use crate::{chromium, engines, files};

/// The result of a test's body: any error fails the test.
pub type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// How long a condition may take, even on a busy machine. `KVORUM_DEADLINE` sets fewer seconds, so
/// that failures come sooner.
static DEADLINE: LazyLock<Duration> = LazyLock::new(|| {
    let seconds = std::env::var("KVORUM_DEADLINE").ok().and_then(|it| it.parse().ok());
    Duration::from_secs(seconds.unwrap_or(90))
});
const PAUSE: Duration = Duration::from_millis(20);

/// How the roles and names of elements are obtained.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RoleSource {
    /// Chromium's accessibility tree.
    Tree,
    /// The role that the engine computes for each element.
    Elements,
}

pub struct Page {
    driver: WebDriver,
    sight: RoleSource,
    /// The address without a query.
    home: String,
}

/// Adds a default mode that shows the whole page, and a fixed speed, unless the URL sets them. Most
/// tests must not depend on what a first visit shows.
fn with_default_query(url: &str) -> String {
    let (address, fragment) = url.split_once('#').map_or((url, None), |(a, b)| (a, Some(b)));
    let mut address = address.to_owned();
    for (name, usual) in [("mode", "study"), ("speed", "50")] {
        let has = |start: char| address.contains(&format!("{start}{name}="));
        if !has('?') && !has('&') {
            address.push(if address.contains('?') { '&' } else { '?' });
            address.push_str(&format!("{name}={usual}"));
        }
    }
    fragment.map_or(address.clone(), |fragment| format!("{address}#{fragment}"))
}

impl Page {
    /// A page that is not open yet.
    pub(crate) fn new(driver: WebDriver, sight: RoleSource, url: &str) -> Self {
        let home = url.split(['?', '#']).next().unwrap_or_default().to_owned();
        Self { driver, sight, home }
    }

    /// The driver, for everything that has no method here.
    pub fn driver(&self) -> &WebDriver {
        &self.driver
    }

    pub(crate) fn sight(&self) -> RoleSource {
        self.sight
    }

    /// Opens the page again in the same browser, with this query.
    pub async fn go(&self, query: &str) -> WebDriverResult<()> {
        self.goto(&format!("{}{query}", self.home)).await
    }

    /// Opens this address in the same browser.
    pub async fn goto(&self, url: &str) -> WebDriverResult<()> {
        self.load(&with_default_query(url)).await?;
        self.wait_until_started().await
    }

    /// Loads exactly this address, without waiting for the app.
    pub async fn load(&self, url: &str) -> WebDriverResult<()> {
        match self.sight {
            RoleSource::Tree => chromium::load(self, url).await,
            RoleSource::Elements => self.driver.goto(url).await,
        }
    }

    /// Leaves the page for an empty one.
    pub async fn leave(&self) -> WebDriverResult<()> {
        self.load("about:blank").await?;
        self.until("an empty page", async || {
            let is_empty = self.script("return location.href === 'about:blank'").await;
            Ok(is_empty.is_ok_and(|is_empty| is_empty == true).then_some(()))
        })
        .await
    }

    /// Reloads the page at its current address.
    pub async fn reload(&self) -> WebDriverResult<()> {
        match self.sight {
            RoleSource::Tree => chromium::reload(self).await?,
            RoleSource::Elements => self.driver.refresh().await?,
        }
        self.wait_until_started().await
    }

    /// Waits until the app has replaced the loading line and the first picture.
    async fn wait_until_started(&self) -> WebDriverResult<()> {
        let what = "an end of the line that the page is being loaded";
        let started = "() => document.readyState !== 'loading' && !document.querySelector('#boot, \
            [data-starting], #cover:not([hidden])')";
        self.awaits(what, started, &[]).await?;
        match self.sight {
            RoleSource::Tree => Ok(()),
            RoleSource::Elements => engines::prepare(self).await,
        }
    }

    /// All elements with this role and accessible name that are there now.
    pub async fn find_all(&self, role: &str, name: &str) -> WebDriverResult<Vec<WebElement>> {
        match self.sight {
            RoleSource::Tree => chromium::find_all(self, role, name).await,
            RoleSource::Elements => engines::find_all(self, role, name).await,
        }
    }

    /// Role and name of the element with the keyboard focus, as a screen reader announces them.
    pub async fn focused(&self) -> WebDriverResult<(String, String)> {
        match self.sight {
            RoleSource::Tree => chromium::focused(self).await,
            RoleSource::Elements => engines::focused(self).await,
        }
    }

    /// The errors of the page since the last call.
    pub async fn console_errors(&self) -> WebDriverResult<Vec<String>> {
        match self.sight {
            RoleSource::Tree => chromium::console_errors(self).await,
            RoleSource::Elements => engines::stopped(self).await,
        }
    }

    /// All console messages since the last call, if the driver provides them.
    async fn said(&self) -> WebDriverResult<Vec<String>> {
        match self.sight {
            RoleSource::Tree => self.console().await,
            RoleSource::Elements => engines::stopped(self).await,
        }
    }

    /// The one element with this role and accessible name, as soon as it is there.
    ///
    /// # Panics
    /// If it does not appear, or if there are several: users could not distinguish them either.
    pub async fn find(&self, role: &str, name: &str) -> WebDriverResult<WebElement> {
        let what = format!("a {role} named {name:?}");
        if self.sight == RoleSource::Tree {
            let element = self.awaits(&what, "one", &[json!(role), json!(name)]).await?;
            return WebElement::from_json(element, self.driver.handle().clone());
        }
        let found = self
            .until(&what, async || {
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
        if self.sight == RoleSource::Tree {
            let gone = "(role, name) => named(role, name).length === 0";
            return self.awaits(&what, gone, &[json!(role), json!(name)]).await.map(drop);
        }
        self.until(&what, async || Ok(self.find_all(role, name).await?.is_empty().then_some(())))
            .await
    }

    /// Clicks the element with this role and name, as soon as it is stationary and not covered. A
    /// click that misses it is repeated.
    pub async fn click(&self, role: &str, name: &str) -> WebDriverResult<()> {
        if self.sight == RoleSource::Elements {
            return engines::click(self, &self.find(role, name).await?).await;
        }
        let what = format!("the {role} {name:?} at rest, with nothing over it");
        let aim = "(role, name) => { const it = one(role, name); return it && aim(it); }";
        self.click_aimed(&what, aim, &[json!(role), json!(name)]).await
    }

    /// Clicks an element found before.
    pub async fn click_on(&self, element: &WebElement) -> WebDriverResult<()> {
        if self.sight == RoleSource::Elements {
            // A lesson's answers ignore clicks at first, in case *Next* was double-clicked.
            self.until("an element that takes clicks", async || {
                Ok((element.css_value("pointer-events").await? != "none").then_some(()))
            })
            .await?;
            return engines::click(self, element).await;
        }
        let what = format!("{element} at rest, with nothing over it");
        self.click_aimed(&what, "aim", &[element.to_json()?]).await
    }

    /// Clicks at the position that the JavaScript function `aim` returns, until a click reaches its
    /// element.
    async fn click_aimed(&self, what: &str, aim: &str, arguments: &[Value]) -> WebDriverResult<()> {
        self.until(what, async || {
            let Some(place) = self.glimpse(aim, arguments).await? else { return Ok(None) };
            chromium::click_at(self, serde_json::from_value(place)?).await?;
            // The script fails if the click has led to another page.
            let has_missed = self.script("return !!window.pendingClick").await;
            Ok((!has_missed.is_ok_and(|has_missed| has_missed == true)).then_some(()))
        })
        .await
    }

    /// An element of the first picture, by a CSS selector. Roles and names find only the running
    /// page.
    pub async fn in_picture(&self, selector: &str) -> WebDriverResult<WebElement> {
        let find = "selector => document.querySelector(`body > .page ${selector}`)";
        let what = format!("{selector} in the first picture");
        let element = self.awaits(&what, find, &[json!(selector)]).await?;
        WebElement::from_json(element, self.driver.handle().clone())
    }

    /// Waits until the JavaScript `function` returns a value for the text of the element with this
    /// role and name, joined into one line. `what` describes the condition, for the failure
    /// message.
    pub(crate) async fn reads(
        &self,
        role: &str,
        name: &str,
        what: &str,
        function: &str,
        argument: Value,
    ) -> WebDriverResult<Value> {
        let what = format!("{what} in the {role} {name:?}");
        let read = format!("(it, given) => ({function})(line(it), given)");
        self.asks(&what, (role, name), &read, argument).await
    }

    /// Waits until the JavaScript `function` returns a value for the element with this role and
    /// name.
    pub async fn asks(
        &self,
        what: &str,
        (role, name): (&str, &str),
        function: &str,
        argument: Value,
    ) -> WebDriverResult<Value> {
        if self.sight == RoleSource::Tree {
            let ask = format!(
                "(role, name, given) => {{
                    const it = one(role, name);
                    return it && ({function})(it, given);
                }}"
            );
            return self.awaits(what, &ask, &[json!(role), json!(name), argument]).await;
        }
        let ask = format!("(it, given) => it.isConnected && ({function})(it, given)");
        self.until(what, async || {
            let element = self.find(role, name).await?;
            self.glimpse(&ask, &[element.to_json()?, argument.clone()]).await
        })
        .await
    }

    /// Waits until the page shows this text somewhere.
    pub async fn sees(&self, text: &str) -> WebDriverResult<()> {
        let shown =
            "text => document.querySelector('body:not([data-starting])')?.innerText.includes(text)";
        self.awaits(&format!("the text {text:?}"), shown, &[json!(text)]).await.map(drop)
    }

    /// Waits until the page shows this text nowhere.
    pub async fn wait_until_text_gone(&self, text: &str) -> WebDriverResult<()> {
        let gone = "text => !document.body.innerText.includes(text)";
        self.awaits(&format!("an end of the text {text:?}"), gone, &[json!(text)]).await.map(drop)
    }

    /// The result of a script in the page.
    pub async fn script(&self, script: &str) -> WebDriverResult<Value> {
        Ok(self.driver.execute(script, Vec::new()).await?.json().clone())
    }

    /// Waits inside the page until `function` returns anything but `false`, `null` or `undefined`.
    /// Polling from outside would be slower, since a playing page delays each driver command.
    ///
    /// Panics at the deadline; `what` describes the condition.
    pub async fn awaits(
        &self,
        what: &str,
        function: &str,
        arguments: &[Value],
    ) -> WebDriverResult<Value> {
        self.until(what, async || self.glimpse(function, arguments).await).await
    }

    /// Polls `function` inside the page for a few seconds. If it throws a string instead of an
    /// error, the test fails at once.
    async fn glimpse(&self, function: &str, arguments: &[Value]) -> WebDriverResult<Option<Value>> {
        let script =
            format!("{}\nconst ask = {function};\n{GLIMPSE}", include_str!("accessibility.js"));
        let answer = self.driver.execute_async(script, arguments.to_vec()).await?;
        let answer = answer.json();
        if let Some(problem) = answer["problem"].as_str() {
            panic!("{problem}; {}", self.state().await);
        }
        if let Some(error) = answer["error"].as_str() {
            let info = WebDriverErrorInfo::new(error.to_owned());
            return Err(WebDriverErrorInner::JavascriptError(info).into());
        }
        Ok(answer.get("answer").cloned())
    }

    /// Polls until `ask` returns a value. A condition that can't be evaluated yet counts as false,
    /// since the page, a frame or an element may still be loading.
    ///
    /// Panics at the deadline; `what` describes the condition.
    pub async fn until<T>(
        &self,
        what: &str,
        ask: impl AsyncFnMut() -> WebDriverResult<Option<T>>,
    ) -> WebDriverResult<T> {
        self.until_within(*DEADLINE, what, ask).await
    }

    /// Like [`Page::until`], for work that may take longer than the usual deadline.
    pub(crate) async fn until_within<T>(
        &self,
        deadline: Duration,
        what: &str,
        mut ask: impl AsyncFnMut() -> WebDriverResult<Option<T>>,
    ) -> WebDriverResult<T> {
        let mut last_error = String::new();
        let answer = async {
            loop {
                match ask().await {
                    Ok(Some(answer)) => return Ok(answer),
                    Ok(None) => last_error.clear(),
                    Err(error) if is_too_early(&error) => last_error = format!("{error}; "),
                    Err(error) => return Err(error),
                }
                sleep(PAUSE).await;
            }
        };
        if let Ok(answer) = timeout(deadline, answer).await {
            return answer;
        }
        panic!("{what} did not come within {deadline:?}; {last_error}{}", self.state().await)
    }

    /// Writes a screenshot to a PNG file.
    pub async fn screenshot(&self, file: &Path) -> WebDriverResult<()> {
        if self.sight == RoleSource::Tree {
            self.draw_whole_window().await?;
        }
        self.driver.screenshot(file).await
    }

    /// A description of the page for a failure, with a screenshot.
    pub async fn state(&self) -> String {
        let test = std::thread::current().name().unwrap_or("page").replace("::", "-");
        let picture = files::output_path(&format!("{test}.png"));
        let seen = match self.screenshot(&picture).await {
            Ok(()) => format!("see {}", picture.display()),
            Err(error) => format!("no picture of it: {error}"),
        };
        let shown = self.script("return document.body.innerText").await.unwrap_or_default();
        let said = self.said().await.unwrap_or_default();
        format!("the page shows {shown}; its console says {said:?}; {seen}")
    }
}

/// The polling loop inside the page. The slower an attempt is, the longer it waits before the next.
const GLIMPSE: &str = "const given = [...arguments], done = given.pop(), end = Date.now() + 3_000;
    let looks = 0;
    const look = async () => {
        looks += 1;
        const began = Date.now();
        try {
            const answer = (await ask(...given)) ?? false;
            if (answer !== false) return done({ answer });
        } catch (problem) {
            return done(typeof problem === 'string' ? { problem } : { error: String(problem) });
        }
        if (looks > 2 && Date.now() > end) done({});
        else setTimeout(look, Math.max(20, 3 * (Date.now() - began)));
    };
    look();";

/// Whether a retry may succeed: the script has failed, or an element or the page has changed
/// meanwhile.
fn is_too_early(error: &WebDriverErrorInner) -> bool {
    use WebDriverErrorInner::{
        JavascriptError, NoSuchElement, ScriptTimeout, StaleElementReference, WebDriverTimeout,
    };
    match error {
        JavascriptError(_) | NoSuchElement(_) | StaleElementReference(_) => true,
        // A script that waits in a page never answers if the page reloads.
        ScriptTimeout(_) => true,
        WebDriverTimeout(info) => info.value.message.contains("aborted by navigation"),
        _ => false,
    }
}
