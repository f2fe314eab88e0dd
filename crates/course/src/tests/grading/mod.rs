//! Tests of collecting and grading homework.

mod duplicates;
mod handouts;
mod platforms;
mod practice;
mod submissions;
