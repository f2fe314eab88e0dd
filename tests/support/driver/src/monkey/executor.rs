//! Performs the monkey's steps, with real keyboard and pointer events wherever possible.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use thirtyfour::error::{WebDriverErrorInner, WebDriverResult};
use thirtyfour::{Key, WindowHandle};
use tokio::time::sleep;

use super::snapshot::PageSnapshot;
use super::step::{Press, Step};
use crate::chromium::Scheme;
use crate::page::Page;

const INSIDE: &str = include_str!("inside.js");

pub struct StepExecutor<'a> {
    page: &'a Page,
    size: (u32, u32),
}

impl<'a> StepExecutor<'a> {
    /// Prepares the tab, and opens the page with this query.
    pub async fn on(page: &'a Page, size: (u32, u32), query: &str) -> WebDriverResult<Self> {
        let hands = Self { page, size };
        hands.prepare().await?;
        page.go(query).await?;
        Ok(hands)
    }

    /// The setup that each tab needs once.
    async fn prepare(&self) -> WebDriverResult<()> {
        let cdp = self.page.driver().cdp();
        cdp.send_raw("Page.enable", json!({})).await?;
        self.page.before_each_page(INSIDE).await?;
        cdp.send_raw("Browser.setDownloadBehavior", json!({ "behavior": "deny" })).await?;
        Ok(())
    }

    /// The page's state once the last step is rendered; `None` while the page is loading.
    pub async fn look(&self) -> WebDriverResult<Option<PageSnapshot>> {
        self.settle().await?;
        self.glance().await
    }

    /// Whether a long job is running, once the last step is rendered. `look` also reports this, but
    /// a script's result stays in the page's memory while a driver is attached: 15 KB per call of
    /// `look`.
    pub async fn is_working(&self) -> WebDriverResult<bool> {
        self.settle().await?;
        let works = self.page.script("return window.monkey?.isWorking() ?? true").await?;
        Ok(works.as_bool().unwrap_or(true))
    }

    async fn settle(&self) -> WebDriverResult<()> {
        let settle = "const done = arguments[0];
            if (window.monkey) monkey.settle(() => done()); else done();";
        self.page.driver().execute_async(settle, Vec::new()).await.map(drop)
    }

    /// The page's state, without waiting for rendering.
    pub async fn glance(&self) -> WebDriverResult<Option<PageSnapshot>> {
        let look = self.page.script("return window.monkey?.look() ?? null").await?;
        Ok(serde_json::from_value(look)?)
    }

    /// Closes an open menu, like a click beside it.
    pub async fn close(&self) -> WebDriverResult<()> {
        let click = "document.querySelector('.menu-back')?.click()";
        self.page.script(click).await.map(drop)
    }

    /// Performs a step. Returns whether that was possible.
    pub async fn perform(&mut self, step: &Step) -> WebDriverResult<bool> {
        match step {
            Step::Click { role, name, nth, part } => {
                let Some(place) = self.place(role, name, *nth, *part).await? else {
                    return Ok(false);
                };
                self.click(place).await?;
                if role == "link" {
                    // It may open a tab, in front of this one.
                    sleep(Duration::from_millis(500)).await;
                    self.close_other_tabs().await?;
                }
            }
            Step::Fill { name, nth, text } => {
                let Some(place) = self.place("field", name, *nth, 50).await? else {
                    return Ok(false);
                };
                self.click(place).await?;
                self.page.press_with_control("a").await?;
                self.insert(text).await?;
            }
            Step::Choose { name, nth, option } => {
                let script = "return monkey.choose(...arguments)";
                let given = vec![json!(name), json!(nth), json!(option)];
                let chosen = self.page.driver().execute(script, given).await?;
                return Ok(chosen.json() == &Value::Bool(true));
            }
            Step::Press(press) => {
                self.press(*press).await?;
                if *press == Press::Enter {
                    // Enter on a link may open a tab, and a page in the background neither renders
                    // nor answers.
                    self.close_other_tabs().await?;
                }
            }
            Step::Line(line) => {
                self.press(Press::Key('/')).await?;
                let there = self.page.script("return document.activeElement?.ariaLabel").await?;
                if there != "Console" {
                    return Ok(false);
                }
                self.insert(line).await?;
                self.press(Press::Enter).await?;
                // Move the focus out of the console, so that letters are shortcuts again.
                let leave = "document.querySelector('[role=tab][aria-selected=true]')?.focus()";
                self.page.script(leave).await?;
            }
            Step::Drag { from, to } => self.drag(*from, *to).await?,
            Step::Link(link) => {
                let script = "location.hash = arguments[0]";
                self.page.driver().execute(script, vec![json!(link)]).await?;
            }
            Step::Go(query) => self.page.go(query).await?,
            Step::Reload => self.page.driver().refresh().await?,
            Step::Storage(what) => {
                let script = "monkey.storage(arguments[0], arguments[1])";
                let done = self.page.driver().execute_async(script, vec![json!(what)]).await?;
                return Ok(done.json() == &Value::Bool(true));
            }
            Step::Quota(bytes) => self.limit(Some(*bytes)).await?,
            Step::OtherTab(millis) => self.visit_in_another_tab(*millis).await?,
            Step::Resize(width, height) => {
                self.size = (*width, *height);
                self.page.resize(*width, *height).await?;
            }
            Step::Scheme { dark, still } => {
                let scheme = if *dark { Scheme::Dark } else { Scheme::Light };
                self.page.media(scheme, *still).await?;
            }
            Step::Translate(translator) => self.page.translate(*translator).await?,
            Step::Wait(millis) => sleep(Duration::from_millis(*millis)).await,
        }
        Ok(true)
    }

