//! Plays seeded runs with elections, requests, and partitions, and checks in every frame that no
//! label or callout is empty, repeated, or on top of something else.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::{MessageFilter, Shape, Speed, Traffic};
use kvorum_playground::{Input, Playground, ViewSource};
use kvorum_raft::{MessageKind, NodeId};
use test_support::sweep;

use crate::content::label_messages;
use crate::display_list::callouts::TimerCallout;
use crate::display_list::messages::{FlyingMessage, Layer, MessageDisplayOptions, messages};
use crate::geometry::clients::{ClientNeeds, with_large_clients};
use crate::geometry::layout::{Layout, Rect, is_crowded, readable_layout};
use crate::geometry::message_path::stop_at_cracks;
use crate::geometry::sides::{self, Grounds};
use crate::geometry::signs;

/// The cluster views of a laptop, a short window, a projector, and a phone.
const SCREENS: [fn(&[NodeId]) -> Layout; 4] = [
    |nodes| Layout::new(1440.0, 690.0, nodes),
    |nodes| readable_layout(915.0, 440.0, nodes),
    |nodes| readable_layout(746.0, 464.0, nodes),
    |nodes| Layout::new(390.0, 443.0, nodes),
];

const CLUSTER_SIZES: [u32; 9] = [5, 3, 9, 1, 2, 7, 15, 25, 51];

/// How far the badges hang below a card, and how close a label may come to an edge, in pixels.
const BADGE_HEIGHT: f64 = 10.0;
const MARGIN: f64 = 8.0;

#[test]
fn no_label_is_empty_repeated_or_on_top_of_something() {
    let label_count: usize = (0..sweep::size(9, 360)).map(check_run).sum();

    assert!(label_count > 1_000, "only {label_count} labels were checked");
}

/// Plays one run on every screen, and returns the number of labels and callouts that it checked.
fn check_run(seed: u64) -> usize {
    const FRAMES_PER_COMMAND: usize = 30;

    let node_count = CLUSTER_SIZES[seed as usize % CLUSTER_SIZES.len()];
    let mut rng = Rng::new(seed, 0);
    let mut playground = Playground::new(node_count, seed);
    playground.apply(Input::Speed(Speed::new(100))).unwrap();

    // A frame of a large cluster has so many messages that the small sweep skips most of them.
    let frames_per_check = if node_count > 9 { sweep::size(4, 1) } else { 1 };

    let mut label_count = 0;
    let commands =
        ["timeout n1", "set city Oslo &", "partition n1", "get city &", "heal", "kill n1"];
    for command in commands {
        // A single node can't be partitioned, so some commands are rejected.
        let _ = playground.apply(Input::Console(command.to_string()));
        let screens = SCREENS.map(|lay_out| Screen::new(&playground, lay_out));

        for frame in 0..FRAMES_PER_COMMAND {
            playground.apply(Input::Play).unwrap();
            playground.apply(Input::Advance(RealTime::from_millis(rng.range(20..=150)))).unwrap();
            if frame % frames_per_check != 0 {
                continue;
            }

            let traffic = playground.traffic();
            for screen in &screens {
                let width = screen.layout.width;
                let case =
                    format!("seed {seed}, {} after `{command}`, {width} px", playground.now());
                label_count +=
                    screen.check_frame(traffic.clone(), random_display_options(&mut rng), &case);
            }
        }
    }
    label_count
}

fn random_display_options(rng: &mut Rng) -> MessageDisplayOptions<'static> {
    let kinds = [None, None, Some(MessageKind::AppendEntries), Some(MessageKind::RequestVote)];
    let spelled_out_kind = *rng.pick(&kinds).unwrap();
    MessageDisplayOptions {
        prefers_reduced_motion: rng.range(0..=3) == 0,
        is_paused: rng.range(0..=3) == 0,
        has_request: rng.range(0..=3) == 0,
        spelled_out: spelled_out_kind.map(|kind| MessageFilter { kind, from: None, to: None }),
        reserved: &[],
    }
}

