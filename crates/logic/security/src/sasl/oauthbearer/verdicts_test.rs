//! Tokens, and what Apache Kafka makes of them.

use std::sync::Arc;

use super::*;
use crate::Principal;

/// Takes every signature; the tests of claims need no library.
#[derive(Debug)]
struct Signed;

impl SignatureCheck for Signed {
    fn is_signed(&self, _: Algorithm, _: &PublicKey, _: &[u8], _: &[u8]) -> bool {
        true
    }
}

/// The RSA key of RFC 7515, appendix A.2.
const KEYS: &str = r#"{"keys":[{"kty":"RSA","kid":"k","e":"AQAB","n":"ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ"}]}"#;
const SIGNED: &str = "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
const SIGNATURE: &str = "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";

const NOW_S: i64 = 1_800_000_000;

fn url(text: &str) -> String {
    crate::base64::encode(text.as_bytes()).trim_end_matches('=').replace('+', "-").replace('/', "_")
}

/// `@5` becomes the time of the check plus five seconds.
fn at(claims: &str) -> String {
    let mut parts = claims.split('@');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|letter: char| letter != '-' && !letter.is_ascii_digit()).unwrap_or(part.len());
        text += &part[..end].parse().map_or("@".to_owned(), |seconds: i64| (NOW_S + seconds).to_string());
        text += &part[end..];
    }
    text
}

fn signed(settings: &str) -> SignedTokens {
    let mut rules = TokenRules { allows_any_audience: true, ..TokenRules::default() };
    match settings.split_once('=') {
        None => {}
        Some(("audience", value)) => rules.audience = value.split(',').map(str::to_owned).collect(),
        Some(("issuer", value)) => rules.issuer = Some(value.to_owned()),
        Some(("sub", value)) => rules.sub_claim = value.to_owned(),
        Some(("scope", value)) => rules.scope_claim = value.to_owned(),
        Some(("skew", value)) => rules.clock_skew_s = value.parse().expect("seconds"),
        Some((other, _)) => panic!("{other} is no setting"),
    }
    SignedTokens { rules, keys: Jwks::parse(KEYS.as_bytes()).expect("keys"), check: Arc::new(Signed) }
}

