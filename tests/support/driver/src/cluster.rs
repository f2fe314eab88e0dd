//! Operates the cluster in the app through its node cards, request form, and console.

use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

impl Page {
    /// Waits until the header shows a leader that isn't in `excluded`, and returns its ID.
    pub async fn wait_for_leader_except(&self, excluded: &[u32]) -> WebDriverResult<u32> {
        const FIND_LEADER: &str = "(text, excluded) => {
            const leader = Number(text.match(/Leader n(\\d+)/)?.[1]);
            return leader && !excluded.includes(leader) ? leader : null;
        }";

        let what = format!("a leader that is none of {excluded:?}");
        let leader = self
            .wait_for_js_on_text("list", "The cluster now", &what, FIND_LEADER, json!(excluded))
            .await?;
        Ok(serde_json::from_value(leader)?)
    }

    /// Returns the leader that the header shows, without waiting for one to be elected.
    pub async fn current_leader(&self) -> WebDriverResult<Option<u32>> {
        let status = self.text_of("list", "The cluster now").await?;
        let Some((_, rest)) = status.split_once("Leader n") else { return Ok(None) };
        Ok(rest.split(' ').next().and_then(|id| id.parse().ok()))
    }

    /// Returns the text of a node's card.
    pub async fn card_text(&self, node: u32) -> WebDriverResult<String> {
        self.text_of("group", &format!("n{node}")).await
    }

    /// Waits until the store on a node's card shows `expected`, such as `city = Rome (out of
    /// date)`.
    pub async fn wait_for_stored_value(&self, node: u32, expected: &str) -> WebDriverResult<()> {
        self.wait_for_text_in("list", &format!("Store of n{node}"), expected).await
    }

    /// Waits until the cards of `nodes` all show the same store digest, and returns it.
    pub async fn wait_for_same_digest(&self, nodes: &[u32]) -> WebDriverResult<String> {
        const COMMON_DIGEST: &str = "(...nodes) => {
            const text = node => document.getElementById(`card-${node}`)?.innerText ?? '';
            // WebKit puts no space between a digest and the hidden text before it.
            const digests = nodes.map(node => text(node).match(/#[0-9a-f]{4}\\b/)?.[0]);
            return digests.every(digest => digest === digests[0]) && digests[0];
        }";

        let what = format!("the same digest on the cards of {nodes:?}");
        let nodes: Vec<_> = nodes.iter().map(|node| json!(node)).collect();
        let digest = self.wait_for_js(&what, COMMON_DIGEST, &nodes).await?;
        Ok(digest.as_str().unwrap_or_default().to_owned())
    }

    /// Clicks a button on a node's card, such as *Kill*.
    pub async fn click_node_button(&self, node: u32, action: &str) -> WebDriverResult<()> {
        self.click("button", &format!("{action} n{node}")).await
    }

    /// Selects the node that the request form sends to, and closes the form's options again.
    pub async fn select_target_node(&self, node: &str) -> WebDriverResult<()> {
        self.click("button", "More").await?;
        self.select_option("Send to", node).await?;
        self.click("button", "More").await?;
        self.wait_until_gone("combobox", "Send to").await
    }

    /// Submits a write to node `via` with the request form, without waiting for the response.
    pub async fn submit_set(&self, key: &str, value: &str, via: u32) -> WebDriverResult<()> {
        self.fill("Key", key).await?;
        self.fill("Value", value).await?;
        self.select_target_node(&format!("n{via}")).await?;
        self.click("button", "Set").await
    }

    /// Submits a read to any node with the request form, without waiting for the response.
    pub async fn submit_get(&self, key: &str) -> WebDriverResult<()> {
        self.fill("Key", key).await?;
        self.select_target_node("any node").await?;
        self.click("button", "Get").await
    }

    /// Waits until `request`, such as `get color`, shows `response`. The page must not be showing
    /// several requests with that name.
    pub async fn wait_for_response(&self, request: &str, response: &str) -> WebDriverResult<()> {
        self.wait_for_text_in("article", &format!("Request {request}"), response).await
    }

    /// Opens the console and submits `line`, without waiting for the result.
    pub async fn submit_console_command(&self, line: &str) -> WebDriverResult<()> {
        self.click("tab", "Console").await?;
        self.fill("Console", line).await?;
        self.press_keys(Key::Enter + "").await
    }

    /// Submits `line` through the command palette, which is available in every mode.
    pub async fn submit_palette_command(&self, line: &str) -> WebDriverResult<()> {
        self.press_keys(":").await?;
        self.wait_for_focus("combobox", "Question or command").await?;
        self.press_keys(line.to_owned() + Key::Enter).await
    }

    /// Submits `line` in the console, and waits until it appears in the output.
    pub async fn run_console_command(&self, line: &str) -> WebDriverResult<()> {
        self.submit_console_command(line).await?;
        self.wait_for_text_in("log", "Console output", line).await
    }
}
