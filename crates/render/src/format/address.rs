//! The URL parameters that set up the page's first cluster. The course reads those for lessons and
//! challenges (`Entry::asked_for`).

use kvorum_playground::Speed;

/// The largest cluster that the page can start.
pub const MAX_START_NODES: u32 = 51;

/// The value of a parameter of a query such as `?seed=42&paused`.
pub fn parameter(query: &str, name: &str) -> Option<String> {
    let query = query.strip_prefix('?').unwrap_or(query);
    let mut parameters = form_urlencoded::parse(query.as_bytes());
    parameters.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

/// The logs that a link puts on the blackboard: `?logs=1+2/1&guess`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoardLink {
    pub logs: String,
    pub hides_answers: bool,
}

impl BoardLink {
    pub fn of_query(query: &str) -> Option<Self> {
        let hides_answers = parameter(query, "guess").is_some();
        Some(Self { logs: parameter(query, "logs")?, hides_answers })
    }

    /// Reads a text that is nothing but such a link.
    pub fn find(text: &str) -> Option<Self> {
        let link = text.trim();
        if link.contains(char::is_whitespace) {
            return None;
        }
        Self::of_query(link.split('#').next()?.split_once('?')?.1)
    }

    /// Slashes stay, so that people can read the logs in the link.
    pub fn to_query(&self) -> String {
        let logs: String = form_urlencoded::byte_serialize(self.logs.as_bytes()).collect();
        let guess = if self.hides_answers { "&guess" } else { "" };
        format!("?logs={}{guess}", logs.replace("%2F", "/"))
    }
}

/// The start options from the URL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartOptions {
    pub nodes: u32,
    pub seed: u64,
    pub speed: Option<Speed>,
    pub paused: bool,
}

impl StartOptions {
    /// From a query such as `?seed=42&nodes=7&speed=50&paused`; `chance` gives the seed where there
    /// is none. Values that make no sense are ignored.
    pub fn asked_for(query: &str, chance: impl FnOnce() -> u64) -> Self {
        let get = |name: &str| parameter(query, name);
        let number = |name: &str| get(name).and_then(|text| text.trim().parse::<u64>().ok());
        let nodes = number("nodes").and_then(|nodes| u32::try_from(nodes).ok());
        let speed = number("speed").and_then(|speed| u32::try_from(speed).ok());
        Self {
            nodes: nodes.filter(|nodes| (1..=MAX_START_NODES).contains(nodes)).unwrap_or(5),
            seed: number("seed").unwrap_or_else(chance),
            speed: speed.map(Speed::new),
            paused: get("paused").is_some_and(|value| value != "0" && value != "false"),
        }
    }
}
