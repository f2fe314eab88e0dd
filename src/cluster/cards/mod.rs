//! The node cards: what each one shows, and its buttons and menu.
//!
//! # Adding a field
//!
//! If the information only matters occasionally, add a status note in
//! `crates/render/src/content/notes.rs`. To add a permanent field, follow these steps:
//!
//! 1. Check whether `NodeView` already has the data. If it doesn't, add a field to it, and fill it
//!    in for simulated clusters in `playground` and for real ones in `trace`.
//! 2. Cards also show users' programs and real processes, which may lack some of Raft's state. Use
//!    `NodeView::has` to check for a `Part` before you show a value, and decide what to show while
//!    the node is down.
//! 3. Add the markup to `card.rs`, or to `header.rs` if the field belongs in the header. Cards come
//!    in four sizes, so decide what to show for each `Density`. The sizes are set in
//!    `crates/render/src/geometry/layout.rs`, and a card doesn't grow to fit its contents. If you
//!    add to the footer, subtract your field's width in `Props::log_space`.
//! 4. If the field is in the header, compare it in the `PartialEq` implementation for
//!    `HeaderProps`. Otherwise, Yew won't update the header when the value changes.
//! 5. Decide whether the field can lag briefly. In a large cluster, the cards take turns updating.
//!    If your field must always be current, add it to the state that `may_wait` compares in
//!    `staggered_updates.rs`.
//! 6. Style the field in `styles/cluster/cards.css` or one of the `card-*.css` files beside it.
//!    Both `Brief` and `Compact` cards have `data-density="compact"`, so use `[data-brief]` to tell
//!    them apart.
//! 7. If the field should appear in exported images, draw it in `crates/export/src/card.rs`
//!    as well. Exports don't use the card's HTML.
//!
//! Next, add a test to `src/tests/markup/cards.rs`. If you added a property, give it a value in
//! that file's `card_props` helper. Then run the tests and regenerate
//! `assets/startup/picture.html`, the copy of the cards that appears while the app loads:
//!
//! ```text
//! cargo test --bin page markup::cards
//! UPDATE_EXPECT=1 cargo test --bin page picture
//! ```
//!
//! Markup tests can't detect overlapping text, so check the result in a browser and update the
//! screenshots, as `CONTRIBUTING.md` explains. Finally, describe the field under "Read a card" in
//! `docs/learn/screen.md`.

pub(crate) mod badges;
pub(crate) mod buttons;
pub(crate) mod card;
pub(crate) mod click;
pub(crate) mod explanation;
pub(crate) mod header;
pub(crate) mod log_blocks;
pub(crate) mod menu;
pub(crate) mod process;
pub(crate) mod program;
pub(crate) mod staggered_updates;
pub(crate) mod store;
pub(crate) mod tally;
pub(crate) mod vote;
