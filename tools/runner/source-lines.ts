/**
 * Maps positions in compiled files to their sources, for failure reports. --enable-source-maps does the same, but reads
 * the map of every loaded module in every process and thread, which takes a twentieth of the time of all tests.
 */
import { existsSync, readFileSync } from "node:fs";
import { SourceMap, type SourceMapPayload } from "node:module";
import { dirname, resolve } from "node:path";

/** A position in a stack trace: path, line, column. */
const COMPILED = /(?:file:\/\/)?(\/[^\s():]+\.js):(\d+):(\d+)/g;

/** Positions in files without a map are unchanged. */
export function toSourceLines(text: string): string {
  return text.replace(COMPILED, (place, path: string, line: string, column: string) => {
    const file = `${path}.map`;
    if (!existsSync(file)) return place;
    const map = new SourceMap(JSON.parse(readFileSync(file, "utf8")) as SourceMapPayload);
    const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
    if (!("originalSource" in entry)) return place;
    return `${resolve(dirname(path), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  });
}
