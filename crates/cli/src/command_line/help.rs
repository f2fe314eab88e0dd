//! Lays out `kvorum --help`. Clap can only print the commands as a single list, so this module
//! writes a template that groups them by task.

use clap::Command;
use clap::builder::StyledStr;

/// The title of each group, and the names of the commands in it.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Export and import data", &["dump", "load"]),
    ("Teach Raft", &["class", "explain", "practice", "grade"]),
    ("Test your own system", &["test", "nodes", "etcd", "import", "swarm"]),
    ("Work with scripts and saved runs", &["run", "open", "replay", "export", "trace"]),
    ("Other commands", &["bench", "completions"]),
];

/// Builds the help template. Each command's summary comes from the subcommands of `commands`.
pub(crate) fn template(commands: &Command) -> StyledStr {
    // Formatting a style with `{style}` turns it on, and `{style:#}` turns it off again.
    let heading = commands.get_styles().get_header();
    let literal = commands.get_styles().get_literal();

    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n\n");
    for (title, names) in GROUPS {
        text += &format!("{heading}{title}:{heading:#}\n");
        for name in names {
            let about = commands.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            text += &format!("  {literal}{name:<13}{literal:#}{about}\n");
        }
        text += "\n";
    }
    format!("{text}{heading}Options:{heading:#}\n{{options}}{{after-help}}").into()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use crate::command_line::arguments::Kvorum;

    #[test]
    fn the_test_command_overrides_shared_flag_descriptions_in_short_and_long_help() {
        let mut commands = Kvorum::command();
        let test = commands.find_subcommand_mut("test").expect("a command");

        for help in [test.render_help(), test.render_long_help()] {
            // Undo the line wrapping.
            let help = Vec::from_iter(help.to_string().split_whitespace()).join(" ");
            for phrase in ["maximum cluster size", "is 10. Implies", "is 5000. Implies"] {
                assert!(help.contains(phrase), "no `{phrase}` in: {help}");
            }
        }
    }

    #[test]
    fn the_help_lists_each_command_once_with_its_purpose() {
        let help = Kvorum::command().render_help().to_string();

        for command in Kvorum::command().get_subcommands() {
            let about = command.get_about().expect("a purpose");
            let line = format!("\n  {:<13}{about}\n", command.get_name());
            assert_eq!(help.matches(&line).count(), 1, "{line}is not once in\n{help}");
            assert!(line.trim().len() <= 100, "{line}");
        }
    }
}
