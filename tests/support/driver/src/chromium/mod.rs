//! Runs a test in a Chromium window. Most browser tests start here.

mod browser;
mod devtools;

use crate::failures;
use crate::page::{Outcome, Page, RoleSource};
use crate::site::Site;
use browser::Browser;

pub use devtools::draw_whole_windows;
pub(crate) use devtools::{
    click_at, find_all, focused_role_and_name, load, reload, take_console_errors,
};

/// The settings of the browser window that a test runs in.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub width: u32,
    pub height: u32,
    pub scheme: Scheme,
    /// Whether to record requests for [`Page::requests`].
    pub notes_requests: bool,
    /// Whether the test gets a new browser of its own, instead of one from the pool.
    pub is_first: bool,
    /// A script to run in every page, before the page's own scripts.
    pub script: &'static str,
}

/// The system's preferred color scheme.
#[derive(Clone, Copy, Debug)]
pub enum Scheme {
    Light,
    Dark,
}

impl Window {
    /// A laptop-sized window with the light color scheme.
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

    /// Serves the app on a new [`Site`], opens it with `query`, and runs `test`. The test fails if
    /// it leaves any errors in the console.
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

    /// Like [`Window::open`], but leaves it to `test` to open the app.
    pub async fn on_site<F>(self, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        let site = Site::open().await;
        self.run_in_browser(&site.url(), async |page| {
            test(page).await?;
            assert_eq!(page.console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
    }

    /// Opens the app at `url`, which the caller serves, and runs `test`. This doesn't check the
    /// console for errors.
    pub async fn visit<F>(self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        self.run_in_browser(url, async |page| {
            page.goto(url).await?;
            test(page).await
        })
        .await
    }

    /// Runs `test` in a clean browser with this window's settings, without opening `url` yet.
    async fn run_in_browser<F>(self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        failures::print_panics();
        let browser =
            if self.is_first { Browser::start().await } else { Browser::take_from_pool().await };
        let session = browser.open_session(self.notes_requests).await?;

        session
            .run_and_quit(async |driver| {
                let page = Page::new(driver, RoleSource::AccessibilityTree, url);
                page.resize(self.width, self.height).await?;
                page.media(self.scheme, false).await?;
                page.focus_tab().await?;
                if !self.script.is_empty() {
                    page.before_each_page(self.script).await?;
                }

                // Discard any errors that the previous test's page logged when its site closed.
                page.console_errors().await?;

                test(&page).await.inspect_err(failures::print_summary)?;
                if !self.is_first {
                    browser::reset(page.driver()).await?;
                }
                Outcome::Ok(())
            })
            .await?;

        // A failed test returns early, so its browser is dropped instead of reused.
        if !self.is_first {
            browser.return_to_pool();
        }
        Ok(())
    }
}
