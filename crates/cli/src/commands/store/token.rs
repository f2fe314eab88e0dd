//! Finds the store's token. No flag takes the token itself, because other users can see a command
//! line.

use std::path::{self, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result};
use clap::Args;
use kvorum_server::Token;

use crate::files;
use crate::output::quoted;

const TOKEN_VARIABLE: &str = "KVORUM_TOKEN";

#[derive(Args)]
pub(super) struct TokenFileArgs {
    /// Read the store's token from this file
    ///
    /// By default, the token is read from the KVORUM_TOKEN environment variable. A server that has
    /// a token requires it on the app's port too.
    #[arg(long, value_name = "FILE")]
    pub(super) token_file: Option<PathBuf>,
}

impl TokenFileArgs {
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

    /// Returns text that a shell expands to `token`, so that a printed command doesn't reveal it.
    pub(super) fn shell_expression(&self, token: &Token) -> String {
        let Some(file) = &self.token_file else {
            let prefix = if cfg!(windows) { "env:" } else { "" };
            return format!("${prefix}{TOKEN_VARIABLE}");
        };

        // A file from Windows may have a byte order mark or a CRLF, which only PowerShell removes.
        // A pipe can't be read twice.
        let has_extra_bytes = file.is_file()
            && fs::read(file).is_ok_and(|bytes| {
                bytes.strip_suffix(b"\n").unwrap_or(&bytes) != token.secret().as_bytes()
            });
        let reader = if has_extra_bytes && cfg!(unix) { "LC_ALL=C tr -cd '!-~' <" } else { "cat" };

        let file = path::absolute(file).unwrap_or_else(|_| file.clone());
        format!("$({reader} {})", quoted(&file.to_string_lossy()))
    }
}
