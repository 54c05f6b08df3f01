/** Applies `.dockerignore` as `docker build` does, so that tests need no Docker. Of the wildcards it knows `*` and `**`. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

type Rule = { readonly text: string; readonly pattern: RegExp };

/** Returns the files of `root` that Docker would send to the builder, as relative paths with "/". */
export function buildContextOf(root: string): string[] {
  const rules = readFileSync(join(root, ".dockerignore"), "utf8")
    .split("\n")
    .filter((text) => text !== "" && !text.startsWith("#"))
    .map((text) => ({ text, pattern: patternOf(text.replace(/^!/, "")) }));
  return includedFiles(root, "", rules);
}

function includedFiles(root: string, folder: string, rules: readonly Rule[]): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder + entry.name;
    const isIncluded = rules.findLast(({ pattern }) => pattern.test(path))?.text.startsWith("!") ?? true;
    if (!entry.isDirectory()) return isIncluded ? [path] : [];
    // Docker's classic builder enters an excluded folder only if an exception spells out the folder's path.
    const isEntered = isIncluded || rules.some(({ text }) => text.startsWith(`!${path}/`));
    return isEntered ? includedFiles(root, `${path}/`, rules) : [];
  });
}

/** A rule that matches a folder also matches everything in that folder. */
function patternOf(rule: string): RegExp {
  if (!/^[\w.*/-]+$/.test(rule)) throw new Error(`.dockerignore: the tests cannot interpret ${rule}`);
  const parts = rule.split("**/").map((part) => part.replaceAll(".", "\\.").replaceAll("*", "[^/]*"));
  return new RegExp(`^${parts.join("(.*/)?")}(/|$)`);
}
