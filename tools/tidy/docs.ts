/** Rules for Markdown pages: links resolve, and named files exist. `raft/src/x.ts` means packages/raft/src/x.ts. */

import { join } from "node:path/posix";
import type { Finding } from "./rules.ts";
import { lineAt } from "./source-file.ts";

/**
 * @param pages path to text of every page. @param exists whether a path of the repository is there.
 */
export function checkPages(pages: ReadonlyMap<string, string>, exists: (path: string) => boolean): Finding[] {
  const findings: Finding[] = [];
  for (const [path, text] of pages) {
    findings.push(...checkLinks(path, text, exists));
    for (const match of text.matchAll(/`([a-z]+\/src\/[A-Za-z0-9_./-]+)`/g)) {
      const target = `packages/${match[1]}`;
      if (!exists(target)) findings.push({ path, line: lineAt(text, match.index), message: `no such file: ${target}` });
    }
    for (const match of text.matchAll(/`((?:packages|tools|suites|bench|docs|bin)\/[A-Za-z0-9_./-]+)`/g)) {
      const target = match[1] as string;
      if (!exists(target)) findings.push({ path, line: lineAt(text, match.index), message: `no such file: ${target}` });
    }
  }
  return findings;
}

/** Finds the relative links of one page whose targets do not exist. */
export function checkLinks(path: string, text: string, exists: (path: string) => boolean): Finding[] {
  const folder = path.includes("/") ? path.slice(0, path.lastIndexOf("/")) : "";
  // In a code block, `[key](argument)` is no link.
  const outsideCode = text.replace(/^```[\s\S]*?^```/gm, (block) => block.replaceAll("]", " "));
  return [...outsideCode.matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)(?:#[^)]*)?\)/g)]
    .filter((match) => !exists(join(folder, match[1] as string)))
    .map((match) => ({ path, line: lineAt(text, match.index), message: `broken link: ${match[1]}` }));
}
