//! Explains why an endpoint of a cluster that somebody else runs can't be used, and what helps.

use std::time::Duration;

use axum::http::StatusCode;

use super::api::{Api, ApiError, SILENT};
use super::executable::release;

const HTTP_PORT: &str = "If etcd was started with --listen-client-http-urls, use that address";

const FREE_SPACE: &str = "Compact and defragment the database, then run `etcdctl alarm disarm`";

/// The cause of a failed request for a member's status. It may read further pages at the same
/// address.
pub(super) async fn of_status(api: &Api, url: &str, error: &ApiError, timeout: Duration) -> String {
    let version = async || {
        let page = api.page(url, "version", timeout).await?;
        Some(page.get("etcdserver")?.as_str()?.to_string())
    };
    match error {
        _ if error.says("permission denied") => {
            let etcd = version()
                .await
                .map_or("this version of etcd".to_string(), |version| format!("etcd {version}"));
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
        ApiError::NotApi { status: StatusCode::NOT_FOUND, .. } => match version().await {
            None => error.to_string(),
            Some(version) if release(&version) < (3, 4, 0) => {
                format!("found etcd {version}, but Kvorum needs 3.4 or later")
            }
            Some(_) if api.page(url, "raft/probing", timeout).await.is_some() => {
                "this is the member's peer port. Use its client port instead, which is usually \
                 2379"
                    .to_string()
            }
            Some(version) => format!(
                "etcd {version} is running with its JSON API disabled. Start it with \
                 --enable-grpc-gateway, or add `enable-grpc-gateway: true` to its configuration \
                 file"
            ),
        },
        ApiError::Broken(why) | ApiError::Unreachable(why) if is_certificate_alert(why) => {
            format!(
                "{why}: etcd requires a trusted client certificate. Provide one with --cert and \
                 --key"
            )
        }
        // A port for gRPC alone begins every connection with a frame of HTTP/2.
        ApiError::Broken(why)
            if why.contains("invalid HTTP version") || why.contains("unexpected message") =>
        {
            format!("this port does not speak HTTP/1, which the JSON API needs. {HTTP_PORT}")
        }
        ApiError::Broken(why) => {
            let tls = if url.starts_with("http://") {
                " If the port expects TLS, use https:// and add --cacert."
            } else {
                ""
            };
            format!("the connection closed without a response ({why}).{tls} {HTTP_PORT}")
        }
        ApiError::Unanswered => SILENT.to_string(),
        _ => with_advice(api, error),
    }
}

/// Whether the other side has ended TLS because of our certificate, or its absence.
fn is_certificate_alert(why: &str) -> bool {
    why.contains("alert") && (why.contains("Certificate") || why.contains("UnknownCA"))
}

/// Explains an error in a member's status if it is an alarm, such as `memberID:7 alarm:NOSPACE`.
pub(super) fn of_alarm(error: &str) -> Option<String> {
    let alarm = error.split_once("alarm:")?.1.trim();
    let advice = if alarm == "NOSPACE" { FREE_SPACE } else { "See `etcdctl alarm list`" };
    Some(format!("etcd has raised the {alarm} alarm and is rejecting writes. {advice}"))
}

/// The error, and for a common refusal what helps.
pub(super) fn with_advice(api: &Api, error: &ApiError) -> String {
    if error.says("user name is empty") || error.says("permission denied") && !api.has_login() {
        "this cluster requires authentication; log in with --user".to_string()
    } else if error.is_out_of_space() {
        format!("{error}. {FREE_SPACE}")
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
    use serde_json::json;
    use tokio::net::TcpListener;

    use super::*;
    use crate::etcd::Credentials;

    /// The fake member gives the answers of etcd 3.5.30 to a user without the role root.
    #[tokio::test]
    async fn a_missing_role_is_named_and_causes_only_one_login() {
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
        let reader = Credentials { user: Some("reader:word".into()), ..Credentials::default() };
        let (api, timeout) = (Api::new(&reader).unwrap(), Duration::from_secs(60));
        for _ in 0..3 {
            let error = api.ask(&url, "maintenance/status", &json!({}), timeout).await.unwrap_err();
            let cause = of_status(&api, &url, &error, timeout).await;
            assert!(cause.starts_with("etcd 3.5.30 ") && cause.contains("root role"), "{cause}");
        }
        assert_eq!(logins.load(Ordering::Relaxed), 1);
    }
}
