//! User input by mouse, touch and keyboard, and queries of focus, text and position.

use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{ElementRect, Key, TypingData, WebElement};

use crate::page::{Page, RoleSource};

impl Page {
    /// Types into the field with this name, replacing its content.
    pub async fn fill(&self, name: &str, text: &str) -> WebDriverResult<()> {
        // Insert all at once, like a paste: typing letter by letter is slow while the page plays.
        const TYPE: &str = "(field, text) => {
            field.focus();
            field.select();
            document.execCommand(text ? 'insertText' : 'delete', false, text);
            return [document.activeElement === field, field.value];
        }";
        let what = format!("a textbox named {name:?}");
        let typed = self.asks(&what, ("textbox", name), TYPE, json!(text)).await?;
        assert_eq!(typed, json!([true, text]), "the field {name:?} takes all of it");
        Ok(())
    }

    /// Chooses an option, by its text or its value, from the list with this name.
    pub async fn choose(&self, name: &str, option: &str) -> WebDriverResult<()> {
        const CHOOSE: &str = "(list, wanted) => {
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
        self.asks(&what, ("combobox", name), CHOOSE, json!(option)).await.map(drop)
    }

    /// Chooses an item of the header's menu.
    pub async fn menu(&self, item: &str) -> WebDriverResult<()> {
        self.click("button", "Menu").await?;
        self.click("button", item).await
    }

    /// Shows another view: by its own button, or from the list of those that have none.
    pub async fn view(&self, name: &str) -> WebDriverResult<()> {
        if matches!(name, "Cluster" | "Logs" | "Space-time") {
            self.click("radio", name).await
        } else {
            self.choose("More views", name).await
        }
    }

    /// Ticks or unticks the box with this name.
    pub async fn tick(&self, name: &str, ticked: bool) -> WebDriverResult<()> {
        let (place, what) = (("checkbox", name), format!("ticked = {ticked} for the box {name:?}"));
        let is_so = "(box, ticked) => [box.checked === ticked]";
        if self.asks(&what, place, is_so, json!(ticked)).await? == json!([true]) {
            return Ok(());
        }
        self.click("checkbox", name).await?;
        let is_so = "(box, ticked) => box.checked === ticked";
        self.asks(&what, place, is_so, json!(ticked)).await.map(drop)
    }

    /// Drops files on the page, each with its name and its text.
    pub async fn drop_files(&self, files: &[(&str, &str)]) -> WebDriverResult<()> {
        const DROP: &str = "const carried = new DataTransfer();
            for (const [name, text] of arguments[0]) carried.items.add(new File([text], name));
            const init = { dataTransfer: carried, bubbles: true, cancelable: true };
            document.body.dispatchEvent(new DragEvent('drop', init));";
        self.driver().execute(DROP, vec![json!(files)]).await.map(drop)
    }

    /// Presses keys, wherever the focus is.
    pub async fn press(&self, keys: impl Into<TypingData>) -> WebDriverResult<()> {
        self.driver().action_chain().send_keys(keys).perform().await
    }

    /// Presses a key with Ctrl.
    pub async fn press_with_control(&self, key: &str) -> WebDriverResult<()> {
        let keys = self.driver().action_chain().key_down(Key::Control).send_keys(key);
        keys.key_up(Key::Control).perform().await
    }

    /// Waits until this element has the keyboard focus.
    pub async fn wait_for_focus(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let what = format!("the focus on the {role} {name:?}");
        if self.sight() == RoleSource::Tree {
            let is_it = "(role, name) => {
                const it = document.activeElement;
                return roleOf(it) === role && it.computedName === name;
            }";
            return self.awaits(&what, is_it, &[json!(role), json!(name)]).await.map(drop);
        }
        self.until(&what, async || {
            let focused = self.focused().await?;
            Ok((focused == (role.to_owned(), name.to_owned())).then_some(()))
        })
        .await
    }

    /// Presses Tab until this element has the focus.
    pub async fn tab_to(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let mut passed = Vec::new();
        while passed.len() < MAX_TABS {
            self.press(Key::Tab).await?;
            let focused = self.focused().await?;
            if focused == (role.to_owned(), name.to_owned()) {
                return Ok(());
            }
            passed.push(focused);
        }
        panic!("Tab does not lead to a {role} named {name:?}, only to {passed:?}");
    }

    /// The position and size of an element.
    pub async fn area(&self, role: &str, name: &str) -> WebDriverResult<ElementRect> {
        let what = format!("a {role} named {name:?}");
        let area = "it => it.getBoundingClientRect().toJSON()";
        Ok(serde_json::from_value(self.asks(&what, (role, name), area, Value::Null).await?)?)
    }

    /// The position and size of an element found before. WebDriver's own answer ignores zoom.
    pub async fn area_of(&self, element: &WebElement) -> WebDriverResult<ElementRect> {
        let ask = "return arguments[0].getBoundingClientRect().toJSON()";
        self.driver().execute(ask, vec![element.to_json()?]).await?.convert()
    }

    /// The center of a node's card.
    pub async fn middle(&self, node: u32) -> WebDriverResult<(f64, f64)> {
        let card = self.area("group", &format!("n{node}")).await?;
        Ok((card.x + card.width / 2.0, card.y + card.height / 2.0))
    }

    /// The middle between two cards.
    pub async fn between(&self, a: u32, b: u32) -> WebDriverResult<(f64, f64)> {
        let (a, b) = (self.middle(a).await?, self.middle(b).await?);
        Ok(((a.0 + b.0) / 2.0, (a.1 + b.1) / 2.0))
    }

    /// Draws a line with the mouse.
    pub async fn drag(&self, way: [(f64, f64); 3]) -> WebDriverResult<()> {
        self.mouse("mousePressed", way[0]).await?;
        self.mouse("mouseMoved", way[1]).await?;
        self.mouse("mouseMoved", way[2]).await?;
        self.mouse("mouseReleased", way[2]).await
    }

    /// Moves the mouse there, with no button pressed.
    pub async fn point_at(&self, (x, y): (f64, f64)) -> WebDriverResult<()> {
        let event = json!({ "type": "mouseMoved", "x": x, "y": y });
        self.driver().cdp().send_raw("Input.dispatchMouseEvent", event).await.map(drop)
    }

    /// Sends an event of the left button at a position.
    pub async fn mouse(&self, kind: &str, (x, y): (f64, f64)) -> WebDriverResult<()> {
        let event = json!({
            "type": kind, "x": x, "y": y, "button": "left", "buttons": 1, "clickCount": 1,
        });
        self.driver().cdp().send_raw("Input.dispatchMouseEvent", event).await.map(drop)
    }

    /// Enables touch events.
    pub async fn take_touches(&self) -> WebDriverResult<()> {
        let fingers = json!({ "enabled": true, "maxTouchPoints": 2 });
        self.driver().cdp().send_raw("Emulation.setTouchEmulationEnabled", fingers).await.map(drop)
    }

    /// Sends a touch event; without a position the finger is lifted.
    pub async fn touch(&self, kind: &str, place: Option<(f64, f64)>) -> WebDriverResult<()> {
        let points: Vec<Value> = place.iter().map(|(x, y)| json!({ "x": x, "y": y })).collect();
        let event = json!({ "type": kind, "touchPoints": points });
        self.driver().cdp().send_raw("Input.dispatchTouchEvent", event).await.map(drop)
    }

    /// Taps the center of an element once nothing covers it.
    pub async fn tap(&self, role: &str, name: &str) -> WebDriverResult<()> {
        let element = self.find(role, name).await?;
        let place = self
            .until(&format!("the {role} {name:?} on top of all else"), async || {
                let ask = "const box = arguments[0].getBoundingClientRect();
                    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
                    const top = document.elementFromPoint(x, y);
                    return arguments[0].contains(top) ? [x, y] : null;";
                let place = self.driver().execute(ask, vec![element.to_json()?]).await?;
                Ok(serde_json::from_value(place.json().clone())?)
            })
            .await?;
        self.touch("touchStart", Some(place)).await?;
        self.touch("touchEnd", None).await
    }

    /// The text of an element, in one line.
    pub async fn text(&self, role: &str, name: &str) -> WebDriverResult<String> {
        let text = self.reads(role, name, "any text", "text => text", Value::Null).await?;
        Ok(text.as_str().unwrap_or_default().to_owned())
    }

    /// Waits until an element's text contains these words.
    pub async fn shows(&self, role: &str, name: &str, words: &str) -> WebDriverResult<()> {
        let contains = "(text, words) => text.includes(words)";
        self.reads(role, name, &format!("{words:?}"), contains, json!(words)).await.map(drop)
    }
}

/// More than the Tab stops of any page before its last control.
const MAX_TABS: usize = 150;
