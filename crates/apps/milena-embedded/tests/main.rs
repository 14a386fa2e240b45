//! Tests of the public interface. They are one program, because each program is linked with all crates below it.

mod embedded;
