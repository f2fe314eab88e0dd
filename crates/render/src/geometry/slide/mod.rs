//! The layout of a slide, which both the embedded app and the exported stills use.
//!
//! A slide always has the same [`SIZE`], and is scaled as a whole to fit its frame. All lengths are
//! in pixels at that size. `styles/app/slide.css` repeats the ones that only affect text.
//!
//! ```text
//! ┌──────────────────────────┬────────┐
//! │ the nodes' cards         │ logs   │   the picture (`picture.rs`)
//! │ the clients' cards       │ You    │
//! ├──────────────────────────┴────────┤
//! │ a caption, or a question          │   the band (`band.rs`)
//! │ the choices                       │
//! │ ●●●○○                             │
//! └───────────────────────────────────┘
//! ```
//!
//! Fit a [`Band`] to the text first, and then give the rest to [`picture_layout`].

mod band;
mod needs;
mod picture;
#[cfg(test)]
mod tests;
mod text;

pub use band::{Band, Choices};
pub use needs::{CardRows, SlideNeeds, log_columns_for, logs_matter_in_lesson};
pub use picture::{
    LOG_FONT_SIZE, LOG_HEADING_HEIGHT, LOG_NAMES_WIDTH, SlideAreas, log_row_height, picture_layout,
};
pub(super) use picture::{SIGN_SCALE, card_sizes};
pub use text::{text_width, wrap};

/// The width and height of a slide.
pub const SIZE: (f64, f64) = (920.0, 560.0);
