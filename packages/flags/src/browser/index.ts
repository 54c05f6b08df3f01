/** What the dashboard gets as `@quorate/flags`: quoting for the commands that it suggests. */
export { shellWord } from "../terminal-text.ts";
