//! Tests of collecting and grading homework.

mod archives;
mod duplicates;
mod forms;
mod handouts;
mod platforms;
mod practice;
mod senders;
mod submissions;
