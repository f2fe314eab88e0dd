//! The student's responses to assigned practice sets, which are saved until they're handed in.

use kvorum_practice::{ProblemSet, Response};

use crate::ui::stored_value::{StorageSpec, StoredValue};

pub(crate) const RESPONSES: StorageSpec<PracticeResponses> = StorageSpec {
    storage_key: "kvorum-practice-responses",
    to_text: PracticeResponses::to_text,
    parse: PracticeResponses::parse,
    read_failure: "Your saved answers to assigned practice problems couldn't be read and have been \
        set aside. To hand them in, you'll need to solve the problems again.",
    save_failure: "Browser storage is full or unavailable. Hand in your answers before you close \
        this page.",
};

pub(crate) type StoredResponses = StoredValue<PracticeResponses>;

/// Records a response with [`PracticeResponses::record`], and writes it to local storage.
#[inline(never)]
pub(crate) fn save(
    stored: &StoredResponses,
    variant: ProblemSet,
    position: usize,
    response: Response,
) {
    stored.change(|responses| responses.record(variant, position, response));
}

/// The first checked response to each problem. The key is the student's variant of the set, which
/// is derived from the assigned set, the student's name, and the attempt number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PracticeResponses(Vec<(ProblemSet, Vec<Option<Response>>)>);

impl PracticeResponses {
    /// The responses in the order of the problems. The list ends with the last answered problem.
    pub(crate) fn for_variant(&self, variant: &ProblemSet) -> &[Option<Response>] {
        self.0.iter().find(|(set, _)| set == variant).map_or(&[], |(_, responses)| responses)
    }

    /// Saves the response to the problem at `position` (from 0), unless it already has one.
    pub(crate) fn record(&mut self, variant: ProblemSet, position: usize, response: Response) {
        let existing_index = self.0.iter().position(|(set, _)| *set == variant);
        let index = existing_index.unwrap_or_else(|| {
            self.0.push((variant, Vec::new()));
            self.0.len() - 1
        });

        let (_, responses) = &mut self.0[index];
        responses.resize(responses.len().max(position + 1), None);
        responses[position].get_or_insert(response);
    }

    fn to_text(&self) -> String {
        serde_json::to_string(&self.0).unwrap_or_default()
    }

    fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok().map(Self)
    }
}
