/** Decides which program a command line is for. Every start runs this, so it imports nothing. */

/** `quorate export` is export-main.ts, and so on. */
export const PROGRAMS: readonly string[] = ["snapshot", "backup", "gateway", "grpc-proxy", "migrate", "export"];

/** The flags that may come before a client command (ctl/global-flags.ts), without and with a value. */
const SWITCH = /^--(json|hex|debug|insecure-(transport|discovery|skip-tls-verify))(=|$)/;
const VALUE_FLAG =
  /^(-[dw]|--(endpoints|user|password|auth-jwt-token|cacert|cert|key|write-out|(dial|command|keepalive)-timeout|keepalive-time|discovery-srv(-name)?)(?==|$))/;
/** A member has these too, or had them in an older etcd. */
const SHARED = /^(--discovery-srv|--debug)/;

export type Dispatch = { readonly program: string; readonly words: readonly string[] };

/** `program` is `server` for a member, `ctl` for a client command, or one of `PROGRAMS`. */
export function dispatch(words: readonly string[]): Dispatch {
  if (words.length === 1 && words[0] === "-v") return { program: "ctl", words: ["version"] };
  const [first, topic = "", ...below] = words;
  if (first === "help" && PROGRAMS.includes(topic)) return dispatch([topic, ...below, "--help"]);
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

/** The index of the first word, from `start` on, that is neither a client flag nor its value. */
export function skipClientFlags(words: readonly string[], start: number): number {
  let at = start;
  while (isClientFlag(words[at] ?? "")) at += VALUE_FLAG.exec(words[at]!)?.[0] === words[at] ? 2 : 1;
  return at;
}

function isClientFlag(word: string): boolean {
  // Go's flags may have one dash, so `-data-dir` is not `-d ata-dir`.
  if (/^-[dw][^=]/.test(word)) return /^-w(json|table|simple)$/.test(word);
  return SWITCH.test(word) || VALUE_FLAG.test(word);
}
