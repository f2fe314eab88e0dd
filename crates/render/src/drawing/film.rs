//! Films: the frames as SVG, and an animated picture of their pixels.

use gif::{DisposalMethod, Encoder, EncodingError, Repeat};
use kvorum_playground::view::{Frame, StageFacts};

use super::stage::stage_of_facts;
use super::svg::{Svg, TextStyle, cut};
use crate::content::facts_of_released;
use crate::format::clock::clock_text;

/// The size of a frame in pixels, and how much of its height is below the stage.
pub const SIZE: (u16, u16) = (800, 600);
const CAPTION: f64 = 52.0;

/// Draws a frame: the stage, and below it the time and the latest event.
pub fn frame(frame: &Frame) -> String {
    frame_of_facts(frame, &facts_of_released(&frame.view, &frame.motion))
}

/// Like [`frame`], but from the same typed messages and requests that the app draws.
pub fn frame_of_facts(Frame { at, sentence, view, .. }: &Frame, facts: &StageFacts) -> String {
    let (width, height) = (f64::from(SIZE.0), f64::from(SIZE.1));
    let mut svg = Svg::new((width, height), "");
    svg.picture(&stage_of_facts(view, facts, (width, height - CAPTION), ""), (0.0, 0.0));
    let (ink, soft) = (svg.colors.get("ink"), svg.colors.get("ink-soft"));
    let (clock, words) = (TextStyle::mono(15.0).bold(), TextStyle::sans(14.0));
    svg.text((16.0, height - 30.0), clock, ink, &clock_text(*at));
    let [first, second] = two_lines(sentence, ((width - 146.0) / words.letter()) as usize);
    svg.text((130.0, height - 30.0), words, soft, first);
    svg.text((130.0, height - 11.0), words, soft, &cut(second, words, width - 146.0));
    svg.finish()
}

/// A sentence in two lines, of which the first has at most so many letters.
fn two_lines(sentence: &str, max: usize) -> [&str; 2] {
    let Some((end, _)) = sentence.char_indices().nth(max) else { return [sentence, ""] };
    let space = sentence[..end].rfind(' ').unwrap_or(end);
    [&sentence[..space], sentence[space..].trim_start()]
}

/// An animated GIF. Each frame holds only the pixels that changed.
pub struct Animation {
    encoder: Encoder<Vec<u8>>,
    /// The pixels of the last frame.
    before: Vec<u8>,
    /// How long a frame is shown, in hundredths of a second.
    delay: u16,
}

impl Animation {
    /// A looping animation of size [`SIZE`].
    pub fn new(delay: u16) -> Result<Self, EncodingError> {
        let mut encoder = Encoder::new(Vec::new(), SIZE.0, SIZE.1, &[])?;
        encoder.set_repeat(Repeat::Infinite)?;
        Ok(Self { encoder, before: Vec::new(), delay })
    }

    /// Adds a frame of RGBA pixels, row by row. The last frame is shown longer.
    ///
    /// # Panics
    ///
    /// If the number of pixels does not match [`SIZE`].
    pub fn add(&mut self, pixels: Vec<u8>, is_last: bool) -> Result<(), EncodingError> {
        /// The speed of color quantization, from 1 (best) to 30 (fastest).
        const QUANTIZER_SPEED: i32 = 30;

        let width = usize::from(SIZE.0);
        assert_eq!(pixels.len(), width * usize::from(SIZE.1) * 4, "a frame is whole");
        let area = Area::of_change(&pixels, &self.before);
        let mut changed = Vec::with_capacity(area.width * area.height * 4);
        for y in area.top..area.top + area.height {
            for x in area.left..area.left + area.width {
                let place = (y * width + x) * 4;
                let pixel = &pixels[place..place + 4];
                let is_same = self.before.get(place..place + 4) == Some(pixel);
                // A transparent pixel shows the previous frame.
                changed.extend_from_slice(if is_same { &[0; 4] } else { pixel });
            }
        }
        // All of them are within the size of a frame.
        let side = |side: usize| u16::try_from(side).unwrap_or(u16::MAX);
        let (width, height) = (side(area.width), side(area.height));
        let mut frame = gif::Frame::from_rgba_speed(width, height, &mut changed, QUANTIZER_SPEED);
        (frame.left, frame.top) = (side(area.left), side(area.top));
        frame.delay = if is_last { self.delay.saturating_add(200) } else { self.delay };
        frame.dispose = DisposalMethod::Keep;
        self.before = pixels;
        self.encoder.write_frame(&frame)
    }

    /// Returns the GIF file.
    pub fn finish(self) -> Result<Vec<u8>, EncodingError> {
        self.encoder.into_inner()
    }
}

/// A part of a frame, in pixels.
struct Area {
    left: usize,
    top: usize,
    width: usize,
    height: usize,
}

impl Area {
    /// The bounding box of the changed pixels: everything for the first frame, and one pixel if
    /// nothing changed.
    fn of_change(pixels: &[u8], before: &[u8]) -> Self {
        if before.is_empty() {
            return Self { left: 0, top: 0, width: SIZE.0.into(), height: SIZE.1.into() };
        }
        let row = usize::from(SIZE.0) * 4;
        let rows = pixels.chunks(row).zip(before.chunks(row));
        let changed = |(y, (new, old)): (usize, (&[u8], &[u8]))| {
            let differs = |(new, old): (&[u8], &[u8])| new != old;
            let pixels = || new.chunks(4).zip(old.chunks(4));
            let first = pixels().position(differs)?;
            let last = pixels().rposition(differs)?;
            Some((y, first, last))
        };
        let changed: Vec<_> = rows.enumerate().filter_map(changed).collect();
        let top = changed.first().map_or(0, |(y, ..)| *y);
        let bottom = changed.last().map_or(0, |(y, ..)| *y);
        let left = changed.iter().map(|(_, first, _)| *first).min().unwrap_or(0);
        let right = changed.iter().map(|(.., last)| *last).max().unwrap_or(0);
        Self { left, top, width: right - left + 1, height: bottom - top + 1 }
    }
}
