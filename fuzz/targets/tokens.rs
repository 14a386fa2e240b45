//! Tokens and sets of keys. Without a good signature no token is taken, whatever its header says.
//!
//! An input is a set of keys up to the first line break, and a token.
#![no_main]

use std::sync::Arc;

use libfuzzer_sys::fuzz_target;
use security::sasl::{
    Algorithm, Jwks, PublicKey, SignatureCheck, SignedTokens, TokenRules, TokenValidator, UnsecuredTokens,
};

#[derive(Debug)]
struct Never;

impl SignatureCheck for Never {
    fn is_signed(&self, _: Algorithm, _: &PublicKey, _: &[u8], _: &[u8]) -> bool {
        false
    }
}

/// Lets the fuzzer reach the claims.
#[derive(Debug)]
struct Always;

impl SignatureCheck for Always {
    fn is_signed(&self, _: Algorithm, _: &PublicKey, _: &[u8], _: &[u8]) -> bool {
        true
    }
}

fuzz_target!(|input: &[u8]| {
    let text = String::from_utf8_lossy(input);
    let (keys, token) = text.split_once('\n').unwrap_or(("", &text));
    let groups_claim = Some("a.b".to_owned());
    let _ = security::Groups::decode(input);
    let _ = UnsecuredTokens { groups_claim, ..Default::default() }.validate(token, 1_000_000);
    let Ok(keys) = Jwks::parse(keys.as_bytes()) else { return };
    let tokens = SignedTokens { rules: TokenRules::default(), keys, check: Arc::new(Always) };
    let _ = tokens.validate(token, 1_000_000);
    assert!(SignedTokens { check: Arc::new(Never), ..tokens }.validate(token, 1_000_000).is_err());
});
