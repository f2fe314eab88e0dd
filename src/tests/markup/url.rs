//! The URL parameters that choose the initial cluster and the layout.

use kvorum_playground::Speed;
use kvorum_render::format::address::StartOptions;

use crate::model::layout::screen::{Mode, Screen};

/// Stands in for the seed that the app picks when the URL has none.
const RANDOM_SEED: u64 = 77;

fn start_options(query: &str) -> StartOptions {
    StartOptions::asked_for(query, || RANDOM_SEED)
}

#[test]
fn the_url_sets_the_initial_cluster() {
    let options = start_options("?seed=42&nodes=7&speed=1000&paused");

    assert_eq!(options.seed, 42);
    assert_eq!(options.nodes, 7);
    assert_eq!(options.speed, Some(Speed::new(1_000)));
    assert!(options.paused);
}

#[test]
fn by_default_five_nodes_play_with_a_random_seed() {
    let options = start_options("");

    assert_eq!(options.seed, RANDOM_SEED);
    assert_eq!(options.nodes, 5);
    assert_eq!(options.speed, None);
    assert!(!options.paused);
}

#[test]
fn invalid_or_disabled_parameters_fall_back_to_the_defaults() {
    let options = start_options("?nodes=1000&seed=minus&paused=0");

    assert_eq!(options.seed, RANDOM_SEED);
    assert_eq!(options.nodes, 5);
    assert!(!options.paused);
}

#[test]
fn a_url_without_layout_parameters_gives_the_default_screen() {
    assert_eq!(Screen::from_query("?seed=1"), Screen::default());
}

#[test]
fn the_projector_parameter_enables_projector_mode_unless_it_is_zero() {
    assert!(Screen::from_query("?projector").projector);
    assert!(!Screen::from_query("?projector=0").projector);
}

#[test]
fn the_embed_parameter_selects_the_parts_to_show() {
    let embedded_parts = |query| Screen::from_query(query).embed;

    assert_eq!(embedded_parts("?embed=events,stage").as_deref(), Some("stage events"));
    assert_eq!(embedded_parts("?embed=false"), None);

    // Without a valid list, the default parts are shown.
    assert_eq!(embedded_parts("?embed").as_deref(), Some("stage timeline"));
    assert_eq!(embedded_parts("?embed=nonsense").as_deref(), Some("stage timeline"));
}

#[test]
fn a_slide_has_no_other_parts() {
    let screen = Screen::from_query("?embed=slide");

    assert!(screen.is_slide());
    assert!(!screen.has_tabs());
    assert!(!Screen::from_query("?embed=events,slide").is_slide());
}

#[test]
fn the_mode_parameter_selects_the_mode() {
    for (mode, name) in [
        (Mode::Watch, "watch"),
        (Mode::Play, "play"),
        (Mode::Study, "study"),
        (Mode::Faults, "faults"),
        (Mode::Details, "details"),
    ] {
        assert_eq!(Screen::from_query(&format!("?mode={name}&seed=1")).mode, mode);
    }
}
