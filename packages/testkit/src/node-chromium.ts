/** Finds the system's Chromium for tests in a browser. Nothing is downloaded. */
import { findOnPath } from "./node-command.ts";

export const NO_CHROMIUM = "no browser: put chromium on the PATH";
const QUIETLY = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"];

/** The options of playwright's `launch`; undefined without a browser. */
export function findChromium(): { readonly executablePath: string; readonly args: string[] } | undefined {
  const executablePath = process.env["QUORATE_CHROMIUM"] ?? findOnPath("chromium") ?? findOnPath("google-chrome");
  return executablePath === undefined ? undefined : { executablePath, args: QUIETLY };
}
