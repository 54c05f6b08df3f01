/** Files that survive a power cut, on every platform. This package never knows what a file contains. */

export { denialAdvice } from "./node-denial.ts";
export { isDenied, pathExists } from "./node-exists.ts";
export { nearestExisting, renameClosed, renameDurably, syncPath, syncPathNow } from "./node-files.ts";
export { removeUnfinished, replaceFile } from "./node-replace-file.ts";
