//! The operations that only Chromium supports, such as reading the accessibility tree, the console,
//! and the request log, and emulating a viewport or system preferences.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};
use thirtyfour::cdp::domains::emulation::{MediaFeature, SetEmulatedMedia};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{WebElement, WindowHandle};

use super::ColorScheme;
use crate::page::{ACCESSIBILITY_HELPERS, Page};

static RENDERS_FULL_VIEWPORTS: AtomicBool = AtomicBool::new(false);

/// Makes every window in this process render its full viewport, so that benchmarks measure the work
/// that a user's browser does.
pub fn always_render_full_viewport() {
    RENDERS_FULL_VIEWPORTS.store(true, Ordering::Relaxed);
}

impl Page {
    /// Sets the size of the viewport, in CSS pixels.
    ///
    /// By default, Chromium renders only a tiny corner of it, which the app can't detect. Without a
    /// GPU, rendering the rest would take a third of the CPU time during playback.
    pub async fn resize(&self, width: u32, height: u32) -> WebDriverResult<()> {
        let mut metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        if !RENDERS_FULL_VIEWPORTS.load(Ordering::Relaxed) {
            metrics["viewport"] = json!({ "x": 0, "y": 0, "width": 8, "height": 8, "scale": 1 });
        }
        self.driver().cdp().send_raw("Emulation.setDeviceMetricsOverride", metrics).await.map(drop)
    }

    /// Renders the full viewport until the next [`Page::resize`]. Screenshots need this.
    pub async fn render_full_viewport(&self) -> WebDriverResult<()> {
        let (width, height) =
            serde_json::from_value(self.run_js("return [innerWidth, innerHeight]").await?)?;
        self.driver().cdp().emulation().set_device_metrics_override(width, height, 1.0, false).await
    }

    /// Switches to another tab, and waits until it has loaded.
    pub async fn switch_to_tab(&self, tab: WindowHandle) -> WebDriverResult<()> {
        self.driver().switch_to_window(tab).await?;

        // A tab that another page opens shows `about:blank` at first.
        let has_loaded = "() => document.readyState === 'complete' \
            && !(opener && location.href === 'about:blank')";
        self.wait_for_js("a tab that is loaded", has_loaded, &[]).await?;
        self.focus_tab().await
    }

    /// Goes back to the previous page, which the browser may restore from its back/forward cache.
    pub async fn go_back(&self) -> WebDriverResult<()> {
        let cdp = self.driver().cdp();
        let history = cdp.send_raw("Page.getNavigationHistory", ()).await?;
        let current_index = history["currentIndex"].as_u64().unwrap_or_default() as usize;
        let previous_entry = &history["entries"][current_index.saturating_sub(1)];
        let target = json!({ "entryId": previous_entry["id"] });

        // Mark this document, so that we can tell when it has been replaced.
        self.run_js("window.isOldDocument = true").await?;
        cdp.send_raw("Page.navigateToHistoryEntry", target).await?;
        self.wait_for_navigation("the page before", "return !window.isOldDocument").await?;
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
        self.wait_until("a page that answers", async || focus().await.map(Some)).await.map(drop)
    }

    /// Runs `work` with the accessibility tree disabled, so it must not look up roles or names.
    /// Updating the tree takes a sixth of the time spent stepping through the app's states.
    pub async fn without_accessibility_tree<T>(
        &self,
        work: impl Future<Output = WebDriverResult<T>>,
    ) -> WebDriverResult<T> {
        self.driver().cdp().send_raw("Accessibility.disable", ()).await?;
        let result = work.await?;
        self.focus_tab().await?;
        Ok(result)
    }

    /// Emulates the system's preferences for color scheme and reduced motion.
    pub async fn emulate_media(
        &self,
        scheme: ColorScheme,
        reduced_motion: bool,
    ) -> WebDriverResult<()> {
        let scheme = match scheme {
            ColorScheme::Light => "light",
            ColorScheme::Dark => "dark",
        };
        let motion = if reduced_motion { "reduce" } else { "no-preference" };

        let features = [("prefers-color-scheme", scheme), ("prefers-reduced-motion", motion)]
            .map(|(name, value)| MediaFeature { name: name.to_owned(), value: value.to_owned() });
        let media = SetEmulatedMedia { media: None, features: Some(features.into()) };
        self.driver().cdp().send(media).await?;
        Ok(())
    }

