//! Checks that a slide has room for whatever a lesson's step or a demonstration's is about.

use kvorum_course::demonstrations::{self, Move};
use kvorum_course::{Entry, LESSONS, Lesson, LessonStep, LessonTranscript, REMEDIES, STORIES};
use kvorum_playground::Playground;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{NodeView, Subject, View};
use kvorum_render::content::log_marks::MarkSources;
use kvorum_render::content::log_table::{TableLayout, TableSpace};
use kvorum_render::content::{card_notes, keys_of_requests, store_rows};
use kvorum_render::geometry::clients::ClientNeeds;
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::sides;
use kvorum_render::geometry::slide::{
    Band, CardRows, LOG_FONT_SIZE, LOG_NAMES_WIDTH, SlideNeeds, log_columns_for,
    logs_matter_in_lesson, picture_layout,
};
use test_support::sweep;

const NO_CHOICES: [&str; 0] = [];

fn usual_band() -> Band {
    Band::fit("A caption.", &NO_CHOICES, true)
}

/// Lists what's wrong with the picture of one step.
fn problems(view: &View, subject: &Subject, has_logs: bool) -> Vec<&'static str> {
    let nodes: Vec<&NodeView> = view.nodes.iter().collect();
    let keys = keys_of_requests(&view.request_traces);
    let stores = store_rows(&nodes, view.committed.as_ref(), &keys, CardRows::MAX_KEYS);
    let key_count = stores.iter().map(|store| store.rows.len()).max().unwrap();
    let notes = card_notes(&nodes, view.clock.now, subject);
    let has_note = subject.progress || notes.iter().any(|notes| !notes.is_empty());
    let needs = SlideNeeds {
        has_logs,
        min_log_columns: log_columns_for(subject),
        card_rows: CardRows::new(&nodes, key_count, has_note),
        boxes: ClientNeeds { has_user_request: true, ..ClientNeeds::default() },
    };

    let ids: Vec<_> = nodes.iter().map(|node| node.id).collect();
    let clients: Vec<_> = view.clients.iter().map(|client| client.id).collect();
    let whole = picture_layout(usual_band().picture_size(), &ids, &clients, needs);
    let layout = sides::apart(&whole, &view.sides).unwrap_or(whole);
    let areas = layout.slide.unwrap();

    let parts: Vec<Rect> = layout.cards().copied().chain([layout.you]).chain(areas.logs).collect();
    let is_covered = |(index, part): (usize, &Rect)| {
        parts[index + 1..].iter().any(|other| part.crowds(other, 0.0))
    };
    let checks = [
        (parts.iter().enumerate().any(is_covered), "something is covered"),
        (layout.density.is_small(), "the cards are too small"),
        (!clients.is_empty() && areas.card_rows != needs.card_rows, "a client's key has no row"),
        (layout.client_row.cards().len() < clients.len(), "a client has no card"),
        (!shows_entries(&nodes, subject, areas.logs), "an entry isn't shown"),
    ];
    checks.into_iter().filter(|(has_failed, _)| *has_failed).map(|(_, problem)| problem).collect()
}

/// Whether a table in this place shows all of the subject's entries without scrolling.
fn shows_entries(nodes: &[&NodeView], subject: &Subject, place: Option<Rect>) -> bool {
    let marks = MarkSources { leader: None, reference: None, subject, failed_checks: &[] };
    let mut discussed = nodes.iter().flat_map(|node| marks.marks(node, 1..=node.log_len).discussed);
    let Some(place) = place else { return discussed.next().is_none() };

    let width = (place.width - LOG_NAMES_WIDTH) as usize;
    let table = TableLayout {
        nodes,
        marks,
        initial_size: None,
        space: TableSpace { width, font_size: LOG_FONT_SIZE, is_one_line: false },
    };
    let mut used_width = 0;
    let visible = table.columns(false).into_iter().rev().take_while(|column| {
        used_width += column.width;
        used_width <= width
    });
    let visible: Vec<u64> = visible.filter_map(|column| column.index()).collect();
    discussed.all(|index| visible.contains(&index))
}

#[test]
fn every_lessons_text_fits_in_the_usual_band_with_a_large_font() {
    for entry in LESSONS {
        for (number, step) in (1..).zip(Lesson::parse(entry.text).unwrap().steps) {
            let choices = step.choices.iter().flatten();
            let labels: Vec<&str> = choices.map(|choice| choice.label.as_str()).collect();

            let band = Band::fit(&step.sentence, &labels, true);

            assert_eq!(band.picture_size(), usual_band().picture_size(), "{} {number}", entry.id);
            let min_font_size = if labels.is_empty() { 22.0 } else { 18.0 };
            assert!(band.font_size >= min_font_size, "{} {number}: {band:?}", entry.id);
        }
    }
}

#[test]
fn the_subject_of_every_lessons_step_has_room_on_a_slide() {
    assert_subjects_have_room(LESSONS);
}

#[test]
fn the_subject_of_every_storys_step_has_room_on_a_slide() {
    assert_subjects_have_room(sweep::sample(10, STORIES.iter().chain(REMEDIES)));
}

fn assert_subjects_have_room<'a>(entries: impl IntoIterator<Item = &'a Entry>) {
    let mut found = Vec::new();
    for entry in entries {
        // A program needs an engine, so only the browser's test covers those lessons.
        let lesson = Lesson::parse(entry.text).unwrap();
        if lesson.has_program() {
            continue;
        }

        let subjects: Vec<Subject> = lesson.steps.iter().map(LessonStep::subject).collect();
        let played = LessonTranscript::run(&lesson).into_all_steps().unwrap();
        for (index, (step, subject)) in played.iter().zip(&subjects).enumerate() {
            let has_logs = logs_matter_in_lesson(&subjects, index);
            let question_view = step.question_view.iter().map(|(view, _)| view);
            for view in question_view.chain([&step.view]) {
                let problems = problems(view, subject, has_logs).into_iter();
                found.extend(problems.map(|it| format!("{} {}: {it}", entry.id, index + 1)));
            }
        }
    }

    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn every_step_of_a_demonstration_has_room_on_a_slide() {
    for demonstration in Demonstration::OF_CLIENTS {
        let mut playground = Playground::new(5, 42);
        demonstrations::start(&mut playground, demonstration).unwrap();

        while let Some(page) = demonstrations::page(&playground) {
            let found = problems(&playground.view(), &page.subject, true);

            assert!(found.is_empty(), "{} {}: {found:?}", page.title, page.number);
            assert_eq!(
                Band::fit(&page.text, &NO_CHOICES, true).picture_size(),
                usual_band().picture_size()
            );
            demonstrations::apply(&mut playground, Move::Next).unwrap();
        }
    }
}
