//! Finds elements without Chromium's accessibility tree: the engine computes the role, and a script
//! derives the name from ARIA attributes and text. WebKit's own computed name omits the text inside
//! a button.

use axum::http::Method;
use serde_json::{Value, json};
use thirtyfour::common::command::FormatRequestData;
use thirtyfour::error::{WebDriverErrorInner, WebDriverResult};
use thirtyfour::{ElementId, RequestData, SessionId, WebElement};

use crate::page::Page;

/// WebDriver's command for the role of an element, for which thirtyfour has no method.
#[derive(Debug)]
struct ComputedRole(ElementId);

impl FormatRequestData for ComputedRole {
    fn format_request(&self, session: &SessionId) -> RequestData {
        let Self(element) = self;
        RequestData::new(Method::GET, format!("session/{session}/element/{element}/computedrole"))
    }
}

/// JavaScript that computes an element's possible names, and whether it is exposed to screen
/// readers.
const NAME_HELPERS: &str = "const normalize = text => (text ?? '').replace(/\\s+/g, ' ').trim();
    const spokenText = element => {
        const copy = element.cloneNode(true);
        const silent = '[aria-hidden=true], [hidden], select, input, textarea';
        copy.querySelectorAll(silent).forEach(it => it.remove());
        return normalize(copy.textContent);
    };
    const NAMED_BY_CONTENT = 'button, a, summary, h1, h2, h3, option, \
        [role=tab], [role=option], [role=menuitem], [role=button]';
    const names = element => {
        const labelIds = element.getAttribute('aria-labelledby');
        if (labelIds) return [normalize(labelIds.split(' ')
            .map(id => spokenText(document.getElementById(id) ?? document.createElement('p')))
            .join(' '))];
        if (element.ariaLabel) return [normalize(element.ariaLabel)];
        if (element.labels?.length)
            return [normalize([...element.labels].map(spokenText).join(' '))];
        // Hidden text isn't part of the name, and `text-transform` doesn't change it.
        const content = element.matches(NAMED_BY_CONTENT)
            ? [spokenText(element), normalize(element.innerText)].filter(it => it)
            : [];
        return content.length
            ? content
            : [normalize(element.alt || element.title || element.placeholder)];
    };
    const modal = [...document.querySelectorAll('dialog:modal')].at(-1) ?? document;
    const isExposed = element => element.checkVisibility({ visibilityProperty: true })
        && !element.closest('[inert], [aria-hidden=true], [data-starting]')
        && (modal.contains(element) || !!element.closest('[popover]:popover-open'));
    const CANDIDATES = 'main, section, article, ul, dialog, img, canvas, button, a, summary, \
        h1, h2, h3, input, select, textarea, [role], [aria-label], [aria-labelledby]';";

/// Removes all shadows from the page, because WebKit spends 50 ms per frame on them without a GPU.
/// They don't affect the layout, and the screenshot tests cover them.
pub(crate) async fn remove_shadows(page: &Page) -> WebDriverResult<()> {
    let script = "const sheet = new CSSStyleSheet();
        sheet.replaceSync('* { box-shadow: none !important }');
        document.adoptedStyleSheets.push(sheet);";
    page.run_js(script).await.map(drop)
}

/// Returns all elements that currently have this role and accessible name.
pub(crate) async fn find_all(
    page: &Page,
    role: &str,
    name: &str,
) -> WebDriverResult<Vec<WebElement>> {
    let script = format!(
        "{NAME_HELPERS} return [...document.querySelectorAll(CANDIDATES)]
            .filter(it => names(it).includes(arguments[0]) && isExposed(it));"
    );

    // Each role takes a WebDriver command, so only elements with the right name are checked.
    let mut found = Vec::new();
    for element in page.driver().execute(script, vec![json!(name)]).await?.elements()? {
        if role_of(page, &element).await?.is_some_and(|reported| role_matches(&reported, role)) {
            found.push(element);
        }
    }
    Ok(found)
}

/// Returns the role and accessible name of the element that has the keyboard focus.
pub(crate) async fn focused_role_and_name(page: &Page) -> WebDriverResult<(String, String)> {
    let element = page.driver().active_element().await?;
    let script = format!("{NAME_HELPERS} return names(arguments[0])[0];");
    let name = page.driver().execute(script, vec![element.to_json()?]).await?.convert()?;
    Ok((role_of(page, &element).await?.unwrap_or_default(), name))
}

/// Returns the app's crash message, if it's showing one. This stands in for console errors, which
/// the drivers for Firefox and WebKit don't provide.
pub(crate) async fn crash_messages(page: &Page) -> WebDriverResult<Vec<String>> {
    let script = "return [...document.querySelectorAll('#boot-failure')].map(it => it.textContent)";
    page.driver().execute(script, Vec::new()).await?.convert()
}

/// Returns the role that the browser computes for `element`, or `None` if the element is gone.
async fn role_of(page: &Page, element: &WebElement) -> WebDriverResult<Option<String>> {
    match page.driver().cmd(ComputedRole(element.element_id())).await {
        Ok(response) => response.value().map(Some),
        Err(error) if matches!(*error, WebDriverErrorInner::StaleElementReference(_)) => Ok(None),
        // WebKit returns a different error if the element disappears during the query.
        Err(error) => {
            let script = "return arguments[0].isConnected && arguments[0].checkVisibility()";
            let response = page.driver().execute(script, vec![element.to_json()?]).await;
            let is_present = response.is_ok_and(|it| it.json() == &Value::Bool(true));
            if is_present { Err(error) } else { Ok(None) }
        }
    }
}

/// Whether the role that the browser reported is the wanted one. WebKit reports a `select` as a
/// "button" instead of a "combobox".
fn role_matches(reported: &str, wanted: &str) -> bool {
    reported == wanted || (wanted == "combobox" && reported == "button")
}
