//! Draws the log table on a still. It has the same columns and marks as the app's.

use kvorum_board::Naming;
use kvorum_playground::view::{EntryView, NodeView, RoleView, Safety, Status};
use kvorum_render::content::log_marks::{LogMarks, MarkSources, current_leader, reference_node};
use kvorum_render::content::log_table::{Column, ColumnKind, TableLayout, TableSpace, entry_at};
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::slide::{
    LOG_FONT_SIZE, LOG_HEADING_HEIGHT, LOG_NAMES_WIDTH, log_row_height,
};

use super::Still;
use super::text::{baseline, draw_fitted};
use crate::svg::{Span, Svg, TextStyle};

// Sizes in pixels.
/// The extra room for the names from a board.
const BOARD_NAME_WIDTH: f64 = 34.0;
const CELL_GAP: f64 = 6.0;
const CORNER_RADIUS: f64 = 6.0;
/// A lower row has an entry's term beside its command.
const MIN_HEIGHT_FOR_TWO_LINES: f64 = 46.0;
const MIN_WIDTH_FOR_SNAPSHOT_LABEL: f64 = 56.0;

const BODY: TextStyle = TextStyle::sans(LOG_FONT_SIZE as f64).anchored("middle");
const TERM: TextStyle = TextStyle::sans(20.0).bold().anchored("middle");

/// Draws the table in the middle of `area`.
pub(super) fn draw(svg: &mut Svg, still: &Still, nodes: &[&NodeView], area: &Rect) {
    let row_height = log_row_height(area, nodes.len());
    let naming = still.naming.as_ref();
    let names_width = LOG_NAMES_WIDTH + if naming.is_some() { BOARD_NAME_WIDTH } else { 0.0 };
    let leader = current_leader(nodes.iter().copied());
    let table = TableLayout {
        nodes,
        marks: MarkSources {
            leader,
            reference: reference_node(leader, nodes.iter().copied()),
            subject: &still.subject,
            failed_checks: &still.failed_checks,
        },
        initial_size: still.initial_size,
        space: TableSpace {
            width: (area.width - names_width) as usize,
            font_size: LOG_FONT_SIZE,
            is_one_line: row_height < MIN_HEIGHT_FOR_TWO_LINES,
        },
    };
    let columns = if naming.is_some() { board_columns(&table) } else { visible_columns(&table) };

    let top = area.y - (LOG_HEADING_HEIGHT + row_height * nodes.len() as f64) / 2.0;
    let row_at = |top: f64, height: f64| {
        Rect::around(
            area.x + names_width / 2.0,
            top + height / 2.0,
            (area.width - names_width, height),
        )
    };
    let names_left = area.left() + 12.0;
    draw_heading(svg, &columns, naming, &row_at(top, LOG_HEADING_HEIGHT), names_left);
    for (index, node) in nodes.iter().enumerate() {
        let row = row_at(top + LOG_HEADING_HEIGHT + index as f64 * row_height, row_height);
        draw_name(svg, node, naming, &row, names_left);
        draw_cells(svg, &table, node, &columns, &row);
    }
}

/// The newest columns that fit. In the app, the older ones are scrolled out of view.
fn visible_columns(table: &TableLayout) -> Vec<Column> {
    let is_scrolled = false;
    let mut columns = table.columns(is_scrolled);
    while columns.iter().map(|column| column.width).sum::<usize>() > table.space.width {
        columns.remove(0);
    }
    columns
}

/// Equally narrow columns for the whole logs, or for as many of the newest entries as fit.
fn board_columns(table: &TableLayout) -> Vec<Column> {
    const MAX_WIDTH: usize = 68;

    let longest_log = table.nodes.iter().map(|node| node.log_len).max().unwrap_or_default();
    let count = (table.space.width / table.space.narrow_width()).min(longest_log as usize);
    let width = (table.space.width / count.max(1)).min(MAX_WIDTH);
    let indexes = longest_log + 1 - count as u64..=longest_log;
    indexes.map(|index| Column { kind: ColumnKind::Narrow(index), width }).collect()
}

