//! Decides who may see each saved run and draft, which are stored outside the records.
//!
//! A record lists the lineages of the runs and drafts that its student made for a task. Anything
//! that no record lists is shared. Earlier releases kept no such list, so their runs and drafts go
//! to every student whose solution they contain.

use kvorum_playground::Archive;
use kvorum_script::recording::Recording;

use crate::homework::SubmittedWork;
use crate::homework::record::Record;
use crate::homework::record::store::Records;

impl Records {
    /// Whether the tab's student may see the saved run or draft with this lineage. They may unless
    /// someone else made it for a task.
    pub fn may_see_run(&mut self, lineage: &str) -> bool {
        self.current().has_run(lineage) || !self.has_owner(lineage)
    }

    /// The lineages of a deleted record's runs and drafts, except those that are also someone else's.
    pub fn abandoned_runs(&mut self, deleted: &Record) -> Vec<String> {
        deleted.runs.iter().filter(|lineage| !self.has_owner(lineage)).cloned().collect()
    }

    fn has_owner(&mut self, lineage: &str) -> bool {
        self.all().iter().any(|(_, record)| record.has_run(lineage))
    }

    /// Gives each saved run that has no owner to the students whose solution it contains. A run is
    /// passed as its lineage and its text.
    pub fn find_owners_of_runs(&mut self, runs: &[(&str, &str)]) {
        let students = self.students();
        if !students.iter().any(|(_, record)| record.has_work()) {
            return;
        }

        let shared = runs.iter().filter(|(lineage, _)| !self.has_owner(lineage));
        let shared: Vec<(&str, Archive)> = shared
            .filter_map(|(lineage, text)| Some((*lineage, Archive::parse(text).ok()?)))
            .collect();

        for (id, record) in students {
            let solutions = record.challenge_recordings();
            for (lineage, run) in &shared {
                let has_program = run.programs().iter().any(|it| record.has_program(it.text()));
                if has_program || solutions.iter().any(|solution| contains(run, solution)) {
                    self.write(id, |record| record.add_run(lineage));
                }
            }
        }
    }

    /// Gives a draft that has no owner to the students who have the same program for an exercise.
    pub fn find_owners_of_draft(&mut self, lineage: &str, text: &str) {
        let students = self.students();
        if self.has_owner(lineage) {
            return;
        }

        for (id, _) in students.iter().filter(|(_, record)| record.has_program(text)) {
            self.write(*id, |record| record.add_run(lineage));
        }
    }
}

impl Record {
    /// Whether the student made the saved run or draft with this lineage for one of their tasks.
    pub fn has_run(&self, lineage: &str) -> bool {
        self.runs.iter().any(|run| run == lineage)
    }

    pub fn add_run(&mut self, lineage: &str) {
        if !self.has_run(lineage) {
            self.runs.push(lineage.to_string());
        }
    }

    fn challenge_recordings(&self) -> Vec<Recording> {
        let answers = self.answers();
        let runs = answers.iter().filter_map(SubmittedWork::submitted_run);
        runs.map(|work| work.run.recording.clone()).collect()
    }
}

/// Whether one of the run's branches begins with the solution.
fn contains(run: &Archive, solution: &Recording) -> bool {
    run.branches.iter().any(|branch| {
        branch.recording.cluster_config == solution.cluster_config
            && branch.recording.actions.starts_with(&solution.actions)
    })
}
