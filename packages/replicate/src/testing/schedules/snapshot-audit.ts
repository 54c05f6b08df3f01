/**
 * Checks each snapshot as it is written. Most are replaced before anything reads them, so waiting for a restart to
 * reveal a wrong one would miss nearly all.
 */
import { concatBytes } from "@quorate/base";
import type { Snapshot } from "@quorate/proto";
import { decodeSnapshotFile } from "@quorate/storage";
import type { MemoryDisk } from "@quorate/testkit";
import { decodeMembers, votersOf } from "../../members.ts";
import { FOUNDING_TERM, listOf } from "../../peers/admission/first-members.ts";
import type { ReplicaStorage, StateSink } from "../../ports.ts";
import { decodeReplicaSnapshot } from "../../snapshots/replica-snapshot.ts";
import type { Context } from "./context.ts";
import { filesOn, snapshotIndexOf } from "./damage.ts";
import { parseState } from "./journal.ts";
import type { Ledger } from "./ledger.ts";
import { INJECTED } from "./simulated-files.ts";

type AuditDeps = { readonly context: Context; readonly ledger: Ledger; readonly disk: MemoryDisk };

/** The result also fails some reads of states, after which the replica writes them again. */
export function audited(storage: ReplicaStorage, { context, ledger, disk }: AuditDeps): ReplicaStorage {
  const { states } = storage;
  const written = new Map<number, Uint8Array>();
  const check = ({ data, metadata: { index, term, confState } }: Snapshot): void => {
    const { version, members, state: bytes = written.get(index) } = decodeReplicaSnapshot(data!);
    // The oldest machine that may restore the snapshot must get the right state.
    if (bytes === undefined || !ledger.isStateAt(index, parseState(bytes, version)))
      context.fail("states", `the snapshot at index ${index} gives a state that the log did not produce`);
    // Raft knows all first members before their entries are applied.
    if (term > FOUNDING_TERM && listOf(confState.voters) !== listOf(votersOf(decodeMembers(members))))
      context.fail("members", `raft has other voters than the snapshot at index ${index}`);
  };
  const watch = (sink: StateSink, index: number): StateSink => {
    const chunks: Uint8Array[] = [];
    return {
      ...sink,
      write: (chunk) => {
        chunks.push(chunk.slice());
        return sink.write(chunk);
      },
      commit: async () => {
        await sink.commit();
        written.set(index, concatBytes(chunks));
        const path = filesOn(disk).find((file) => snapshotIndexOf(file) === index);
        if (path !== undefined) check(decodeSnapshotFile(path, disk.contents(path)));
      },
    };
  };
  async function* read(index: number): AsyncGenerator<Uint8Array> {
    if (context.goesWrong(context.plan.breakRate)) throw new Error(INJECTED);
    yield* states!.read(index);
  }
  return {
    ...storage,
    ...(states && { states: { ...states, read, create: async (index) => watch(await states.create(index), index) } }),
    saveSnapshot: (snapshot) => {
      check(snapshot);
      return storage.saveSnapshot(snapshot);
    },
  };
}