/// The place of the cell that spans `columns` from `first` up to, but not including, `end`.
fn cell_place(row: &Rect, columns: &[Column], first: usize, end: usize) -> Rect {
    let width_of = |columns: &[Column]| columns.iter().map(|it| it.width as f64).sum::<f64>();
    let left = row.left() + width_of(&columns[..first]);
    let width = width_of(&columns[first..end]);
    Rect::around(left + width / 2.0, row.y, (width - CELL_GAP, row.height - CELL_GAP))
}

/// Draws the indexes in `row`, and their title at `left`.
fn draw_heading(svg: &mut Svg, columns: &[Column], naming: Option<&Naming>, row: &Rect, left: f64) {
    const INDEX: TextStyle = TextStyle::sans(18.0).anchored("middle");

    let faint = svg.colors.get("ink-faint");
    let y = baseline(row.y, INDEX.size);
    svg.text((left, y), TextStyle::sans(14.0), faint, "index");

    let first_index = naming.map_or(1, |naming| naming.first_index as u64);
    for (position, column) in columns.iter().enumerate() {
        let heading = match column.kind {
            ColumnKind::Wide(index) | ColumnKind::Narrow(index) => {
                (index + first_index - 1).to_string()
            }
            ColumnKind::Gap(_) | ColumnKind::Earlier(_) => "…".to_string(),
        };
        let place = cell_place(row, columns, position, position + 1);
        draw_fitted(svg, (place.x, y), vec![Span::new(heading, INDEX, faint)], column.width as f64);
    }
}

/// Draws a node's name between `left` and its `row`.
fn draw_name(svg: &mut Svg, node: &NodeView, naming: Option<&Naming>, row: &Rect, left: f64) {
    const NAME: TextStyle = TextStyle::sans(20.0).bold();

    let color = svg.colors.get(match (node.status, node.role) {
        (Status::Down, _) => "ink-faint",
        (_, Some(RoleView::Leader)) => "role-leader-ink",
        _ => "ink",
    });
    let id = node.id.to_string();
    let board_name = naming.and_then(|it| it.names.get((node.id.0 as usize).checked_sub(1)?));
    let name = match board_name {
        Some(board_name) if *board_name != id => format!("{id} {board_name}"),
        _ => id,
    };

    let at = (left, baseline(row.y, NAME.size));
    draw_fitted(svg, at, vec![Span::new(name, NAME, color)], row.left() - left);
    if node.status == Status::Down {
        let stroke = format!("stroke=\"{color}\" stroke-width=\"1.5\"");
        svg.line((left - 2.0, row.y + 1.0), (left + 26.0, row.y + 1.0), &stroke);
    }
}

/// Draws a node's cells. The columns that its snapshot has replaced share one.
fn draw_cells(svg: &mut Svg, table: &TableLayout, node: &NodeView, columns: &[Column], row: &Rect) {
    let marks = table.marks.marks(node, columns.iter().filter_map(|column| column.index()));
    let faint = svg.colors.get("ink-faint");
    let draw_remark = |svg: &mut Svg, place: &Rect, text: &str| {
        let at = (place.x, baseline(place.y, BODY.size));
        draw_fitted(svg, at, vec![Span::new(text, BODY, faint)], place.width);
    };

    let compacted_count = columns.iter().take_while(|column| column.is_in_snapshot(node)).count();
    if compacted_count > 0 {
        let place = cell_place(row, columns, 0, compacted_count);
        svg.rect(&place, CORNER_RADIUS, &format!("fill=\"{}\"", svg.colors.get("surface-sunk")));
        if place.width >= MIN_WIDTH_FOR_SNAPSHOT_LABEL {
            draw_remark(svg, &place, "snapshot");
        }
    }

    for (position, column) in columns.iter().enumerate().skip(compacted_count) {
        let Some(index) = column.index() else { continue };
        let place = cell_place(row, columns, position, position + 1);
        let is_marked = marks.discussed.contains(&index) || marks.failed_check_at(index).is_some();

        match entry_at(node, index) {
            Some(entry) => draw_entry(svg, table, (node, entry), *column, &place),
            // The node has this entry, but its view holds only the end of the log.
            None if index <= node.log_len => draw_remark(svg, &place, "…"),
            // Without a label, the outline around an empty cell would look like an entry.
            None if is_marked => {
                draw_remark(svg, &place, if column.is_wide() { "none" } else { "–" });
            }
            None => {}
        }
        draw_marks(svg, &marks, index, &place);
    }
}

