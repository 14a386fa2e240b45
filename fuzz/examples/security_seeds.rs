//! Fills the corpora of the targets for the crate `security` from what Apache Kafka and Java were asked about,
//! `crates/logic/security/testdata`, and from the messages of RFC 7677.

use std::fs;
use std::path::Path;

fn main() -> std::io::Result<()> {
    let unquoted = |text: &str| text.trim_matches('"').replace(r#"\""#, "\"").replace(r"\\", r"\");
    let lines = |name: &str| fs::read_to_string(format!("../crates/logic/security/testdata/{name}.tsv"));
    let column = |line: &str, index| line.split('\t').nth(index).unwrap_or_default().to_owned();

    let jaas = lines("jaas")?;
    write("jaas_lines", jaas.lines().map(|line| unquoted(&column(line, 0)).into_bytes()))?;
    let mapped = lines("mapped-names")?;
    let rule = |line: &str| format!("{}\n{}", unquoted(&column(line, 0)), unquoted(&column(line, 1)));
    write("mapping_rules", mapped.lines().map(|line| rule(line).into_bytes()))?;
    let names = lines("distinguished-names")?;
    write("der_names", names.lines().map(|line| bytes(&column(line, 0))))?;
    let key = format!(r#"{{"keys":[{{"kty":"RSA","kid":"k","e":"AQAB","n":"{}"}}]}}"#, "q".repeat(342));
    let tokens = [
        "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4iLCJleHAiOjEwfQ.",
        "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhbm4iLCJpYXQiOjEsImV4cCI6OTk5OX0.c2ln",
    ];
    write("tokens", tokens.iter().map(|token| format!("{key}\n{token}").into_bytes()))?;
    let messages: [(u8, &[&str]); 4] = [
        (0, &["\0ann\0tiger"]),
        (
            1,
            &[
                "n,,n=user,r=rOprNGfwEbeRWgbNEkqO",
                "c=biws,r=rOprNGfwEbeRWgbNEkqO,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
            ],
        ),
        (3, &["n,,\u{1}auth=Bearer eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4iLCJleHAiOjEwfQ.\u{1}\u{1}", "\u{1}"]),
        (5, &["r=x,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="]),
    ];
    write(
        "sasl_messages",
        messages.iter().map(|(choice, messages)| {
            let framed =
                messages.iter().flat_map(|it| [&(it.len() as u16).to_be_bytes()[..], it.as_bytes()].concat());
            [*choice].into_iter().chain(framed).collect()
        }),
    )
}

fn write(target: &str, seeds: impl Iterator<Item = Vec<u8>>) -> std::io::Result<()> {
    let folder = Path::new("corpus").join(target);
    fs::create_dir_all(&folder)?;
    for (number, seed) in seeds.enumerate() {
        fs::write(folder.join(number.to_string()), seed)?;
    }
    Ok(())
}

fn bytes(hex: &str) -> Vec<u8> {
    let digits = (0..hex.len()).step_by(2).filter_map(|at| hex.get(at..at + 2));
    digits.filter_map(|pair| u8::from_str_radix(pair, 16).ok()).collect()
}
