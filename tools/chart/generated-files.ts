/** Renders the files of contrib/ that are derived from others. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { commandOutput, findProgram } from "@quorate/testkit";
import { ROOT } from "../tidy/repository.ts";
import { acceptedFlags } from "./accepted-flags.ts";

const CONTRIB = join(ROOT, "contrib");
const CHART = join(CONTRIB, "chart");
const MANIFEST_HEADER = `# Three members and a continuous backup, without TLS. Build the repository's Dockerfile, push the image, put its name
# into both \`image:\` lines, and apply this file in any namespace. Clients connect to quorate-client:2379.
# docs/guides/kubernetes.md describes buckets, auth and scaling. \`npm run chart\` generates this file from contrib/chart.
`;
const ALERTS_HEADER =
  "# A chart reads only its own files, so `npm run chart` copies contrib/prometheus/alerts.yaml here.\n";

/** Yields the path and the text of each file. The manifest is last, because the chart reads the others. */
export async function* generatedFiles(): AsyncGenerator<readonly [string, string]> {
  const alerts = readFileSync(join(CONTRIB, "prometheus/alerts.yaml"), "utf8");
  yield [join(CHART, "alerts.yaml"), ALERTS_HEADER + alerts.replace(/^ *#.*\n/gm, "")];
  yield [join(CHART, "accepted.yaml"), acceptedFlags()];
  const args = ["template", "quorate", CHART, "--no-hooks", "--kube-version=1.34"];
  const manifest = await commandOutput(findProgram("helm") ?? "helm", args);
  // The versions of Helm differ in their blank lines.
  const objects = manifest.replace(/^(# Source: .*)?\n/gm, "").replace(/^---\n/, "");
  yield [join(CONTRIB, "kubernetes.yaml"), MANIFEST_HEADER + objects];
}
