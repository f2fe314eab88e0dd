//! Checks whether two screenshots of the app would look the same to a user.
//!
//! The images are scaled to half size and slightly blurred before they're compared. This hides
//! antialiasing differences, such as those between browser versions, but still catches changes to
//! colors, symbols, and positions.

use color_quant::NeuQuant;
use dify::diff::get_results;
use image::imageops::{fast_blur, thumbnail};
use image::{ImageResult, Rgba};
use png::{ColorType, Compression, Encoder, EncodingError};

pub use image::RgbaImage;

/// A screenshot is this many times as wide and as tall as its stored picture.
const SCALE: u32 = 2;

/// The parameters of one comparison pass.
struct Pass {
    /// How much to blur both pictures, in pixels of a stored picture.
    blur: f32,
    /// How far apart two colors must be to count as different, from 0 (any distance) to 1 (as far
    /// as colors can be).
    threshold: f32,
    /// The fraction of pixels that may differ, to allow for noise and for the 256-color palette.
    tolerance: f64,
}

/// The first pass finds small but clear differences, such as a missing icon. The second finds large
/// but faint ones, such as a different background color.
const PASSES: [Pass; 2] = [
    Pass { blur: 0.8, threshold: 0.06, tolerance: 0.000_15 },
    Pass { blur: 2.0, threshold: 0.02, tolerance: 0.003 },
];

/// The largest possible squared distance between two colors in the YIQ color space.
const MAX_COLOR_DISTANCE: f32 = 35_215.0;
/// How strongly a [`Difference`] shows the pixels that haven't changed.
const UNCHANGED_OPACITY: Option<f32> = Some(0.3);

/// A visible difference between two pictures.
#[derive(Debug)]
pub struct Difference {
    /// How many pixels differ, at the stored size.
    pub pixel_count: i32,
    /// The percentage of pixels that differ.
    pub percent: f64,
    /// The left, top, right, and bottom edges of the changed area, in pixels of the screenshot.
    pub bounding_box: [u32; 4],
    /// A picture that shows the differing pixels in red and the others in gray.
    pub picture: RgbaImage,
}

pub fn decode_png(file: &[u8]) -> ImageResult<RgbaImage> {
    Ok(image::load_from_memory(file)?.into_rgba8())
}

/// Decodes a screenshot, and scales it to the size of a stored picture.
pub fn decode_and_downscale(screenshot: &[u8]) -> ImageResult<RgbaImage> {
    let image = decode_png(screenshot)?;
    Ok(thumbnail(&image, image.width() / SCALE, image.height() / SCALE))
}

/// Encodes a picture as a small PNG file of 256 colors. If that palette would visibly change a rare
/// color, the file keeps all colors instead. Fails if the picture is empty.
pub fn encode_compact_png(picture: &RgbaImage) -> Result<Vec<u8>, EncodingError> {
    let palette = NeuQuant::new(1, 256, picture.as_raw());
    let indices: Vec<u8> = picture.pixels().map(|pixel| palette.index_of(&pixel.0) as u8).collect();
    let indexed = encode(picture, &indices, Some(palette.color_map_rgb()))?;

    let looks_same =
        decode_png(&indexed).is_ok_and(|decoded| visible_difference(&decoded, picture).is_none());
    if looks_same { Ok(indexed) } else { encode(picture, picture.as_raw(), None) }
}

/// Encodes a PNG file with the dimensions of `picture`. `pixels` holds indices into the palette if
/// there is one, and RGBA values otherwise.
fn encode(
    picture: &RgbaImage,
    pixels: &[u8],
    palette: Option<Vec<u8>>,
) -> Result<Vec<u8>, EncodingError> {
    let mut png_bytes = Vec::new();
    let mut encoder = Encoder::new(&mut png_bytes, picture.width(), picture.height());
    encoder.set_color(if palette.is_some() { ColorType::Indexed } else { ColorType::Rgba });
    if let Some(palette) = palette {
        encoder.set_palette(palette);
    }
    encoder.set_compression(Compression::High);

    encoder.write_header()?.write_image_data(pixels)?;
    Ok(png_bytes)
}

/// Compares two pictures, and returns `None` if they would look the same to a user.
///
/// # Panics
/// If the pictures have different sizes.
pub fn visible_difference(stored: &RgbaImage, new: &RgbaImage) -> Option<Difference> {
    assert_eq!(stored.dimensions(), new.dimensions(), "pictures of one size");
    PASSES.iter().find_map(|pass| pass.compare(stored, new))
}

