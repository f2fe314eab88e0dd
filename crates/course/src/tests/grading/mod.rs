//! Tests of collecting and grading homework.

mod duplicates;
mod forms;
mod handouts;
mod platforms;
mod practice;
mod submissions;
