//! `milena completions`: the script with which a shell completes the words of this program.

use std::io::Write;

use clap::Args;
use clap_complete::env::Shells;
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};

/// Set while a shell asks for completions.
const VARIABLE: &str = "COMPLETE";

/// An addition to clap's script for bash.
const WHOLE_WORDS: &[u8] = include_bytes!("completions.bash");

/// If zsh loads the script as the function `_milena`, the script itself has to answer the first completion.
const FIRST_COMPLETION: &[u8] = b"[ \"$funcstack[1]\" != _milena ] || _clap_dynamic_completer_milena\n";

#[derive(Args, Clone, Debug)]
pub struct CompletionsArguments {
    /// The shell: bash, elvish, fish, powershell or zsh. Load the script in the shell's startup file, for
    /// example with source <(milena completions bash) in .bashrc.
    pub shell: String,
}

pub(crate) fn completions(arguments: &CompletionsArguments) -> Result<(), Failure> {
    let shells = Shells::builtins();
    let Some(shell) = shells.completer(&arguments.shell) else {
        let known: Vec<&str> = shells.names().collect();
        let nearest = nearest(&arguments.shell, known.iter().copied());
        let message =
            format!("there are {}, not {}{}", known.join(", "), arguments.shell, or_nearest(nearest));
        return Err(Failure::usage("shell", message));
    };
    let mut script = Vec::new();
    let written = shell.write_registration(VARIABLE, "milena", "milena", "milena", &mut script);
    match arguments.shell.as_str() {
        "bash" => script.extend_from_slice(WHOLE_WORDS),
        "zsh" => script.extend_from_slice(FIRST_COMPLETION),
        _ => {}
    }
    written
        .and_then(|()| std::io::stdout().lock().write_all(&script))
        .map_err(|error| Failure::output(&error))
}
