//! Earlier names of the library's items, which keep working.
//!
//! Rust can't deprecate a re-export, and a type alias can't name a tuple struct's constructor or import an enum's variants.
//! Such items and functions are therefore re-exported under their earlier names, and only hidden from the documentation.

/// An earlier path of three modules.
#[deprecated(since = "0.3.0", note = "use `drawing`, `format` and `geometry` without `ui::`")]
pub mod ui {
    pub use crate::{drawing, format, geometry};
}
