//! Other ways to look at a run, which the user can show in place of the cluster view.
//!
//! These are the table of keys and values, the space-time diagram, the clients' operations, the
//! charts, and the differences between node states. The log view is in
//! [`crate::cluster::log_table`], because it shares its table with the cluster view.

pub(crate) mod charts;
pub(crate) mod clients;
pub(crate) mod data;
pub(crate) mod difference;
pub(crate) mod spacetime;

use yew::{Html, html};

/// The column headings of a table that serves as a diagram's text alternative.
fn table_head(headings: &[&'static str]) -> Html {
    let cells = headings.iter().map(|&name| html! { <th key={name} scope="col">{ name }</th> });
    html! { <thead><tr>{ for cells }</tr></thead> }
}