/// Draws an entry. It's filled if it's committed, dashed if it's only in memory, and otherwise
/// hollow. It's struck through if its condition failed.
fn draw_entry(
    svg: &mut Svg,
    table: &TableLayout,
    (node, entry): (&NodeView, &EntryView),
    column: Column,
    place: &Rect,
) {
    let color = svg.colors.term(entry.term);
    let border = format!("fill=\"none\" stroke=\"{color}\" stroke-width=\"2\"");
    let paint = match entry.safety {
        Safety::Committed => format!("fill=\"{color}\" fill-opacity=\"0.2\""),
        Safety::OnDisk | Safety::Seen => border,
        Safety::InMemory => format!("{border} stroke-dasharray=\"5 3\""),
    };
    let inside = Rect { width: place.width - 2.0, height: place.height - 2.0, ..*place };
    svg.rect(
        if entry.safety == Safety::Committed { place } else { &inside },
        CORNER_RADIUS,
        &paint,
    );

    let term = entry.term.to_string();
    let ink = svg.colors.get("ink");
    let command = table.space.fitted_label(node, entry, table.initial_size, column.width);
    let width = place.width - 6.0;
    let mut draw_line = |middle: f64, spans: Vec<Span>| {
        draw_fitted(svg, (place.x, baseline(middle, spans[0].style.size)), spans, width);
    };

    let mut command_middle = place.y;
    if !column.is_wide() {
        draw_line(place.y, vec![Span::new(term, TERM, color)]);
    } else if table.space.is_one_line {
        let term = Span::new(format!("{term} "), BODY.bold(), color);
        draw_line(place.y, vec![term, Span::new(command, BODY, ink)]);
    } else {
        command_middle += 9.0;
        draw_line(place.y - 9.5, vec![Span::new(term, TERM, color)]);
        draw_line(command_middle, vec![Span::new(command, BODY, ink)]);
    }

    if node.has_failed_condition(entry.index) {
        let [from, to] =
            [place.left() + 5.0, place.right() - 5.0].map(|x| (x, command_middle + 1.0));
        svg.line(from, to, &format!("stroke=\"{ink}\" stroke-width=\"1.5\""));
    }
}

/// Outlines a cell that the text is about, and gives a cell that doesn't match the leader's a badge.
fn draw_marks(svg: &mut Svg, marks: &LogMarks, index: u64, place: &Rect) {
    const CROSS: &str = "m-3-3l6 6m0-6l-6 6";
    const NOT_EQUAL: &str = "m-4-1.7h8m-8 3.4h8m-2-6.2l-4 9";

    if marks.discussed.contains(&index) {
        let outline = Rect { width: place.width + 1.5, height: place.height + 1.5, ..*place };
        let ink = svg.colors.get("ink");
        let paint = format!("fill=\"none\" stroke=\"{ink}\" stroke-width=\"1.5\"");
        svg.rect(&outline, CORNER_RADIUS + 1.5, &paint);
    }

    let symbol = match marks.failed_check_at(index) {
        Some(_) => CROSS,
        None if marks.conflicts.contains(&index) => NOT_EQUAL,
        None => return,
    };
    let [fault, on_fault] = ["fault", "on-fault"].map(|name| svg.colors.get(name));
    let (x, y) = (place.right() - 4.0, place.top() + 4.0);
    svg.circle((x, y), 8.0, &format!("fill=\"{fault}\""));
    let stroke = format!("fill=\"none\" stroke=\"{on_fault}\" stroke-width=\"1.5\"");
    svg.path(format!("M{x:.1} {y:.1}{symbol}"), &stroke);
}