    /// Runs `script` in every page that's opened from now on, before the page's own scripts.
    pub async fn add_init_script(&self, script: &str) -> WebDriverResult<()> {
        let parameters = json!({ "source": script });
        let cdp = self.driver().cdp();
        cdp.send_raw("Page.addScriptToEvaluateOnNewDocument", parameters).await.map(drop)
    }

    /// Opens the app with reduced motion and a new, paused cluster. `query` holds any extra
    /// parameters, such as `&mode=code`.
    pub async fn open_paused_cluster(&self, query: &str) -> WebDriverResult<()> {
        self.emulate_media(ColorScheme::Light, true).await?;
        self.open_app(&format!("?seed=42&paused{query}")).await?;
        self.find("button", "Play").await?;
        Ok(())
    }

    /// Returns the messages logged since the console was last read.
    pub async fn take_console_messages(&self) -> WebDriverResult<Vec<String>> {
        let entries = self.driver().browser_log().await?;
        Ok(entries.into_iter().map(|entry| entry.message).collect())
    }

    /// Returns the URLs requested since the last call, including those that failed. The `Window`
    /// must have `records_requests` set.
    pub async fn take_requested_urls(&self) -> WebDriverResult<Vec<String>> {
        let mut urls = Vec::new();
        for entry in self.driver().get_log("performance").await? {
            let event: Value = serde_json::from_str(&entry.message)?;
            let message = &event["message"];
            let url = match message["method"].as_str() {
                Some("Network.requestWillBeSent") => &message["params"]["request"]["url"],
                Some("Network.webSocketCreated") => &message["params"]["url"],
                _ => continue,
            };
            urls.extend(url.as_str().map(str::to_owned));
        }
        Ok(urls)
    }
}

/// Navigates to `url`. Once this returns, scripts run in the new document.
pub(crate) async fn load(page: &Page, url: &str) -> WebDriverResult<()> {
    let response = page.driver().cdp().send_raw("Page.navigate", json!({ "url": url })).await?;
    assert!(response["errorText"].is_null(), "{url} is not loaded: {}", response["errorText"]);
    Ok(())
}

/// Reloads the page, and waits until the new document has replaced the old one.
pub(crate) async fn reload(page: &Page) -> WebDriverResult<()> {
    // Mark this document, so that we can tell when it has been replaced.
    page.run_js("window.isOldDocument = true").await?;
    page.driver().refresh().await?;
    page.wait_for_js("the page anew", "() => !window.isOldDocument", &[]).await.map(drop)
}

/// Returns all elements that currently have this role and accessible name.
pub(crate) async fn find_all(
    page: &Page,
    role: &str,
    name: &str,
) -> WebDriverResult<Vec<WebElement>> {
    let script = format!("{ACCESSIBILITY_HELPERS}\nreturn findAllByRole(...arguments);");
    page.driver().execute(script, vec![json!(role), json!(name)]).await?.elements()
}

/// Clicks at a point. WebDriver's own click takes so many commands that it needs a second during
/// playback.
pub(crate) async fn click_at(page: &Page, point: (f64, f64)) -> WebDriverResult<()> {
    page.move_mouse_to(point).await?;
    page.send_mouse_event("mousePressed", point).await?;
    page.send_mouse_event("mouseReleased", point).await
}

/// Returns the role and accessible name of the element that has the keyboard focus.
pub(crate) async fn focused_role_and_name(page: &Page) -> WebDriverResult<(String, String)> {
    let script = "const it = document.activeElement; return [roleOf(it), it.computedName];";
    page.driver().execute(format!("{ACCESSIBILITY_HELPERS}\n{script}"), Vec::new()).await?.convert()
}

/// Returns the errors logged since the console was last read, and discards the other messages.
pub(crate) async fn take_console_errors(page: &Page) -> WebDriverResult<Vec<String>> {
    let entries = page.driver().browser_log().await?.into_iter();
    Ok(entries.filter(|entry| entry.level == "SEVERE").map(|entry| entry.message).collect())
}
