//! Helpers for the cluster on the page: its leader, cards, requests and console.

use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

impl Page {
    /// Waits until the header shows a leader that is not in `not`, and returns it.
    pub async fn leader(&self, not: &[u32]) -> WebDriverResult<u32> {
        const OTHER: &str = "(text, not) => {
            const leader = Number(text.match(/Leader n(\\d+)/)?.[1]);
            return leader && !not.includes(leader) ? leader : null;
        }";
        let what = format!("a leader that is none of {not:?}");
        let leader = self.reads("list", "The cluster now", &what, OTHER, json!(not)).await?;
        Ok(serde_json::from_value(leader)?)
    }

    /// The current leader.
    pub async fn leader_now(&self) -> WebDriverResult<Option<u32>> {
        let chips = self.text("list", "The cluster now").await?;
        let name = chips.split_once("Leader n").map(|(_, rest)| rest);
        Ok(name.and_then(|rest| rest.split(' ').next()?.parse().ok()))
    }

    /// The text of a node's card.
    pub async fn card(&self, node: u32) -> WebDriverResult<String> {
        self.text("group", &format!("n{node}")).await
    }

    /// Waits until a node's card shows these words among its keys and values, such as
    /// `city = Rome (out of date)`.
    pub async fn shows_value(&self, node: u32, words: &str) -> WebDriverResult<()> {
        self.shows("list", &format!("Store of n{node}"), words).await
    }

    /// Waits until the stores of these nodes have the same digest, and returns it.
    pub async fn agree(&self, nodes: &[u32]) -> WebDriverResult<String> {
        const SAME: &str = "(...nodes) => {
            const text = node => document.getElementById(`card-${node}`)?.innerText ?? '';
            const isDigest = word => word.length === 5 && word.startsWith('#');
            const digests = nodes.map(node => text(node).split(/\\s+/).find(isDigest));
            return digests.every(digest => digest === digests[0]) && digests[0];
        }";
        let what = format!("the same digest on the cards of {nodes:?}");
        let nodes: Vec<_> = nodes.iter().map(|node| json!(node)).collect();
        let digest = self.awaits(&what, SAME, &nodes).await?;
        Ok(digest.as_str().unwrap_or_default().to_owned())
    }

    /// Presses a button of a node's card, such as "Kill".
    pub async fn press_on(&self, node: u32, verb: &str) -> WebDriverResult<()> {
        self.click("button", &format!("{verb} n{node}")).await
    }

    /// Chooses the node that receives the form's requests, and hides the form's options again.
    pub async fn send_to(&self, node: &str) -> WebDriverResult<()> {
        self.click("button", "More").await?;
        self.choose("Send to", node).await?;
        self.click("button", "More").await?;
        self.wait_until_gone("combobox", "Send to").await
    }

    /// Sets a key with the form, through this node.
    pub async fn set(&self, key: &str, value: &str, via: u32) -> WebDriverResult<()> {
        self.fill("Key", key).await?;
        self.fill("Value", value).await?;
        self.send_to(&format!("n{via}")).await?;
        self.click("button", "Set").await
    }

    /// Gets a key with the form, through any node.
    pub async fn get(&self, key: &str) -> WebDriverResult<()> {
        self.fill("Key", key).await?;
        self.send_to("any node").await?;
        self.click("button", "Get").await
    }

    /// Waits for the answer to a request of the form. Only one such request may be shown.
    pub async fn answered(&self, request: &str, answer: &str) -> WebDriverResult<()> {
        self.shows("article", &format!("Request {request}"), answer).await
    }

    /// Types a line into the console.
    pub async fn type_line(&self, line: &str) -> WebDriverResult<()> {
        self.click("tab", "Console").await?;
        self.fill("Console", line).await?;
        self.press(Key::Enter + "").await
    }

    /// Types a line into the list of commands, which every mode has.
    pub async fn command(&self, line: &str) -> WebDriverResult<()> {
        self.press(":").await?;
        self.wait_for_focus("combobox", "Question or command").await?;
        self.press(line.to_owned() + Key::Enter).await
    }

    /// Types a line into the console and waits until it is accepted.
    pub async fn take_line(&self, line: &str) -> WebDriverResult<()> {
        self.type_line(line).await?;
        self.shows("log", "Console output", line).await
    }

    /// Types a line into the console and waits until exactly these lines follow it.
    pub async fn console_answers(&self, line: &str, answer: &[&str]) -> WebDriverResult<()> {
        self.type_line(line).await?;
        self.until(&format!("{answer:?} in the console after {line:?}"), async || {
            let said = self.said_since(line).await?;
            Ok(said.windows(answer.len().max(1)).any(|said| said == answer).then_some(()))
        })
        .await
    }

    /// The console's output since this line was typed last.
    pub async fn said_since(&self, line: &str) -> WebDriverResult<Vec<String>> {
        let output = self.find("log", "Console output").await?;
        let ask = "return [...arguments[0].querySelectorAll('li')].map(line => line.innerText)";
        let shown = self.driver().execute(ask, vec![output.to_json()?]).await?;
        let lines: Vec<String> = shown.convert()?;
        let typed = lines.iter().rposition(|shown| shown == line);
        Ok(typed.map(|typed| lines.into_iter().skip(typed + 1).collect()).unwrap_or_default())
    }
}
