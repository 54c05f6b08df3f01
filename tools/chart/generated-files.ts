/** Renders the files of contrib/ that are derived from others. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { commandOutput, findProgram } from "@quorate/testkit";
import { ROOT } from "../tidy/repository.ts";

const CONTRIB = join(ROOT, "contrib");
const CHART = join(CONTRIB, "chart");
const MANIFEST_HEADER = `# Three members and a continuous backup, without TLS. Build the repository's Dockerfile, push the image, put its name
# into both \`image:\` lines, and apply this file in any namespace. Clients connect to quorate-client:2379.
# docs/kubernetes.md describes buckets, auth and scaling. \`npm run chart\` generates this file from contrib/chart.
`;
const ALERTS_HEADER =
  "# A chart reads only its own files, so `npm run chart` copies contrib/prometheus/alerts.yaml here.\n";

/** Returns the text of each file by its path. */
export async function generatedFiles(): Promise<Map<string, string>> {
  const manifest = await commandOutput(findProgram("helm") ?? "helm", ["template", "quorate", CHART, "--no-hooks"]);
  const alerts = readFileSync(join(CONTRIB, "prometheus/alerts.yaml"), "utf8");
  return new Map([
    // The versions of Helm differ in their blank lines.
    [
      join(CONTRIB, "kubernetes.yaml"),
      MANIFEST_HEADER + manifest.replace(/^(# Source: .*)?\n/gm, "").replace(/^---\n/, ""),
    ],
    [join(CHART, "alerts.yaml"), ALERTS_HEADER + alerts.replace(/^ *#.*\n/gm, "")],
  ]);
}
