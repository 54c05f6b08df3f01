/** Rules for Markdown pages: links resolve, and named files exist. `raft/src/x.ts` means packages/raft/src/x.ts. */

import { dirname, join } from "node:path/posix";
import type { Finding } from "./rules.ts";
import { lineAt } from "./source-file.ts";

/**
 * @param pages path to text of every page.
 * @param exists whether a path of the repository is there.
 */
export function checkPages(pages: ReadonlyMap<string, string>, exists: (path: string) => boolean): Finding[] {
  const findings: Finding[] = [];
  for (const [path, text] of pages) {
    findings.push(...checkLinks(path, text, exists), ...checkAnchors(path, text, pages));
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

/** Finds the places where code, the chart or an alert names a page or a section of `docs` that does not exist. */
export function checkMentions(path: string, text: string, pages: ReadonlyMap<string, string>): Finding[] {
  // A message names a section as in `"Heading" in docs/PAGE`, and a link as in `docs/PAGE#heading`.
  return [...text.matchAll(/(?:"([^"\n]+)" in )?\b(docs\/[\w./-]+\.md)(?:#([\w-]+))?/g)]
    .filter(([, heading, target = "", anchor = heading && anchorOf(heading)]) => {
      const page = pages.get(target);
      return page === undefined || (anchor !== undefined && !anchorsOf(page).includes(anchor));
    })
    .map((match) => ({ path, line: lineAt(text, match.index), message: `no such page or section: ${match[0]}` }));
}

function checkAnchors(path: string, text: string, pages: ReadonlyMap<string, string>): Finding[] {
  return [...text.matchAll(/\]\(([^)#:\s]*)#([^)\s]+)\)/g)]
    .filter(([, target = "", anchor = ""]) => {
      const page = target === "" ? text : pages.get(join(dirname(path), target));
      return page !== undefined && !anchorsOf(page).includes(anchor);
    })
    .map((match) => ({ path, line: lineAt(text, match.index), message: `no such section: ${match[1]}#${match[2]}` }));
}

function anchorsOf(page: string): string[] {
  return (page.replace(/^```[\s\S]*?^```/gm, "").match(/^#+ .*/gm) ?? []).map((line) =>
    anchorOf(line.replace(/^#+ /, "")),
  );
}

/** Returns the anchor that GitHub gives to a heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\d _-]/gu, "")
    .replaceAll(" ", "-");
}
