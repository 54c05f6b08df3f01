/** Finds the system's Chromium for tests in a browser. Nothing is downloaded. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

export const NO_CHROMIUM = "no browser: put chromium on the PATH";
const QUIETLY = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"];

/** The options of playwright's `launch`; undefined without a browser. */
export function findChromium(): { readonly executablePath: string; readonly args: string[] } | undefined {
  const executablePath =
    process.env["QUORATE_CHROMIUM"] ??
    (process.env["PATH"] ?? "")
      .split(delimiter)
      .flatMap((folder) => ["chromium", "google-chrome"].map((name) => join(folder, name)))
      .find(existsSync);
  return executablePath === undefined ? undefined : { executablePath, args: QUIETLY };
}
