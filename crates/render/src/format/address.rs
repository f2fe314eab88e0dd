//! Parses the URL parameters that set up the app's first cluster. The course parses the ones for
//! lessons and challenges, in `Entry::asked_for`.

use kvorum_playground::Speed;

/// The largest cluster that the app can start.
pub const MAX_START_NODES: u32 = 51;

const DEFAULT_NODES: u32 = 5;

/// Looks up a parameter in a query such as `?seed=42&paused`. One without a value gives `""`.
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
    /// Returns `None` if the query has no `logs` parameter.
    pub fn from_query(query: &str) -> Option<Self> {
        let hides_answers = parameter(query, "guess").is_some();
        Some(Self { logs: parameter(query, "logs")?, hides_answers })
    }

    /// Parses `text` if it consists of a single blackboard URL and nothing else.
    pub fn from_url(text: &str) -> Option<Self> {
        let link = text.trim();
        if link.contains(char::is_whitespace) {
            return None;
        }

        let without_fragment = link.split('#').next()?;
        let (_, query) = without_fragment.split_once('?')?;
        Self::from_query(query)
    }

    /// Encodes the link as a query. Slashes aren't escaped, so that people can still read the logs.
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
    /// Parses a query such as `?seed=42&nodes=7&speed=50&paused`, ignoring invalid values. If the
    /// query has no seed, `random_seed` provides one.
    pub fn asked_for(query: &str, random_seed: impl FnOnce() -> u64) -> Self {
        let get = |name: &str| parameter(query, name);
        let number = |name: &str| get(name).and_then(|text| text.trim().parse::<u64>().ok());
        let nodes = number("nodes").and_then(|nodes| u32::try_from(nodes).ok());
        let speed = number("speed").and_then(|speed| u32::try_from(speed).ok());
        Self {
            nodes: nodes
                .filter(|nodes| (1..=MAX_START_NODES).contains(nodes))
                .unwrap_or(DEFAULT_NODES),
            seed: number("seed").unwrap_or_else(random_seed),
            speed: speed.map(Speed::new),
            paused: get("paused").is_some_and(|value| value != "0" && value != "false"),
        }
    }
}
