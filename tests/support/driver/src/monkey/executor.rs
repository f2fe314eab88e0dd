//! Performs the monkey's steps, with real keyboard and pointer events wherever possible.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::{WebDriverErrorInner, WebDriverResult};
use thirtyfour::{Key, WindowHandle};
use tokio::time::sleep;

use super::snapshot::PageSnapshot;
use super::step::{CENTER_PERCENT, KeyPress, Step};
use crate::chromium::ColorScheme;
use crate::page::Page;

/// The script that defines `window.monkey` in every page that the tab loads.
const PAGE_SCRIPT: &str = include_str!("inside.js");

/// How long to wait for a tab that a clicked link may open.
const NEW_TAB_DELAY: Duration = Duration::from_millis(500);

/// Performs steps in one tab, and takes snapshots of its page.
pub struct StepExecutor<'a> {
    page: &'a Page,
    window_size: (u32, u32),
}

impl<'a> StepExecutor<'a> {
    /// Installs the monkey's script, blocks downloads, and opens the app with this query string.
    /// `window_size` must be the window's current size.
    pub async fn open_app(
        page: &'a Page,
        window_size: (u32, u32),
        query: &str,
    ) -> WebDriverResult<Self> {
        let devtools = page.driver().cdp();
        devtools.send_raw("Page.enable", json!({})).await?;
        page.add_init_script(PAGE_SCRIPT).await?;
        devtools.send_raw("Browser.setDownloadBehavior", json!({ "behavior": "deny" })).await?;

        page.open_app(query).await?;
        Ok(Self { page, window_size })
    }

    /// Takes a snapshot once the last step is rendered. Returns `None` while the page is loading.
    pub async fn snapshot_after_render(&self) -> WebDriverResult<Option<PageSnapshot>> {
        self.wait_for_render().await?;
        self.snapshot_now().await
    }

    /// Takes a snapshot without waiting for rendering. Returns `None` while the page is loading.
    pub(super) async fn snapshot_now(&self) -> WebDriverResult<Option<PageSnapshot>> {
        let snapshot = self.page.run_js("return window.monkey?.snapshot() ?? null").await?;
        Ok(serde_json::from_value(snapshot)?)
    }

    /// Whether a job is running or the page is loading, once the last step is rendered.
    ///
    /// Use this instead of snapshots when measuring memory. A script's result stays in the page's
    /// memory while a driver is attached, which costs 15 KB per snapshot.
    pub async fn is_busy(&self) -> WebDriverResult<bool> {
        self.wait_for_render().await?;
        let is_running = self.page.run_js("return window.monkey?.isJobRunning() ?? true").await?;
        Ok(is_running.as_bool().unwrap_or(true))
    }

    async fn wait_for_render(&self) -> WebDriverResult<()> {
        let script = "const done = arguments[0];
            if (window.monkey) monkey.afterRender(() => done()); else done();";
        self.page.driver().execute_async(script, Vec::new()).await.map(drop)
    }

    /// Closes an open menu by clicking the backdrop behind it.
    pub(super) async fn close_menu(&self) -> WebDriverResult<()> {
        self.page.run_js("document.querySelector('.menu-back')?.click()").await.map(drop)
    }

