//! Aiven's templates of names, such as `{{topic}}-{{partition}}-{{start_offset:padding=true}}`.

use types::java_dates::DatePattern;

use crate::naming::{Piece, Template};

const UNIQUE: &str =
    "needs {{topic}}, {{partition}} and {{start_offset}}, with more than digits between them";

/// Refuses a template by which two files could get one name.
pub(super) fn parse(text: &str) -> Result<Template, &'static str> {
    let (mut pieces, mut rest, mut is_separated) = (Vec::new(), text, true);
    while let Some((before, opened)) = rest.split_once("{{") {
        let (name, after) = opened.split_once("}}").ok_or("has {{ without }}")?;
        let piece = variable(name.trim()).ok_or(
            "only the variables topic, partition, start_offset, timestamp and utc_date are supported",
        )?;
        is_separated |= before.contains(|letter: char| !letter.is_ascii_digit());
        if !matches!(piece, Piece::Time(_)) && !std::mem::take(&mut is_separated) {
            return Err(UNIQUE);
        }
        pieces.extend([Piece::Text(before.into()), piece]);
        rest = after;
    }
    pieces.push(Piece::Text(rest.into()));
    *pieces.iter_mut().rfind(|piece| matches!(piece, Piece::Topic)).ok_or(UNIQUE)? = Piece::Origin;
    pieces.iter().find(|piece| matches!(piece, Piece::Partition { .. })).ok_or(UNIQUE)?;
    pieces.iter().find(|piece| matches!(piece, Piece::Offset { .. })).ok_or(UNIQUE)?;
    let template = Template(pieces);
    template.check().map(|()| template)
}

fn variable(name: &str) -> Option<Piece> {
    let time = |pattern| DatePattern::new(pattern).ok().map(Piece::Time);
    match name {
        "topic" => Some(Piece::Topic),
        "partition" | "partition:padding=false" => Some(Piece::Partition { width: 0 }),
        "partition:padding=true" => Some(Piece::Partition { width: 10 }),
        "start_offset" | "start_offset:padding=false" => Some(Piece::Offset { width: 0 }),
        "start_offset:padding=true" => Some(Piece::Offset { width: 20 }),
        "utc_date" => time("yyyy-MM-dd"),
        _ => match name.strip_prefix("timestamp:unit=")? {
            "yyyy" | "YYYY" => time("yyyy"),
            unit @ ("MM" | "dd" | "HH") => time(unit),
            _ => None,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_must_give_each_file_its_own_name() {
        assert!(
            parse("{{ topic }}/{{timestamp:unit=yyyy}}{{timestamp:unit=MM}}/{{partition}}-{{start_offset}}")
                .is_ok()
        );
        for text in [
            "{{key}}",
            "{{topic}}-{{partition}}",
            "{{topic}}-{{start_offset}}",
            "{{partition}}-{{start_offset}}",
            "{{topic}}-{{partition}}0{{start_offset}}",
            "../{{topic}}-{{partition}}-{{start_offset}}",
            "{{topic",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
