//! Serving and loading the page, and the hub behind it.

mod class;
mod etcd;
mod later;
mod nodes;
mod offline;
mod picture;
mod release;
mod serve;
mod start;
