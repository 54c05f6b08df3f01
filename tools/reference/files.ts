/** The files of docs/reference. They depend only on the built code: not on the machine, the time or Node's version. */
import { join } from "node:path";
import { ROOT } from "../tidy/repository.ts";
import { commandsPage } from "./commands.ts";
import { flagsPage } from "./flags.ts";
import { LIBRARIES, libraryPages } from "./libraries.ts";
import { page, table } from "./markdown.ts";
import { metricsPage } from "./metrics.ts";
import { openApi } from "./openapi.ts";

export const FOLDER: string = join(ROOT, "docs/reference");

/** Texts by file name. */
export function referenceFiles(): ReadonlyMap<string, string> {
  const contents: readonly (readonly [file: string, what: string])[] = [
    ["flags.md", "the flags of a member, with their defaults, variables and keys in the configuration file"],
    ["commands.md", "every command with its flags"],
    ["metrics.md", "the metrics of a member, a backup and the gRPC proxy"],
    ["openapi.json", "the HTTP endpoints, as OpenAPI 3.1"],
    ...LIBRARIES.map(({ file, name }) => [file, `the API of \`${name}\``] as const),
  ];
  const index = page("Reference", [
    table(
      ["page", "contents"],
      contents.map(([file, what]) => [`[${file}](${file})`, what]),
    ),
    "A running member describes its gRPC API by [reflection](../languages.md#grpcurl).",
  ]);
  return new Map([
    ["README.md", index],
    ["flags.md", flagsPage()],
    ["commands.md", commandsPage()],
    ["metrics.md", metricsPage()],
    ["openapi.json", `${JSON.stringify(openApi(), undefined, 2)}\n`],
    ...libraryPages(),
  ]);
}
