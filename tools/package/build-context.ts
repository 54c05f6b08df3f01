/** Applies `.dockerignore` as `docker build` does, so that tests need no Docker. Of the wildcards it knows `*` and `**`. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, sep } from "node:path";

/** Returns the files of `folder` that Docker would send to the builder, as relative paths with "/". */
export function buildContextOf(folder: string): string[] {
  const rules = readFileSync(join(folder, ".dockerignore"), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => ({ isIncluded: line.startsWith("!"), pattern: patternOf(line.replace(/^!/, "")) }));
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((path) => path.replaceAll(sep, "/"))
    .filter((path) => rules.findLast(({ pattern }) => pattern.test(path))?.isIncluded ?? true)
    .filter((path) => statSync(join(folder, path)).isFile());
}

/** A rule that matches a folder also matches everything in that folder. */
function patternOf(rule: string): RegExp {
  if (!/^[\w.*/-]+$/.test(rule)) throw new Error(`.dockerignore: the tests cannot interpret ${rule}`);
  const parts = rule.split("**/").map((part) => part.replaceAll(".", "\\.").replaceAll("*", "[^/]*"));
  return new RegExp(`^${parts.join("(.*/)?")}(/|$)`);
}
