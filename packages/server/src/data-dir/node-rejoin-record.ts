/** Reads and writes `member/rejoin.json`, which holds the last --rejoin-token with which the member saw a leader. */
import { existsSync, readFileSync } from "node:fs";
import { replaceFile } from "@quorate/files";

/** The whole text of the file serves as the token, so it is never parsed. */
export function rejoinRecordOf(token: string | undefined): string {
  return `${JSON.stringify({ format: 1, token })}\n`;
}

export function readRejoinRecord(root: string): string | undefined {
  return existsSync(pathOf(root)) ? readFileSync(pathOf(root), "utf8") : undefined;
}

export function writeRejoinRecord(root: string, text: string): Promise<void> {
  return replaceFile(pathOf(root), text, 0o600);
}

function pathOf(root: string): string {
  return `${root}/member/rejoin.json`;
}
