/** `etcdutl hashkv` computes the hash that HashKV would return for stored data. It works on a temporary copy. */
import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { unreachable } from "@quorate/base";
import { type HashResult, openStore } from "@quorate/mvcc";
import { dataDir } from "@quorate/storage";
import { boxTable } from "../offline/box-table.ts";
import { inTempFolder } from "../offline/node-temp-file.ts";
import { findMemberSource, readMember } from "../snapshot/node-member-source.ts";
import { NO_POSITION, withReplayed } from "../snapshot/node-replay.ts";
import { checkCopy, type Reporter, withFile } from "../snapshot/node-saved-file.ts";
import type { StatusFormat } from "../snapshot/status.ts";

export async function hashStoredKeys(path: string, revision: number, progress: Reporter): Promise<HashResult> {
  const file = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? join(dataDir(path).snap, "db") : path;
  const member = findMemberSource(file);
  if (member === undefined) withFile(file, (source) => checkCopy(file, source, progress));
  return inTempFolder(member?.dir.root ?? dirname(file), async (folder) => {
    const dir = dataDir(folder);
    const source = member === undefined ? { image: file, replay: undefined } : await readMember(member, dir, progress);
    return await withReplayed(source, { dir, position: NO_POSITION }, progress, async (backend) =>
      openStore(backend).hashKv(revision).finish(),
    );
  });
}

export function hashLines({ hash, revision, compactRevision }: HashResult, format: StatusFormat): readonly string[] {
  const titles = ["Hash", "Hash revision", "Compact revision"];
  const row = [hash, revision, compactRevision].map(String);
  switch (format) {
    case "simple":
      return [row.join(", ")];
    case "fields":
      return titles.map((title, i) => `"${title}" : ${row[i]}`);
    case "json":
      return [JSON.stringify({ hash, hashRevision: revision, compactRevision })];
    case "table":
      return boxTable({ heading: titles.map((title) => title.toUpperCase()), rows: [row] });
    default:
      return unreachable(format);
  }
}
