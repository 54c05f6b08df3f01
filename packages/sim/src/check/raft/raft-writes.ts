/**
 * Checks what a member writes to disk: terms and votes never go back, snapshots cover only committed entries, and
 * entries continue the log.
 */
import type { Append } from "@quorate/member";
import type { Entry, HardState, SnapshotMetadata } from "@quorate/proto";
import type { LogBook } from "./raft-log-book.ts";
import type { RaftProcess } from "./raft-process.ts";

/** Checks an append, and applies it to the image of the member's log. */
export function writeAppend(writer: RaftProcess, append: Append, book: LogBook): void {
  const { hardState, snapshot, entries } = append;
  if (hardState !== undefined) writeTerm(writer, hardState);
  if (snapshot !== undefined) writeSnapshot(writer, snapshot.metadata, book);
  for (const entry of entries) writeEntry(writer, entry, book);
  writer.pending.push(append);
}

/** Checks and appends one entry. Entries that the snapshot covers are ignored. */
export function writeEntry(writer: RaftProcess, entry: Entry, book: LogBook): void {
  const { image, commit } = writer;
  const { index, term } = entry;
  if (index <= image.baseIndex) return;
  const before = image.termAt(index - 1);
  if (before === undefined)
    writer.violate("gap", `entry ${index} does not follow the log, which ends at ${image.lastIndex}`);
  if (index <= image.lastIndex && image.termAt(index) !== term) {
    if (index <= commit)
      writer.violate(
        "committed entry overwritten",
        `entry ${index}, which it knew as committed, becomes one of term ${term}`,
      );
    if (writer.isLeader && term === writer.term)
      writer.violate("leader append-only", `it overwrites entry ${index} of its own log in term ${term}`);
  }
  const problem = book.see(entry, before);
  if (problem !== undefined)
    writer.violate("log matching", `entry ${index} of term ${term} has ${problem} than in another log`);
  image.append(index, term);
}

function writeTerm(writer: RaftProcess, { term, vote }: HardState): void {
  const { submitted } = writer;
  if (term < submitted.term) writer.violate("term back", `term ${term} is saved after term ${submitted.term}`);
  if (term === submitted.term && submitted.vote !== 0n && vote !== submitted.vote)
    writer.violate(
      "two votes",
      `it votes for ${vote.toString(16)} in term ${term}, after ${submitted.vote.toString(16)}`,
    );
  writer.submitted = { term, vote };
}

function writeSnapshot(writer: RaftProcess, { index, term, confState }: SnapshotMetadata, book: LogBook): void {
  const committed = book.canonical(index)?.term;
  if (committed !== term) {
    const there = committed === undefined ? "nothing is committed" : `term ${committed} is committed`;
    writer.violate("snapshot not committed", `a snapshot of entry ${index} (term ${term}), where ${there}`);
  }
  writer.image.reset(index, term);
  writer.snapshotConf = confState;
}
