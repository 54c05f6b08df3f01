/** One cluster of the fault `restoreFrom`, from its bootstrap or restore to its loss: its writes and their backup. */
import type { RestorePlan } from "@quorate/control";
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { CURRENT_VERSION } from "../plan/plan.ts";
import type { ClientSide } from "../run/client-side.ts";
import type { Cluster } from "../run/cluster.ts";
import { clientSideOf, siblingOf } from "./branch.ts";
import type { BackupLocation, SavedHistory } from "./restore-from-backup.ts";
import { type Backup, withoutMembers } from "./restored-disk.ts";

/** Whether the backup follows a cluster, and takes snapshots of it. */
export type Saves = "nothing" | "changes" | "all";

const PUT_TIMEOUT_MS = 1_000;

export class BackedUpCluster {
  readonly cluster: Cluster;
  readonly clients: ClientSide;
  /** Undefined if it started empty. */
  readonly plan: RestorePlan | undefined;
  readonly #backup: BackupLocation;
  readonly #saves: Saves;
  /** The newest state that a leader has shown. The backup gets it one tick later. */
  #state: Backup | undefined;
  #saved: SavedHistory | undefined;

  constructor(home: Cluster, plan: RestorePlan | undefined, backup: BackupLocation, saves: Saves) {
    this.cluster = siblingOf(home, { names: home.names, token: plan?.id });
    this.clients = clientSideOf(this.cluster);
    this.plan = plan;
    this.#backup = backup;
    this.#saves = saves;
    for (const member of this.cluster.current) member.advertiseVersion = CURRENT_VERSION;
  }

  /** The highest revision that is known to have been served. */
  get revision(): number {
    return this.#state?.revision ?? 0;
  }

  /** Saves the state of the last tick, and writes a key that no other cluster writes. */
  tick(): void {
    const { leader } = this.cluster;
    if (leader?.running?.host.member.isPublished !== true) return;
    if (this.#state !== undefined && this.#saves !== "nothing") this.#save(this.#state);
    const { backend, machine } = leader.running.host;
    const revision = machine.parts.store.currentRev;
    if (revision > this.revision) this.#state = { rows: withoutMembers(backend), revision };
    const put = newPutRequest({ key: encodeUtf8(`cluster/${this.plan?.id}`), value: encodeUtf8(String(revision)) });
    this.clients.connection(leader.id).unary(KVService.put, put, PUT_TIMEOUT_MS, () => {});
  }

  /** The last changes arrive, and perhaps a snapshot, after which the retention removes the one before. */
  finishUpload(takesSnapshot: boolean): void {
    if (this.#saved === undefined) return;
    this.#save(this.#state!);
    if (takesSnapshot) this.#saved.snapshot = this.revision;
  }

  #save(state: Backup): void {
    if (this.#saved === undefined) this.#saved = this.#backup.begin(state);
    else this.#saved.states.push(state);
    if (this.#saves === "all") this.#saved.snapshot ??= state.revision;
  }
}
