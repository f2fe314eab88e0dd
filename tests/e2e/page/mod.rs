//! The page around the cluster: its modes, views, keys, settings and translation.

mod browsers;
mod clicks;
mod controls;
mod dialogs;
mod explore;
mod first_screen;
mod focus;
mod frame;
mod idle;
mod keyboard;
mod log_table;
mod modes;
mod phone;
mod settings;
mod slides;
mod translation;
mod views;
