//! Explains why an endpoint of an existing cluster doesn't work, and suggests a fix.

use std::time::Duration;

use anyhow::bail;
use axum::http::StatusCode;

use super::api::{Api, ApiError, NO_RESPONSE};
use super::executable::{MIN_VERSION, parse_version};
use super::web_pages::API_HOST;

/// gRPC's status code for a connection that has failed.
const UNAVAILABLE: u64 = 14;

const HTTP_PORT_ADVICE: &str =
    "If etcd was started with --listen-client-http-urls, use that address";

const FREE_SPACE_ADVICE: &str =
    "Compact and defragment the database, then run `etcdctl alarm disarm`";

/// Explains why a request for a member's status failed. This may send further requests to the same
/// URL to narrow down the cause.
pub(super) async fn explain_status_error(
    api: &Api,
    url: &str,
    error: &ApiError,
    timeout: Duration,
) -> String {
    match error {
        _ if error.reason_contains("permission denied") => {
            let etcd = match fetch_version(api, url, timeout).await {
                Some(version) => format!("etcd {version}"),
                None => "this version of etcd".to_string(),
            };
            format!(
                "{etcd} only reports its status to users with the root role. Specify one with \
                 --user, or upgrade to a release that accepts any user (3.5.32 or later for \
                 3.5, and 3.6.12 or later for 3.6)"
            )
        }
        ApiError::NotApi { text, .. } if text.contains("CommonName") => {
            "when authentication is enabled, etcd's JSON API rejects certificates that have a \
             common name (CN). Use a certificate without one, and log in with --user"
                .to_string()
        }
        ApiError::NotApi { status: StatusCode::MISDIRECTED_REQUEST, .. } => format!(
            "this host name isn't in etcd's --host-whitelist. If Kvorum started the cluster, write \
             its address as {API_HOST}"
        ),
        ApiError::NotApi { status: StatusCode::NOT_FOUND, .. } => {
            explain_missing_api(api, url, timeout).await.unwrap_or_else(|| error.to_string())
        }
        ApiError::Broken(why) | ApiError::Unreachable(why) if is_certificate_alert(why) => {
            format!(
                "{why}: etcd requires a client certificate from a CA in its --trusted-ca-file. \
                 Provide one with --cert and --key"
            )
        }
        // A port that serves only gRPC starts every connection with an HTTP/2 frame.
        ApiError::Broken(why)
            if why.contains("invalid HTTP version") || why.contains("unexpected message") =>
        {
            format!("this port does not speak HTTP/1, which the JSON API needs. {HTTP_PORT_ADVICE}")
        }
        ApiError::Broken(why) => {
            let tls_advice = if url.starts_with("http://") {
                " If the port expects TLS, use https:// and add --cacert."
            } else {
                ""
            };
            format!(
                "the connection closed without a response ({why}).{tls_advice} {HTTP_PORT_ADVICE}"
            )
        }
        // The JSON API forwards each request to its own member, with the member's certificate.
        ApiError::Rejected { code: UNAVAILABLE, .. } if url.starts_with("https://") => format!(
            "{error}. Its JSON API can't connect to the member itself, which usually means that \
             the member's certificate isn't valid for a client. Give etcd a new one whose \
             extendedKeyUsage includes both serverAuth and clientAuth"
        ),
        ApiError::NoResponse => NO_RESPONSE.to_string(),
        _ => with_advice(api, error),
    }
}

/// Logs in, so that a mistake is reported at startup. Logging in needs a majority, so any other
/// failure is left for the next request to retry. A cluster without one can still be watched.
pub(super) async fn check_login(api: &Api, url: &str) -> anyhow::Result<()> {
    match api.log_in(url).await {
        Err(error) if error.reason_contains("authentication is not enabled") => bail!(
            "This cluster's authentication is turned off, so --user wouldn't limit anything. Run \
             `etcdctl auth enable`, or leave out --user."
        ),
        Err(error) if error.reason_contains("authentication failed") => {
            bail!("Couldn't log in: {error}. Check the name in --user and the password.")
        }
        _ => Ok(()),
    }
}

