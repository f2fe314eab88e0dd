//! Finds the store's token. No flag takes the token itself, because other users can see a command
//! line.

use std::env;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use kvorum_server::Token;

use crate::files;

const TOKEN_VARIABLE: &str = "KVORUM_TOKEN";

#[derive(Args)]
pub(crate) struct TokenArgs {
    /// Read the store's token from this file
    ///
    /// By default, the token is read from the KVORUM_TOKEN environment variable.
    #[arg(long, value_name = "FILE")]
    pub(super) token_file: Option<PathBuf>,
}

impl TokenArgs {
    /// Reads the token from `--token-file`, or else from the environment. Returns `None` if there's
    /// no such option and the variable is unset or empty.
    pub(super) fn read(&self) -> Result<Option<Token>> {
        let (source, text) = if let Some(file) = &self.token_file {
            let name = file.display().to_string();
            let text = files::read(file).with_context(|| name.clone())?;
            (name, text)
        } else {
            let value = env::var_os(TOKEN_VARIABLE).unwrap_or_default();
            if value.is_empty() {
                return Ok(None);
            }
            (TOKEN_VARIABLE.to_owned(), value.to_string_lossy().into_owned())
        };

        Token::chosen(&text).map(Some).with_context(|| {
            format!(
                "{source} must contain a token made up of ASCII letters, digits, or punctuation, \
                 with no spaces."
            )
        })
    }
}
