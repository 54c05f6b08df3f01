/**
 * The public API of decode, which makes stored values readable for the dashboard and the command line. This package
 * never needs Node, and never changes a value.
 */
export { comparedTexts } from "./compare.ts";
export { decodeValue } from "./decode.ts";
export { jsonOfTree, textOfTree } from "./print.ts";
