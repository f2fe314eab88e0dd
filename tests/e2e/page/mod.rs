//! The page around the cluster: its modes, views, keys, settings and translation.

mod explore;
mod first_screen;
mod frame;
mod keyboard;
mod modes;
mod settings;
mod translation;
mod views;
