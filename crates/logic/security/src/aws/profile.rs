//! The files `~/.aws/credentials` and `~/.aws/config`.

use super::AwsKeys;

/// The entries below the first of these headings.
///
/// # Errors
/// If the file is not text, or the profile gets its keys from a role, a process or SSO.
pub fn entries(file: &[u8], headings: &[&String]) -> Result<Vec<(String, String)>, String> {
    let text = types::text::decode(file).map_err(|error| error.to_string())?;
    let lines = text.lines().map(plain_line);
    let mut lines = lines.skip_while(|line| headings.iter().all(|heading| *heading != line));
    let heading = lines.next().unwrap_or_default();
    let lines = Vec::from_iter(lines.take_while(|line| !line.starts_with('[')));
    let pairs = lines.iter().filter_map(|line| line.split_once('='));
    let entry = |(key, value): (&str, &str)| match key.trim() {
        // The SDK prefers each of these entries to the keys of the same profile.
        key @ ("role_arn" | "credential_process" | "sso_account_id") => {
            Err(format!("{heading} has {key}, which is not supported"))
        }
        key => Ok((key.to_owned(), value.trim().to_owned())),
    };
    pairs.map(entry).collect()
}

/// The keys among the entries of a profile.
pub fn keys(entries: &[(String, String)]) -> Option<AwsKeys> {
    let get = |name: &str| entries.iter().find(|(key, _)| key == name).map(|(_, value)| value.clone());
    AwsKeys::named(&get, ["aws_access_key_id", "aws_secret_access_key", "aws_session_token"])
}

/// A line without its comment. A heading also loses its needless spaces.
fn plain_line(line: &str) -> String {
    let line = line.trim();
    if let Some((name, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        return format!("[{}]", Vec::from_iter(name.split_whitespace()).join(" "));
    }
    let comment = [" #", " ;", "\t#", "\t;"].iter().filter_map(|mark| line.find(mark)).min();
    line[..comment.unwrap_or(line.len())].to_owned()
}
