/** A temporary file without a name. */
import { mkdtempSync, openSync, rmSync } from "node:fs";

/** The file is deleted while it is open, so that not even a crash leaves its values behind. Returns its descriptor. */
export function openTempFile(): number {
  const folder = mkdtempSync(`${process.getBuiltinModule("node:os").tmpdir()}/quorate-`);
  const fd = openSync(`${folder}/data`, "wx+", 0o600);
  rmSync(folder, { recursive: true });
  return fd;
}
