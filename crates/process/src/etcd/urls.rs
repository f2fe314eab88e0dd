//! Reads the addresses of `--endpoints`.

use anyhow::{Context, Result, ensure};
use axum::http::Uri;

/// Normalizes the addresses to URLs, without duplicates.
pub(super) fn urls(addresses: &[String], has_authority: bool) -> Result<Vec<String>> {
    let mut urls = Vec::new();
    for address in addresses
        .iter()
        .flat_map(|list| list.split([',', ' ']))
        .filter(|address| !address.is_empty())
    {
        let usual = if has_authority { "https" } else { "http" };
        let (scheme, rest) = address.split_once("://").unwrap_or((usual, address));
        let uri = format!("{scheme}://{rest}").parse::<Uri>().ok();
        let uri = uri.filter(|uri| uri.path() == "/" && ["http", "https"].contains(&scheme));
        let authority = uri.and_then(|uri| uri.into_parts().authority);
        let authority = authority.filter(|authority| {
            authority.port().is_some() || authority.as_str() == authority.host()
        });
        let authority =
            authority.filter(|authority| !authority.as_str().contains('@')).with_context(|| {
                format!(
                    "`{address}` is not a valid endpoint. Use a URL such as \
                     http://localhost:2379, and pass any username separately with --user."
                )
            })?;
        ensure!(
            scheme == "http" || has_authority,
            "Connecting to {address} requires a CA certificate. Specify the file with --cacert."
        );
        let port = authority.port_u16().unwrap_or(match (address.contains("://"), scheme) {
            (false, _) => 2379,
            (true, "http") => 80,
            (true, _) => 443,
        });
        let url = format!("{scheme}://{}:{port}", authority.host());
        if !urls.contains(&url) {
            urls.push(url);
        }
    }
    ensure!(!urls.is_empty(), "Specify an endpoint, such as http://localhost:2379.");
    Ok(urls)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_as_people_write_them() {
        let read = |text: &str, tls| urls(&[text.to_string()], tls).map(|urls| urls.join(" "));
        let all = read("a, http://a:2379/,b:1,[::1]:2,http://c,", false).unwrap();
        assert_eq!(all, "http://a:2379 http://b:1 http://[::1]:2 http://c:80");
        assert_eq!(read("a,http://b:1", true).unwrap(), "https://a:2379 http://b:1");
        for wrong in ["", "https://a:1", "unix://a:1", "a:x", "a:99999", "a:1/v3", "me:word@a:1"] {
            assert!(read(wrong, false).is_err(), "{wrong}");
        }
    }
}
