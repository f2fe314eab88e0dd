//! Who can open a link, judging by its address.

/// The address of links from a handout. Its real one has a path of the user's computer, or a
/// course platform's key.
const FILE_ADDRESS: &str = "kvorum.html";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkScope {
    Nobody,
    ThisComputer,
    ThisNetwork,
    Everybody,
}

impl LinkScope {
    pub(crate) fn of(link: &str) -> Self {
        let link = link.to_ascii_lowercase();
        let Some(rest) = link.strip_prefix("http://").or(link.strip_prefix("https://")) else {
            return Self::Nobody;
        };
        let host = rest.split(['/', '?', '#', ':']).next().unwrap_or_default();
        let ipv4: Option<Vec<u8>> = host.split('.').map(|number| number.parse().ok()).collect();
        match (ipv4.as_deref(), host.rsplit('.').next()) {
            _ if rest.starts_with("[::1]") || rest.starts_with("[::]") => Self::ThisComputer,
            (Some([0 | 127, ..]), _) | (_, Some("localhost")) => Self::ThisComputer,
            (Some([10, ..] | [172, 16..=31, ..] | [192, 168, ..] | [169, 254, ..]), _)
            | (_, Some("local")) => Self::ThisNetwork,
            _ => Self::Everybody,
        }
    }

    pub(crate) fn warning(self) -> Option<&'static str> {
        match self {
            Self::Nobody => Some(
                "This link won't open when clicked because Kvorum is running from a local file.",
            ),
            Self::ThisComputer => Some("This link works only on this computer."),
            Self::ThisNetwork => {
                Some("This link works only on this network, and only while Kvorum is running here.")
            }
            Self::Everybody => None,
        }
    }
}

/// The beginning of all links that the page makes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkBase {
    pub(crate) address: String,
    pub(crate) reach: LinkScope,
    /// The public address as the user has typed it; `None` on a public host, which needs none.
    pub(crate) typed: Option<String>,
}

impl LinkBase {
    /// `own` is the page's address, unless it is a handout. The address of a hub does not last.
    pub(crate) fn new(own: Option<&str>, has_hub: bool, typed: String) -> Self {
        let address = own.unwrap_or(FILE_ADDRESS).to_string();
        let reach = match LinkScope::of(&address) {
            LinkScope::Everybody if has_hub => LinkScope::ThisNetwork,
            reach => reach,
        };
        match web_address(&typed) {
            _ if reach == LinkScope::Everybody => Self { address, reach, typed: None },
            Some(address) => Self { reach: LinkScope::of(&address), address, typed: Some(typed) },
            None => Self { address, reach, typed: Some(typed) },
        }
    }

    /// Whether frames would point at a Kvorum server on this computer, which rejects them.
    pub(crate) fn blocks_frames(&self, has_hub: bool) -> bool {
        has_hub && self.reach == LinkScope::ThisComputer
    }

    /// Whether the user has typed something that is no address of a website.
    pub(crate) fn has_mistake(&self) -> bool {
        self.typed
            .as_ref()
            .is_some_and(|typed| !typed.trim().is_empty() && web_address(typed).is_none())
    }
}

/// Adds a missing `https://`, and drops the query and the fragment of a pasted link.
fn web_address(typed: &str) -> Option<String> {
    let typed = typed.trim().split(['?', '#']).next()?;
    let (scheme, rest) = typed.split_once("://").unwrap_or(("https", typed));
    let address = format!("{scheme}://{rest}");
    let has_host = rest.starts_with(|letter: char| letter.is_alphanumeric() || letter == '[');
    (has_host && !rest.contains([' ', '\\']) && LinkScope::of(&address) != LinkScope::Nobody)
        .then_some(address)
}

#[cfg(test)]
mod tests {
    use super::LinkScope::{Everybody, Nobody, ThisComputer, ThisNetwork};
    use super::*;

    #[test]
    fn a_link_reaches_as_far_as_its_address() {
        for (own, has_hub, reach) in [
            ("http://localhost:8080/", true, ThisComputer),
            ("http://127.0.0.1/k/", false, ThisComputer),
            ("http://[::1]:8080/", false, ThisComputer),
            ("http://192.168.1.5:8080/", false, ThisNetwork),
            ("http://203.0.113.5:8080/", true, ThisNetwork),
            ("https://localhost.example.org/", false, Everybody),
        ] {
            let base = LinkBase::new(Some(own), has_hub, String::new());
            assert_eq!((&*base.address, base.reach), (own, reach));
        }
    }

    #[test]
    fn only_a_local_kvorum_server_blocks_frames() {
        for (has_hub, typed, blocks) in
            [(true, "", true), (false, "", false), (true, "example.org/kvorum/", false)]
        {
            let base = LinkBase::new(Some("http://localhost:8080/"), has_hub, typed.into());
            assert_eq!(base.blocks_frames(has_hub), blocks, "{has_hub} {typed}");
        }
    }

    #[test]
    fn a_typed_address_counts_if_it_is_one_of_a_website() {
        for (typed, address, reach) in [
            (" example.org/k/?seed=1#run=1.a", "https://example.org/k/", Everybody),
            ("http://LOCALHOST:1/", "http://LOCALHOST:1/", ThisComputer),
            ("file:///home/ada/k.html", FILE_ADDRESS, Nobody),
            ("/home/ada/k.html", FILE_ADDRESS, Nobody),
            ("C:\\Ada\\k.html", FILE_ADDRESS, Nobody),
        ] {
            let base = LinkBase::new(None, false, typed.into());
            assert_eq!(
                (&*base.address, base.reach, base.has_mistake()),
                (address, reach, reach == Nobody)
            );
        }
    }
}
