//! Features that only Chromium's driver has: the accessibility tree, the console, the log of
//! requests, and emulation of the viewport and of system preferences.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};
use thirtyfour::cdp::domains::emulation::{MediaFeature, SetEmulatedMedia};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{WebElement, WindowHandle};

use super::Scheme;
use crate::page::Page;

const ACCESSIBILITY: &str = include_str!("../accessibility.js");

static DRAWS_WHOLE_WINDOWS: AtomicBool = AtomicBool::new(false);

/// Gives all windows of this process the work of a user's, as measurements need.
pub fn draw_whole_windows() {
    DRAWS_WHOLE_WINDOWS.store(true, Ordering::Relaxed);
}

impl Page {
    /// Sets the size of the viewport, in CSS pixels.
    ///
    /// Chromium makes pixels of only a corner of it, which the page can't notice. Without a
    /// graphics card, the rest would take a third of a playing page's processor time.
    pub async fn resize(&self, width: u32, height: u32) -> WebDriverResult<()> {
        let mut metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        if !DRAWS_WHOLE_WINDOWS.load(Ordering::Relaxed) {
            metrics["viewport"] = json!({ "x": 0, "y": 0, "width": 8, "height": 8, "scale": 1 });
        }
        self.driver().cdp().send_raw("Emulation.setDeviceMetricsOverride", metrics).await.map(drop)
    }

    /// Makes pixels of the whole viewport, as a screenshot needs, until the next [`Page::resize`].
    pub async fn draw_whole_window(&self) -> WebDriverResult<()> {
        let (width, height) =
            serde_json::from_value(self.script("return [innerWidth, innerHeight]").await?)?;
        self.driver().cdp().emulation().set_device_metrics_override(width, height, 1.0, false).await
    }

    /// Switches to another tab, and waits until it has loaded.
    pub async fn switch_to(&self, tab: WindowHandle) -> WebDriverResult<()> {
        self.driver().switch_to_window(tab).await?;
        let is_there = "() => document.readyState === 'complete' && !(opener && location.href === \
            'about:blank')";
        self.awaits("a tab that is loaded", is_there, &[]).await?;
        self.focus_tab().await
    }

    /// Navigates back; the browser may restore the page from its back/forward cache.
    pub async fn back(&self) -> WebDriverResult<()> {
        let cdp = self.driver().cdp();
        let history = cdp.send_raw("Page.getNavigationHistory", ()).await?;
        let before = history["currentIndex"].as_u64().unwrap_or_default().saturating_sub(1);
        let entry = json!({ "entryId": history["entries"][before as usize]["id"] });
        self.script("window.isLeft = true").await?;
        cdp.send_raw("Page.navigateToHistoryEntry", entry).await?;
        // Scripts fail during the navigation.
        self.until("the page before", async || {
            let is_there = self.script("return !window.isLeft").await;
            Ok(is_there.is_ok_and(|is_there| is_there == true).then_some(()))
        })
        .await?;
        self.focus_tab().await
    }

    /// Gives this tab the keyboard focus, and enables its accessibility tree.
    pub(super) async fn focus_tab(&self) -> WebDriverResult<()> {
        let cdp = self.driver().cdp();
        let focus = async || {
            cdp.send_raw("Emulation.setFocusEmulationEnabled", json!({ "enabled": true })).await?;
            // Keep the tree alive, or each query for a name would build it again.
            cdp.send_raw("Accessibility.enable", ()).await?;
            cdp.send_raw("Accessibility.getRootAXNode", ()).await
        };
        self.until("a page that answers", async || focus().await.map(Some)).await.map(drop)
    }

    /// Runs `work`, which asks for no role or name, without the accessibility tree. Updating the
    /// tree takes a sixth of the time in which a page goes through its states.
    pub async fn without_accessibility_tree<T>(
        &self,
        work: impl Future<Output = WebDriverResult<T>>,
    ) -> WebDriverResult<T> {
        self.driver().cdp().send_raw("Accessibility.disable", ()).await?;
        let result = work.await?;
        self.focus_tab().await?;
        Ok(result)
    }

    /// Sets the preferences of the system.
    pub async fn media(&self, scheme: Scheme, reduced_motion: bool) -> WebDriverResult<()> {
        let scheme = match scheme {
            Scheme::Light => "light",
            Scheme::Dark => "dark",
        };
        let motion = if reduced_motion { "reduce" } else { "no-preference" };
        let features = [("prefers-color-scheme", scheme), ("prefers-reduced-motion", motion)]
            .map(|(name, value)| MediaFeature { name: name.to_owned(), value: value.to_owned() });
        let media = SetEmulatedMedia { media: None, features: Some(features.into()) };
        self.driver().cdp().send(media).await?;
        Ok(())
    }

    /// Runs a script in each page that is opened from now on, before those of the page itself.
    pub async fn before_each_page(&self, script: &str) -> WebDriverResult<()> {
        let script = json!({ "source": script });
        let cdp = self.driver().cdp();
        cdp.send_raw("Page.addScriptToEvaluateOnNewDocument", script).await.map(drop)
    }

