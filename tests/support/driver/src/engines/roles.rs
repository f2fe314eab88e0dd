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
const NAMES: &str = "const plain = text => (text ?? '').replace(/\\s+/g, ' ').trim();
    const words = element => {
        const copy = element.cloneNode(true);
        const silent = '[aria-hidden=true], [hidden], select, input, textarea';
        copy.querySelectorAll(silent).forEach(it => it.remove());
        return plain(copy.textContent);
    };
    const FROM_CONTENT = 'button, a, summary, h1, h2, h3, option, \
        [role=tab], [role=option], [role=menuitem], [role=button]';
    const names = element => {
        const by = element.getAttribute('aria-labelledby');
        if (by) return [plain(by.split(' ')
            .map(id => words(document.getElementById(id) ?? document.createElement('p')))
            .join(' '))];
        if (element.ariaLabel) return [plain(element.ariaLabel)];
        if (element.labels?.length) return [plain([...element.labels].map(words).join(' '))];
        // Hidden text is no part of the name, and `text-transform` does not change it.
        const content = element.matches(FROM_CONTENT)
            ? [words(element), plain(element.innerText)].filter(it => it)
            : [];
        return content.length
            ? content
            : [plain(element.alt || element.title || element.placeholder)];
    };
    const modal = [...document.querySelectorAll('dialog:modal')].at(-1) ?? document;
    const isTold = element => element.checkVisibility({ visibilityProperty: true })
        && !element.closest('[inert], [aria-hidden=true], [data-starting]')
        && (modal.contains(element) || !!element.closest('[popover]:popover-open'));
    const SPOKEN = 'main, section, article, ul, dialog, img, canvas, button, a, summary, \
        h1, h2, h3, input, select, textarea, [role], [aria-label], [aria-labelledby]';";

/// Removes shadows from a newly opened page. Without a graphics card, WebKit needs 50 ms per frame
/// for them. They don't affect the layout, and the screenshot tests cover them.
pub(crate) async fn prepare(page: &Page) -> WebDriverResult<()> {
    let flat = "const sheet = new CSSStyleSheet();
        sheet.replaceSync('* { box-shadow: none !important }');
        document.adoptedStyleSheets.push(sheet);";
    page.script(flat).await.map(drop)
}

/// All elements with this role and accessible name that are there now.
pub(crate) async fn find_all(
    page: &Page,
    role: &str,
    name: &str,
) -> WebDriverResult<Vec<WebElement>> {
    let ask = format!(
        "{NAMES} return [...document.querySelectorAll(SPOKEN)]
            .filter(it => names(it).includes(arguments[0]) && isTold(it));"
    );
    let mut found = Vec::new();
    for element in page.driver().execute(ask, vec![json!(name)]).await?.elements()? {
        if role_of(page, &element).await?.is_some_and(|said| is_role(&said, role)) {
            found.push(element);
        }
    }
    Ok(found)
}

/// Role and name of the element with the keyboard focus.
pub(crate) async fn focused(page: &Page) -> WebDriverResult<(String, String)> {
    let element = page.driver().active_element().await?;
    let ask = format!("{NAMES} return names(arguments[0])[0];");
    let name = page.driver().execute(ask, vec![element.to_json()?]).await?.convert()?;
    Ok((role_of(page, &element).await?.unwrap_or_default(), name))
}

/// The page's crash message, if any. These engines' drivers give no access to the console.
pub(crate) async fn stopped(page: &Page) -> WebDriverResult<Vec<String>> {
    let ask = "return [...document.querySelectorAll('#boot-failure')].map(it => it.textContent)";
    page.driver().execute(ask, Vec::new()).await?.convert()
}

/// The role of an element as its engine computes it; `None` if the element is gone.
async fn role_of(page: &Page, element: &WebElement) -> WebDriverResult<Option<String>> {
    match page.driver().cmd(ComputedRole(element.element_id())).await {
        Ok(said) => said.value().map(Some),
        Err(error) if matches!(*error, WebDriverErrorInner::StaleElementReference(_)) => Ok(None),
        // WebKit returns another error if the element disappears during the query.
        Err(error) => {
            let ask = "return arguments[0].isConnected && arguments[0].checkVisibility()";
            let is_there = page.driver().execute(ask, vec![element.to_json()?]).await;
            let is_there = is_there.is_ok_and(|it| it.json() == &Value::Bool(true));
            if is_there { Err(error) } else { Ok(None) }
        }
    }
}

/// Compares roles. WebKit reports a `select` as "button" instead of "combobox".
fn is_role(said: &str, wanted: &str) -> bool {
    said == wanted || (wanted == "combobox" && said == "button")
}
