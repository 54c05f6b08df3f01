/** Test helpers that other packages use too. Never part of the product. */
import { type Catalog, chooseHistory, openBackups, type ReadOptions } from "../index.ts";

/** Reads the catalog of the newest series of backup files at the location. */
export async function readCatalog(location: string, options: ReadOptions = {}): Promise<Catalog> {
  return chooseHistory(location, await openBackups(location, options));
}
