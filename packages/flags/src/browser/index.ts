/** The dashboard's version of `@quorate/flags`. It needs only shell quoting, for the commands that it suggests. */
export { shellWord } from "../terminal-text.ts";