    /// Performs a step. Returns false if that's impossible, for example if its control is gone.
    pub async fn perform(&mut self, step: &Step) -> WebDriverResult<bool> {
        match step {
            Step::Click { role, name, nth, part } => {
                return self.try_click(role, name, *nth, *part).await;
            }
            Step::Fill { name, nth, text } => return self.try_fill(name, *nth, text).await,
            Step::Choose { name, nth, option } => return self.try_select(name, *nth, option).await,
            Step::Line(command) => return self.try_run_command(command).await,
            Step::Storage(action) => return self.try_tamper_with_storage(action).await,
            Step::Press(key) => {
                self.press(*key).await?;
                // Enter on a link may open a tab, and a page in the background neither renders nor
                // responds.
                if *key == KeyPress::Enter {
                    self.close_other_tabs().await?;
                }
            }
            Step::Drag { from, to } => self.drag(*from, *to).await?,
            Step::Link(fragment) => {
                let script = "location.hash = arguments[0]";
                self.page.driver().execute(script, vec![json!(fragment)]).await?;
            }
            Step::Go(query) => self.page.open_app(query).await?,
            Step::Reload => self.page.driver().refresh().await?,
            Step::Quota(bytes) => self.set_storage_quota(*bytes).await?,
            Step::OtherTab(millis) => self.visit_in_another_tab(*millis).await?,
            Step::Resize(width, height) => {
                self.window_size = (*width, *height);
                self.page.resize(*width, *height).await?;
            }
            Step::Scheme { dark, still } => {
                let scheme = if *dark { ColorScheme::Dark } else { ColorScheme::Light };
                self.page.emulate_media(scheme, *still).await?;
            }
            Step::Translate(translator) => self.page.translate(*translator).await?,
            Step::Wait(millis) => sleep(Duration::from_millis(*millis)).await,
        }
        Ok(true)
    }

    /// Clicks a control at `percent` of its width. Returns false if it's gone or covered.
    async fn try_click(
        &self,
        role: &str,
        name: &str,
        nth: u32,
        percent: u32,
    ) -> WebDriverResult<bool> {
        let script = "return window.monkey?.clickPoint(...arguments) ?? null";
        let fraction = f64::from(percent.clamp(1, 99)) / 100.0;
        let arguments = vec![json!(role), json!(name), json!(nth), json!(fraction)];
        let result = self.page.driver().execute(script, arguments).await?;
        let point: Option<(f64, f64)> = serde_json::from_value(result.json().clone())?;
        let Some(point) = point else { return Ok(false) };

        for event in ["mouseMoved", "mousePressed", "mouseReleased"] {
            self.page.send_mouse_event(event, point).await?;
        }

        // A link may open a tab in front of this one.
        if role == "link" {
            sleep(NEW_TAB_DELAY).await;
            self.close_other_tabs().await?;
        }
        Ok(true)
    }

    /// Replaces the text of a field. Returns false if the field is gone or covered.
    async fn try_fill(&self, name: &str, nth: u32, text: &str) -> WebDriverResult<bool> {
        if !self.try_click("field", name, nth, CENTER_PERCENT).await? {
            return Ok(false);
        }

        self.page.press_with_control("a").await?;
        self.insert_text(text).await?;
        Ok(true)
    }

    /// Selects an option of a drop-down list. Returns false if the list or the option is gone.
    async fn try_select(&self, name: &str, nth: u32, option: &str) -> WebDriverResult<bool> {
        let script = "return monkey.selectOption(...arguments)";
        let arguments = vec![json!(name), json!(nth), json!(option)];
        let result = self.page.driver().execute(script, arguments).await?;
        Ok(result.json() == &Value::Bool(true))
    }

    /// Runs a command in the console. Returns false if the `/` shortcut doesn't focus the console.
    async fn try_run_command(&self, command: &str) -> WebDriverResult<bool> {
        self.press(KeyPress::Key('/')).await?;
        let focused_label = self.page.run_js("return document.activeElement?.ariaLabel").await?;
        if focused_label != "Console" {
            return Ok(false);
        }

        self.insert_text(command).await?;
        self.press(KeyPress::Enter).await?;

        // Move the focus out of the console, so that keys act as shortcuts again.
        let focus_tab = "document.querySelector('[role=tab][aria-selected=true]')?.focus()";
        self.page.run_js(focus_tab).await?;
        Ok(true)
    }

    /// Tampers with the saved runs. Returns false if their database is missing or busy.
    async fn try_tamper_with_storage(&self, action: &str) -> WebDriverResult<bool> {
        let script = "monkey.tamperWithStorage(arguments[0], arguments[1])";
        let result = self.page.driver().execute_async(script, vec![json!(action)]).await?;
        Ok(result.json() == &Value::Bool(true))
    }