/// Kafka 4.4 does not start with such settings; 4.3 decides in this way.
#[test]
fn a_token_for_somebody_is_refused_if_no_audience_is_expected_or_waived() {
    let tokens = SignedTokens { rules: TokenRules::default(), ..signed("") };
    let verdict = |audience: &str| {
        let claims = at(&format!(r#"{{"sub":"ann","iat":@-9,"exp":@99{audience}}}"#));
        let token = format!("{}.{}.c2lnbmVk", url(r#"{"alg":"RS256","kid":"k"}"#), url(&claims));
        tokens.validate(&token, NOW_S * 1000).map(drop)
    };
    assert_eq!([verdict(""), verdict(r#","aud":"kafka""#)], [Ok(()), Err(TokenError::Audience)]);
}

#[test]
fn tokens_are_taken_and_refused_as_by_kafka() {
    let golden = include_str!("../../../testdata/token-verdicts.tsv");
    let mut checked = 0;
    for line in golden.lines() {
        let columns: Vec<&str> = line.split('\t').collect();
        let &[kind, settings, header, claims, verdict] = &columns[..] else { panic!("{line}") };
        let content = format!("{}.{}.", url(header), url(&format!("{{{}}}", at(claims))));
        let found = match kind {
            "signed" => signed(settings).validate(&(content + "c2lnbmVk"), NOW_S * 1000),
            _ => UnsecuredTokens::from_options(|name| {
                let options = settings.split(',').filter_map(|option| option.split_once('='));
                options.filter(|(key, _)| *key == name).map(|(_, value)| value.to_owned()).next()
            })
            .expect("good options")
            .validate(&content, NOW_S * 1000),
        };
        let expected = verdict.strip_prefix('<').and_then(|rest| {
            let (name, rest) = rest.split_once("> ")?;
            let expires_ms: i64 = rest.split(' ').next()?.parse().ok()?;
            Some(Authenticated::new(Principal::user(name), Some(NOW_S * 1000 + expires_ms)))
        });
        assert_eq!(found.as_ref().ok(), expected.as_ref(), "{line}\n{found:?}");
        if verdict == "insufficient_scope" {
            assert!(matches!(found, Err(TokenError::Scope(_))), "{line}\n{found:?}");
        }
        checked += 1;
    }
    assert!(checked > 100, "{checked} tokens");
}

/// RSA with the exponent 65537, as it is taught.
#[derive(Debug)]
struct SchoolRsa;

impl SignatureCheck for SchoolRsa {
    fn is_signed(&self, algorithm: Algorithm, key: &PublicKey, message: &[u8], signature: &[u8]) -> bool {
        use sha2::Digest;
        let PublicKey::Rsa { n, e } = key else { return false };
        assert_eq!((algorithm, &e[..]), (Algorithm::Rs256, &[1, 0, 1][..]));
        let mut power = signature.to_vec();
        for _ in 0..16 {
            power = product(&power, &power, n);
        }
        // The padding of PKCS #1 v1.5 ends with the hash.
        product(&power, signature, n).ends_with(&sha2::Sha256::digest(message))
    }
}

/// `a * b mod n` by doubling, big-endian.
fn product(a: &[u8], b: &[u8], n: &[u8]) -> Vec<u8> {
    let add = |sum: &mut Vec<u8>, other: &[u8]| {
        let mut carry = 0;
        for (byte, other) in sum.iter_mut().zip(other).rev() {
            carry += u16::from(*byte) + u16::from(*other);
            *byte = carry as u8;
            carry >>= 8;
        }
        if carry > 0 || &sum[..] >= n {
            let mut borrow = 0;
            for (byte, other) in sum.iter_mut().zip(n).rev() {
                let value = i16::from(*byte) - i16::from(*other) - borrow;
                borrow = i16::from(value < 0);
                *byte = value as u8;
            }
        }
    };
    let mut sum = vec![0; n.len()];
    for bit in b.iter().flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1)) {
        let doubled = sum.clone();
        add(&mut sum, &doubled);
        if bit == 1 {
            add(&mut sum, a);
        }
    }
    sum
}

/// RFC 7515, appendix A.2. The token lacks claims that Kafka asks for, which is checked after its signature.
#[test]
fn a_signature_of_the_rfc_is_checked() {
    let tokens = SignedTokens { check: Arc::new(SchoolRsa), ..signed("") };
    let validated = |signed: &str| tokens.validate(&format!("{signed}.{SIGNATURE}"), 1_300_000_000_000);
    assert_eq!(validated(SIGNED), Err(TokenError::Claim("iat".to_owned())));
    let (header, claims) = SIGNED.split_once('.').expect("two parts");
    let changed = format!("{header}.{}", claims.replacen("eyJ", "eyK", 1));
    assert_eq!(validated(&changed), Err(TokenError::Signature));
}

#[test]
fn no_token_chooses_how_it_is_checked() {
    let verdict = |header: &str| {
        let claims = at(r#"{"sub":"ann","iat":@-9,"exp":@99}"#);
        signed("").validate(&format!("{}.{}.c2lnbmVk", url(header), url(&claims)), NOW_S * 1000)
    };
    for name in ["none", "None", "HS256", "HS512", "", "RS1"] {
        let header = format!(r#"{{"alg":"{name}","kid":"k"}}"#);
        assert_eq!(verdict(&header), Err(TokenError::Algorithm(name.to_owned())));
    }
    // A key of another type is never tried.
    assert_eq!(verdict(r#"{"alg":"ES256"}"#), Err(TokenError::UnknownKey(None)));
    let other = verdict(r#"{"alg":"RS256","kid":"other"}"#);
    assert_eq!(other, Err(TokenError::UnknownKey(Some("other".to_owned()))));
}

/// Kafka reads them, and some providers have them.
#[test]
fn keys_may_have_padding_the_other_alphabet_and_more_or_fewer_zeros() {
    let set = |keys: &str| Jwks::parse(keys.as_bytes()).expect("a set");
    let modulus = KEYS.split('"').rev().nth(1).expect("n is the last value");
    let others = KEYS.replace(modulus, &(modulus.replace('-', "+").replace('_', "/") + "=="));
    assert_ne!(others, KEYS);
    assert_eq!(set(&others), set(KEYS));
    let curve = |x: &str| {
        let y = crate::base64::encode(&[7; 32]);
        set(&format!(r#"{{"keys":[{{"kty":"EC","crv":"P-256","x":"{x}","y":"{y}"}}]}}"#))
    };
    let digits = [[0].as_slice(), &[9; 31]].concat();
    let encoded = |digits: &[u8]| curve(&crate::base64::encode_url(digits));
    assert_eq!(encoded(&digits).len(), 1);
    assert_eq!(encoded(&digits), encoded(&digits[1..]));
    assert_eq!(encoded(&digits), encoded(&[&[0], &digits[..]].concat()));
}

#[test]
fn keys_for_other_uses_are_skipped() {
    let count = |keys: &str| Jwks::parse(format!(r#"{{"keys":[{keys}]}}"#).as_bytes()).map(|keys| keys.len());
    // RFC 7517, appendix A.1, and RFC 8037, appendix A.2.
    let curve = r#"{"kty":"EC","crv":"P-256","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4","y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}"#;
    let edwards = r#"{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}"#;
    assert_eq!(count(&format!("{curve},{edwards}")), Ok(2));
    let encryption = curve.replace(r#""kty""#, r#""use":"enc","kty""#);
    for skipped in [
        &encryption,
        r#"{"kty":"oct","k":"c2VjcmV0"}"#,
        r#"{"kty":"RSA","n":"AQAB","e":"AQAB"}"#,
        &curve.replace("P-256", "secp256k1"),
        &curve.replace("P-256", "P-384").replace(r#""x":""#, r#""x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7"#),
        "7",
    ] {
        assert_eq!(count(skipped), Ok(0), "{skipped}");
    }
    assert_eq!(Jwks::parse(b"{}"), Err(JwksError));
}
