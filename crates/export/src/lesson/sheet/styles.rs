//! The CSS of a sheet, for screen and print.
//!
//! The text before a lesson's first question may break, because a teacher's can be too long to
//! share the first page with its picture. Moving all of it would leave that page empty.

pub(super) const STYLES: &str = r#"
body { max-width: 186mm; margin: 24px auto; padding: 0 16px; font: 15px/1.4 system-ui, sans-serif; color: black; background: white; }
h1 { margin: 0; font-size: 1.6em; }
h2 { margin: 0 0 0.3em; font-size: 1.1em; break-after: avoid; }
p { margin: 0 0 0.4em; }
ol, ul { margin: 0.3em 0; }
.name { display: flex; gap: 0.5em; margin: 1em 0; }
.name::after { content: ""; flex: 1; border-bottom: 1px solid gray; }
section { padding: 0.8em 0; border-top: 1px solid gray; break-inside: avoid; }
.name + section:not(.problem) { break-inside: auto; }
.question { break-inside: avoid; }
.question svg { display: block; width: 100%; max-width: 186mm; height: auto; margin: 0.6em 0; }
.response { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 70mm), 1fr)); gap: 0 5mm; }
.tables { display: flex; flex-wrap: wrap; align-items: start; gap: 0.5em 2em; margin: 0.5em 0; }
table { border-collapse: collapse; text-align: center; }
th, td { min-width: 1.4em; padding: 0.15em 0.4em; }
th[scope="row"] { padding-left: 0; text-align: left; white-space: nowrap; }
td { border: 1px solid gray; }
.message { margin: 0.4em 0; padding: 0 0.8em; border-left: 3px solid gray; }
.message p { margin: 0; }
.key code { overflow-wrap: anywhere; }
.choices { padding: 0; list-style: none; }
.choices li { margin: 0.3em 0; }
.choices li::before { content: ""; display: inline-block; width: 0.8em; height: 0.8em; margin-right: 0.5em; border: 1px solid black; }
.line { height: 1.9em; margin: 0; border-bottom: 1px solid silver; }
.words { columns: 2 70mm; font-size: 0.9em; }
.words p { break-inside: avoid; }
.key { margin-top: 3em; break-before: page; }
@page { margin: 12mm; }
@media print {
  body { max-width: none; margin: 0; padding: 0; font-size: 10pt; print-color-adjust: exact; -webkit-print-color-adjust: exact; }
  .key { margin-top: 0; }
}
"#;
