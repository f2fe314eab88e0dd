//! Sends requests to etcd as a user, and gets a new token when the old one stops working.
//!
//! etcd rejects an expired token, but it may never respond to one that was issued before a snapshot
//! was restored. That's because a token contains a log index, and etcd waits until it has applied
//! that index before checking the rest. So we also log in again when a request gets no response.
//!
//! Logging in requires a majority. After startup, we therefore do it only when necessary, and keep
//! the old token until we have a new one, which lets stale reads continue during an outage.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tokio::time::timeout;

use super::api::{ApiError, Transport};
use crate::lock;

const LOGIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a new request waits for a pending login before it tries the old token.
const MAX_TOKEN_WAIT: Duration = Duration::from_millis(500);

type PendingLogin = Shared<BoxFuture<'static, Result<(), ApiError>>>;

pub(super) struct Login {
    transport: Transport,
    user: String,
    password: String,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    token: Option<String>,
    /// Each URL has its own entry, so that an unresponsive member doesn't hold up the others.
    pending_logins: BTreeMap<String, PendingLogin>,
}

impl Login {
    pub(super) fn new(transport: Transport, user: String, password: String) -> Arc<Self> {
        Arc::new(Self { transport, user, password, state: Mutex::default() })
    }

    /// Sends a request, logging in if etcd asks for that.
    pub(super) async fn post(
        self: &Arc<Self>,
        url: &str,
        path: &str,
        body: &Value,
    ) -> Result<Value, ApiError> {
        let token = self.latest_token(url).await;

        let mut guard = RenewOnDrop { login: self, url, suspect_token: token.as_deref() };
        let response = self.transport.post(url, path, body, token.as_deref()).await;
        if response != Err(ApiError::NoResponse) {
            guard.suspect_token = None;
        }
        drop(guard);

        if !response.as_ref().is_err_and(|error| needs_login(error, token.as_deref())) {
            return response;
        }

        // etcd rejected the request without running it, so even a write is safe to send again.
        self.replace_token(url, token.as_deref()).await?;
        let new_token = lock(&self.state).token.clone();
        self.transport.post(url, path, body, new_token.as_deref()).await
    }

    /// Logs in and waits for the result, unless `old_token` has already been replaced.
    pub(super) async fn replace_token(
        self: &Arc<Self>,
        url: &str,
        old_token: Option<&str>,
    ) -> Result<(), ApiError> {
        match self.renew(url, old_token) {
            Some(pending_login) => pending_login.await,
            None => Ok(()),
        }
    }

    /// Returns the current token, after waiting briefly for any login that's in progress at `url`.
    pub(super) async fn latest_token(&self, url: &str) -> Option<String> {
        let pending_login = lock(&self.state).pending_logins.get(url).cloned();
        if let Some(pending_login) = pending_login {
            // If the login fails or takes too long, the old token may still work.
            let _ = timeout(MAX_TOKEN_WAIT, pending_login).await;
        }

        lock(&self.state).token.clone()
    }

    /// Starts a login, or joins the one in progress. Returns `None` if `old_token` has already been
    /// replaced or the runtime has shut down.
    fn renew(self: &Arc<Self>, url: &str, old_token: Option<&str>) -> Option<PendingLogin> {
        let runtime = Handle::try_current().ok()?;
        let mut state = lock(&self.state);
        if state.token.as_deref() != old_token {
            return None;
        }

        let pending_login = state.pending_logins.entry(url.to_string()).or_insert_with(|| {
            let login = Arc::clone(self).authenticate(url.to_string()).boxed().shared();
            // The login has to finish even if every request that's waiting for it times out.
            runtime.spawn(login.clone());
            login
        });
        Some(pending_login.clone())
    }

    /// Logs in and stores the new token. If that fails, the old token is kept.
    async fn authenticate(self: Arc<Self>, url: String) -> Result<(), ApiError> {
        let credentials = json!({ "name": self.user, "password": self.password });
        let request = self.transport.post(&url, "auth/authenticate", &credentials, None);
        let response = timeout(LOGIN_TIMEOUT, request).await.unwrap_or(Err(ApiError::NoResponse));

        let mut state = lock(&self.state);
        state.pending_logins.remove(&url);
        state.token = response?["token"].as_str().map(str::to_string);
        Ok(())
    }
}

/// Whether logging in could fix the `error` from a request that was sent with `token`.
fn needs_login(error: &ApiError, token: Option<&str>) -> bool {
    // If we're already logged in, a new token would have the same permissions.
    if error.reason_contains("permission denied") {
        return token.is_none();
    }

    error.reason_contains("user name is empty") || error.reason_contains("auth")
}

/// Renews the token of a request that got no response. This has to happen on drop, because timeouts
/// and failovers cancel a request by dropping its future.
struct RenewOnDrop<'a> {
    login: &'a Arc<Login>,
    url: &'a str,
    suspect_token: Option<&'a str>,
}

impl Drop for RenewOnDrop<'_> {
    fn drop(&mut self) {
        if self.suspect_token.is_some() {
            self.login.renew(self.url, self.suspect_token);
        }
    }
}
