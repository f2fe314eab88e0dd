//! The certificates and login for connecting to an existing cluster. The flags match `etcdctl`'s.

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use clap::Args;
use kvorum_tls::rustls::ClientConfig;
use kvorum_tls::{Trust, read_client_identity};

const PASSWORD_VARIABLE: &str = "ETCDCTL_PASSWORD";

/// Certificates and a login. The default is none.
#[derive(Args, Clone, Default)]
pub struct Credentials {
    /// Verify the endpoints' TLS certificates using this CA certificate
    #[arg(long, value_name = "FILE", requires = "endpoints")]
    pub cacert: Option<PathBuf>,
    /// Authenticate with this client certificate if the endpoints require one
    #[arg(long, value_name = "FILE", requires_all = ["endpoints", "key"])]
    pub cert: Option<PathBuf>,
    /// Read the client certificate's private key from this file
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,
    /// Log in to etcd as this user
    ///
    /// Kvorum asks for the password, unless it's in `--password-file` or in the ETCDCTL_PASSWORD
    /// environment variable.
    #[arg(long, value_name = "NAME", requires = "endpoints")]
    pub user: Option<String>,
    /// Read the user's password from the first line of this file
    #[arg(long, value_name = "FILE", requires = "user")]
    pub password_file: Option<PathBuf>,
}

impl Credentials {
    /// Builds the TLS configuration from the certificate files. Only `--cacert` is trusted, so the
    /// system's root certificates aren't used.
    pub(super) fn tls_config(&self) -> Result<ClientConfig> {
        let trust = self.cacert.as_deref().map_or(Trust::Nothing, Trust::File);
        let mut config = trust.client_config()?;
        if let (Some(certificate_file), Some(key_file)) = (&self.cert, &self.key) {
            config.client_auth_cert_resolver = read_client_identity(certificate_file, key_file)?;
        }
        Ok(config)
    }

    /// Returns the username and password, or `None` if `--user` wasn't given.
    pub(super) fn user_and_password(&self) -> Result<Option<(String, String)>> {
        let Some(user) = &self.user else { return Ok(None) };
        ensure!(
            !user.contains(':'),
            "--user takes only a name, because other users of this machine can see your command \
             line. Put the password in {PASSWORD_VARIABLE} or a --password-file, or type it when \
             Kvorum asks."
        );
        Ok(Some((user.clone(), self.read_password(user)?)))
    }

    fn read_password(&self, user: &str) -> Result<String> {
        if let Some(file) = &self.password_file {
            let text = fs::read_to_string(file)
                .with_context(|| format!("Can't read the password from {}", file.display()))?;
            let password = text.trim_start_matches('\u{feff}').lines().next().unwrap_or_default();
            ensure!(!password.is_empty(), "The first line of {} is empty.", file.display());
            return Ok(password.to_string());
        }

        if let Ok(password) = env::var(PASSWORD_VARIABLE)
            && !password.is_empty()
        {
            return Ok(password);
        }

        ensure!(
            io::stdin().is_terminal(),
            "--user requires a password. Set the {PASSWORD_VARIABLE} environment variable, or use \
             --password-file."
        );
        rpassword::prompt_password(format!("etcd password for {user}: "))
            .context("Couldn't read the password")
    }
}
