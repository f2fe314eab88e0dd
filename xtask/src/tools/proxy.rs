//! Keeps requests to this machine from going through the user's proxy. Otherwise, curl, WebDriver
//! clients, and the `wasm-bindgen-test` runner would send them there. Downloads aren't affected.

use std::env;
use std::process::Command;

/// Programs differ in which spelling they prefer.
const NO_PROXY_VARIABLES: [&str; 2] = ["no_proxy", "NO_PROXY"];
const LOOPBACK_HOSTS: [&str; 2] = ["localhost", "127.0.0.1"];

/// Makes `command` bypass the proxy for this machine, as well as for the user's own exceptions.
pub(super) fn bypass_for_loopback(command: &mut Command) {
    let user_exceptions = NO_PROXY_VARIABLES.map(|name| env::var(name).unwrap_or_default());
    let hosts = with_loopback(&user_exceptions.join(","));
    for name in NO_PROXY_VARIABLES {
        command.env(name, &hosts);
    }
}

/// Adds the loopback hosts to a comma-separated list of hosts, and drops blanks and duplicates.
fn with_loopback(list: &str) -> String {
    let mut hosts = Vec::new();
    for host in list.split(',').map(str::trim).chain(LOOPBACK_HOSTS) {
        // curl treats `*` as a wildcard only if it's the whole list.
        if host == "*" {
            return host.to_owned();
        }
        if !host.is_empty() && !hosts.contains(&host) {
            hosts.push(host);
        }
    }
    hosts.join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_hosts_are_added_to_the_users_exceptions_without_duplicates() {
        assert_eq!(with_loopback(","), "localhost,127.0.0.1");
        assert_eq!(with_loopback(".test, localhost,.test"), ".test,localhost,127.0.0.1");
    }

    #[test]
    fn nothing_is_added_to_a_wildcard_because_curl_would_ignore_it() {
        assert_eq!(with_loopback("*,"), "*");
    }
}