    /// Drags the pointer between two points, which are given in percent of the window's size.
    async fn drag(&self, from: (u32, u32), to: (u32, u32)) -> WebDriverResult<()> {
        let (width, height) = self.window_size;
        let to_pixels =
            |percent: u32, length: u32| f64::from(percent * length.saturating_sub(1)) / 100.0;

        let start = (to_pixels(from.0, width), to_pixels(from.1, height));
        let end = (to_pixels(to.0, width), to_pixels(to.1, height));
        let midpoint = ((start.0 + end.0) / 2.0, (start.1 + end.1) / 2.0);
        self.page.drag([start, midpoint, end]).await
    }

    /// Inserts text into the focused field all at once, without key events.
    async fn insert_text(&self, text: &str) -> WebDriverResult<()> {
        let params = json!({ "text": text });
        self.page.driver().cdp().send_raw("Input.insertText", params).await.map(drop)
    }

    async fn press(&self, press: KeyPress) -> WebDriverResult<()> {
        let key = match press {
            KeyPress::Key(character) => return self.page.press_keys(character.to_string()).await,
            KeyPress::Control(character) => {
                return self.page.press_with_control(&character.to_string()).await;
            }
            KeyPress::BackTab => {
                let keys = self.page.driver().action_chain().key_down(Key::Shift);
                return keys.send_keys(Key::Tab).key_up(Key::Shift).perform().await;
            }
            KeyPress::Tab => Key::Tab,
            KeyPress::Escape => Key::Escape,
            KeyPress::Enter => Key::Enter,
            KeyPress::Up => Key::Up,
            KeyPress::Down => Key::Down,
            KeyPress::Left => Key::Left,
            KeyPress::Right => Key::Right,
            KeyPress::Home => Key::Home,
            KeyPress::End => Key::End,
            KeyPress::PageUp => Key::PageUp,
            KeyPress::PageDown => Key::PageDown,
            KeyPress::Delete => Key::Delete,
        };
        self.page.press_keys(key).await
    }

    async fn set_storage_quota(&self, bytes: u64) -> WebDriverResult<()> {
        let origin = self.page.run_js("return location.origin").await?;
        let quota = json!({ "origin": origin, "quotaSize": bytes });
        self.page.driver().cdp().send_raw("Storage.overrideQuotaForOrigin", quota).await.map(drop)
    }

    /// Opens the same address in a second tab for a while, then closes that tab.
    async fn visit_in_another_tab(&self, millis: u64) -> WebDriverResult<()> {
        let driver = self.page.driver();
        let original_tab = driver.window().await?;
        let url = driver.current_url().await?;

        let new_tab = driver.new_tab().await?;
        driver.switch_to_window(new_tab).await?;
        driver.goto(url.as_str()).await?;
        sleep(Duration::from_millis(millis)).await;
        self.close_tabs_except(original_tab).await
    }

    async fn close_tabs_except(&self, original_tab: WindowHandle) -> WebDriverResult<()> {
        let driver = self.page.driver();
        for tab in driver.windows().await? {
            if tab != original_tab {
                driver.switch_to_window(tab).await?;
                driver.close_window().await?;
            }
        }
        driver.switch_to_window(original_tab).await
    }

    pub(super) async fn screenshot(&self, path: &Path) -> WebDriverResult<()> {
        self.page.save_screenshot(path).await
    }

    /// Closes any other tabs that a link has opened.
    pub(super) async fn close_other_tabs(&self) -> WebDriverResult<()> {
        let original_tab = self.page.driver().window().await?;
        self.close_tabs_except(original_tab).await
    }
}

/// Whether the error is a timeout, as opposed to a missing element.
pub(super) fn is_timeout(error: &WebDriverErrorInner) -> bool {
    matches!(error, WebDriverErrorInner::ScriptTimeout(_) | WebDriverErrorInner::Timeout(_))
}
