//! Shortens a caption about a program by replacing each JSON object with the value of its `type`
//! field. The event log keeps the full text.
//!
//! A real JSON parser wouldn't work here, because the text may be cut off with `…`, and `node.log`
//! writes keys without quotes.

/// A JSON object, or a list of objects, at the start of some text.
struct JsonPrefix<'a> {
    /// In bytes.
    len: usize,
    /// The value of the outermost `type` field.
    type_name: Option<&'a str>,
}

/// Replaces each JSON object in a sentence with its type, or with "some data" if it has none.
#[inline(never)]
pub(super) fn summarize(sentence: &str) -> String {
    let mut summary = String::new();
    let mut rest = sentence;

    while let Some(start) = rest.find(['{', '[']) {
        let Some(json) = scan_json(&rest[start..]) else {
            // This is an ordinary bracket, as in `[INFO]`.
            summary += &rest[..=start];
            rest = &rest[start + 1..];
            continue;
        };
        let mut before = &rest[..start];
        let mut after = &rest[start + json.len..];

        // Drop any backticks around the JSON, since the replacement adds its own if it needs them.
        if let Some(trimmed_before) = before.strip_suffix('`')
            && let Some(trimmed_after) = after.strip_prefix('`')
        {
            before = trimmed_before;
            after = trimmed_after;
        }

        summary += before;
        match json.type_name {
            Some(name) => summary += &format!("`{name}`"),
            None => summary += "some data",
        }
        rest = after;
    }
    summary + rest
}

/// Whether the entire text is a single JSON object or list of objects.
pub(super) fn is_json(text: &str) -> bool {
    scan_json(text).is_some_and(|json| json.len == text.len())
}

/// Finds the length and the outermost `type` field of the JSON object or list of objects at the
/// start of `text`. The JSON ends at its closing bracket, or at a `…` if it was cut off.
fn scan_json(text: &str) -> Option<JsonPrefix<'_>> {
    if !starts_with_object(text) {
        return None;
    }

    let mut depth = 0;
    let mut in_string = false;
    let mut is_escaped = false;
    let mut previous = ' ';
    let mut type_name = None;
    let mut type_depth = u32::MAX;

    for (offset, c) in text.char_indices() {
        let is_closing_bracket = !in_string && matches!(c, '}' | ']');
        if c == '…' || (is_closing_bracket && depth <= 1) {
            return Some(JsonPrefix { len: offset + c.len_utf8(), type_name });
        }

        if is_escaped {
            is_escaped = false;
        } else if in_string {
            is_escaped = c == '\\';
            in_string = c != '"';
        } else if is_closing_bracket {
            depth -= 1;
        } else if matches!(c, '{' | '[') {
            depth += 1;
        } else {
            in_string = c == '"';
            // Checking the previous character rules out keys such as `subtype`.
            if !is_name_char(previous)
                && depth < type_depth
                && let Some(name) = parse_type_field(&text[offset..])
            {
                type_name = Some(name);
                type_depth = depth;
            }
        }
        previous = c;
    }
    None
}

/// Whether `text` starts with an object, possibly inside a list. The opening brace must be followed
/// by a key, so that a set such as `{n1, n2}` doesn't count.
fn starts_with_object(text: &str) -> bool {
    let Some(body) = text.trim_start_matches(['[', ' ']).strip_prefix('{') else { return false };
    let body = body.trim_start();

    let has_quoted_key = body.starts_with('"');
    has_quoted_key || body.trim_start_matches(is_name_char).starts_with(':')
}

/// If `text` starts with a field such as `"type": "read"` or `type: "read"`, returns its value. The
/// value must be a single word.
fn parse_type_field(text: &str) -> Option<&str> {
    let value = text.strip_prefix("\"type\":").or_else(|| text.strip_prefix("type:"))?;
    let (name, _) = value.trim_start().strip_prefix('"')?.split_once('"')?;

    let is_single_word = !name.is_empty() && name.chars().all(|c| is_name_char(c) || c == '-');
    is_single_word.then_some(name)
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

#[cfg(test)]
mod tests {
    use super::summarize;

    #[test]
    fn json_is_summarized_by_its_outermost_type_or_as_some_data() {
        for (sentence, summary) in [
            (
                r#"n1 answers {"type":"read"} with {"messages":[1,2],"type":"read_ok"}."#,
                "n1 answers `read` with `read_ok`.",
            ),
            (r#"got { op: { type: "set" }, type: "Copy" } from n2"#, "got `Copy` from n2"),
            (
                r#"it answers with `{"text": "a \"}\"", "type": "error"}`."#,
                "it answers with `error`.",
            ),
            (r#"it answers with `{"echo":"ä lo…`, twice"#, "it answers with some data, twice"),
            (r#"has [{"a":1}, {"b":2}]"#, "has some data"),
        ] {
            assert_eq!(summarize(sentence), summary);
        }
    }

    #[test]
    fn brackets_that_are_not_json_objects_are_left_unchanged() {
        for sentence in ["[INFO] {n1, n2} has [1, 2] and {}", r#"{"open": 1"#, "ä {", "["] {
            assert_eq!(summarize(sentence), sentence);
        }
    }
}
