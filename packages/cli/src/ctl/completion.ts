/** Shell completion. Each shell's script passes the typed words to this program, which prints the candidates. */
import { type Command, command, findCommand } from "./command.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { choice, type Flag, type Flags, flagName, toggle } from "./values.ts";

type Candidate = readonly [word: string, about: string];

/** The completion script for each shell. If there are no candidates, the scripts complete file names. */
const SCRIPTS = {
  bash: `_quorate() {
  local word about words
  COMPREPLY=()
  # COMP_WORDS would be split at colons and equals signs.
  read -ra words <<< "\${COMP_LINE:0:COMP_POINT}."
  words[\${#words[@]}-1]=\${words[\${#words[@]}-1]%.}
  while IFS=$'\\t' read -r word about; do
    COMPREPLY+=("$word")
  done < <(quorate completion --words -- "\${words[@]:1}" 2>/dev/null)
}
complete -o default -F _quorate quorate`,
  zsh: `#compdef quorate
_quorate() {
  local -a found
  found=(\${(f)"$(quorate completion --words -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  found=("\${(@)found/$'\\t'/:}")
  if [[ -n $found ]]; then _describe quorate found; else _files; fi
}
if [[ $funcstack[1] == _quorate ]]; then _quorate; else compdef _quorate quorate; fi`,
  fish: `function __quorate_words
  set -l current (commandline -ct)
  set -l words (commandline -opc) "$current"
  quorate completion --words -- $words[2..-1] 2>/dev/null | string match -r '.+'
  or __fish_complete_path "$current"
end
complete -c quorate -f -a '(__quorate_words)'`,
};
const SHELL = choice(["bash", "zsh", "fish"], "");

export function completionCommand(table: () => readonly Command[]): Command {
  return command({
    name: "completion",
    summary: "print a script for a shell",
    about: "Prints the completion script for bash, zsh or fish. Add its line below to the shell's startup file.",
    args: "<shell...>",
    flags: { words: toggle("complete the last argument", { isHidden: true }) },
    examples: [
      'eval "$(quorate completion bash)"',
      'eval "$(quorate completion zsh)"',
      "quorate completion fish | source",
    ],
    async run({ out }, args, { words }) {
      if (words) for (const candidate of candidatesFor(table(), args)) out.line(...candidate);
      else out.value(SCRIPTS[SHELL.parse(args.join(" "), "the shell")!]);
    },
  });
}

/** Returns the possible completions of the last word. */
function candidatesFor(top: readonly Command[], words: readonly string[]): Candidate[] {
  const typed = words.at(-1) ?? "";
  let commands = top;
  let flags: Flags = GLOBAL_FLAGS;
  let open: Flag | undefined;
  let values: readonly string[] = [];
  for (const word of words.slice(0, -1)) {
    if (word === "--") return [];
    if (open !== undefined) open = undefined;
    else if (word.startsWith("-")) open = flagWithValue(flags, word);
    else if (word !== "help" || commands !== top) {
      const found = findCommand(commands, word);
      commands = found !== undefined && "commands" in found ? found.commands : [];
      if (found !== undefined && "run" in found) flags = { ...found.flags, ...GLOBAL_FLAGS };
      values = found?.name === "completion" ? Object.keys(SCRIPTS) : [];
    }
  }
  const bare = (choices: readonly string[] = []): Candidate[] => choices.map((word) => [word, ""]);
  const named = commands.map(({ name, summary }): Candidate => [name, summary]);
  const next = typed.startsWith("-") ? flagCandidates(flags) : [...named, ...bare(values)];
  return (open === undefined ? next : bare(open.choices)).filter(([word]) => word.startsWith(typed));
}

function flagWithValue(flags: Flags, word: string): Flag | undefined {
  const [, flag] =
    Object.entries(flags).find(([key, { short }]) => [`--${flagName(key)}`, `-${short}`].includes(word)) ?? [];
  return flag?.value === undefined ? undefined : flag;
}

function flagCandidates(flags: Flags): Candidate[] {
  const shown = Object.entries(flags).filter(([, { isHidden }]) => isHidden !== true);
  return shown.map(([key, { about }]) => [`--${flagName(key)}`, about]);
}
