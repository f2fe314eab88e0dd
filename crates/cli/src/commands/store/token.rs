//! Finds the store's token. No flag takes the token itself, because other users can see a command
//! line.

use std::env;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use kvorum_server::Token;

use crate::files;

const VARIABLE: &str = "KVORUM_TOKEN";

#[derive(Args)]
pub(crate) struct TokenArgs {
    /// Read the store's token from this file
    ///
    /// By default, the token is read from the KVORUM_TOKEN environment variable.
    #[arg(long, value_name = "FILE")]
    pub(super) token_file: Option<PathBuf>,
}

impl TokenArgs {
    pub(super) fn read(&self) -> Result<Option<Token>> {
        let (source, text) = match (&self.token_file, env::var_os(VARIABLE)) {
            (Some(file), _) => {
                let name = file.display().to_string();
                let text = files::read(file).with_context(|| name.clone())?;
                (name, text)
            }
            (None, Some(text)) if !text.is_empty() => {
                (VARIABLE.into(), text.to_string_lossy().into())
            }
            (None, _) => return Ok(None),
        };
        Token::chosen(&text).map(Some).with_context(|| {
            format!(
                "{source} must contain a token made up of ASCII letters, digits, or punctuation, \
                 with no spaces."
            )
        })
    }
}
