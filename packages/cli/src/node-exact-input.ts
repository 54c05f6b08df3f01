/**
 * Node replaces the bytes of arguments and variables that are not UTF-8 with U+FFFD. Linux keeps the originals, which
 * tell that from a real U+FFFD. They are read only if there is such a character.
 */
import { readFileSync } from "node:fs";
import { platformOf } from "@quorate/base";

const REPLACEMENT = "\ufffd";
const ADVICE = String.raw`Give a binary value on standard input, and a binary key to txn, as in "\xff", or to load.`;

/**
 * Says why the arguments, or the variables with this prefix, cannot be used. It does not show them: one may be a
 * password. Call it before `process.title` is set, which overwrites the original arguments.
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

/** The original values that are not UTF-8, of the variables that a shell can name. */
export function binaryVariables(): (readonly [name: string, value: Uint8Array])[] {
  return Object.entries(process.env).flatMap(([name, text = ""]) => {
    const bytes = text.includes(REPLACEMENT) && /^[A-Za-z_]\w*$/.test(name) ? originalVariable(name) : undefined;
    return bytes === undefined || bytes.equals(Buffer.from(text)) ? [] : [[name, bytes] as const];
  });
}

function problemOf(text: string, original: () => Buffer | undefined): string | undefined {
  if (!text.includes(REPLACEMENT)) return undefined;
  // npx runs on Node, so it has replaced the bytes itself.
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
    // Only Linux has it.
    return undefined;
  }
}
