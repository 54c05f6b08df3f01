/** Builds the playground as one HTML file that works from file://. Its policy allows no request at all. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { BROWSER_BUILD, licensesOf, SOURCES } from "./dashboard-bundle.ts";

export async function buildPlaygroundPage(): Promise<string> {
  const { outputFiles, metafile } = await build({
    ...BROWSER_BUILD,
    entryPoints: [join(SOURCES, "playground/standalone-main.ts"), join(SOURCES, "playground/standalone.css")],
  });
  // esbuild escapes `</script` and `</style` in its output.
  const [script, style] = [".js", ".css"].map((end) => outputFiles.find(({ path }) => path.endsWith(end))!.text);
  const policy = `default-src 'none'; img-src data:; script-src ${hashOf(script!)}; style-src ${hashOf(style!)}`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Raft playground - Quorate</title>
<link rel="icon" href="data:image/svg+xml;base64,${readFileSync(join(SOURCES, "icon.svg"), "base64")}">
<style>${style}</style>
</head>
<body>
<main></main>
<noscript>The playground needs JavaScript.</noscript>
<script type="module">${script}</script>
</body>
</html>
<!--
Quorate is under the Apache License 2.0. This file also contains:

${licensesOf(Object.keys(metafile.inputs))}
-->
`;
}

function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}
