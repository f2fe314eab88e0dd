//! Pictures, films and storyboards, as other tools read them.

use std::collections::BTreeSet;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Exportable, Input, Playground, Speed};
use kvorum_render::content::label_messages;
use kvorum_render::display_list::messages::{MessageDisplayOptions, messages};
use kvorum_render::drawing::film::{Animation, SIZE, frame};
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use kvorum_render::drawing::stage::{PICTURE, stage, stage_of_facts};
use kvorum_render::drawing::storyboard::storyboard;
use kvorum_render::format::clock::clock_text;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::signs;
use regex::Regex;
use roxmltree::{Document, Node, ParsingOptions};

use super::a_run;

/// All text in a part of a document.
fn words(node: Node<'_, '_>) -> String {
    let texts = node.descendants().filter(Node::is_text).filter_map(|text| text.text());
    texts.collect::<Vec<_>>().join("|")
}

/// Asserts that everything lies within the picture, and that all colors are plain hex values, which
/// every viewer knows.
fn judge(svg: Node<'_, '_>) {
    let number = |node: Node<'_, '_>, name| -> f64 {
        node.attribute(name).map_or(0.0, |value| value.parse().expect(name))
    };
    let (width, height) = (number(svg, "width"), number(svg, "height"));
    let colour = Regex::new("^(none|#[0-9a-f]{6})$").expect("an expression");
    for node in svg.descendants().filter(Node::is_element) {
        for name in ["fill", "stroke"] {
            let value = node.attribute(name).unwrap_or("none");
            assert!(colour.is_match(value), "{name} is {value}");
        }
        // Skip nested elements: their group positions them.
        let is_placed = node.parent().is_some_and(|parent| parent == svg);
        if is_placed && ["rect", "text"].contains(&node.tag_name().name()) {
            let (x, y) = (number(node, "x"), number(node, "y"));
            let (right, bottom) = (x + number(node, "width"), y + number(node, "height"));
            let is_within = x >= 0.0 && y >= 0.0 && right <= width && bottom <= height;
            assert!(is_within, "{x} {y} {right} {bottom} in {width} {height}: {}", words(node));
        }
    }
}

#[test]
fn the_stage_is_a_picture_of_every_node() {
    let playground = a_run();
    let view = playground.view();
    let svg = stage(&view, &playground.still_motion(), PICTURE, "A & B");
    let document = Document::parse(&svg).expect("XML");
    judge(document.root_element());
    let words = words(document.root_element());
    let leader = view.summary.leader.expect("a leader");
    assert!(words.starts_with("\n|A & B|"), "{words}");
    assert!(words.contains(&format!("|{leader}|Leader|term {}|", view.summary.term)), "{words}");
    assert!(words.contains("|<b>|x & y|"), "what is stored, as it was written: {words}");
    assert_eq!(words.matches("|Follower|").count(), 4);
    for nodes in [1, 2, 9, 10, 51] {
        let playground = Playground::new(nodes, 1);
        let svg = stage(&playground.view(), &playground.still_motion(), PICTURE, "");
        let document = Document::parse(&svg).expect("XML");
        judge(document.root_element());
        let texts = document.descendants().filter(|node| node.has_tag_name("text"));
        let names = texts.filter(|text| {
            let name = text.text().and_then(|text| text.strip_prefix('n'));
            name.is_some_and(|number| number.parse::<u32>().is_ok())
        });
        assert_eq!(names.count(), nodes as usize);
    }
}

