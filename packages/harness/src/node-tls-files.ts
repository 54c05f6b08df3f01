/** Writes the certificates and keys that the flags of a test name. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Certificate, tempFolder } from "@quorate/testkit";

/** Writes a file in `folder`, and returns its path. */
export function writeIn(folder: string, name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

/** A server's flags for this key pair and trusted CA, in new files. */
export function tlsFlags({ cert, key }: Certificate, ca?: string, prefix: "" | "peer-" = ""): string[] {
  const folder = tempFolder();
  const files = ca === undefined ? { cert, key } : { cert, key, "trusted-ca": ca };
  return Object.entries(files).map(([name, text]) => `--${prefix}${name}-file=${writeIn(folder, name, text)}`);
}