    /// Where the pointer would hit a control.
    async fn place(
        &self,
        role: &str,
        name: &str,
        nth: u32,
        part: u32,
    ) -> WebDriverResult<Option<(f64, f64)>> {
        let script = "return window.monkey?.place(...arguments) ?? null";
        let part = f64::from(part.clamp(1, 99)) / 100.0;
        let given = vec![json!(role), json!(name), json!(nth), json!(part)];
        let place = self.page.driver().execute(script, given).await?;
        Ok(serde_json::from_value(place.json().clone())?)
    }

    async fn click(&self, place: (f64, f64)) -> WebDriverResult<()> {
        for kind in ["mouseMoved", "mousePressed", "mouseReleased"] {
            self.page.mouse(kind, place).await?;
        }
        Ok(())
    }

    async fn drag(&self, from: (u32, u32), to: (u32, u32)) -> WebDriverResult<()> {
        let (width, height) = self.size;
        let place = |(x, y): (u32, u32)| {
            let along = |part: u32, of: u32| f64::from(part * of.saturating_sub(1)) / 100.0;
            (along(x, width), along(y, height))
        };
        let (from, to) = (place(from), place(to));
        self.page.drag([from, ((from.0 + to.0) / 2.0, (from.1 + to.1) / 2.0), to]).await
    }

    async fn insert(&self, text: &str) -> WebDriverResult<()> {
        let text = json!({ "text": text });
        self.page.driver().cdp().send_raw("Input.insertText", text).await.map(drop)
    }

    async fn press(&self, press: Press) -> WebDriverResult<()> {
        let key = match press {
            Press::Key(letter) => return self.page.press(letter.to_string()).await,
            Press::Control(letter) => {
                return self.page.press_with_control(&letter.to_string()).await;
            }
            Press::BackTab => {
                let keys = self.page.driver().action_chain().key_down(Key::Shift);
                return keys.send_keys(Key::Tab).key_up(Key::Shift).perform().await;
            }
            Press::Tab => Key::Tab,
            Press::Escape => Key::Escape,
            Press::Enter => Key::Enter,
            Press::Up => Key::Up,
            Press::Down => Key::Down,
            Press::Left => Key::Left,
            Press::Right => Key::Right,
            Press::Home => Key::Home,
            Press::End => Key::End,
            Press::PageUp => Key::PageUp,
            Press::PageDown => Key::PageDown,
            Press::Delete => Key::Delete,
        };
        self.page.press(key).await
    }

    /// Sets the page's storage quota; `None` removes the limit.
    async fn limit(&self, bytes: Option<u64>) -> WebDriverResult<()> {
        let origin = self.page.script("return location.origin").await?;
        let quota = json!({ "origin": origin, "quotaSize": bytes });
        self.page.driver().cdp().send_raw("Storage.overrideQuotaForOrigin", quota).await.map(drop)
    }

    /// Opens the same address in a second tab for a while, then closes that tab.
    async fn visit_in_another_tab(&self, millis: u64) -> WebDriverResult<()> {
        let driver = self.page.driver();
        let (here, address) = (driver.window().await?, driver.current_url().await?);
        let there = driver.new_tab().await?;
        driver.switch_to_window(there).await?;
        driver.goto(address.as_str()).await?;
        sleep(Duration::from_millis(millis)).await;
        self.close_all_but(here).await
    }

    async fn close_all_but(&self, here: WindowHandle) -> WebDriverResult<()> {
        let driver = self.page.driver();
        for tab in driver.windows().await? {
            if tab != here {
                driver.switch_to_window(tab).await?;
                driver.close_window().await?;
            }
        }
        driver.switch_to_window(here).await
    }

    pub async fn picture(&self, file: &Path) -> WebDriverResult<()> {
        self.page.screenshot(file).await
    }

    /// Closes any other tabs that a link has opened.
    pub async fn close_other_tabs(&self) -> WebDriverResult<()> {
        let here = self.page.driver().window().await?;
        self.close_all_but(here).await
    }
}

/// Whether the error is a timeout, as opposed to a missing element.
pub fn is_timeout(error: &WebDriverErrorInner) -> bool {
    matches!(error, WebDriverErrorInner::ScriptTimeout(_) | WebDriverErrorInner::Timeout(_))
}