/// Explains why `url` has no JSON API. Returns `None` if the server doesn't appear to be etcd.
async fn explain_missing_api(api: &Api, url: &str, timeout: Duration) -> Option<String> {
    let version = fetch_version(api, url, timeout).await?;
    if parse_version(&version) < MIN_VERSION {
        return Some(format!("found etcd {version}, but Kvorum needs 3.4 or later"));
    }

    let is_peer_port = api.get_page(url, "raft/probing", timeout).await.is_some();
    if is_peer_port {
        let explanation =
            "this is the member's peer port. Use its client port instead, which is usually 2379";
        return Some(explanation.to_string());
    }

    Some(format!(
        "etcd {version} is running with its JSON API disabled. Start it with \
         --enable-grpc-gateway, or add `enable-grpc-gateway: true` to its configuration file"
    ))
}

async fn fetch_version(api: &Api, url: &str, timeout: Duration) -> Option<String> {
    let page = api.get_page(url, "version", timeout).await?;
    Some(page.get("etcdserver")?.as_str()?.to_string())
}

/// Whether the server ended the TLS session because our certificate is missing or untrusted.
fn is_certificate_alert(why: &str) -> bool {
    why.contains("alert") && (why.contains("Certificate") || why.contains("UnknownCA"))
}

/// Explains an error in a member's status if it is an alarm, such as `memberID:7 alarm:NOSPACE`.
pub(super) fn explain_alarm(error: &str) -> Option<String> {
    let alarm = error.split_once("alarm:")?.1.trim();
    let advice = if alarm == "NOSPACE" { FREE_SPACE_ADVICE } else { "See `etcdctl alarm list`" };
    Some(format!("etcd has raised the {alarm} alarm and is rejecting writes. {advice}"))
}

/// Formats an error, adding advice if it's caused by a missing login or a full database.
pub(super) fn with_advice(api: &Api, error: &ApiError) -> String {
    let needs_login = error.reason_contains("user name is empty")
        || (error.reason_contains("permission denied") && !api.has_login());
    if needs_login {
        "this cluster requires authentication; log in with --user".to_string()
    } else if error.is_out_of_space() {
        format!("{error}. {FREE_SPACE_ADVICE}")
    } else {
        error.to_string()
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use axum::Router;
    use axum::routing::{get, post};
    use expect_test::expect;
    use serde_json::json;
    use tokio::net::TcpListener;

    use super::*;

    /// The fake member responds as etcd 3.5.30 does to a user without the root role.
    #[tokio::test]
    async fn a_missing_root_role_is_explained_without_logging_in_again() {
        let logins = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&logins);
        let login = async move || {
            counter.fetch_add(1, Ordering::Relaxed);
            r#"{"token":"a.1"}"#
        };
        let denied = r#"{"code":7, "message":"etcdserver: permission denied"}"#;
        let router = Router::new()
            .route("/version", get(r#"{"etcdserver":"3.5.30","etcdcluster":"3.5.0"}"#))
            .route("/v3/auth/authenticate", post(login))
            .route("/v3/maintenance/status", post((StatusCode::FORBIDDEN, denied)));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await });

        // Ask for the status three times, which is denied each time.
        let (api, timeout) = (Api::logging_in_as("reader"), Duration::from_secs(60));
        let mut causes = Vec::new();
        for _ in 0..3 {
            let error =
                api.call(&url, "maintenance/status", &json!({}), timeout).await.unwrap_err();
            let cause = explain_status_error(&api, &url, &error, timeout).await;
            causes.push(cause);
        }

        causes.dedup();
        expect!["etcd 3.5.30 only reports its status to users with the root role. Specify one with --user, or upgrade to a release that accepts any user (3.5.32 or later for 3.5, and 3.6.12 or later for 3.6)"].assert_eq(&causes.join("\n"));
        assert_eq!(logins.load(Ordering::Relaxed), 1);
    }
}
