/** The rule that keeps the differences between operating systems in one file. */
import { IN_PRODUCT } from "./layers.ts";
import type { Finding } from "./rules.ts";
import { lineAt, type SourceFile } from "./source-file.ts";

const TABLE = "packages/base/src/platform.ts";

export function checkPlatforms({ path, text, isTest }: SourceFile): Finding[] {
  if (isTest || path === TABLE || !IN_PRODUCT.test(path)) return [];
  return [...text.matchAll(/(?:[=!]==|case) "(?:linux|darwin|win32)"/g)].map((match) => ({
    path,
    line: lineAt(text, match.index),
    message: `ask platformOf for a property instead of comparing the system's name (${TABLE})`,
  }));
}
