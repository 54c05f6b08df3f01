/** Decides which program handles a command line. This file is loaded at every start, so for speed it has no imports. */

/** The commands that are separate programs. For example, `quorate export` runs export-main.ts. */
export const PROGRAMS: readonly string[] = [
  "snapshot",
  "deploy",
  "backup",
  "gateway",
  "grpc-proxy",
  "migrate",
  "export",
  "audit",
  "ui",
];

/** These patterns match the global flags of ctl/global-flags.ts: first the boolean flags, then those with a value. */
const SWITCH = /^--(json|hex|debug|insecure-(transport|discovery|skip-tls-verify))(=|$)/;
const VALUE_FLAG =
  /^(-[dw]|--(endpoints|user|password|auth-jwt-token|cacert|cert|key|write-out|(dial|command|keepalive)-timeout|keepalive-time|discovery-srv(-name)?)(?==|$))/;
/** These client flags are also server flags, or were in an older etcd, so they do not imply a client command. */
const SHARED = /^(--discovery-srv|--debug)/;

type Start = { readonly command?: string | undefined; readonly writeOut?: string | undefined };
export type Dispatch = { readonly program: string; readonly words: readonly string[] };

/** Whether the program was started through a link named etcdctl. `command` is its path, as in `argv`. */
export function isEtcdctl(command = ""): boolean {
  return /(^|[\\/])etcdctl$/.test(command);
}

/** Whether the program was started through a link named etcdctl or etcdutl, and so keeps the defaults of etcd. */
export function isEtcdTool(command = ""): boolean {
  return /(^|[\\/])etcd[cu]tl$/.test(command);
}

/**
 * Chooses the program that handles a command line:
 * - `server` runs a member.
 * - `ctl` runs a client command.
 * - `etcdctl` runs a client command that may need etcdctl's output.
 * - `etcdutl` runs the commands of etcd's tool of that name.
 * - Each name in `PROGRAMS` runs the command with that name.
 *
 * `writeOut` is the value of ETCDCTL_WRITE_OUT.
 */
export function dispatch(given: readonly string[], { command, writeOut = "" }: Start = {}): Dispatch {
  if (/(^|[\\/])etcdutl$/.test(command ?? "")) return dispatchEtcdutl(given);
  if (isEtcdctl(command) && isOffline(given)) return dispatchEtcdutl(given);
  const { program, words } = dispatchQuorate(given);
  if (!isEtcdctl(command)) {
    // Only the etcdctl program prints `-w fields`. A false match, such as a key named "fields", is harmless, because
    // that program can run every client command.
    const isFields = [...words, writeOut].some((word) => /fields\W*$/i.test(word));
    const isOther = program === "ctl" && (isFields || words.includes("endpoint") || words.includes("check"));
    return { program: isOther ? "etcdctl" : program, words };
  }
  if (program === "snapshot") return { program, words: withoutConnectionFlags(words) };
  if (PROGRAMS.includes(program)) return { program, words };
  return { program: "etcdctl", words: words.every((word) => word === "--help" || word === "-h") ? ["help"] : words };
}

/** Returns true for the etcdutl commands that etcdctl 3.5 also offers. They work on files, without a cluster. */
function isOffline(given: readonly string[]): boolean {
  const [first, second] = commandFirst(given);
  if (first === "snapshot") return second === "restore" || second === "status";
  return first === "defrag" && given.some((word) => /^--data-dir(=|$)/.test(word));
}

function dispatchEtcdutl(given: readonly string[]): Dispatch {
  const words = withoutConnectionFlags(commandFirst(given[0] === "help" ? [...given.slice(1), "--help"] : given));
  return words[0] === "snapshot"
    ? { program: "snapshot", words }
    : { program: "etcdutl", words: ["etcdutl", ...words] };
}

/** Moves the command before its flags, because etcd's tools accept `etcdutl --data-dir DIR snapshot restore FILE`. */
function commandFirst(words: readonly string[]): string[] {
  let at = 0;
  while (/^-(?!-$)/.test(words[at] ?? "")) {
    const flag = words[at]!;
    if (isClientFlag(flag)) at += lengthOfFlag(flag);
    else at += /=|^(-h|--help|--skip-hash-check|--mark-compacted|--keep-revisions)$/.test(flag) ? 1 : 2;
  }
  const name = words[at];
  if (name === undefined || name === "--") return [...words];
  const rest = words.toSpliced(at, 1);
  return [name, ...(name === "snapshot" ? commandFirst(rest) : rest)];
}

/**
 * Removes the connection flags from an offline command, such as `snapshot restore`. The command has no use for them,
 * but etcdctl accepts them and runbooks often pass them.
 */
function withoutConnectionFlags(words: readonly string[]): string[] {
  const [word, ...rest] = words;
  if (word === undefined || word === "--") return [...words];
  if (!isClientFlag(word)) return [word, ...withoutConnectionFlags(rest)];
  const length = lengthOfFlag(word);
  const kept = /^(-w|--write-out)/.test(word) ? words.slice(0, length) : [];
  // Move -w to the end, because it may have come before the subcommand.
  return [...withoutConnectionFlags(words.slice(length)), ...kept];
}

function dispatchQuorate(words: readonly string[]): Dispatch {
  if (words.length === 1 && words[0] === "-v") return { program: "ctl", words: ["version"] };
  const [first, topic = "", ...below] = words;
  if (first === "help" && PROGRAMS.includes(topic)) return dispatchQuorate([topic, ...below, "--help"]);
  const at = skipClientFlags(words, 0);
  const word = words[at];
  if (word === undefined || word.startsWith("-")) {
    const isClient = words.slice(0, at).some((flag) => isClientFlag(flag) && !SHARED.test(flag));
    return { program: isClient ? "ctl" : "server", words };
  }
  const isSave = word === "snapshot" && words[skipClientFlags(words, at + 1)] === "save";
  if (isSave || !PROGRAMS.includes(word)) return { program: "ctl", words };
  return { program: word, words: [...words.slice(at), ...words.slice(0, at)] };
}

/** Skips client flags and their values, beginning at index `start`. Returns the index of the next other word. */
export function skipClientFlags(words: readonly string[], start: number): number {
  let at = start;
  while (isClientFlag(words[at] ?? "")) at += lengthOfFlag(words[at]!);
  return at;
}

/** Returns 2 if the flag's value is the next word, and otherwise 1. */
function lengthOfFlag(word: string): number {
  return VALUE_FLAG.exec(word)?.[0] === word ? 2 : 1;
}

function isClientFlag(word: string): boolean {
  // A member's long flags may have a single dash, so `-data-dir` must not be read as `-d` with the value `ata-dir`.
  if (/^-[dw][^=]/.test(word)) return /^-w(json|table|simple|fields)$/.test(word);
  return SWITCH.test(word) || VALUE_FLAG.test(word);
}
