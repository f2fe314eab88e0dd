//! The questions that learners often ask, from `content/questions.txt`.

const FILE: &str = include_str!("../../../../content/questions.txt");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommonQuestion {
    pub question: &'static str,
    pub answer: &'static str,
    /// The id of the lesson or story that shows the answer, and its step, from 1, if one does.
    pub step: Option<(&'static str, usize)>,
    /// Other ways to ask, which only the search reads.
    pub(super) wordings: Vec<&'static str>,
}

impl CommonQuestion {
    pub fn all() -> Vec<Self> {
        let lines: Vec<&str> = FILE.lines().collect();
        lines
            .split(|line| line.is_empty())
            .filter(|paragraph| !matches!(paragraph, [heading] if heading.starts_with("# ")))
            .map(|paragraph| Self::parse(paragraph).expect("a test reads all questions"))
            .collect()
    }

    fn parse(lines: &[&'static str]) -> Option<Self> {
        let [question, answer, rest @ ..] = lines else { return None };
        let (mut step, mut wordings) = (None, Vec::new());
        for line in rest {
            if let Some(show) = line.strip_prefix("Show: ") {
                let (id, number) = show.split_once(' ')?;
                step = Some((id, number.parse().ok()?));
            } else {
                wordings.extend(line.strip_prefix("Also: ")?.split("; "));
            }
        }
        Some(Self { question, answer: answer.strip_prefix("Answer: ")?, step, wordings })
    }
}
