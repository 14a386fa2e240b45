//! Protobuf's binary format, without a schema: a message is a sequence of numbered values.

const CUT: &str = "the bytes end inside a field";

/// The values are the lowest three bits of a tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WireType {
    Varint,
    Fixed64,
    Sized,
    Group,
    GroupEnd,
    Fixed32,
}

/// One occurrence of a field. It has bits or bytes, depending on its wire type.
#[derive(Clone, Copy, Debug)]
pub(super) struct Item<'a> {
    pub number: i32,
    pub wire_type: WireType,
    pub bits: u64,
    pub bytes: &'a [u8],
}

impl<'a> Item<'a> {
    /// The item with the default value of every type: zero, or no bytes.
    pub fn empty(number: i32, wire_type: WireType) -> Self {
        Self { number, wire_type, bits: 0, bytes: &[] }
    }

    pub fn sized(number: i32, bytes: &'a [u8]) -> Self {
        Self { bytes, ..Self::empty(number, WireType::Sized) }
    }

    pub fn varint(number: i32, value: i64) -> Self {
        Self { bits: value as u64, ..Self::empty(number, WireType::Varint) }
    }

    pub fn is_empty(&self) -> bool {
        self.bits == 0 && self.bytes.is_empty()
    }

    pub fn text(&self) -> Result<&'a str, &'static str> {
        str::from_utf8(self.bytes).map_err(|_| "a string is not UTF-8")
    }

    /// This item with the value at the start of `rest`, which has no tag. The content of a group is not read.
    #[inline]
    pub fn read_value(mut self, rest: &mut &'a [u8]) -> Result<Self, &'static str> {
        let little_endian = |bytes: &[u8]| bytes.iter().rfold(0, |bits, byte| bits << 8 | u64::from(*byte));
        match self.wire_type {
            WireType::Varint => self.bits = read_varint(rest)?,
            WireType::Fixed32 => self.bits = little_endian(rest.split_off(..4).ok_or(CUT)?),
            WireType::Fixed64 => self.bits = little_endian(rest.split_off(..8).ok_or(CUT)?),
            WireType::Sized => {
                let length = usize::try_from(read_varint(rest)?).map_err(|_| CUT)?;
                self.bytes = rest.split_off(..length).ok_or(CUT)?;
            }
            WireType::Group | WireType::GroupEnd => {}
        }
        Ok(self)
    }

    #[inline]
    pub fn write(&self, out: &mut Vec<u8>) {
        write_varint((self.number as u64) << 3 | self.wire_type as u64, out);
        self.write_value(out);
    }

    #[inline]
    pub fn write_value(&self, out: &mut Vec<u8>) {
        match self.wire_type {
            WireType::Varint => write_varint(self.bits, out),
            WireType::Fixed32 => out.extend_from_slice(&self.bits.to_le_bytes()[..4]),
            WireType::Fixed64 => out.extend_from_slice(&self.bits.to_le_bytes()),
            WireType::Sized => {
                write_varint(self.bytes.len() as u64, out);
                out.extend_from_slice(self.bytes);
            }
            WireType::Group => {
                out.extend_from_slice(self.bytes);
                Self::empty(self.number, WireType::GroupEnd).write(out);
            }
            WireType::GroupEnd => {}
        }
    }
}

/// The items inside the occurrences of a message. Several occurrences are one message, as if their bytes were joined.
pub(super) fn items<'a>(occurrences: &[Item<'a>]) -> Result<Vec<Item<'a>>, &'static str> {
    // An item has at least two bytes.
    let mut items = Vec::with_capacity(occurrences.first().map_or(0, |it| (it.bytes.len() / 2).min(32)));
    for mut rest in occurrences.iter().map(|occurrence| occurrence.bytes) {
        while !rest.is_empty() {
            let item = read_item(&mut rest)?;
            items.push(match item.wire_type {
                WireType::Group => Item { bytes: read_group(item.number, &mut rest)?, ..item },
                WireType::GroupEnd => return Err("a group ends that has not begun"),
                _ => item,
            });
        }
    }
    Ok(items)
}

/// The value that counts for a field that is not repeated.
pub(super) fn last<'a>(items: &[Item<'a>], number: i32) -> Item<'a> {
    items.iter().rfind(|item| item.number == number).copied().unwrap_or(Item::sized(number, &[]))
}

pub(super) fn all<'a>(items: &[Item<'a>], number: i32) -> Vec<Item<'a>> {
    items.iter().filter(|item| item.number == number).copied().collect()
}

fn read_group<'a>(number: i32, rest: &mut &'a [u8]) -> Result<&'a [u8], &'static str> {
    let (start, mut length, mut open) = (*rest, 0, vec![number]);
    while !open.is_empty() {
        length = start.len() - rest.len();
        let item = read_item(rest)?;
        if item.wire_type == WireType::Group {
            open.push(item.number);
        } else if item.wire_type == WireType::GroupEnd && open.pop() != Some(item.number) {
            return Err("a group ends with the number of another field");
        }
    }
    Ok(&start[..length])
}

#[inline]
fn read_item<'a>(rest: &mut &'a [u8]) -> Result<Item<'a>, &'static str> {
    use WireType::{Fixed32, Fixed64, Group, GroupEnd, Sized, Varint};
    let tag = u32::try_from(read_varint(rest)?)
        .ok()
        .filter(|tag| *tag >= 8)
        .ok_or("a field has an impossible number")?;
    let wire_type = [Varint, Fixed64, Sized, Group, GroupEnd, Fixed32]
        .get(tag as usize & 7)
        .ok_or("a field has an unknown wire type")?;
    Item::empty((tag >> 3) as i32, *wire_type).read_value(rest)
}

#[inline]
fn read_varint(rest: &mut &[u8]) -> Result<u64, &'static str> {
    let mut bits = 0;
    for shift in (0..64).step_by(7) {
        let byte = *rest.split_off_first().ok_or(CUT)?;
        bits |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(bits);
        }
    }
    Err("a number has more than ten bytes")
}

#[inline]
fn write_varint(mut bits: u64, out: &mut Vec<u8>) {
    while bits >= 0x80 {
        out.push(bits as u8 | 0x80);
        bits >>= 7;
    }
    out.push(bits as u8);
}
