/** Says where this copy of Quorate is installed. */
import { existsSync } from "node:fs";
import { join } from "node:path";

/** The root of the npm package. This code runs from a bundle in its folder `dist`. */
export const PACKAGE: string = join(import.meta.dirname, "..");
/** This link points to the unpacked release in use, so that an upgrade has to change only the link. */
export const ARCHIVE_LINK = "/opt/quorate";

/** Returns the folder of the unpacked archive, or undefined if Quorate was installed with npm. */
export function archiveFolder(): string | undefined {
  const top = join(PACKAGE, "../..");
  return existsSync(join(top, "lib/commands/quorate")) ? top : undefined;
}
