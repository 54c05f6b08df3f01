/**
 * A simulated disk that keeps its older snapshots and entries, as a folder does. It can be read as if some of its files
 * were damaged, and then falls back to that older data.
 */
import type { Prng } from "@quorate/base";
import type { Entry, Snapshot } from "@quorate/proto";
import { StorageError } from "@quorate/storage";
import { memoryStorage } from "../memory.ts";
import type { OpenStorage, ReplicaStorage } from "../ports.ts";
import { Disk } from "../simulation/world.ts";

type Saved = { readonly snapshot: Snapshot; readonly state: readonly Uint8Array[] | undefined };

export class ArchivingDisk extends Disk {
  readonly #saved: Saved[] = [];
  /** A snapshot from the leader leaves a gap in these entries, or an earlier leader's uncommitted entries. */
  readonly #entries: Entry[] = [];

  constructor() {
    const open = memoryStorage();
    super(async (owner) => this.#archiving(await open(owner)));
  }

  /** Returns a view for reading in which the newest snapshot is damaged, and possibly older ones. */
  damaged(prng: Prng): OpenStorage {
    const first = this.#saved.length - prng.pick([1, 2, 5, this.#saved.length]);
    const files = this.#saved.map((saved, i) => ({
      ...saved,
      damage: i < first ? "none" : prng.pick(["snap", "state"]),
    }));
    async function* read(index: number): AsyncGenerator<Uint8Array> {
      const { state = [], damage } = files.findLast(({ snapshot }) => snapshot.metadata.index === index)!;
      yield* damage === "state" ? state.slice(0, -1) : state;
      if (damage === "state") throw new StorageError("Corrupt", "the state is damaged", { path: `${index}.state` });
    }
    return async (owner) => {
      const storage = await this.offline(owner);
      const before = owner.snapshotBefore ?? Number.POSITIVE_INFINITY;
      const at = files.findLastIndex(({ snapshot, damage }) => damage !== "snap" && snapshot.metadata.index < before);
      const snapshot = files[at]?.snapshot;
      const skippedSnapshots = files.slice(at + 1).map((file) => file.snapshot.metadata);
      const older = {
        snapshot,
        skippedSnapshots,
        entries: this.#entries.filter(({ index }) => index > (snapshot?.metadata.index ?? 0)),
      };
      const restored = skippedSnapshots.length === 0 ? storage.restored : { ...storage.restored, ...older };
      return { ...storage, restored, states: { ...storage.states!, read } };
    };
  }

  #archiving(storage: ReplicaStorage): ReplicaStorage {
    return {
      ...storage,
      save: (hardState, entries, mustSync) => {
        for (const entry of entries) {
          while ((this.#entries.at(-1)?.index ?? 0) >= entry.index) this.#entries.pop();
          this.#entries.push(entry);
        }
        return storage.save(hardState, entries, mustSync);
      },
      saveSnapshot: (snapshot) => {
        this.#saved.push({ snapshot, state: this.states.get(snapshot.metadata.index) });
        return storage.saveSnapshot(snapshot);
      },
    };
  }
}
