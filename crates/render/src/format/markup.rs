//! Keeps text from being read as markup.

/// Escapes text for XML and HTML. Characters that XML forbids are dropped.
pub fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => escaped += "&amp;",
            '<' => escaped += "&lt;",
            '>' => escaped += "&gt;",
            '"' => escaped += "&quot;",
            '\u{fffe}' | '\u{ffff}' => {}
            // XML counts the first three of these control characters as whitespace. It also allows
            // U+0085, although only XML 1.1 treats that as a line break.
            '\t' | '\n' | '\r' | '\u{85}' => escaped.push(c),
            c if c.is_control() => {}
            c => escaped.push(c),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::escaped;

    #[test]
    fn escaping_drops_the_control_characters_that_xml_forbids() {
        let controls: String = ('\0'..' ').collect();

        assert_eq!(escaped(&controls), "\t\n\r");
    }
}
