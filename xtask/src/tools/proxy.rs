//! Keeps requests to this machine away from the user's proxy. The runner of `wasm-bindgen-test`,
//! WebDriver's clients and curl would send even those there. Downloads still go through the proxy.

use std::env;
use std::process::Command;

/// Programs differ in which spelling they prefer.
const VARIABLES: [&str; 2] = ["no_proxy", "NO_PROXY"];
const LOOPBACK: [&str; 2] = ["localhost", "127.0.0.1"];

pub(super) fn bypass_for_loopback(command: &mut Command) {
    let lists = VARIABLES.map(|name| env::var(name).unwrap_or_default());
    let hosts = with_loopback(&lists.join(","));
    for name in VARIABLES {
        command.env(name, &hosts);
    }
}

fn with_loopback(list: &str) -> String {
    let mut hosts = Vec::new();
    for host in list.split(',').map(str::trim).chain(LOOPBACK) {
        // curl takes the wildcard for all hosts only if it is the whole list.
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
    fn the_users_own_exceptions_stay() {
        assert_eq!(with_loopback(","), "localhost,127.0.0.1");
        assert_eq!(with_loopback(".test, localhost,.test"), ".test,localhost,127.0.0.1");
        assert_eq!(with_loopback("*,"), "*");
    }
}
