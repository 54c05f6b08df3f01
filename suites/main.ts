/** `npm run suite -- NAME` runs one entry of catalogue.ts. Without a name it lists them. */
import { runFromCatalogue } from "@quorate/testkit";
import { SUITES } from "./catalogue.ts";

await runFromCatalogue(SUITES);