struct Screen {
    layout: Layout,
    grounds: Grounds,
    /// The cards with their badges, the controls, and the names of the sides.
    fixed_areas: Vec<Rect>,
}

impl Screen {
    fn new(playground: &Playground, lay_out: fn(&[NodeId]) -> Layout) -> Self {
        let view = playground.view();
        let whole = lay_out(&Vec::from_iter(view.nodes.iter().map(|node| node.id)));
        let apart = sides::apart(&whole, &view.sides);
        let grounds = apart.as_ref().and_then(|apart| sides::grounds(apart, &view.sides));

        let needs = ClientNeeds { has_user_request: true, ..ClientNeeds::default() };
        let layout = with_large_clients(&apart.unwrap_or(whole), needs);
        let grounds = grounds.unwrap_or_default();

        let with_badges = |card: &Rect| Rect {
            y: card.y + BADGE_HEIGHT / 2.0,
            height: card.height + BADGE_HEIGHT,
            ..*card
        };
        let cards = layout.nodes.values().map(with_badges);
        let fixed_areas = cards
            .chain(layout.buttons())
            .chain([layout.you, layout.add_client])
            .chain(grounds.names.clone())
            .collect();
        Self { layout, grounds, fixed_areas }
    }

    /// Returns the number of labels and callouts in the frame.
    fn check_frame(
        &self,
        mut traffic: Traffic,
        options: MessageDisplayOptions,
        case: &str,
    ) -> usize {
        let Self { layout, grounds, fixed_areas } = self;
        label_messages(&mut traffic.messages, layout);
        stop_at_cracks(&mut traffic.messages, layout, &grounds.cracks);

        let timer_callout =
            traffic.first_timer.and_then(|node| TimerCallout::place_beside(node, layout));
        let mut labels = Vec::from_iter(timer_callout.map(|callout| callout.place));
        let reserved = [labels.clone(), grounds.names.clone()].concat();
        let drawn = messages(
            &traffic.messages,
            layout,
            MessageDisplayOptions { reserved: &reserved, ..options },
        );

        for flying in &drawn {
            let has_label = !flying.label.is_empty();
            assert_eq!(is_pill(flying), has_label, "{case}: {flying:?}");
            labels.extend(flying.callout_area());
            if has_label {
                let copies = drawn.iter().filter(|other| {
                    other.label == flying.label && other.message.shape == flying.message.shape
                });
                assert_eq!(copies.count(), 1, "{case}: `{}` is repeated", flying.label);
                labels.push(flying.area(layout));

                let covers = |vote: &&FlyingMessage| {
                    is_vote_symbol(vote) && vote.area(layout).crowds(&flying.area(layout), 0.0)
                };
                if !is_crowded(layout) {
                    let vote = drawn.iter().find(covers);
                    assert!(vote.is_none(), "{case}: `{}` covers {vote:?}", flying.label);
                }
            }
        }

        for (index, label) in labels.iter().enumerate() {
            assert!(self.is_inside_margin(label), "{case}: {label:?} is in the margin");
            for other in fixed_areas.iter().chain(&labels[..index]) {
                assert!(!label.crowds(other, 0.0), "{case}: {label:?} covers {other:?}");
            }
        }
        labels.len()
    }

    fn is_inside_margin(&self, label: &Rect) -> bool {
        label.left() >= MARGIN
            && label.top() >= MARGIN
            && label.right() <= self.layout.width - MARGIN
            && label.bottom() <= self.layout.height - MARGIN
    }
}

fn is_vote_symbol(flying: &FlyingMessage) -> bool {
    let is_vote = matches!(flying.message.shape, Shape::VoteGranted | Shape::VoteRefused);
    is_vote && flying.layer == Layer::Plain
}

/// Whether a message's sign is made to hold a label, which means that it grows with the text.
fn is_pill(flying: &FlyingMessage) -> bool {
    flying.sign.iter().any(|part| {
        let (path, ..) = part.drawn();
        signs::path(path, "") != signs::path(path, "a long label")
    })
}
