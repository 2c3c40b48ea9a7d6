/**
 * `nact-groups completion`: prints a script with which a shell completes commands and options. The script is made from
 * the declared commands, so that no second list has to be kept.
 */
import { type Command, Option } from 'commander';

/** Shells for which there are scripts. */
export const shells = ['bash', 'zsh', 'fish'] as const;

/** The script for a shell. */
export function completionScript(program: Command, shell: (typeof shells)[number]): string {
  const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript };
  return scripts[shell](program.name(), entriesOf(program, []));
}

type CommandEntry = ReturnType<typeof entryOf>;

/** A command with its subcommands, options and arguments. `path` is the words after the program's name. */
function entryOf({ commands, options, registeredArguments: args }: Command, path: readonly string[]) {
  // commander adds --help to the program itself only when it prints help
  const help = options.some(({ long }) => long === '--help') ? [] : [new Option('--help', 'shows help')];
  // the allowed words for the argument; empty if anything is allowed
  const words = args.flatMap(({ argChoices }) => argChoices ?? []);
  const takesFiles = args.some((argument) => /trace|file/i.test(argument.name()));
  return { path, commands, options: [...options, ...help], words, takesFiles };
}

function entriesOf(command: Command, path: readonly string[]): CommandEntry[] {
  return [entryOf(command, path), ...command.commands.flatMap((each) => entriesOf(each, [...path, each.name()]))];
}

function takesFile({ flags }: Option): boolean {
  return /[<[](FILE|FOLDER)/.test(flags);
}

/** A text in single quotes for a shell. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function bashScript(name: string, entries: readonly CommandEntry[]): string {
  const cases = entries.map(({ path, commands, options, words, takesFiles }) => {
    const all = [...commands.map((each) => each.name()), ...words, ...options.map(({ long }) => long)];
    const files = takesFiles ? ' files=yes' : '';
    return `    ${quoted(path.join(' '))}) words=${quoted(all.join(' '))}${files} ;;`;
  });
  const values = entries.flatMap(({ path, options }) =>
    options.flatMap((option) => {
      const { long, required, argChoices: choices = [] } = option;
      const at = quoted([...path, long].join(' '));
      if (!required) return takesFile(option) ? [`    ${at}) files=yes ;;`] : [];
      if (takesFile(option)) return [`    ${at}) COMPREPLY=($(compgen -f -- "$current")); return ;;`];
      return [`    ${at}) COMPREPLY=($(compgen -W ${quoted(choices.join(' '))} -- "$current")); return ;;`];
    }),
  );
  const paths = entries.map(({ path }) => path.join(' ')).filter((path) => path !== '');
  return `# bash completion for ${name}
${functionOf(name)}() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD-1]}" path='' words='' files='' i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "\${path:+$path }\${COMP_WORDS[i]}" in
    ${paths.map(quoted).join('|')}) path="\${path:+$path }\${COMP_WORDS[i]}" ;;
    esac
  done
  case "\${path:+$path }$previous" in
${values.join('\n')}
  esac
  case "$path" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
  if [[ $files == yes ]]; then COMPREPLY+=($(compgen -f -- "$current")); fi
}
complete -o filenames -F ${functionOf(name)} ${name}
`;
}

/** The name of the shell's function that completes a command. */
function functionOf(name: string, path: readonly string[] = []): string {
  return ['', name, ...path].join('_').replace(/\W/g, '_');
}

/**
 * zsh loads the script in one of two ways: from its folder of functions it runs the file as the function, at the first
 * completion; a sourced file has to register the function.
 */
function zshScript(name: string, entries: readonly CommandEntry[]): string {
  const main = functionOf(name);
  return `#compdef ${name}
${entries.map((entry) => zshFunction(name, entry)).join('\n')}
if [[ $funcstack[1] == ${main} ]]; then ${main} "$@"; else compdef ${main} ${name}; fi
`;
}

function zshFunction(name: string, { path, commands, options, words, takesFiles }: CommandEntry): string {
  const lines = options.map((option) => {
    const { description, required, optional, argChoices } = option;
    const value = takesFile(option) ? ':file:_files' : argChoices ? `:value:(${argChoices.join(' ')})` : ':value:';
    // commander sets both `required` and `optional` for a value like <NAME[:PORT]>
    return quoted(`--${option.name()}[${bracketed(description)}]${required ? value : optional ? `:${value}` : ''}`);
  });
  if (words.length > 0) lines.push(quoted(`1:argument:(${words.join(' ')})`));
  else if (takesFiles) lines.push(quoted('*:file:_files'));
  if (commands.length === 0) return `${functionOf(name, path)}() {\n  _arguments ${lines.join(' \\\n    ')}\n}`;
  const listed = commands.map((each) => quoted(`${each.name()}:${bracketed(each.description())}`));
  const next = commands.map((each) => `    ${each.name()}) ${functionOf(name, [...path, each.name()])} ;;`);
  return `${functionOf(name, path)}() {
  local line state
  _arguments -C ${lines.join(' \\\n    ')} \\
    '1: :->command' '*:: :->rest'
  case $state in
  command) local -a commands=(${listed.join(' \\\n    ')}); _describe command commands ;;
  rest)
    case $line[1] in
${next.join('\n')}
    esac ;;
  esac
}`;
}

/** Escapes brackets and colons, which would end a description in zsh. */
function bracketed(text: string): string {
  return text.replace(/[[\]:\\]/g, (char) => `\\${char}`);
}

function fishScript(name: string, entries: readonly CommandEntry[]): string {
  const lines = entries.flatMap((entry) => fishLines(name, entry));
  return `# fish completion for ${name}\ncomplete -c ${name} -f\n${lines.join('\n')}\n`;
}

function fishLines(name: string, { path, commands, options, words, takesFiles }: CommandEntry): string[] {
  const names = commands.map((each) => each.name()).join(' ');
  const seen = path.map((word) => `__fish_seen_subcommand_from ${word}`);
  const before = commands.length > 0 ? [`not __fish_seen_subcommand_from ${names}`] : [];
  const when = quoted([...seen, ...before].join('; and '));
  return [
    ...commands.map((each) => `complete -c ${name} -n ${when} -a ${each.name()} -d ${quoted(each.description())}`),
    ...words.map((word) => `complete -c ${name} -n ${when} -a ${word}`),
    ...(takesFiles ? [`complete -c ${name} -n ${when} -F`] : []),
    ...options.map((option) => {
      const among = option.argChoices ? ` -a ${quoted(option.argChoices.join(' '))}` : '';
      const value = !option.required ? '' : takesFile(option) ? ' -r -F' : ` -x${among}`;
      return `complete -c ${name} -n ${when} -l ${option.name()}${value} -d ${quoted(option.description)}`;
    }),
  ];
}
