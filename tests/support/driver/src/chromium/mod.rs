//! Chromium, in which most tests run.

mod browser;
mod devtools;

use crate::failures;
use crate::page::{Outcome, Page, RoleSource};
use crate::site::Site;
use browser::Browser;

pub use devtools::draw_whole_windows;
pub(crate) use devtools::{click_at, console_errors, find_all, focused, load, reload};

/// The window that a test needs.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub width: u32,
    pub height: u32,
    pub scheme: Scheme,
    /// Whether to record requests for [`Page::requests`].
    pub notes_requests: bool,
    /// Whether the test gets a fresh browser that is not reused.
    pub is_first: bool,
    /// A script that runs in each page before those of the page itself.
    pub script: &'static str,
}

/// The color scheme of the system.
#[derive(Clone, Copy, Debug)]
pub enum Scheme {
    Light,
    Dark,
}

impl Window {
    /// A laptop with a light scheme.
    pub const LAPTOP: Self = Self {
        width: 1440,
        height: 900,
        scheme: Scheme::Light,
        notes_requests: false,
        is_first: false,
        script: "",
    };
    pub const PHONE: Self = Self { width: 390, height: 844, ..Self::LAPTOP };
    /// A laptop with its own browser, for tests that depend on a browser's caches and history.
    pub const FIRST: Self = Self { is_first: true, ..Self::LAPTOP };

    /// Serves the page on its own site, opens it with this query, and runs the test on it. At the
    /// end the browser's console must have no errors.
    pub async fn open<F>(self, query: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        self.on_site(async |page| {
            page.go(query).await?;
            test(page).await
        })
        .await
    }

    /// Like `open`, for a test that opens the page itself.
    pub async fn on_site<F>(self, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        let site = Site::open().await;
        self.lend(&site.url(), async |page| {
            test(page).await?;
            assert_eq!(page.console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
    }

    /// Opens a page at this address, and runs the test on it.
    pub async fn visit<F>(self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        self.lend(url, async |page| {
            page.goto(url).await?;
            test(page).await
        })
        .await
    }

    /// Runs a test in a clean browser.
    async fn lend<F>(self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        failures::print_panics();
        let browser = if self.is_first { Browser::start().await } else { Browser::borrow().await };
        let session = browser.session(self.notes_requests).await?;
        session
            .run_and_quit(async |driver| {
                let page = Page::new(driver, RoleSource::Tree, url);
                page.resize(self.width, self.height).await?;
                page.media(self.scheme, false).await?;
                page.focus_tab().await?;
                if !self.script.is_empty() {
                    page.before_each_page(self.script).await?;
                }
                // The last test's page may have logged an error while its site was closed.
                page.console_errors().await?;
                test(&page).await.inspect_err(failures::print)?;
                if !self.is_first {
                    browser::tidy(page.driver()).await?;
                }
                Outcome::Ok(())
            })
            .await?;
        // A failed test returns early, so its browser is dropped instead of reused.
        if !self.is_first {
            browser.give_back();
        }
        Ok(())
    }
}
