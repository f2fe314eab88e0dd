//! The secret that lets a tab host a class, or lets a client use the store from another machine.

use anyhow::{Result, anyhow};
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;

/// A secret token. It implements neither `Debug` nor `Display`, so it can't be logged by accident.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token(String);

impl Token {
    /// Generates a token of 32 hex digits from the operating system's random number generator.
    pub fn generate() -> Result<Self> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).map_err(|error| {
            anyhow!("Couldn't generate a random token for the host's link: {error}")
        })?;
        Ok(Self(format!("{:032x}", u128::from_be_bytes(bytes))))
    }

    /// Parses a token that the user chose. Returns `None` unless it's a single word of printable
    /// ASCII, because it has to fit in an HTTP header.
    pub fn chosen(text: &str) -> Option<Self> {
        let word = text.trim();
        let is_word = !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_graphic());
        is_word.then(|| Self(word.to_string()))
    }

    /// Reveals the secret. Use it only in the host's URL or in an `Authorization` header.
    pub fn secret(&self) -> &str {
        &self.0
    }

    /// Checks a client's token in constant time, so that the timing doesn't leak the secret.
    pub(crate) fn matches(&self, candidate: &str) -> bool {
        self.0.as_bytes().ct_eq(candidate.as_bytes()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_token_matches_only_its_own_whole_secret() {
        let (one, other) = (Token::generate().unwrap(), Token::generate().unwrap());
        assert_eq!(one.secret().len(), 32);

        assert!(one.matches(one.secret()));
        assert!(!one.matches(other.secret()));
        assert!(!one.matches(&one.secret()[..31]));
        assert!(!one.matches(""));
    }
}
