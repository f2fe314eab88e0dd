//! Pictures, films and storyboards, as other tools read them.

use std::collections::BTreeSet;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_export::cluster_view::{PICTURE, cluster_view};
use kvorum_export::film::{Animation, SIZE, frame};
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_export::storyboard::storyboard;
use kvorum_playground::{Exportable, Input, Playground, Speed};
use kvorum_render::content::label_messages;
use kvorum_render::display_list::messages::{MessageDisplayOptions, messages};
use kvorum_render::format::clock::clock_text;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::signs;
use regex::Regex;
use roxmltree::{Document, Node, ParsingOptions};

use super::{run_script, sample_run};

/// Joins all text inside a node with `|`.
fn text_of(node: Node<'_, '_>) -> String {
    let texts = node.descendants().filter(Node::is_text).filter_map(|text| text.text());
    texts.collect::<Vec<_>>().join("|")
}

/// Asserts that everything lies within the picture, and that all colors are plain hex values, which
/// every viewer knows.
fn assert_portable_svg(svg: Node<'_, '_>) {
    let number = |node: Node<'_, '_>, name| -> f64 {
        node.attribute(name).map_or(0.0, |value| value.parse().expect(name))
    };
    let (width, height) = (number(svg, "width"), number(svg, "height"));
    let color = Regex::new("^(none|#[0-9a-f]{6})$").expect("an expression");
    for node in svg.descendants().filter(Node::is_element) {
        for name in ["fill", "stroke"] {
            let value = node.attribute(name).unwrap_or("none");
            assert!(color.is_match(value), "{name} is {value}");
        }
        // Skip nested elements: their group positions them.
        let is_placed = node.parent().is_some_and(|parent| parent == svg);
        if is_placed && ["rect", "text"].contains(&node.tag_name().name()) {
            let (x, y) = (number(node, "x"), number(node, "y"));
            let (right, bottom) = (x + number(node, "width"), y + number(node, "height"));
            let is_within = x >= 0.0 && y >= 0.0 && right <= width && bottom <= height;
            assert!(is_within, "{x} {y} {right} {bottom} in {width} {height}: {}", text_of(node));
        }
    }
}

#[test]
fn the_stage_picture_shows_the_title_the_roles_and_the_stored_data() {
    let playground = sample_run();
    let view = playground.view();

    let svg = cluster_view(&view, &playground.still_facts(), PICTURE, "A & B");

    let document = Document::parse(&svg).expect("XML");
    assert_portable_svg(document.root_element());
    let text = text_of(document.root_element());

    let leader = view.summary.leader.expect("a leader");
    assert!(text.starts_with("\n|A & B|"), "{text}");
    assert!(text.contains(&format!("|{leader}|Leader|term {}|", view.summary.term)), "{text}");
    assert!(text.contains("|<b>|x & y|"), "markup in the data stays text: {text}");
    assert_eq!(text.matches("|Follower|").count(), 4);
}

#[test]
fn the_stage_picture_names_every_node_at_any_cluster_size() {
    for nodes in [1, 2, 9, 10, 51] {
        let playground = Playground::new(nodes, 1);
        let svg = cluster_view(&playground.view(), &playground.still_facts(), PICTURE, "");

        let document = Document::parse(&svg).expect("XML");
        assert_portable_svg(document.root_element());

        let texts = document.descendants().filter(|node| node.has_tag_name("text"));
        let names = texts.filter(|text| {
            let name = text.text().and_then(|text| text.strip_prefix('n'));
            name.is_some_and(|number| number.parse::<u32>().is_ok())
        });
        assert_eq!(names.count(), nodes as usize);
    }
}

