//! Tests the `kvorum` command by running it as a user would. These tests also cover scripts and
//! homework grading.

mod binary;
mod build_script;
mod check_results;
mod description;
mod dump;
mod errors;
mod explain;
mod exports;
mod folder;
mod grading;
mod hostile;
mod import;
mod interface;
mod lessons;
mod linearizability;
mod platforms;
mod practice;
mod replay;
mod scratch;
mod scripts;
mod serve;
mod shell;
mod swarm;
mod teacher_tools;
mod terminal;
mod test_command;
