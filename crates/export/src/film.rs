//! Exports a film. Each frame is drawn as SVG, and once the caller has turned the frames into
//! pixels, [`Animation`] combines them into a GIF.

use gif::{DisposalMethod, Encoder, EncodingError, Repeat};
use kvorum_playground::view::Frame;
use kvorum_render::format::clock::clock_text;

use super::cluster_view::cluster_view;
use super::svg::{Svg, TextStyle, truncate};

/// The width and height of a run's [`frame`], in pixels.
pub const SIZE: (u16, u16) = (800, 600);

/// Pixels are stored as RGBA.
const BYTES_PER_PIXEL: usize = 4;

/// Draws a frame as SVG: the cluster, with the time and the latest event below it.
pub fn frame(Frame { at, sentence, view, facts }: &Frame) -> String {
    // Sizes and positions in pixels.
    const CAPTION_HEIGHT: f64 = 52.0;
    const MARGIN: f64 = 16.0;
    const SENTENCE_LEFT: f64 = 130.0;

    let (width, height) = (f64::from(SIZE.0), f64::from(SIZE.1));
    let mut svg = Svg::new((width, height), "");
    svg.embed(&cluster_view(view, facts, (width, height - CAPTION_HEIGHT), ""), (0.0, 0.0));

    let first_baseline = height - 30.0;
    let second_baseline = height - 11.0;
    let ink = svg.colors.get("ink");
    svg.text((MARGIN, first_baseline), TextStyle::mono(15.0).bold(), ink, &clock_text(*at));

    let style = TextStyle::sans(14.0);
    let soft = svg.colors.get("ink-soft");
    let max_width = width - SENTENCE_LEFT - MARGIN;
    let (first_line, rest) = split_first_line(sentence, (max_width / style.char_width()) as usize);
    svg.text((SENTENCE_LEFT, first_baseline), style, soft, first_line);
    svg.text((SENTENCE_LEFT, second_baseline), style, soft, &truncate(rest, style, max_width));
    svg.finish()
}

/// Splits `text` into a first line of at most `max_chars` and the rest, at a space if possible.
fn split_first_line(text: &str, max_chars: usize) -> (&str, &str) {
    let Some((limit, _)) = text.char_indices().nth(max_chars) else { return (text, "") };
    let end = text[..limit].rfind(' ').unwrap_or(limit);
    (&text[..end], text[end..].trim_start())
}

/// An animated GIF. Each frame holds only the pixels that changed.
pub struct Animation {
    encoder: Encoder<Vec<u8>>,
    /// The pixels of the previous frame. This is empty until a frame has been added.
    previous: Vec<u8>,
    /// The width and height of every frame, in pixels.
    size: (u16, u16),
    /// How long a frame is shown, in hundredths of a second.
    delay: u16,
}

impl Animation {
    /// Starts a looping animation that shows each frame for `delay` hundredths of a second.
    pub fn new(size: (u16, u16), delay: u16) -> Result<Self, EncodingError> {
        let mut encoder = Encoder::new(Vec::new(), size.0, size.1, &[])?;
        encoder.set_repeat(Repeat::Infinite)?;
        Ok(Self { encoder, previous: Vec::new(), size, delay })
    }

    /// Adds a frame of RGBA pixels, row by row. The last frame is shown longer.
    ///
    /// # Panics
    ///
    /// If the number of pixels doesn't match the animation's size.
    pub fn add(&mut self, pixels: Vec<u8>, is_last: bool) -> Result<(), EncodingError> {
        /// The speed of color quantization, from 1 (best) to 30 (fastest).
        const QUANTIZER_SPEED: i32 = 30;
        /// In hundredths of a second.
        const LAST_FRAME_PAUSE: u16 = 200;

        let frame_len = usize::from(self.size.0) * usize::from(self.size.1) * BYTES_PER_PIXEL;
        assert_eq!(pixels.len(), frame_len, "a frame is whole");

        let area = Area::of_change(&pixels, &self.previous, self.size);
        let mut changes = self.changes_in(&area, &pixels);

        // The area lies within the frame, so these conversions can't fail.
        let to_u16 = |length: usize| u16::try_from(length).unwrap_or(u16::MAX);
        let (width, height) = (to_u16(area.width), to_u16(area.height));
        let mut frame = gif::Frame::from_rgba_speed(width, height, &mut changes, QUANTIZER_SPEED);
        frame.left = to_u16(area.left);
        frame.top = to_u16(area.top);
        frame.delay =
            if is_last { self.delay.saturating_add(LAST_FRAME_PAUSE) } else { self.delay };
        frame.dispose = DisposalMethod::Keep;

        self.previous = pixels;
        self.encoder.write_frame(&frame)
    }

    /// Copies `area` out of a frame's `pixels`. Those that haven't changed become transparent, so
    /// that the previous frame shows through.
    fn changes_in(&self, area: &Area, pixels: &[u8]) -> Vec<u8> {
        const TRANSPARENT: &[u8] = &[0; BYTES_PER_PIXEL];

        let mut changes = Vec::with_capacity(area.width * area.height * BYTES_PER_PIXEL);
        for y in area.top..area.top + area.height {
            for x in area.left..area.left + area.width {
                let start = (y * usize::from(self.size.0) + x) * BYTES_PER_PIXEL;
                let end = start + BYTES_PER_PIXEL;
                let pixel = &pixels[start..end];
                let is_unchanged = self.previous.get(start..end) == Some(pixel);
                changes.extend_from_slice(if is_unchanged { TRANSPARENT } else { pixel });
            }
        }
        changes
    }

    /// Returns the GIF file.
    pub fn finish(self) -> Result<Vec<u8>, EncodingError> {
        self.encoder.into_inner()
    }
}

/// A rectangle within a frame, in pixels.
struct Area {
    left: usize,
    top: usize,
    width: usize,
    height: usize,
}

impl Area {
    /// The bounding box of the changed pixels: everything for the first frame, and one pixel if
    /// nothing changed.
    fn of_change(pixels: &[u8], previous: &[u8], (width, height): (u16, u16)) -> Self {
        if previous.is_empty() {
            return Self { left: 0, top: 0, width: width.into(), height: height.into() };
        }

        let row_len = usize::from(width) * BYTES_PER_PIXEL;
        let rows = pixels.chunks(row_len).zip(previous.chunks(row_len));
        let changed_rows: Vec<(usize, (usize, usize))> = rows
            .enumerate()
            .filter_map(|(y, (new, old))| Some((y, changed_columns(new, old)?)))
            .collect();

        let top = changed_rows.first().map_or(0, |(y, _)| *y);
        let bottom = changed_rows.last().map_or(0, |(y, _)| *y);
        let left = changed_rows.iter().map(|(_, (first, _))| *first).min().unwrap_or(0);
        let right = changed_rows.iter().map(|(_, (_, last))| *last).max().unwrap_or(0);
        Self { left, top, width: right - left + 1, height: bottom - top + 1 }
    }
}

/// The first and last columns in which two rows of pixels differ, or `None` if they're identical.
fn changed_columns(new_row: &[u8], old_row: &[u8]) -> Option<(usize, usize)> {
    let pixels = || new_row.chunks(BYTES_PER_PIXEL).zip(old_row.chunks(BYTES_PER_PIXEL));
    let first = pixels().position(|(new, old)| new != old)?;
    let last = pixels().rposition(|(new, old)| new != old)?;
    Some((first, last))
}