/// The app draws the same signs, so an exported picture looks like the screen.
#[test]
fn the_stage_picture_draws_the_sign_of_every_role_and_message() {
    let mut playground = Playground::new(5, 42);
    playground.apply(Input::Speed(Speed::new(1_000))).expect("a valid input");
    let mut seen_paths = BTreeSet::new();
    let mut pre_votes = 0;

    // These steps cover an election.
    for _ in 0..400 {
        playground.apply(Input::Step).expect("a valid input");
        let view = playground.view();
        let mut facts = playground.still_facts();
        let svg = cluster_view(&view, &facts, PICTURE, "");

        // Work out which signs the app would draw at this step.
        let ids: Vec<_> = view.nodes.iter().map(|node| node.id).collect();
        let layout = Layout::new(PICTURE.0, PICTURE.1, &ids);
        label_messages(&mut facts.traffic.messages, &layout);
        let roles = view.nodes.iter().map(|node| (signs::in_ring(node.status, node.role), ""));
        let paused = MessageDisplayOptions { is_paused: true, ..MessageDisplayOptions::default() };
        let flying = messages(&facts.traffic.messages, &layout, paused);

        for (sign, label) in roles.chain(flying.iter().map(|it| (it.sign, it.label))) {
            for (path, inside, line) in sign.iter().map(|part| part.drawn()) {
                let path = signs::path(path, label);
                assert!(svg.contains(&format!("<path d=\"{path}\"")), "{path} {inside:?} {line:?}");
                seen_paths.insert(path);
            }
        }

        pre_votes += facts.traffic.messages.iter().filter(|message| message.is_pre_vote()).count();
        assert!(!svg.contains(">pre<"), "a pre-vote has no text label");
    }

    assert!(seen_paths.len() > 10 && pre_votes > 0, "too few signs appeared: {seen_paths:?}");
}

#[test]
fn every_view_exports_as_a_portable_svg_with_its_title() {
    let mut playground = sample_run();
    let apply_and_wait = |playground: &mut Playground, input: Input| {
        playground.apply(input).expect("a valid input");
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::from_millis(16))).expect("it arrives");
        }
    };
    let draw = |playground: &Playground, picture: Picture| {
        picture.draw(playground, &PictureOptions::default(), "A & B")
    };

    // Two of the views need something to compare with.
    let unavailable: Vec<Picture> =
        Picture::ALL.into_iter().filter(|picture| draw(&playground, *picture).is_err()).collect();
    assert_eq!(unavailable, [Picture::Branches, Picture::States]);

    // Pin the current state and start a second branch, so that every view is available.
    apply_and_wait(&mut playground, Input::Pin(true));
    let end = playground.now();
    apply_and_wait(&mut playground, Input::Seek(end - Duration::from_secs(2)));
    apply_and_wait(&mut playground, Input::Console("kill n5".to_string()));
    apply_and_wait(&mut playground, Input::Compare(Some(0)));
    for _ in 0..100 {
        apply_and_wait(&mut playground, Input::Advance(RealTime::from_millis(16)));
    }

    for (picture, expected_text) in [
        (Picture::ClusterView, "|<b>|x & y|"),
        (Picture::Branches, "|<b>|x & y|"),
        (Picture::Logs, "|running|"),
        (Picture::Spacetime, "|clients|"),
        (Picture::Clients, "you: set x & y"),
        (Picture::Charts, "Commit latency"),
        (Picture::States, "|pinned ("),
    ] {
        let svg = draw(&playground, picture).expect("it can be drawn");

        let document = Document::parse(&svg).expect("XML");
        assert_portable_svg(document.root_element());
        let text = text_of(document.root_element());
        assert!(text.contains("A & B") && text.contains(expected_text), "{picture:?}: {text}");
    }
}

/// Returns each frame's delay and its RGBA pixels, as a viewer would show them.
fn decode_frames(gif: &[u8]) -> Vec<(u16, Vec<u8>)> {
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
fn a_gif_reproduces_its_frames_and_stores_only_what_changes() {
    let (width, height) = (usize::from(SIZE.0), usize::from(SIZE.1));
    let frame_with_dot = |dot: Option<(usize, usize)>| {
        let mut pixels = [250, 245, 240, 255].repeat(width * height);
        if let Some((x, y)) = dot {
            let place = (y * width + x) * 4;
            pixels[place..place + 4].copy_from_slice(&[10, 20, 30, 255]);
        }
        pixels
    };

    // A dot appears in one corner, moves to the opposite one, stays there, and disappears.
    let frames = [None, Some((0, 0)), Some((799, 599)), Some((799, 599)), None].map(frame_with_dot);

    let mut animation = Animation::new(SIZE, 10).unwrap();
    for (number, pixels) in frames.iter().enumerate() {
        let is_last = number == 4;
        animation.add(pixels.clone(), is_last).unwrap();
    }
    let gif = animation.finish().unwrap();

    let (delays, shown): (Vec<u16>, Vec<Vec<u8>>) = decode_frames(&gif).into_iter().unzip();
    assert_eq!(delays, [10, 10, 10, 10, 210], "the last one stays longer");
    assert!(shown == frames);
    assert!(gif.len() < 20_000, "{} bytes", gif.len());
}

#[test]
fn the_last_frame_of_a_film_shows_the_end_time() {
    let playground = sample_run();
    let mut film = playground.film((Time::ZERO, playground.now()), 4);
    let mut frames = Vec::new();
    while !film.is_whole() {
        frames.extend(film.advance());
    }

    let last = frame(frames.last().expect("four frames"));
    let document = Document::parse(&last).expect("XML");
    assert_portable_svg(document.root_element());
    let clock = clock_text(playground.now());
    assert!(text_of(document.root_element()).contains(&clock));
}

fn parse_html(html: &str) -> Document<'_> {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    Document::parse_with_options(html, options).expect("HTML that is XML too")
}

