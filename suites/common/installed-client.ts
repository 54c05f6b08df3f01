/** `quorate/client` for the workers of a trial, which run in the folder where the package is installed. */
import type * as Library from "@quorate/client";

/** In a variable, because the name resolves only there. */
const INSTALLED = "quorate/client";

export const installed: typeof Library = await import(INSTALLED);
