/** Lists the programs of `npm run suite` or `npm run bench`, and runs the one that the command line names. */
import { fileURLToPath } from "node:url";

type Entry = {
  readonly does: string;
  /** What it needs besides Node. */
  readonly needs?: string;
  /** How long a full run takes on two cores. */
  readonly takes: string;
  /** The program's module, relative to `base`, and the arguments that come before the user's. */
  readonly run: readonly [module: string, ...args: string[]];
};

export type Catalogue = {
  /** The name of the script in package.json. */
  readonly script: string;
  /** The URL of the module that defines this catalogue. */
  readonly base: string;
  /** The page that describes the programs and their options. */
  readonly page: string;
  readonly entries: Readonly<Record<string, Entry>>;
};

/** The program runs in this process, so that it receives the signals and sets the exit code. */
export async function runFromCatalogue(catalogue: Catalogue): Promise<void> {
  const [name = "--help", ...args] = process.argv.slice(2);
  const entry = new Map(Object.entries(catalogue.entries)).get(name);
  if (entry !== undefined) {
    const [module, ...first] = entry.run;
    const url = new URL(module, catalogue.base);
    process.argv.splice(1, Infinity, fileURLToPath(url), ...first, ...args);
    await import(url.href);
  } else if (name === "--help" || name === "-h") process.stdout.write(listOf(catalogue));
  else {
    process.stderr.write(`unknown name "${name}"\n\n${listOf(catalogue)}`);
    process.exitCode = 2;
  }
}

function listOf({ script, page, entries }: Catalogue): string {
  const width = Math.max(...Object.keys(entries).map((name) => name.length)) + 2;
  const lines = Object.entries(entries).flatMap(([name, { does, needs = "only Node", takes }]) => [
    `${name.padEnd(width)}${does}`,
    `${"".padEnd(width)}takes ${takes}; needs ${needs}`,
  ]);
  const usage = `usage: npm run ${script} -- NAME [OPTION...]`;
  return [usage, "", ...lines, "", `The times are for two cores. See ${page} for the options.`, ""].join("\n");
}
