//! Rewrites the lists and tuples of programming languages as ordinary rows.

const BRACKETS: [(char, char); 3] = [('[', ']'), ('(', ')'), ('{', '}')];

/// Replaces the angle brackets in `<1, 2>` and in TLA+'s `<<1, 2>>` with square ones. Arrows and
/// Go's `<nil>` stay as they are.
pub(super) fn with_square_brackets(line: &str) -> String {
    let is_in_tuple = |c: char| c.is_ascii_digit() || "<>, ".contains(c);
    let Some((start, end)) = line.find('<').zip(line.rfind('>')) else { return line.to_string() };
    let Some(tuple) = line.get(start..=end).filter(|tuple| tuple.chars().all(is_in_tuple)) else {
        return line.to_string();
    };

    // `<<1, 2>, <1>>` has single brackets, and `<<<<1, 2>>, <<1>>>>` has double ones.
    let doubles_replaced = tuple.replace("<<", "[").replace(">>", "]");
    let bracketed = if doubles_replaced.contains(['<', '>']) {
        tuple.replace('<', "[").replace('>', "]")
    } else {
        doubles_replaced
    };
    format!("{}{bracketed}{}", &line[..start], &line[end + 1..])
}

/// Turns `[[1 2] [1]]` into `[1 2] / [1]`. If other lines are lists too, each line is a log and its
/// inner lists are entries, so nothing changes.
pub(super) fn split_nested_list(lines: &mut [String]) {
    let is_list = |line: &&mut String| {
        BRACKETS.iter().any(|(open, _)| without_title(line).starts_with(*open))
    };
    let mut lists: Vec<&mut String> = lines.iter_mut().filter(is_list).collect();
    if let [line] = &mut lists[..]
        && let Some(logs) = inner_lists(without_title(line))
    {
        **line = logs.join(" / ");
    }
}

fn without_title(line: &str) -> &str {
    let line = line.trim();
    line.strip_prefix("logs:").unwrap_or(line).trim_start()
}

/// Splits `[[1 2] [1]]` into the logs `[1 2]` and `[1]`. Returns `None` unless there are several
/// inner lists with the same brackets as the outer one, because `[{1 7} {2 8}]` is how Go prints a
/// single log.
fn inner_lists(text: &str) -> Option<Vec<String>> {
    let (open, close) = BRACKETS.into_iter().find(|(open, _)| text.starts_with(*open))?;
    let outer_list = text.trim_end_matches([';', ',', '.']);
    let inside = outer_list.strip_prefix(open)?.strip_suffix(close)?;

    let mut logs = Vec::new();
    for list in inside.trim_end_matches([' ', ',']).split_inclusive(close) {
        let list = list.trim_start_matches([' ', ',', ';']);
        let terms = list.strip_prefix(open)?.strip_suffix(close)?;
        // A list with brackets or fields inside is an entry rather than a log.
        if terms.contains([open, ':']) {
            return None;
        }
        // A semicolon would later be taken for the end of a row.
        logs.push(format!("[{}]", terms.replace(';', ",")));
    }
    if logs.len() > 1 { Some(logs) } else { None }
}
