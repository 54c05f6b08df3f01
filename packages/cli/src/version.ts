/** The package's version; a test checks that they match. */
export const VERSION = "0.2.0";
