/** `npm run bench -- NAME` runs one entry of catalogue.ts. Without a name it lists them. */
import { runFromCatalogue } from "@quorate/testkit";
import { BENCHMARKS } from "./catalogue.ts";

await runFromCatalogue(BENCHMARKS);
