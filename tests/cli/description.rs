//! A newcomer should find the same description of Kvorum wherever they look first.

use crate::binary;

/// The description of the `kvorum` package.
fn description() -> &'static str {
    let mut lines = include_str!("../../Cargo.toml").lines();
    let quoted = lines.find_map(|line| line.strip_prefix("description = "));
    quoted.expect("the package has a description").trim_matches('"')
}

/// Joins wrapped lines, and ignores case so that the description can appear within a sentence.
fn normalize(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

#[test]
fn the_help_starts_with_the_packages_description() {
    let help = String::from_utf8(binary::run(&["--help"]).stdout).unwrap();

    assert!(normalize(&help).starts_with(&normalize(description())), "{help}");
}

#[test]
fn the_readme_starts_with_the_packages_description() {
    let readme = normalize(include_str!("../../README.md"));

    assert!(readme.starts_with(&normalize(&format!("# Kvorum Kvorum is {}.", description()))));
}
