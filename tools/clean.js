/** `npm run clean`: removes what was built. JavaScript, because it removes what is compiled. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");
const packages = readdirSync(join(ROOT, "packages")).map((name) => `packages/${name}`);
for (const folder of [".", "tools", "bench", "suites", ...packages]) {
  rmSync(join(ROOT, folder, "dist"), { recursive: true, force: true });
}
