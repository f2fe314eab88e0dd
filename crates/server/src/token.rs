//! The host's token. Only a page that knows it can play the run of a class; all other pages are participants, who can
//! send nothing but `FromParticipant`.

use anyhow::{Result, anyhow};
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;

/// 128 random bits, as 32 hex digits. Without `Debug` and `Display`, so that it can't be logged by accident.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token(String);

impl Token {
    /// Generates a token from the OS's random source.
    pub fn generate() -> Result<Self> {
        let mut bits = [0; 16];
        getrandom::fill(&mut bits).map_err(|error| {
            anyhow!("This machine can't provide random numbers for the host's address: {error}")
        })?;
        Ok(Self(format!("{:032x}", u128::from_be_bytes(bits))))
    }

    /// The secret digits. Use them only for the host's URL.
    pub fn digits(&self) -> &str {
        &self.0
    }

    /// Compares in constant time.
    pub(crate) fn is(&self, digits: &str) -> bool {
        self.0.as_bytes().ct_eq(digits.as_bytes()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_drawn_anew_and_known_by_its_digits() {
        let (one, other) = (Token::generate().unwrap(), Token::generate().unwrap());
        assert!(one.digits().len() == 32 && one.is(one.digits()));
        assert!(!one.is(other.digits()) && !one.is(&one.digits()[..31]) && !one.is(""));
    }
}
