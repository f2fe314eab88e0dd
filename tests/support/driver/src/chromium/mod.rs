//! Runs a test in a Chromium window. Most browser tests start here.

mod browser;
mod devtools;
mod startup;

use crate::failures;
use crate::page::{Outcome, Page, RoleSource};
use crate::site::Site;
use browser::Browser;

pub use devtools::always_render_full_viewport;
pub(crate) use devtools::{
    click_at, find_all, focused_role_and_name, load, reload, take_console_errors,
};
pub use startup::start_chromedriver;

/// The settings of the browser window that a test runs in.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub width: u32,
    pub height: u32,
    pub scheme: ColorScheme,
    /// Whether to record requests for [`Page::take_requested_urls`].
    pub records_requests: bool,
    /// Whether the test gets a new browser of its own, instead of one from the pool.
    pub needs_fresh_browser: bool,
    /// Chromium's font settings, such as `minimumFontSize=20`. They need a fresh browser.
    pub font_settings: &'static str,
    /// A script to run in every page, before the page's own scripts.
    pub init_script: &'static str,
}

/// The system's preferred color scheme.
#[derive(Clone, Copy, Debug)]
pub enum ColorScheme {
    Light,
    Dark,
}

impl Window {
    /// A laptop-sized window with the light color scheme.
    pub const LAPTOP: Self = Self {
        width: 1440,
        height: 900,
        scheme: ColorScheme::Light,
        records_requests: false,
        needs_fresh_browser: false,
        font_settings: "",
        init_script: "",
    };
    pub const PHONE: Self = Self { width: 390, height: 844, ..Self::LAPTOP };
    /// A phone whose browser is showing its toolbars.
    pub const SHORT_PHONE: Self = Self { height: 664, ..Self::PHONE };
    /// A laptop with its own browser, for tests that depend on a browser's caches and history.
    pub const FRESH_BROWSER: Self = Self { needs_fresh_browser: true, ..Self::LAPTOP };

    /// Serves the app on a new [`Site`], opens it with `query`, and runs `test`. The test fails if
    /// it leaves any errors in the console.
    pub async fn open<F>(self, query: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        self.with_site(async |page| {
            page.open_app(query).await?;
            test(page).await
        })
        .await
    }

    /// Like [`Window::open`], but leaves it to `test` to open the app.
    pub async fn with_site<F>(self, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        let site = Site::start().await;
        self.run_in_browser(&site.url(), async |page| {
            test(page).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
    }

    /// Opens the app at `url`, which the caller serves, and runs `test`. This doesn't check the
    /// console for errors.
    pub async fn open_at<F>(self, url: &str, test: F) -> Outcome
    where
        F: AsyncFnOnce(&Page) -> Outcome,
    {
        self.run_in_browser(url, async |page| {
            page.open_app_at(url).await?;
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
        let browser = if self.needs_fresh_browser {
            Browser::start(self.font_settings).await
        } else {
            Browser::take_from_pool().await
        };
        let session = browser.open_session(self.records_requests).await?;

        session
            .run_and_quit(async |driver| {
                let page = Page::new(driver, RoleSource::AccessibilityTree, url);
                page.resize(self.width, self.height).await?;
                page.emulate_media(self.scheme, false).await?;
                page.focus_tab().await?;
                if !self.init_script.is_empty() {
                    page.add_init_script(self.init_script).await?;
                }

                // Discard any errors that the previous test's page logged when its site closed.
                page.take_console_errors().await?;

                test(&page).await.inspect_err(failures::print_summary)?;
                if !self.needs_fresh_browser {
                    browser::reset(page.driver()).await?;
                }
                Outcome::Ok(())
            })
            .await?;

        // A failed test returns early, so its browser is dropped instead of reused.
        if !self.needs_fresh_browser {
            browser.return_to_pool();
        }
        Ok(())
    }
}
