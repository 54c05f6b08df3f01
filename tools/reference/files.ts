/** The generated files of docs/reference. They depend only on the built code, not on the machine or the time. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../tidy/repository.ts";
import { commandsPage } from "./commands.ts";
import { flagsPage } from "./flags.ts";
import { libraryPages } from "./libraries.ts";
import { NOTICE } from "./markdown.ts";
import { metricsPage } from "./metrics.ts";
import { openApi } from "./openapi.ts";

export const FOLDER: string = join(ROOT, "docs/reference");

/** Texts by file name. */
export function referenceFiles(): ReadonlyMap<string, string> {
  return new Map([
    ["flags.md", flagsPage()],
    ["commands.md", commandsPage()],
    ["metrics.md", metricsPage()],
    ["openapi.json", `${JSON.stringify(openApi(), undefined, 2)}\n`],
    ...libraryPages(),
  ]);
}

/** Returns the generated files that are in the folder now. Its other pages are written by hand. */
export function presentFiles(): ReadonlyMap<string, string> {
  const files = readdirSync(FOLDER).map((name) => [name, readFileSync(join(FOLDER, name), "utf8")] as const);
  return new Map(files.filter(([name, text]) => name.endsWith(".json") || text.startsWith(NOTICE)));
}