    /// Opens the page on a cluster paused at its beginning, with reduced motion.
    pub async fn begin(&self, query: &str) -> WebDriverResult<()> {
        self.media(Scheme::Light, true).await?;
        self.go(&format!("?seed=42&paused{query}")).await?;
        self.find("button", "Play").await?;
        Ok(())
    }

    /// The accessibility nodes with this role and name, as the browser describes them to a screen
    /// reader.
    pub async fn accessible(&self, role: &str, name: &str) -> WebDriverResult<Vec<Value>> {
        let cdp = self.driver().cdp();
        let document = cdp.send_raw("DOM.getDocument", json!({ "depth": 0 })).await?;
        let query = json!({ "nodeId": document["root"]["nodeId"], "accessibleName": name });
        let mut answer = cdp.send_raw("Accessibility.queryAXTree", query).await?;
        // Without this check a missing list would look like a page without elements.
        let nodes = answer["nodes"].as_array_mut().expect("a list of nodes");
        let is_it =
            |node: &Value| node["ignored"] == json!(false) && node["role"]["value"] == json!(role);
        Ok(std::mem::take(nodes).into_iter().filter(is_it).collect())
    }

    /// The accessible description of a field, such as its error message.
    pub async fn described(&self, role: &str, name: &str) -> WebDriverResult<String> {
        let nodes = self.accessible(role, name).await?;
        let said = nodes.first().map(|node| &node["description"]["value"]);
        Ok(said.and_then(Value::as_str).unwrap_or_default().to_owned())
    }

    /// Waits until a field's description contains these words.
    pub async fn wait_for_description(
        &self,
        role: &str,
        name: &str,
        words: &str,
    ) -> WebDriverResult<()> {
        self.until(&format!("{words:?} beside the {role} {name:?}"), async || {
            Ok(self.described(role, name).await?.contains(words).then_some(()))
        })
        .await
    }

    /// All console messages since the last call.
    pub async fn console(&self) -> WebDriverResult<Vec<String>> {
        let entries = self.driver().browser_log().await?;
        Ok(entries.into_iter().map(|entry| entry.message).collect())
    }

    /// The URLs that the page has requested since the last call, successfully or not. Needs a
    /// `Window` with `notes_requests`.
    pub async fn requests(&self) -> WebDriverResult<Vec<String>> {
        let mut addresses = Vec::new();
        for entry in self.driver().get_log("performance").await? {
            let event: Value = serde_json::from_str(&entry.message)?;
            let message = &event["message"];
            let address = match message["method"].as_str() {
                Some("Network.requestWillBeSent") => &message["params"]["request"]["url"],
                Some("Network.webSocketCreated") => &message["params"]["url"],
                _ => continue,
            };
            addresses.extend(address.as_str().map(str::to_owned));
        }
        Ok(addresses)
    }
}

/// Loads an address. When this returns, scripts run in the new document.
pub(crate) async fn load(page: &Page, url: &str) -> WebDriverResult<()> {
    let answer = page.driver().cdp().send_raw("Page.navigate", json!({ "url": url })).await?;
    assert!(answer["errorText"].is_null(), "{url} is not loaded: {}", answer["errorText"]);
    Ok(())
}

/// Loads the same address again.
pub(crate) async fn reload(page: &Page) -> WebDriverResult<()> {
    page.script("window.isLeft = true").await?;
    page.driver().refresh().await?;
    page.awaits("the page anew", "() => !window.isLeft", &[]).await.map(drop)
}

/// All elements with this role and accessible name that are there now.
pub(crate) async fn find_all(
    page: &Page,
    role: &str,
    name: &str,
) -> WebDriverResult<Vec<WebElement>> {
    let script = format!("{ACCESSIBILITY}\nreturn named(...arguments);");
    page.driver().execute(script, vec![json!(role), json!(name)]).await?.elements()
}

/// Clicks at a position. The driver's own click needs so many commands that it takes a second while
/// the page plays.
pub(crate) async fn click_at(page: &Page, place: (f64, f64)) -> WebDriverResult<()> {
    page.point_at(place).await?;
    page.mouse("mousePressed", place).await?;
    page.mouse("mouseReleased", place).await
}

/// Role and name of the element with the keyboard focus.
pub(crate) async fn focused(page: &Page) -> WebDriverResult<(String, String)> {
    let ask = "const it = document.activeElement; return [roleOf(it), it.computedName];";
    page.driver().execute(format!("{ACCESSIBILITY}\n{ask}"), Vec::new()).await?.convert()
}

/// The errors among the console messages since the last call.
pub(crate) async fn console_errors(page: &Page) -> WebDriverResult<Vec<String>> {
    let entries = page.driver().browser_log().await?.into_iter();
    Ok(entries.filter(|entry| entry.level == "SEVERE").map(|entry| entry.message).collect())
}