/// The page draws the same parts on its canvas and in its elements.
#[test]
fn a_picture_has_the_signs_of_the_table() {
    let mut playground = Playground::new(5, 42);
    playground.apply(Input::Speed(Speed::new(1_000))).expect("the page can do it");
    let (mut seen, mut pre_votes) = (BTreeSet::new(), 0);
    for _ in 0..400 {
        playground.apply(Input::Step).expect("the page can do it");
        let (view, mut facts) = (playground.view(), playground.still_facts());
        let drawn = stage_of_facts(&view, &facts, PICTURE, "");
        let ids: Vec<_> = view.nodes.iter().map(|node| node.id).collect();
        let layout = Layout::new(PICTURE.0, PICTURE.1, &ids);
        label_messages(&mut facts.traffic.messages, &layout);
        let roles = view.nodes.iter().map(|node| (signs::in_ring(node.status, node.role), ""));
        let paused = MessageDisplayOptions { is_paused: true, ..MessageDisplayOptions::default() };
        let flying = messages(&facts.traffic.messages, &layout, paused);
        for (sign, label) in roles.chain(flying.iter().map(|it| (it.sign, it.label))) {
            for (path, inside, line) in sign.iter().map(|part| part.drawn()) {
                let path = signs::path(path, label);
                assert!(
                    drawn.contains(&format!("<path d=\"{path}\"")),
                    "{path} {inside:?} {line:?}"
                );
                seen.insert(path);
            }
        }
        pre_votes += facts.traffic.messages.iter().filter(|message| message.is_pre_vote()).count();
        assert!(!drawn.contains(">pre<"), "the released label of a pre-vote is never drawn");
    }
    assert!(seen.len() > 10 && pre_votes > 0, "an election and its messages: {seen:?}");
}

#[test]
fn each_view_is_a_picture_that_others_can_read() {
    let mut playground = a_run();
    let go = |playground: &mut Playground, input: Input| {
        playground.apply(input).expect("the page can do it");
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::from_millis(16))).expect("it arrives");
        }
    };
    let drawn = |playground: &Playground, picture: Picture| {
        picture.draw(playground, &PictureOptions::default(), "A & B")
    };
    let missing = Picture::ALL.map(|picture| drawn(&playground, picture).is_err());
    let missing: Vec<Picture> =
        Picture::ALL.into_iter().zip(missing).filter(|(_, is)| *is).map(|(of, _)| of).collect();
    assert_eq!(missing, [Picture::Branches, Picture::States], "there is nothing to compare with");
    // An instant to compare with, and another branch.
    go(&mut playground, Input::Pin(true));
    let end = playground.now();
    go(&mut playground, Input::Seek(end - Duration::from_secs(2)));
    go(&mut playground, Input::Console("kill n5".to_string()));
    go(&mut playground, Input::Compare(Some(0)));
    for _ in 0..100 {
        go(&mut playground, Input::Advance(RealTime::from_millis(16)));
    }
    for (picture, told) in [
        (Picture::Stage, "|<b>|x & y|"),
        (Picture::Branches, "|<b>|x & y|"),
        (Picture::Logs, "|running|"),
        (Picture::Spacetime, "|clients|"),
        (Picture::Clients, "you: set x & y"),
        (Picture::Charts, "Commit latency"),
        (Picture::States, "|pinned ("),
    ] {
        let svg = drawn(&playground, picture).expect("it can be drawn");
        let document = Document::parse(&svg).expect("XML");
        judge(document.root_element());
        let words = words(document.root_element());
        assert!(words.contains("A & B") && words.contains(told), "{picture:?}: {words}");
    }
}

/// Every frame of an animation as a viewer shows it.
fn frames_of(gif: &[u8]) -> Vec<(u16, Vec<u8>)> {
    let mut options = gif::DecodeOptions::new();
    options.set_color_output(gif::ColorOutput::RGBA);
    let mut decoder = options.read_info(gif).expect("a GIF");
    let (width, height) = (usize::from(decoder.width()), usize::from(decoder.height()));
    let (mut shown, mut frames) = (vec![0; width * height * 4], Vec::new());
    while let Some(frame) = decoder.read_next_frame().expect("a whole frame") {
        let (left, top) = (usize::from(frame.left), usize::from(frame.top));
        for (number, pixel) in frame.buffer.chunks(4).enumerate() {
            let across = usize::from(frame.width);
            let place = ((top + number / across) * width + left + number % across) * 4;
            if pixel[3] > 0 {
                shown[place..place + 4].copy_from_slice(pixel);
            }
        }
        frames.push((frame.delay, shown.clone()));
    }
    frames
}

