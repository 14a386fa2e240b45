//! A trail beside a plain map, and in an offset.

use std::collections::BTreeMap;

use super::place::Position;
use super::trail::Trail;

fn counted(count: i64) -> Position {
    Position { time: None, count: Some(count) }
}

#[test]
fn a_trail_knows_the_same_rows_as_a_map() {
    let modes: [fn(i64) -> Position; 4] = [
        counted,
        |number| counted(i64::MAX - 19 + number),
        |number| Position { time: Some(number.into()), count: None },
        |number| Position { time: Some((number / 5).into()), count: Some(number % 5) },
    ];
    for at in modes {
        let mut trail = Trail::default();
        let mut map = BTreeMap::<Position, u32>::new();
        for step in 0..2000_u32 {
            let draw = crc_fast::crc32_iscsi(&step.to_be_bytes());
            let position = at((draw % 20).into());
            match draw / 20 % 30 {
                0 => {
                    trail.forget_behind(position);
                    map.retain(|own, _| *own <= position);
                }
                1 => {
                    let passed = (5..map.len()).map(|_| u64::from(map.pop_first().unwrap().1)).sum::<u64>();
                    assert_eq!(trail.forget_up_to(trail.start_for(5)), passed);
                }
                choice => {
                    let rows = 1 + choice / 25;
                    trail.note(position, rows);
                    map.extend((position > trail.start()).then_some((position, rows)));
                }
            }
            assert!((0..20).map(at).all(|it| trail.rows_at(it) == map.get(&it).copied().unwrap_or(0)));
            assert_eq!(Trail::read(&trail.text(at(19)), at(19)).as_ref(), Some(&trail));
        }
    }
}

#[test]
fn an_offset_has_the_last_gaps_that_are_still_open() {
    let mut trail = Trail::default();
    let end = counted(1000);
    (1..=500).for_each(|half| trail.note(counted(2 * half), 1));
    assert_eq!(Trail::read(&trail.text(end), end).unwrap().start(), counted(800));
    (1..=500).for_each(|half| trail.note(counted(2 * half - 1), 1));
    assert_eq!(trail.text(end), ", ,1,1000,1 ,999");
}

#[test]
fn a_damaged_text_or_that_of_another_position_is_no_trail() {
    for text in ["", ",5", ", ,4", ",x ,5", ", ,1,0,1 ,4", ", ,1,9,1 ,4", ",3 ,-1 ,3"] {
        assert_eq!(Trail::read(text, counted(5)), None, "{text}");
    }
}
