//! The margins of the cluster view, and the row of controls along its lower edge.
//!
//! The row starts with two buttons and ends with *Add client*, and the clients' boxes take the rest.
//! The cards stay above it, so a box can always grow sideways without moving a card.

use crate::geometry::layout::Rect;
use crate::geometry::slide::SlideAreas;

/// A view of up to this width is laid out for a phone.
const MAX_PHONE_WIDTH: f64 = 520.0;

/// A view that's shorter than this is probably on a phone that's held sideways.
const MIN_HEIGHT_FOR_WIDE_MARGIN: f64 = 250.0;

/// The size of a cluster view, and the distances that suit it.
#[derive(Clone, Copy)]
pub(super) struct Frame {
    pub(super) width: f64,
    pub(super) height: f64,
    pub(super) is_phone: bool,
    /// The distance that everything keeps from the edges.
    margin: f64,
    /// The height of the buttons and clients.
    pub(super) control_height: f64,
    /// The distance between two of the buttons and clients.
    pub(super) control_gap: f64,
    /// The room below a card for the badges that hang from it, such as that of a failing disk.
    pub(super) badge_room: f64,
    /// The height that the clients' cards take from the nodes.
    client_row_height: f64,
    /// The width that *Add client* takes from the clients' boxes.
    button_room: f64,
    /// A slide has no row of controls, and sets the cards' area itself.
    pub(super) slide: Option<SlideAreas>,
}

impl Frame {
    pub(super) fn new(width: f64, height: f64) -> Self {
        let is_phone = width <= MAX_PHONE_WIDTH;
        let is_small = is_phone || height < MIN_HEIGHT_FOR_WIDE_MARGIN;
        Self {
            width,
            height,
            is_phone,
            margin: if is_small { 8.0 } else { 16.0 },
            control_height: if is_phone { 44.0 } else { 36.0 },
            control_gap: if is_phone { 6.0 } else { 8.0 },
            badge_room: if is_small { 10.0 } else { 12.0 },
            client_row_height: 0.0,
            button_room: 0.0,
            slide: None,
        }
    }

    pub(super) fn of_slide((width, height): (f64, f64), areas: SlideAreas) -> Self {
        Self { is_phone: false, slide: Some(areas), ..Self::new(width, height) }
    }

    /// The frame of a view, which overflows if it's too small for any layout.
    pub(super) fn at_least(width: f64, height: f64) -> Self {
        Self::new(width.max(180.0), height.max(172.0))
    }

    /// Keeps the nodes out of this much height above the controls.
    pub(super) fn above_clients(self, client_row_height: f64) -> Self {
        Self { client_row_height, ..self }
    }

    /// Keeps the clients' boxes clear of an *Add client* of this width. A width of 0 means none.
    pub(super) fn beside_button(self, width: f64) -> Self {
        Self { button_room: if width > 0.0 { width + self.control_gap } else { 0.0 }, ..self }
    }

    /// The middle of what the clients' cards leave of the view.
    pub(super) fn centre(&self) -> Rect {
        let x = self.slide.map_or(self.width / 2.0, |slide| slide.cards.x);
        Rect::around(x, (self.height - self.client_row_height) / 2.0, (0.0, 0.0))
    }

    /// The area that cards may cover.
    pub(super) fn card_area(&self) -> Rect {
        if let Some(SlideAreas { cards, .. }) = self.slide {
            let lower_right = (cards.right(), cards.bottom() - self.client_row_height);
            return Rect::between((cards.left(), cards.top()), lower_right);
        }

        let bottom = self.height - self.margin - self.control_height - self.badge_room;
        let lower_right = (self.width - self.margin, bottom - self.client_row_height);
        Rect::between((self.margin, self.margin), lower_right)
    }

    /// The places of *Add node* and *Split network*.
    pub(super) fn buttons(&self) -> [Rect; 2] {
        let widths = if self.is_phone { [self.phone_control_width(); 2] } else { [112.0, 128.0] };
        self.row(self.margin, widths, self.control_height)
    }

    /// The place of *Add client*, which is as wide as the small clients and `max_width` allow.
    pub(super) fn add_client_button(&self, max_width: f64) -> Rect {
        let right_edge = self.width - self.margin;
        let [_, others] = self.small_clients();
        let full_width = if self.is_phone { self.phone_control_width() } else { 116.0 };
        let width = full_width.min(right_edge - others.right() - self.control_gap).min(max_width);
        Rect { x: right_edge - width / 2.0, width, ..others }
    }

    /// The width of a client that shows only its name.
    pub(super) fn small_client_width(&self) -> f64 {
        if self.is_phone { self.phone_control_width() } else { 88.0 }
    }

    /// The places of the user and the other clients while they show only their names.
    pub(super) fn small_clients(&self) -> [Rect; 2] {
        self.clients([self.small_client_width(); 2], self.control_height)
    }

    /// The width that the buttons leave to the clients.
    pub(super) fn room_for_clients(&self) -> f64 {
        let [_, last_button] = self.buttons();
        self.width - self.margin - self.button_room - last_button.right() - self.control_gap
    }

    /// The places of the user and, to its right, the other clients. The user is as close to the
    /// middle as the buttons and the right margin allow. A width of 0 leaves out the others.
    pub(super) fn clients(&self, widths: [f64; 2], height: f64) -> [Rect; 2] {
        let [user_width, others_width] = widths;
        let gap = if others_width > 0.0 { self.control_gap } else { 0.0 };
        let right_edge = self.width - self.margin - self.button_room;

        let left = ((self.width - user_width) / 2.0)
            .round()
            .max(right_edge - self.room_for_clients())
            .min(right_edge - user_width - gap - others_width);
        self.row(left, widths, height)
    }

    /// A fifth of the row, which puts the user in the middle, after the two buttons.
    fn phone_control_width(&self) -> f64 {
        const MAX_WIDTH: f64 = 80.0;
        let gaps = 4.0 * self.control_gap;
        ((self.width - 2.0 * self.margin - gaps) / 5.0).floor().min(MAX_WIDTH)
    }

    /// Two controls side by side on the lower margin.
    fn row(&self, left: f64, [first, second]: [f64; 2], height: f64) -> [Rect; 2] {
        let y = self.height - self.margin - height / 2.0;
        let place = |left: f64, width: f64| Rect::around(left + width / 2.0, y, (width, height));
        [place(left, first), place(left + first + self.control_gap, second)]
    }
}