#[test]
fn a_film_is_an_animation_that_keeps_what_stays() {
    let (width, height) = (usize::from(SIZE.0), usize::from(SIZE.1));
    let frame = |dot: Option<(usize, usize)>| {
        let mut pixels = [250, 245, 240, 255].repeat(width * height);
        if let Some((x, y)) = dot {
            let place = (y * width + x) * 4;
            pixels[place..place + 4].copy_from_slice(&[10, 20, 30, 255]);
        }
        pixels
    };
    let drawn = [None, Some((0, 0)), Some((799, 599)), Some((799, 599)), None].map(frame);
    let mut animation = Animation::new(10).unwrap();
    for (number, pixels) in drawn.iter().enumerate() {
        animation.add(pixels.clone(), number == 4).unwrap();
    }
    let gif = animation.finish().unwrap();
    let (delays, shown): (Vec<u16>, Vec<Vec<u8>>) = frames_of(&gif).into_iter().unzip();
    assert_eq!(delays, [10, 10, 10, 10, 210], "the last one stays longer");
    assert!(shown == drawn);
    assert!(gif.len() < 20_000, "{} bytes", gif.len());
}

#[test]
fn a_frame_of_a_film_has_the_time_and_what_happened() {
    let playground = a_run();
    let mut film = playground.film((Time::ZERO, playground.now()), 4);
    let mut frames = Vec::new();
    while !film.is_whole() {
        frames.extend(film.go_on());
    }
    let last = frame(frames.last().expect("four frames"));
    let document = Document::parse(&last).expect("XML");
    judge(document.root_element());
    let clock = clock_text(playground.now());
    assert!(words(document.root_element()).contains(&clock));
}

fn parse(html: &str) -> Document<'_> {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    Document::parse_with_options(html, options).expect("HTML that is XML too")
}

#[test]
fn a_storyboard_shows_each_key_instant_with_its_sentences() {
    let html = storyboard("5 nodes", &a_run().storyboard().finish());
    let document = parse(&html);
    let figures: Vec<_> =
        document.descendants().filter(|node| node.has_tag_name("figure")).collect();
    let kinds: Vec<String> = figures
        .iter()
        .map(|figure| {
            let head = figure.descendants().find(|node| node.has_tag_name("strong")).unwrap();
            head.text().unwrap().split(" · ").nth(1).unwrap().to_string()
        })
        .collect();
    let has = |kind: &str, sentence: &str, picture: &str| {
        let found = figures
            .iter()
            .zip(&kinds)
            .find(|(figure, of)| *of == kind && words(**figure).contains(sentence));
        let (figure, _) = found.unwrap_or_else(|| panic!("{kind}: {sentence} in {kinds:?}"));
        let svg = figure.descendants().find(|node| node.tag_name().name() == "svg").unwrap();
        judge(svg);
        assert!(words(svg).contains(picture), "{sentence}: {}", words(svg));
    };
    has("election", "becomes leader of term ", "|Leader|");
    has("commit", "`set color blue`", "|color|blue|");
    has("fault", "The network is split: n1 n2 | n3 n4 | n5", "|Side B|");
    has("repair", "All links are restored", "|term ");
    has("fault", " is killed", "|Down|");
    has("repair", " restarts ", "|term ");
    // A leader's no-op entry is not a request, and reads change nothing.
    let commits = figures.iter().zip(&kinds).filter(|(_, kind)| *kind == "commit");
    let request = Regex::new("`(set|cas|delete) ").unwrap();
    let requests = commits.map(|(figure, _)| request.is_match(&words(*figure)));
    let requests: Vec<bool> = requests.collect();
    assert!(requests.len() >= 6 && requests.iter().all(|is_request| *is_request), "{kinds:?}");
    let outside = ["href", "src", "url(", "@import", "<script"];
    assert!(!outside.iter().any(|word| html.contains(word)), "it needs nothing else");
}

#[test]
fn a_long_storyboard_leaves_out_some_of_the_most_frequent_kind() {
    let mut playground = Playground::new(3, 1);
    let paused = |node: u32| format!("pause n{node}\nwait 1ms\nresume n{node}\nwait 1ms");
    let script: Vec<String> = (0..100).map(|round| paused(round % 3 + 1)).collect();
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    playground.apply(Input::Console(script.join("\n"))).unwrap();
    while playground.view().script.is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
    }
    let sketched = playground.storyboard().finish();
    assert!((30..=60).contains(&sketched.instants.len()), "{}", sketched.instants.len());
    assert!(sketched.instants.is_sorted_by_key(|instant| instant.at));
    assert_eq!(sketched.left_out.iter().map(|(_, _, all)| all).sum::<usize>(), 200);
    let html = storyboard("3 nodes", &sketched);
    assert!(words(parse(&html).root_element()).contains("of the 100 moments labeled “fault”"));
}
