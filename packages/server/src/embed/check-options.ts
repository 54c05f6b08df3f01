/** Validates the options of `startMember`, `startCluster` and `leader`. */
import { type AllListed, unknownOptionIn } from "@quorate/base";
import { EmbedError, type StartOptions } from "./embedded.ts";

/** A description of an option's valid values, and a test for them. An undefined option always means the default. */
type Rule = readonly [expected: string, isValid: (value: unknown) => boolean];

const TEXT: Rule = ["a string that is not empty", (value) => typeof value === "string" && value !== ""];
const PORT: Rule = ["a port from 0 to 65535", (value) => isWholeNumber(value, 0, 65_535)];
const SHARED = {
  host: TEXT,
  flags: ["an object", (value) => typeof value === "object" && !Array.isArray(value)],
  log: ["a function", (value) => typeof value === "function"],
} satisfies Record<string, Rule>;

type Names = { startMember: keyof StartOptions; startCluster: "host" | "flags" | "log" | "size"; leader: "timeoutMs" };

const RULES: { readonly [Call in keyof Names]: Record<Names[Call], Rule> } = {
  startMember: { ...SHARED, name: TEXT, dataDir: TEXT, clientPort: PORT, peerPort: PORT },
  startCluster: { ...SHARED, size: ["a whole number from 1 to 100", (value) => isWholeNumber(value, 1, 100)] },
  leader: { timeoutMs: ["a positive number", (value) => typeof value === "number" && value > 0] },
};

/**
 * Returns a copy of the options and their flags, without null or undefined values.
 * @throws EmbedError `BadOption`.
 */
export function checkedOptions<Call extends keyof Names, T extends object>(
  call: Call,
  options: T & NoInfer<AllListed<T, Names[Call]>>,
): T {
  if (typeof options !== "object" || options === null) throw new EmbedError("BadOption", `${call} takes an object`);
  const problem = unknownOptionIn(options, [Object.keys(RULES[call])]);
  if (problem !== undefined) throw new EmbedError("BadOption", `${call}: ${problem}`);
  const copy: Record<string, unknown> = {};
  for (const [name, [expected, isValid]] of Object.entries<Rule>(RULES[call])) {
    const value: unknown = (options as Record<string, unknown>)[name] ?? undefined;
    if (value === undefined) continue;
    if (!isValid(value)) throw new EmbedError("BadOption", `${name} must be ${expected}`);
    copy[name] = name === "flags" ? definedFlags(value as object) : value;
  }
  return copy as T;
}

function definedFlags(flags: object): Record<string, string> {
  const texts = Object.entries(flags).flatMap(([name, value]: [string, unknown]) => {
    if (value === undefined || value === null) return [];
    const text = String(value);
    // Reject functions and plain objects. Other objects, such as a URL or an array, convert to a usable string.
    if (typeof value === "function" || (typeof value === "object" && text.startsWith("[object ")))
      throw new EmbedError("BadOption", `the flag ${name} must be a string, a number or a boolean`);
    return [[name, text] as const];
  });
  return Object.fromEntries(texts);
}

/** A string of digits is accepted too, because ports often come from environment variables. */
function isWholeNumber(value: unknown, min: number, max: number): boolean {
  const number = typeof value === "string" && /^\d*$/.test(value) ? Number(value) : value;
  return typeof number === "number" && Number.isInteger(number) && number >= min && number <= max;
}
