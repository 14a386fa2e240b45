//! `krb5.conf`. Of several values for one name, the first counts.

use crate::error::{Cause, Error, Result};
use crate::key::Enctype;

const INCLUDES_MAX: usize = 256;
const DEPTH_MAX: usize = 8;

/// The settings.
#[derive(Clone, Debug, Default)]
pub struct Config {
    /// Values by their section, groups and name.
    values: Vec<(Vec<String>, String)>,
    includes: usize,
    pub(crate) clock_skew_ms: i64,
    pub(crate) lifetime_ms: i64,
    pub(crate) permitted: Vec<Enctype>,
    pub(crate) for_logins: Vec<Enctype>,
    pub(crate) for_services: Vec<Enctype>,
    /// How long one KDC may take: Java's `kdc_timeout`.
    pub kdc_timeout_ms: u64,
}

/// A line that names other files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Include<'a> {
    /// `include`
    File(&'a str),
    /// `includedir`
    Directory(&'a str),
}

type ReadFiles<'a> = &'a dyn Fn(Include<'_>) -> Result<Vec<String>>;

impl Config {
    /// Reads the texts of files. `read` gives the texts of included ones.
    pub fn parse(texts: &[String], read: ReadFiles<'_>) -> Result<Self> {
        let mut config = Self::default();
        for text in texts {
            config.add(text, read, 0)?;
        }
        config.clock_skew_ms = config.duration_ms("clockskew", 1000, 300_000)?;
        config.lifetime_ms = config.duration_ms("ticket_lifetime", 1000, 86_400_000)?;
        // Java counts milliseconds, Heimdal seconds.
        config.kdc_timeout_ms = config.duration_ms("kdc_timeout", 1, 3000)?.max(1000).unsigned_abs();
        config.permitted = config.enctypes("permitted_enctypes", &Enctype::ALL)?;
        config.for_logins = config.enctypes("default_tkt_enctypes", &config.permitted)?;
        config.for_services = config.enctypes("default_tgs_enctypes", &config.permitted)?;
        Ok(config)
    }

    fn add(&mut self, text: &str, read: ReadFiles<'_>, depth: usize) -> Result<()> {
        let mut path: Vec<String> = Vec::new();
        let lines = text.lines().map(str::trim);
        let mut lines = lines.filter(|line| !line.is_empty() && !line.starts_with(['#', ';'])).peekable();
        while let Some(line) = lines.next() {
            if let Some((word @ ("include" | "includedir"), name)) = line.split_once([' ', '\t']) {
                let include = if word == "include" { Include::File } else { Include::Directory };
                for text in read(include(name.trim()))? {
                    self.includes += 1;
                    if depth >= DEPTH_MAX || self.includes > INCLUDES_MAX {
                        return Err(wrong(line, "includes itself, or too many files"));
                    }
                    self.add(&text, read, depth + 1)?;
                }
            } else if let Some((section, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
                path = vec![section.trim().to_ascii_lowercase()];
            } else if line.starts_with('}') && path.len() > 1 {
                path.pop();
            } else if !path.is_empty() {
                let (name, value) = line.split_once('=').ok_or_else(|| wrong(line, "is not NAME = VALUE"))?;
                let value = [" #", "\t#", " ;"]
                    .iter()
                    .fold(value, |value, mark| value.split(mark).next().unwrap_or(value))
                    .trim();
                path.push(name.trim().trim_end_matches('*').trim_matches('"').to_owned());
                if path.len() > DEPTH_MAX
                    || path.iter().any(|name| name.len() > 255)
                    || self.values.len() >= 50_000
                {
                    return Err(wrong(line, "exceeds the limits for depth, names or values"));
                }
                if value != "{" && lines.next_if_eq(&"{").is_none() {
                    self.values.push((path.clone(), value.trim_matches('"').to_owned()));
                    path.pop();
                }
            }
        }
        Ok(())
    }

    /// `java.security.krb5.realm` and `java.security.krb5.kdc`, in which colons separate hosts. A number is taken as a port.
    pub fn set_default_realm(&mut self, realm: &str, kdcs: &str) {
        let mut hosts = String::new();
        for part in kdcs.split(':') {
            hosts.push(if part.parse::<u16>().is_ok() { ':' } else { ' ' });
            hosts.push_str(part);
        }
        for (path, value) in
            [(&["libdefaults", "default_realm"][..], realm), (&["realms", realm, "kdc"], &hosts)]
        {
            self.values.retain(|(found, _)| found != path);
            self.values.push((path.iter().map(|name| (*name).to_owned()).collect(), value.to_owned()));
        }
    }

    fn all(&self, path: &[&str]) -> Vec<&str> {
        let is_wanted = |found: &[String]| {
            found.len() == path.len() && found.iter().zip(path).all(|(a, b)| a.eq_ignore_ascii_case(b))
        };
        self.values.iter().filter(|(found, _)| is_wanted(found)).map(|(_, value)| value.as_str()).collect()
    }

    /// A value of `[libdefaults]`.
    pub fn setting(&self, name: &str) -> Option<&str> {
        self.all(&["libdefaults", name]).first().copied()
    }

    /// The realm of names that have none.
    pub fn default_realm(&self) -> Option<&str> {
        self.setting("default_realm")
    }

    /// Tries `a.b.c`, `.b.c`, `b.c`, `.c` and `c`.
    pub(crate) fn realm_of_host(&self, mut host: &str) -> Option<&str> {
        loop {
            if let Some(realm) = self.all(&["domain_realm", host]).first() {
                return Some(realm);
            }
            host = &host[host.find('.')?.max(1)..];
        }
    }

    /// The hosts and ports of a realm's KDCs. Without any, DNS is to be asked.
    pub fn kdcs(&self, realm: &str) -> Result<Vec<(&str, u16)>> {
        let mut kdcs = Vec::new();
        for kdc in
            self.all(&["realms", realm, "kdc"]).into_iter().flat_map(words).filter(|kdc| !kdc.contains("://"))
        {
            let kdc = kdc.trim_start_matches("tcp/").trim_start_matches("udp/");
            let (host, port) = kdc
                .rsplit_once(':')
                .filter(|(host, _)| host.ends_with(']') || !host.contains(':'))
                .unwrap_or((kdc, "88"));
            kdcs.push((
                host.trim_matches(['[', ']']),
                port.parse().map_err(|_| wrong(kdc, "is not HOST:PORT"))?,
            ));
        }
        let lookup = self.setting("dns_lookup_kdc").or(self.setting("dns_fallback")).unwrap_or_default();
        if kdcs.is_empty() && words("false no n off nil 0").any(|word| word.eq_ignore_ascii_case(lookup)) {
            return Err(wrong(
                realm,
                "needs kdc = HOST under [realms], or dns_lookup_kdc = true; HTTPS proxies are not used",
            ));
        }
        Ok(kdcs)
    }

    fn duration_ms(&self, name: &str, unit_ms: i64, default_ms: i64) -> Result<i64> {
        self.setting(name).map_or(Ok(default_ms), |text| {
            duration_ms(text, unit_ms).ok_or_else(|| wrong(name, "is no duration such as 300, 10h or 1:30"))
        })
    }

    fn enctypes(&self, name: &str, permitted: &[Enctype]) -> Result<Vec<Enctype>> {
        let mut chosen = Vec::new();
        for word in words(&self.setting(name).unwrap_or("default").to_ascii_lowercase()) {
            let named = word.trim_start_matches(['+', '-']);
            for enctype in permitted
                .iter()
                .filter(|it| matches!(named, "default" | "aes") || it.names().contains(&named))
            {
                if word.starts_with('-') {
                    chosen.retain(|other| other != enctype);
                } else if !chosen.contains(enctype) {
                    chosen.push(*enctype);
                }
            }
        }
        if chosen.is_empty() {
            Err(wrong(name, "has no permitted AES type; RC4 and DES are not supported"))
        } else {
            Ok(chosen)
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', '\t', ',']).filter(|word| !word.is_empty())
}

fn wrong(what: &str, why: &str) -> Error {
    Cause::Configuration.error(&format!("\"{what:.200}\" in krb5.conf {why}"))
}

/// `90`, `1:30[:00]` or `1d 2h 3m 4s`. Units may be spelled out.
fn duration_ms(text: &str, unit_ms: i64) -> Option<i64> {
    let count = |digits: &str| digits.parse::<u32>().ok().map(i64::from);
    if text.contains(':') {
        return text
            .splitn(3, ':')
            .zip([3_600_000, 60_000, 1000])
            .map(|(digits, unit)| Some(count(digits)? * unit))
            .sum();
    }
    let (mut rest, mut sum) = (text, 0);
    for _ in 0..4 {
        let (digits, after) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
        let (unit, after) = after.split_at(after.bytes().take_while(|byte| !byte.is_ascii_digit()).count());
        sum += count(digits)?
            * match unit.trim() {
                "" => unit_ms,
                "s" | "sec" | "seconds" => 1000,
                "m" | "min" | "minutes" => 60_000,
                "h" | "hr" | "hour" | "hours" => 3_600_000,
                "d" | "day" | "days" => 86_400_000,
                _ => return None,
            };
        if after.is_empty() {
            return Some(sum);
        }
        rest = after;
    }
    None
}
