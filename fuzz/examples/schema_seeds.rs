//! Fills `corpus/schema_texts` and `corpus/schema_data` from `crates/logic/schemas/testdata`.

#[path = "../../crates/logic/schemas/src/mutations/seeds.rs"]
mod seeds;

use std::fs;
use std::path::Path;

fn main() -> std::io::Result<()> {
    for (number, (schema, data)) in seeds::all().iter().enumerate() {
        for (target, second) in [("schema_texts", schema.as_bytes()), ("schema_data", data.as_slice())] {
            let folder = Path::new("corpus").join(target);
            fs::create_dir_all(&folder)?;
            fs::write(folder.join(number.to_string()), [schema.as_bytes(), second].join(&0))?;
        }
    }
    Ok(())
}
