//! Decides whose record a tab continues with when someone enters a name or loads a progress file.
//!
//! A name alone doesn't settle that. "Mario Lee" may be Maria Lee's classmate or her corrected name,
//! and work without a name may be anyone's. In such cases, [`Records::sign_in`] changes nothing and
//! returns a question. The caller adds the answer to its [`SignIn`] and tries again.

use std::rc::Rc;

use crate::homework::names::{is_respelling, same_name_in_order};
use crate::homework::record::Record;
use crate::homework::record::store::{RecordId, Records};

/// What someone has asked for, along with their answers so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignIn {
    name: String,
    purpose: Purpose,
    is_same_student: Option<bool>,
    owns_copy: Option<bool>,
    owns_work: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Purpose {
    ChangeStudent,
    SetName,
    LoadFile(Rc<Record>),
}

/// A question with the answers yes and no, for the person who goes by `name`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SignInQuestion {
    /// Are you the student whom this browser knows as `other`?
    SameStudent { name: String, other: String },
    /// Did you do the work that had your name before `other` changed it to theirs?
    RenamedWork { name: String, other: String },
    /// Is the work without a name yours?
    UnnamedWork { name: String },
    /// Is the work of the tab's student yours? If `has_record`, it would join your other work.
    NamedWork { name: String, has_record: bool },
}

impl SignIn {
    /// Continues as this student, and leaves the tab's work where it is.
    pub fn change_student(name: &str) -> Self {
        Self::new(name, Purpose::ChangeStudent)
    }

    /// Gives the tab's work its first name or a corrected one.
    pub fn set_name(name: &str) -> Self {
        Self::new(name, Purpose::SetName)
    }

    /// Adds a progress file to its student's record, and continues as that student. A file without
    /// a name is added to the tab's record.
    pub fn load_file(file: Record) -> Self {
        Self::new(&file.name.clone(), Purpose::LoadFile(Rc::new(file)))
    }

    fn new(name: &str, purpose: Purpose) -> Self {
        let name = name.trim().to_string();
        Self { name, purpose, is_same_student: None, owns_copy: None, owns_work: None }
    }

    #[must_use]
    pub fn with_answer(self, question: &SignInQuestion, is_yes: bool) -> Self {
        match question {
            SignInQuestion::SameStudent { .. } => Self { is_same_student: Some(is_yes), ..self },
            SignInQuestion::RenamedWork { .. } => Self { owns_copy: Some(is_yes), ..self },
            SignInQuestion::UnnamedWork { .. } | SignInQuestion::NamedWork { .. } => {
                Self { owns_work: Some(is_yes), ..self }
            }
        }
    }

    pub fn file(&self) -> Option<&Record> {
        match &self.purpose {
            Purpose::LoadFile(file) => Some(file),
            Purpose::ChangeStudent | Purpose::SetName => None,
        }
    }
}

impl Records {
    /// Carries out `request`, and returns whether the tasks that are open in the tab have to close
    /// because it has another student now.
    pub fn sign_in(&mut self, request: &SignIn) -> Result<bool, SignInQuestion> {
        let before = self.current();
        let mut name = request.name.clone();
        let mut namesake = None;
        let mut namesakes_copy = None;

        if self.is_own_file(request) {
            name.clone_from(&before.name);
        } else if let Some((id, other)) = self.possible_record(request) {
            match request.is_same_student {
                None => return Err(SignInQuestion::SameStudent { name, other }),
                Some(true) => name = other,
                Some(false) => {
                    namesake = Some(id);
                    namesakes_copy = self.disowned_copy(request, other)?;
                }
            }
        }
        let keeps_work = self.keeps_work(request, &name)?;

        // From now on, the name stands for this student rather than for the one who once used it.
        if let Some(id) = namesake {
            self.write(id, |record| record.remove_former_name(&name));
        }
        if let Some(id) = namesakes_copy {
            self.write(id, |copy| *copy = Record::default());
        }

        let has_changed = if keeps_work {
            self.set_name(&name);
            // A returning student's tasks have to be opened again from their own record.
            !before.has_work() && self.current().has_work()
        } else {
            !name.is_empty() && self.change_student(&name)
        };

        if let Some(file) = request.file() {
            self.change(|record| record.absorb(file));
            if file.was_called(&name) {
                self.set_name(&file.name);
            }
        }
        Ok(has_changed)
    }

    /// Whether the request loads a file that can only be for the tab's student.
    fn is_own_file(&mut self, request: &SignIn) -> bool {
        let Some(Record { name, .. }) = request.file() else { return false };
        name.is_empty() || (self.current().was_called(name) && self.find(name).is_none())
    }

    /// Finds a record under another name that may belong to the student who is signing in.
    fn possible_record(&mut self, request: &SignIn) -> Option<(RecordId, String)> {
        let is_correction = request.purpose == Purpose::SetName && !self.current().name.is_empty();
        if is_correction {
            return None;
        }

        let name = &request.name;
        let is_new_here = self.find(name).is_none();
        let students = self.students();
        let resembles = |record: &Record| {
            is_respelling(&record.name, name)
                || request.file().is_some_and(|file| file.was_called(&record.name))
        };

        let renamed = students.iter().find(|(_, record)| record.was_called(name));
        let similar = students.iter().find(|(_, record)| record.has_work() && resembles(record));
        let (id, record) = if is_new_here { renamed.or(similar) } else { renamed }?;
        Some((*id, record.name.clone()))
    }

    /// Finds the copy that `other` left under the requested name, unless it's the user's own work.
    fn disowned_copy(
        &mut self,
        request: &SignIn,
        other: String,
    ) -> Result<Option<RecordId>, SignInQuestion> {
        let Some(id) = self.find(&request.name) else { return Ok(None) };
        let record = self.read(id);
        if !record.is_copy || !record.has_work() {
            return Ok(None);
        }

        let question = SignInQuestion::RenamedWork { name: request.name.clone(), other };
        let is_own = request.owns_copy.ok_or(question)?;
        Ok((!is_own).then_some(id))
    }

    /// Whether the tab's work goes to the student called `name`.
    fn keeps_work(&mut self, request: &SignIn, name: &str) -> Result<bool, SignInQuestion> {
        let own_id = self.student();
        let own = self.current();
        let has_record = self.find(name).is_some_and(|id| id != own_id);
        let has_unnamed_work = own.name.is_empty() && own.has_work();
        let name = name.to_string();

        let question = match request.purpose {
            Purpose::ChangeStudent => return Ok(false),
            Purpose::LoadFile(_) if name.is_empty() || !has_unnamed_work => return Ok(false),
            Purpose::LoadFile(_) => SignInQuestion::UnnamedWork { name },
            Purpose::SetName if has_unnamed_work => SignInQuestion::UnnamedWork { name },
            Purpose::SetName if own.name.is_empty() => return Ok(true),
            Purpose::SetName if same_name_in_order(&own.name, &name) && !has_record => {
                return Ok(true);
            }
            Purpose::SetName => SignInQuestion::NamedWork { name, has_record },
        };
        request.owns_work.ok_or(question)
    }
}
