//! Runs axe-core, which finds accessibility problems.
//!
//! `KVORUM_AXE` is the path of its script. WebDriver injects it past the page's security policy.

use std::{env, fs};

use driver::{ColorScheme, Outcome, Page};
use serde_json::json;
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// The JavaScript functions `faults` and `contrast`, which check a part of the page against WCAG
/// 2.2 AA and best practices. If the light theme passes, the dark one can only fail on contrast.
pub(super) const FAULTS: &str = "
    const CONTRAST = ['color-contrast', 'link-in-text-block'];
    const LEVELS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
    const found = async (part, options) => {
        const result =
            await axe.run(part, { resultTypes: ['violations'], preload: false, ...options });
        if (!result.passes.length && !result.incomplete.length) return ['axe looked at nothing'];
        return result.violations.flatMap(rule => rule.nodes.map(node =>
            `${rule.id}: ${node.target.join(' ')}: ${node.failureSummary.replace(/\\s+/g, ' ')}`));
    };
    const contrast = part => found(part, { runOnly: { type: 'rule', values: CONTRAST } });
    const faults = part => found(part, {
        runOnly: LEVELS,
        rules: { 'label-content-name-mismatch': { enabled: true } }
    });";

pub(crate) struct Axe(String);

impl Axe {
    pub(crate) fn new() -> Self {
        let file =
            env::var_os("KVORUM_AXE").expect("set KVORUM_AXE, or run `cargo xtask test e2e`");
        Self(fs::read_to_string(file).expect("axe-core's script can be read"))
    }

    /// Injects axe into the page, unless it is there already.
    pub(super) async fn inject(&self, page: &Page) -> WebDriverResult<()> {
        if page.run_js("return typeof window.axe").await? == "undefined" {
            page.driver().execute(self.0.as_str(), Vec::new()).await?;
        }
        Ok(())
    }

    /// Asserts that axe finds nothing on the page as it is: light, and in the full sweep also dark.
    pub(crate) async fn assert_no_violations(&self, page: &Page, state: &str) -> Outcome {
        self.inject(page).await?;
        let schemes = [(ColorScheme::Light, "faults"), (ColorScheme::Dark, "contrast")];
        for (scheme, function) in sweep::sample(2, schemes) {
            set_color_scheme(page, scheme).await?;
            let script = format!(
                "const [done] = arguments; {FAULTS}
                {function}(document).then(done, problem => done([String(problem)]));"
            );
            let found: Vec<String> =
                page.driver().execute_async(script, Vec::new()).await?.convert()?;
            assert!(found.is_empty(), "axe on {state}, {scheme:?}:\n{}", found.join("\n"));
        }
        reset_color_scheme(page).await?;
        Ok(())
    }
}

/// Sets a scheme as the system's and as the user's choice, so that no color of the other theme
/// remains.
pub(super) async fn set_color_scheme(page: &Page, scheme: ColorScheme) -> WebDriverResult<()> {
    page.emulate_media(scheme, true).await?;
    let theme = format!("{scheme:?}").to_lowercase();
    let script = "document.documentElement.dataset.theme = arguments[0]";
    page.driver().execute(script, vec![json!(theme)]).await.map(drop)
}

/// Restores the system's light scheme, and clears the user's choice.
pub(super) async fn reset_color_scheme(page: &Page) -> WebDriverResult<()> {
    page.run_js("document.documentElement.dataset.theme = 'auto'").await?;
    page.emulate_media(ColorScheme::Light, true).await
}
