/** `bin/quorate`: loads only the requested program, which is next to this file whether or not it is bundled. */
import { dispatch } from "./dispatch.ts";
import { runCached } from "./node-cached-program.ts";
import { nameProcess } from "./node-process-name.ts";

/** These do not connect. */
const LOCAL = /^(--help|-h|help|version|completion|dev)$/;

const { program, words } = dispatch(process.argv.slice(2));
// A client command names its process itself, without passwords.
if (program === "ctl") await runCached("ctl-main.js", !words.some((word) => LOCAL.test(word)));
else {
  nameProcess();
  process.argv.splice(2, words.length, ...words);
  await import(new URL(`./${program}-main.js`, import.meta.url).href);
}
