//! Simulates mouse, touch, and keyboard input, and reads the text and position of elements.

use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{ElementRect, Key, TypingData, WebElement};

use crate::page::{Page, RoleSource};

/// Enough to reach the last control on any page.
const MAX_TAB_PRESSES: usize = 150;

impl Page {
    /// Replaces the contents of the text field named `name`.
    pub async fn fill(&self, name: &str, text: &str) -> WebDriverResult<()> {
        // Insert the text all at once, because typing each character is slow during playback.
        const REPLACE_TEXT: &str = "(field, text) => {
            field.focus();
            field.select();
            document.execCommand(text ? 'insertText' : 'delete', false, text);
            return [document.activeElement === field, field.value];
        }";

        let what = format!("a textbox named {name:?}");
        let focus_and_value = self
            .wait_for_js_on_element(&what, ("textbox", name), REPLACE_TEXT, json!(text))
            .await?;
        assert_eq!(focus_and_value, json!([true, text]), "the field {name:?} takes all of it");
        Ok(())
    }

    /// Selects an option, by its text or its value, in the drop-down list named `name`.
    pub async fn select_option(&self, name: &str, option: &str) -> WebDriverResult<()> {
        const SELECT_OPTION: &str = "(list, wanted) => {
            const options = [...list.options].filter(it => !it.disabled);
            const option = options.find(it => it.text === wanted)
                ?? options.find(it => it.value === wanted);
            if (!option || list.disabled) return null;
            option.selected = true;
            for (const kind of ['input', 'change'])
                list.dispatchEvent(new Event(kind, { bubbles: true }));
            return true;
        }";

        let what = format!("the option {option:?} in the list {name:?}");
        self.wait_for_js_on_element(&what, ("combobox", name), SELECT_OPTION, json!(option))
            .await
            .map(drop)
    }

    /// Opens the menu in the header, and clicks `item`.
    pub async fn click_menu_item(&self, item: &str) -> WebDriverResult<()> {
        self.click("button", "Menu").await?;
        self.click("button", item).await
    }

    /// Switches to another view. Three views have their own buttons, and the rest are in the *More
    /// views* list.
    pub async fn switch_view(&self, name: &str) -> WebDriverResult<()> {
        if matches!(name, "Cluster" | "Logs" | "Space-time") {
            self.click("radio", name).await
        } else {
            self.select_option("More views", name).await
        }
    }

    /// Checks or unchecks the checkbox named `name`, and waits until the change has taken effect.
    pub async fn set_checked(&self, name: &str, ticked: bool) -> WebDriverResult<()> {
        let checkbox = ("checkbox", name);
        let what = format!("ticked = {ticked} for the box {name:?}");

        // The result is wrapped in an array, because a plain `false` would mean "keep waiting."
        let compare = "(box, ticked) => [box.checked === ticked]";
        let is_already_set =
            self.wait_for_js_on_element(&what, checkbox, compare, json!(ticked)).await?
                == json!([true]);
        if is_already_set {
            return Ok(());
        }

        self.click("checkbox", name).await?;
        let is_set = "(box, ticked) => box.checked === ticked";
        self.wait_for_js_on_element(&what, checkbox, is_set, json!(ticked)).await.map(drop)
    }

    /// Drops files onto the page. Each file is given as its name and its contents.
    pub async fn drop_files(&self, files: &[(&str, &str)]) -> WebDriverResult<()> {
        const DROP: &str = "const transfer = new DataTransfer();
            for (const [name, text] of arguments[0]) transfer.items.add(new File([text], name));
            const init = { dataTransfer: transfer, bubbles: true, cancelable: true };
            document.body.dispatchEvent(new DragEvent('drop', init));";
        self.driver().execute(DROP, vec![json!(files)]).await.map(drop)
    }

    /// Sends keystrokes to whichever element has the focus.
    pub async fn press_keys(&self, keys: impl Into<TypingData>) -> WebDriverResult<()> {
        self.driver().action_chain().send_keys(keys).perform().await
    }

    /// Presses `key` while holding Ctrl.
    pub async fn press_with_control(&self, key: &str) -> WebDriverResult<()> {
        let keys = self.driver().action_chain().key_down(Key::Control).send_keys(key);
        keys.key_up(Key::Control).perform().await
    }

    /// Waits until this element has the keyboard focus.
    pub async fn wait_for_focus(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let what = format!("the focus on the {role} {name:?}");
        if self.role_source() == RoleSource::AccessibilityTree {
            let has_focus = "(role, name) => {
                const it = document.activeElement;
                return roleOf(it) === role && it.computedName === name;
            }";
            return self.wait_for_js(&what, has_focus, &[json!(role), json!(name)]).await.map(drop);
        }

        self.wait_until(&what, async || {
            let focused = self.focused_role_and_name().await?;
            Ok((focused == (role.to_owned(), name.to_owned())).then_some(()))
        })
        .await
    }

    /// Presses Tab until this element has the focus, and panics if it's never reached.
    pub async fn tab_to(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let mut visited = Vec::new();
        while visited.len() < MAX_TAB_PRESSES {
            self.press_keys(Key::Tab).await?;
            let focused = self.focused_role_and_name().await?;
            if focused == (role.to_owned(), name.to_owned()) {
                return Ok(());
            }
            visited.push(focused);
        }
        panic!("Tab does not lead to a {role} named {name:?}, only to {visited:?}");
    }

    /// Tabs to this element and presses Enter.
    pub async fn press_enter_on(&self, role: &str, name: &str) -> WebDriverResult<()> {
        self.tab_to(role, name).await?;
        self.press_keys(Key::Enter + "").await
    }

    /// Waits for the element with this role and name, and returns its bounding box.
    pub async fn bounds_of(&self, role: &str, name: &str) -> WebDriverResult<ElementRect> {
        let what = format!("a {role} named {name:?}");
        let get_bounds = "it => it.getBoundingClientRect().toJSON()";
        let bounds =
            self.wait_for_js_on_element(&what, (role, name), get_bounds, Value::Null).await?;
        Ok(serde_json::from_value(bounds)?)
    }

    /// Returns an element's bounding box. This uses a script, because WebDriver's own command
    /// ignores zoom.
    pub async fn element_bounds(&self, element: &WebElement) -> WebDriverResult<ElementRect> {
        let script = "return arguments[0].getBoundingClientRect().toJSON()";
        self.driver().execute(script, vec![element.to_json()?]).await?.convert()
    }

    /// Returns the center of a node's card.
    pub async fn card_center(&self, node: u32) -> WebDriverResult<(f64, f64)> {
        let card = self.bounds_of("group", &format!("n{node}")).await?;
        Ok((card.x + card.width / 2.0, card.y + card.height / 2.0))
    }

    /// Returns the point halfway between the cards of nodes `a` and `b`.
    pub async fn midpoint_between_cards(&self, a: u32, b: u32) -> WebDriverResult<(f64, f64)> {
        let (a_x, a_y) = self.card_center(a).await?;
        let (b_x, b_y) = self.card_center(b).await?;
        Ok(((a_x + b_x) / 2.0, (a_y + b_y) / 2.0))
    }

    /// Drags the mouse along a path of three points.
    pub async fn drag(&self, [start, via, end]: [(f64, f64); 3]) -> WebDriverResult<()> {
        self.send_mouse_event("mousePressed", start).await?;
        self.send_mouse_event("mouseMoved", via).await?;
        self.send_mouse_event("mouseMoved", end).await?;
        self.send_mouse_event("mouseReleased", end).await
    }

    /// Moves the mouse to a point without pressing a button.
    pub async fn move_mouse_to(&self, (x, y): (f64, f64)) -> WebDriverResult<()> {
        let event = json!({ "type": "mouseMoved", "x": x, "y": y });
        self.driver().cdp().send_raw("Input.dispatchMouseEvent", event).await.map(drop)
    }

    /// Sends a DevTools mouse event, such as `mousePressed`, for the left button.
    pub async fn send_mouse_event(&self, kind: &str, (x, y): (f64, f64)) -> WebDriverResult<()> {
        let event = json!({
            "type": kind, "x": x, "y": y, "button": "left", "buttons": 1, "clickCount": 1,
        });
        self.driver().cdp().send_raw("Input.dispatchMouseEvent", event).await.map(drop)
    }

    /// Makes the browser emulate a touchscreen.
    pub async fn enable_touch(&self) -> WebDriverResult<()> {
        let settings = json!({ "enabled": true, "maxTouchPoints": 2 });
        self.driver().cdp().send_raw("Emulation.setTouchEmulationEnabled", settings).await.map(drop)
    }

    /// Sends a DevTools touch event, such as `touchStart`. Pass no point to lift the finger.
    pub async fn send_touch_event(
        &self,
        kind: &str,
        point: Option<(f64, f64)>,
    ) -> WebDriverResult<()> {
        let points: Vec<Value> = point.iter().map(|(x, y)| json!({ "x": x, "y": y })).collect();
        let event = json!({ "type": kind, "touchPoints": points });
        self.driver().cdp().send_raw("Input.dispatchTouchEvent", event).await.map(drop)
    }

    /// Taps the center of an element once nothing covers it.
    pub async fn tap(&self, role: &str, name: &str) -> WebDriverResult<()> {
        const UNCOVERED_CENTER: &str = "const box = arguments[0].getBoundingClientRect();
            const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
            const top = document.elementFromPoint(x, y);
            return arguments[0].contains(top) ? [x, y] : null;";

        let element = self.find(role, name).await?;
        let point = self
            .wait_until(&format!("the {role} {name:?} on top of all else"), async || {
                let center =
                    self.driver().execute(UNCOVERED_CENTER, vec![element.to_json()?]).await?;
                Ok(serde_json::from_value(center.json().clone())?)
            })
            .await?;

        self.send_touch_event("touchStart", Some(point)).await?;
        self.send_touch_event("touchEnd", None).await
    }

    /// Waits for the element with this role and name, and returns its text joined into one line.
    pub async fn text_of(&self, role: &str, name: &str) -> WebDriverResult<String> {
        let text =
            self.wait_for_js_on_text(role, name, "any text", "text => text", Value::Null).await?;
        Ok(text.as_str().unwrap_or_default().to_owned())
    }

    /// Waits until the text of the element with this role and name contains `expected`.
    pub async fn wait_for_text_in(
        &self,
        role: &str,
        name: &str,
        expected: &str,
    ) -> WebDriverResult<()> {
        let contains = "(text, expected) => text.includes(expected)";
        self.wait_for_js_on_text(role, name, &format!("{expected:?}"), contains, json!(expected))
            .await
            .map(drop)
    }
}
