//! The store's HTTP API: its routes and responses.
