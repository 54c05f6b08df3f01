/** Files that survive a power cut, on every platform. */

export { denialAdvice } from "./node-denial.ts";
export { isDenied, pathExists } from "./node-exists.ts";
export { nearestExisting, renameClosed, renameDurably, syncPath, syncPathNow } from "./node-files.ts";
export { removeUnfinished, replaceFile } from "./node-replace-file.ts";
