/** Splits a `console` block of the manual into commands and output, and compares that output with a real one. */

export type Transcript = { readonly commands: string; readonly shown: readonly string[] };

/** These parts of the output differ between runs, so they are not compared. */
const VARYING: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [/\b(?:[\da-f]{8}|[\da-f]{12,})\b/g, "0"],
  [/\d+(?:[.,]\d+)*(?: ?(?:[kKMG]?i?B|ms|s)\b)?/g, "0"],
  [/\bleader\b/g, "follower"],
  [/\s+/g, " "],
];

/** A command begins with `$ `, and continues while its lines end with a backslash. All other lines are output. */
export function parseTranscript(text: string): Transcript {
  const commands: string[] = [];
  const shown: string[] = [];
  for (const line of text.split("\n")) {
    if (commands.at(-1)?.endsWith("\\")) commands.push(line);
    else if (line.startsWith("$ ")) commands.push(line.slice(2));
    else if (line.trim() !== "") shown.push(line);
  }
  return { commands: `${commands.join("\n")}\n`, shown };
}

/** Returns the shown lines that are not lines of `output`, in any order. In a shown line, `...` stands for any text. */
export function missingLines(shown: readonly string[], output: string): string[] {
  const printed = output.split(/[\r\n]+/).map(normalize);
  return shown.filter((line) => {
    const parts = normalize(line).split("...");
    const pattern = new RegExp(`^${parts.map((part) => RegExp.escape(part.trim())).join(".*")}$`);
    return !printed.some((one) => pattern.test(one));
  });
}

function normalize(line: string): string {
  return VARYING.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), line).trim();
}
