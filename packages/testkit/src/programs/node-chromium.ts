/** Finds the system's Chromium for tests in a browser. Nothing is downloaded. */
import { findOnPath } from "./node-command.ts";
import { notInstalled } from "./node-programs.ts";

export const NO_CHROMIUM: string = notInstalled("Chromium", "system");
/** The headless shell builds no window around each page, which saves a third of a test's time. */
const PROGRAMS = ["chromium-headless-shell", "chromium", "google-chrome"];
const QUIETLY = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"];

/** The options of playwright's `launch`; undefined without a browser. */
export function findChromium(): { readonly executablePath: string; readonly args: string[] } | undefined {
  const executablePath = process.env["QUORATE_CHROMIUM"] ?? PROGRAMS.map((name) => findOnPath(name)).find(Boolean);
  return executablePath === undefined ? undefined : { executablePath, args: QUIETLY };
}
