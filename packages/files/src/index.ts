/** Files that survive a power cut, on every platform. */
export { nearestExisting, renameClosed, renameDurably, syncPath, syncPathNow } from "./node-files.ts";
export { removeUnfinished, replaceFile } from "./node-replace-file.ts";
