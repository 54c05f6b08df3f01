/**
 * Detects arguments and environment variables that are not UTF-8. Node replaces their invalid bytes with U+FFFD, which
 * would silently change a key or a value. If a text contains U+FFFD, its original bytes are read from Linux's /proc, to
 * see whether the user really passed that character.
 */
import { readFileSync } from "node:fs";
import { platformOf } from "@quorate/base";

const REPLACEMENT = "\ufffd";
const ADVICE = String.raw`Give a binary value on standard input, and a binary key to txn, as in "\xff", or to load.`;

/**
 * Checks all arguments, and the environment variables whose names start with `variablePrefix`. Returns an error message
 * if one of them is not UTF-8. The message leaves out the value, which may be a password. Call this before setting
 * `process.title`, which overwrites the original arguments.
 */
export function findChangedInput(variablePrefix: string): string | undefined {
  if (!platformOf(process.platform).hasByteArguments) return undefined;
  const args = process.argv.slice(2);
  for (const [i, arg] of args.entries()) {
    const problem = problemOf(arg, () => originals("cmdline")?.at(i - args.length));
    if (problem !== undefined) return `argument ${i + 1} ${problem}\n${ADVICE}`;
  }
  for (const name of Object.keys(process.env).filter((one) => one.startsWith(variablePrefix))) {
    const problem = problemOf(process.env[name] ?? "", () => originalVariable(name));
    if (problem !== undefined) return `${name} ${problem}`;
  }
  return undefined;
}

/** Returns the original bytes of the environment variables that are not UTF-8. Skips names that a shell cannot use. */
export function binaryVariables(): (readonly [name: string, value: Uint8Array])[] {
  return Object.entries(process.env).flatMap(([name, text = ""]) => {
    const bytes = text.includes(REPLACEMENT) && /^[A-Za-z_]\w*$/.test(name) ? originalVariable(name) : undefined;
    return bytes === undefined || bytes.equals(Buffer.from(text)) ? [] : [[name, bytes] as const];
  });
}

function problemOf(text: string, original: () => Buffer | undefined): string | undefined {
  if (!text.includes(REPLACEMENT)) return undefined;
  // npx runs on Node too, so the original bytes were lost before this process started.
  const bytes = process.env["npm_lifecycle_event"] === "npx" ? undefined : original();
  if (bytes?.toString() !== text) return "may not be UTF-8: it contains U+FFFD, and its original bytes are unknown";
  return bytes.equals(Buffer.from(text)) ? undefined : "is not UTF-8";
}

function originalVariable(name: string): Buffer | undefined {
  const start = Buffer.from(`${name}=`);
  return originals("environ")
    ?.find((entry) => start.equals(entry.subarray(0, start.length)))
    ?.subarray(start.length);
}

function originals(file: "cmdline" | "environ"): Buffer[] | undefined {
  try {
    const entries = readFileSync(`/proc/self/${file}`, "latin1").split("\0").slice(0, -1);
    return entries.map((entry) => Buffer.from(entry, "latin1"));
  } catch {
    // Only Linux has these files.
    return undefined;
  }
}
