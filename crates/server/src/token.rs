//! A secret that lets a page lead a class, or a client use the store from another machine.

use anyhow::{Result, anyhow};
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;

/// Without `Debug` and `Display`, so that it can't be logged by accident.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token(String);

impl Token {
    /// Generates 128 bits from the OS's random source, as 32 hex digits.
    pub fn generate() -> Result<Self> {
        let mut bits = [0; 16];
        getrandom::fill(&mut bits).map_err(|error| {
            anyhow!("Couldn't generate a random token for the host's link: {error}")
        })?;
        Ok(Self(format!("{:032x}", u128::from_be_bytes(bits))))
    }

    /// A token that the user has chosen; `None` unless it is one word that a header can carry.
    pub fn chosen(text: &str) -> Option<Self> {
        let word = text.trim();
        let is_word = !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_graphic());
        is_word.then(|| Self(word.to_string()))
    }

    /// The secret itself. Use it only for the host's URL, or for a header.
    pub fn secret(&self) -> &str {
        &self.0
    }

    /// Compares in constant time.
    pub(crate) fn is(&self, secret: &str) -> bool {
        self.0.as_bytes().ct_eq(secret.as_bytes()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_drawn_anew_and_known_by_its_digits() {
        let (one, other) = (Token::generate().unwrap(), Token::generate().unwrap());
        assert!(one.secret().len() == 32 && one.is(one.secret()));
        assert!(!one.is(other.secret()) && !one.is(&one.secret()[..31]) && !one.is(""));
    }
}