#[test]
fn a_storyboard_shows_each_key_instant_with_its_sentences() {
    let html = storyboard("5 nodes", &sample_run().storyboard().finish());
    let document = parse_html(&html);

    let figures: Vec<_> =
        document.descendants().filter(|node| node.has_tag_name("figure")).collect();
    let kinds: Vec<String> = figures
        .iter()
        .map(|figure| {
            let head = figure.descendants().find(|node| node.has_tag_name("strong")).unwrap();
            head.text().unwrap().split(" · ").nth(1).unwrap().to_string()
        })
        .collect();

    // Each kind of event has a figure with a caption and a matching picture.
    let assert_has_figure = |kind: &str, sentence: &str, picture: &str| {
        let found = figures.iter().zip(&kinds).find(|(figure, figure_kind)| {
            *figure_kind == kind && text_of(**figure).contains(sentence)
        });
        let (figure, _) = found.unwrap_or_else(|| panic!("{kind}: {sentence} in {kinds:?}"));
        let svg = figure.descendants().find(|node| node.tag_name().name() == "svg").unwrap();
        assert_portable_svg(svg);
        assert!(text_of(svg).contains(picture), "{sentence}: {}", text_of(svg));
    };
    assert_has_figure("election", "becomes leader of term ", "|Leader|");
    assert_has_figure("commit", "`set color blue`", "|color|blue|");
    assert_has_figure("fault", "The network is split: n1 n2 | n3 n4 | n5", "|Side B|");
    assert_has_figure("repair", "All links are restored", "|term ");
    assert_has_figure("fault", " is killed", "|Down|");
    assert_has_figure("repair", " restarts ", "|term ");

    // Only writes get a commit figure. No-op entries and reads don't.
    let commits = figures.iter().zip(&kinds).filter(|(_, kind)| *kind == "commit");
    let request = Regex::new("`(set|cas|delete) ").unwrap();
    let requests = commits.map(|(figure, _)| request.is_match(&text_of(*figure)));
    let requests: Vec<bool> = requests.collect();
    assert!(requests.len() >= 6 && requests.iter().all(|is_request| *is_request), "{kinds:?}");

    // The file is self-contained.
    let external_references = ["href", "src", "url(", "@import", "<script"];
    assert!(!external_references.iter().any(|syntax| html.contains(syntax)));
}

#[test]
fn a_long_storyboard_is_shortened_and_says_what_it_omits() {
    let mut playground = Playground::new(3, 1);
    let pause_and_resume = |node: u32| format!("pause n{node}\nwait 1ms\nresume n{node}\nwait 1ms");
    let script: Vec<String> = (0..100).map(|round| pause_and_resume(round % 3 + 1)).collect();
    run_script(&mut playground, &script.join("\n"));

    let board = playground.storyboard().finish();

    assert!((30..=60).contains(&board.instants.len()), "{}", board.instants.len());
    assert!(board.instants.is_sorted_by_key(|instant| instant.at));

    // Both the 100 faults and the 100 repairs were thinned out.
    assert_eq!(board.left_out.iter().map(|(_, _, all)| all).sum::<usize>(), 200);

    let html = storyboard("3 nodes", &board);
    assert!(
        text_of(parse_html(&html).root_element()).contains("of the 100 moments labeled “fault”")
    );
}
