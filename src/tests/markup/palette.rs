//! The terms' colors, which the app and exported pictures share, as color-blind users see them.
//!
//! We simulate color blindness with the matrices of Machado, Oliveira, and Fernandes (2009) at full
//! severity, and measure differences in Oklab, where about 0.02 is just noticeable.

use kvorum_render::colors::{Colors, TERM_HUES};

/// A color's red, green, and blue light, without gamma.
type Linear = [f64; 3];
type Matrix = [[f64; 3]; 3];

const FULL_VISION: Matrix = [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]];
const PROTANOPIA: Matrix =
    [[0.1523, 1.0526, -0.2049], [0.1145, 0.7863, 0.0992], [-0.0039, -0.0481, 1.052]];
const DEUTERANOPIA: Matrix =
    [[0.3673, 0.8606, -0.228], [0.2801, 0.6725, 0.0474], [-0.0118, 0.0429, 0.9689]];
const TRITANOPIA: Matrix =
    [[1.2555, -0.0767, -0.1788], [-0.0784, 0.9308, 0.1476], [0.0047, 0.6914, 0.3039]];

const VISIONS: [(&str, Matrix); 4] = [
    ("full color vision", FULL_VISION),
    ("protanopia", PROTANOPIA),
    ("deuteranopia", DEUTERANOPIA),
    ("tritanopia", TRITANOPIA),
];

/// The least difference between terms that are 1, 2, 3, and 4 apart. Neighbors matter most, because
/// they meet in the logs.
const MIN_DIFFERENCES: [f64; 4] = [0.11, 0.075, 0.04, 0.04];

/// What WCAG 2.2 requires of text at level AA.
const MIN_CONTRAST: f64 = 4.5;

fn themes() -> [(&'static str, Colors); 2] {
    [("light", Colors::light()), ("dark", Colors::dark())]
}

fn multiply(matrix: Matrix, vector: [f64; 3]) -> [f64; 3] {
    matrix.map(|row| row.iter().zip(vector).map(|(weight, value)| weight * value).sum())
}

/// How a color such as `#1840a8` looks with the given vision.
fn perceive(hex: &str, vision: Matrix) -> Linear {
    let linear = [1, 3, 5].map(|start| {
        let value = f64::from(u8::from_str_radix(&hex[start..start + 2], 16).unwrap()) / 255.0;
        if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
    });
    multiply(vision, linear).map(|value| value.clamp(0.0, 1.0))
}

fn difference(first: Linear, second: Linear) -> f64 {
    const TO_CONES: Matrix =
        [[0.4122, 0.5363, 0.0514], [0.2119, 0.6807, 0.1074], [0.0883, 0.2817, 0.63]];
    const TO_OKLAB: Matrix =
        [[0.2105, 0.7936, -0.0041], [1.978, -2.4286, 0.4506], [0.0259, 0.7828, -0.8087]];

    let oklab = |color| multiply(TO_OKLAB, multiply(TO_CONES, color).map(f64::cbrt));
    oklab(first).iter().zip(oklab(second)).map(|(a, b)| (a - b).powi(2)).sum::<f64>().sqrt()
}

fn contrast(first: Linear, second: Linear) -> f64 {
    let luminance = |[red, green, blue]: Linear| 0.2126 * red + 0.7152 * green + 0.0722 * blue;
    let ratio = (luminance(first) + 0.05) / (luminance(second) + 0.05);
    ratio.max(1.0 / ratio)
}

#[test]
fn nearby_terms_differ_with_every_kind_of_color_vision() {
    for (theme, colors) in themes() {
        for (name, vision) in VISIONS {
            let color = |term| perceive(colors.term(term), vision);

            for term in 1..=TERM_HUES {
                for (later, minimum) in (term + 1..).zip(MIN_DIFFERENCES) {
                    let found = difference(color(term), color(later));
                    assert!(found >= minimum, "{term} and {later}, {theme}, {name}: {found:.3}");
                }
            }
        }
    }
}

#[test]
fn a_terms_color_is_readable_as_text_and_behind_text() {
    let on_cards = VISIONS.map(|(name, vision)| (name, vision, "surface"));
    let elsewhere = ["on-term", "ground", "surface-sunk", "role-leader-ground"]
        .map(|token| ("full color vision", FULL_VISION, token));

    for (theme, colors) in themes() {
        for (name, vision, token) in on_cards.into_iter().chain(elsewhere) {
            let background = perceive(colors.get(token), vision);

            for term in 1..=TERM_HUES {
                let found = contrast(perceive(colors.term(term), vision), background);
                assert!(found >= MIN_CONTRAST, "{term} on {token}, {theme}, {name}: {found:.2}");
            }
        }
    }
}