impl Pass {
    fn compare(&self, stored: &RgbaImage, new: &RgbaImage) -> Option<Difference> {
        let stored = fast_blur(stored, self.blur);
        let new = fast_blur(new, self.blur);

        let threshold = MAX_COLOR_DISTANCE * self.threshold * self.threshold;
        let (pixels, picture) =
            get_results(stored, new, threshold, false, UNCHANGED_OPACITY, &None, &None)?;

        let fraction = f64::from(pixels) / f64::from(picture.width() * picture.height());
        let area = changed_area(&picture);
        let difference = Difference {
            pixel_count: pixels,
            percent: fraction * 100.0,
            bounding_box: area,
            picture,
        };
        (fraction > self.tolerance).then_some(difference)
    }
}

/// Returns the left, top, right, and bottom edges of the pixels that `dify` has marked in red,
/// scaled to the size of the screenshot.
fn changed_area(picture: &RgbaImage) -> [u32; 4] {
    const RED: Rgba<u8> = Rgba([255, 0, 0, 255]);
    let changed = picture.enumerate_pixels().filter(|(.., pixel)| **pixel == RED);
    let edges =
        changed.fold([u32::MAX, u32::MAX, 0, 0], |[left, top, right, bottom], (x, y, _)| {
            [left.min(x), top.min(y), right.max(x + 1), bottom.max(y + 1)]
        });
    edges.map(|edge| edge.saturating_mul(SCALE))
}

#[cfg(test)]
mod tests {
    use image::imageops::{FilterType, resize};

    use super::*;

    const CARD_COLOR: [u8; 3] = [255, 254, 251];

    /// A picture of a card that has a border and a small icon.
    struct Scene {
        background_gray: u8,
        card_left: u32,
        border_color: [u8; 3],
        icon_color: [u8; 3],
    }

    const ORIGINAL: Scene = Scene {
        background_gray: 243,
        card_left: 100,
        border_color: [217, 213, 202],
        icon_color: [168, 116, 0],
    };

    impl Scene {
        fn draw(&self) -> RgbaImage {
            let left = self.card_left;
            RgbaImage::from_fn(360, 225, |x, y| {
                let [r, g, b] = if (left + 8..left + 18).contains(&x) && (70..80).contains(&y) {
                    self.icon_color
                } else if (left + 1..left + 119).contains(&x) && (61..129).contains(&y) {
                    CARD_COLOR
                } else if (left..left + 120).contains(&x) && (60..130).contains(&y) {
                    self.border_color
                } else {
                    [self.background_gray; 3]
                };
                Rgba([r, g, b, 255])
            })
        }
    }

    fn compare_with_original(scene: Scene) -> Option<Difference> {
        visible_difference(&ORIGINAL.draw(), &scene.draw())
    }

    #[test]
    fn a_stored_picture_matches_the_original_and_its_screenshot() {
        let picture = ORIGINAL.draw();
        let mut screenshot = std::io::Cursor::new(Vec::new());
        let full_size = resize(&picture, 720, 450, FilterType::Nearest);
        full_size.write_to(&mut screenshot, image::ImageFormat::Png).unwrap();

        let stored = decode_png(&encode_compact_png(&picture).unwrap()).unwrap();

        assert!(visible_difference(&stored, &picture).is_none());
        assert!(
            visible_difference(&stored, &decode_and_downscale(screenshot.get_ref()).unwrap())
                .is_none()
        );
    }

    #[test]
    fn a_missing_icon_is_detected_and_located() {
        let found = compare_with_original(Scene { icon_color: CARD_COLOR, ..ORIGINAL }).unwrap();

        // In a screenshot, the icon spans (216, 140) to (236, 160). Blurring widens that a little.
        let [left, top, right, bottom] = found.bounding_box;
        assert!(
            (206..=216).contains(&left) && (130..=140).contains(&top),
            "{:?}",
            found.bounding_box
        );
        assert!(
            (236..=246).contains(&right) && (160..=170).contains(&bottom),
            "{:?}",
            found.bounding_box
        );
    }

    #[test]
    fn a_recolored_icon_is_detected() {
        assert!(compare_with_original(Scene { icon_color: [179, 38, 30], ..ORIGINAL }).is_some());
    }

    #[test]
    fn a_card_that_moved_by_two_pixels_is_detected() {
        assert!(compare_with_original(Scene { card_left: 102, ..ORIGINAL }).is_some());
    }

    #[test]
    fn a_slightly_darker_background_changes_most_pixels() {
        let found = compare_with_original(Scene { background_gray: 236, ..ORIGINAL }).unwrap();
        assert!(found.percent > 50.0);
    }

    #[test]
    fn a_border_with_different_antialiasing_looks_the_same() {
        let lighter_border = Scene { border_color: [226, 223, 214], ..ORIGINAL };
        assert!(compare_with_original(lighter_border).is_none());
    }
}
