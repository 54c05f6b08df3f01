/**
 * Reads a file of settings as systemd's `EnvironmentFile=` does. A value is any number of quoted parts and then an
 * unquoted rest, in which quotes are ordinary characters. It continues on the next line inside quotes, or after a
 * backslash. Unlike systemd, this accepts `export`, so that it can also read the administrator's env.sh.
 */

/** An assignment, a comment or a line that systemd ignores. */
export type Statement = {
  /** All of its lines, with the last line break. */
  readonly text: string;
  /** Only an assignment has a name. */
  readonly name: string | undefined;
  readonly value: string;
  /** It has an unclosed quote, or a backslash at the end of the file, so it would swallow whatever is appended. */
  readonly isOpen: boolean;
};

const QUOTED = /'[^']*'|"(?:[^"\\]|\\.)*"/gs;
const ASSIGNMENT = String.raw`[ \t]*([^\s#;][^=\n]*)=((?:[ \t]*(?:${QUOTED.source}))*)[ \t]*((?:[^\\\n]|\\.)*)(\n?)`;
const STATEMENT = new RegExp(String.raw`${ASSIGNMENT}|[^\n]*\n`, "gs");
/** After a comma, only our own settings count, because a list of members also continues with `NAME=`. */
const SWALLOWED_SETTING =
  /(?:\n(?=[ \t]*(?:ETCD|QUORATE))|(?<!,[ \t]*\\?|=["']?\\?)\n)[ \t]*([A-Z][A-Z\d]*_\w+|TMPDIR)=/;
/** Older versions of systemd continue such a comment on the next line, and newer ones do not. */
const CONTINUED_COMMENT = /^[ \t]*[#;](?:[^\\]|\\.)*\\\n$/;
/** Decoding has replaced each invalid byte with U+FFFD. systemd also refuses Unicode's noncharacters. */
const NOT_UTF8 = /[\ufffd\p{Noncharacter_Code_Point}]/u;
/** A name with a space such as U+00A0, which text from a web page often has. systemd keeps it in the name. */
const NAME_WITH_ODD_SPACE = /^(?=[^=]*[^\S \t\r\n])\s*\w+\s*=/;

export function statementsOf(file: string): Statement[] {
  const matches = (file.endsWith("\n") ? file : `${file}\n`).matchAll(STATEMENT);
  return [...matches].map(([text, key = "", quoted = "", rest = "", end]) => ({
    text,
    name: /^(?:export\s+)?(\w+)\s*$/.exec(key)?.[1],
    value: (quoted.match(QUOTED) ?? []).map(unquote).join("") + unescapeRest(rest),
    isOpen: end === "" || /^["']/.test(rest),
  }));
}

/** The last assignment of a name wins. */
export function variablesOf(file: string): Map<string, string> {
  return new Map(statementsOf(file).flatMap(({ name, value }) => (name === undefined ? [] : [[name, value]])));
}

/** Returns the first line that would make systemd lose a setting. It quotes no value, since that can be a secret. */
export function lostSetting(file: string): string | undefined {
  return firstFinding(file, problemOf);
}

/** Returns the first line that systemd probably reads differently than its author meant. */
export function doubtfulSetting(file: string): string | undefined {
  return firstFinding(file, doubtOf);
}

function firstFinding(file: string, find: typeof problemOf): string | undefined {
  const statements = statementsOf(file);
  let line = 1;
  for (const [i, statement] of statements.entries()) {
    const finding = find(statement, statements[i + 1]);
    if (finding !== undefined) return `line ${line} ${finding}`;
    line += statement.text.split("\n").length - 1;
  }
  return undefined;
}

function doubtOf({ text, name }: Statement): string | undefined {
  if (name === undefined)
    return /^\s*[^\s#;]/.test(text) ? "is not of the form NAME=VALUE, so systemd ignores it" : undefined;
  return /[ \t]#/.test(text.replaceAll(QUOTED, ""))
    ? `has a #, which systemd keeps in the value of ${name}: put a comment on a line of its own, or quote the value`
    : undefined;
}

export function problemOf(statement: Statement, next?: Statement): string | undefined {
  return characterProblem(statement) ?? syntaxProblem(statement, next);
}

function characterProblem({ text }: Statement): string | undefined {
  if (text.includes("\0")) return "has a NUL byte, for which systemd rejects the whole file: save it as UTF-8";
  // systemd checks the encoding of assignments only.
  if (/^[ \t]*[#;]/.test(text) || !text.includes("=")) return undefined;
  if (NOT_UTF8.test(text)) return "is not valid UTF-8, which systemd requires: type it again, and save it as UTF-8";
  if (NAME_WITH_ODD_SPACE.test(text)) return "has an unusual space beside its name, so systemd ignores it: remove that";
  return undefined;
}

function syntaxProblem({ text, name, isOpen }: Statement, next?: Statement): string | undefined {
  const advice = "close its quote, or remove the backslash at its end";
  const swallowed = SWALLOWED_SETTING.exec(text)?.[1];
  if (swallowed !== undefined) return `continues over ${swallowed}, which would not be set: ${advice}`;
  if (isOpen) return `continues to the end of the file: ${advice}`;
  if (name !== undefined && /(?<!\\)\\[ \t]+\n$/.test(text))
    return "has a space after its last backslash, so it does not continue: remove the space";
  if (CONTINUED_COMMENT.test(text) && next?.name !== undefined)
    return `ends in a backslash, so systemd may take ${next.name} for a part of that comment: remove the backslash`;
  if (name !== undefined && /^\s*export\s+\w/.test(text))
    return `has no effect, because systemd ignores "export ${name}": remove the word export`;
  return undefined;
}

function unquote(part: string): string {
  const inside = part.slice(1, -1);
  return part.startsWith("'") ? inside : inside.replaceAll(/\\(?:\n|(["\\`$]))/g, "$1");
}

/** Spaces at the end are dropped, unless they are escaped. */
function unescapeRest(rest: string): string {
  return rest.replaceAll(/\\(?:\n|(.))|[ \t]+$/gs, "$1");
}
