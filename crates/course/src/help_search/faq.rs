//! Reads the questions that people often ask about Raft and about using Kvorum.

const RAFT_QUESTIONS: &str = include_str!("../../../../content/questions.txt");
const USAGE_QUESTIONS: &str = include_str!("../../../../content/usage.txt");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommonQuestion {
    pub question: &'static str,
    pub answer: &'static str,
    /// The ID of a lesson or story that demonstrates the answer, and a step number starting at 1.
    pub step: Option<(&'static str, usize)>,
    /// Other ways to ask the question. They're used for searching but never shown.
    pub(super) wordings: Vec<&'static str>,
}

impl CommonQuestion {
    /// Parses the built-in questions, which are separated by blank lines and section headings.
    pub fn all() -> Vec<Self> {
        let lines: Vec<&str> =
            RAFT_QUESTIONS.lines().chain([""]).chain(USAGE_QUESTIONS.lines()).collect();
        lines
            .split(|line| line.is_empty())
            .filter(|paragraph| !matches!(paragraph, [heading] if heading.starts_with("# ")))
            .map(|paragraph| Self::parse(paragraph).expect("a test reads all questions"))
            .collect()
    }

    /// Parses a question, its `Answer:` line, and any `Show:` and `Also:` lines that follow.
    fn parse(lines: &[&'static str]) -> Option<Self> {
        let [question, answer, rest @ ..] = lines else { return None };
        let answer = answer.strip_prefix("Answer: ")?;

        let mut step = None;
        let mut wordings = Vec::new();
        for line in rest {
            if let Some(id_and_number) = line.strip_prefix("Show: ") {
                let (id, number) = id_and_number.split_once(' ')?;
                step = Some((id, number.parse().ok()?));
            } else {
                wordings.extend(line.strip_prefix("Also: ")?.split("; "));
            }
        }
        Some(Self { question, answer, step, wordings })
    }
}
