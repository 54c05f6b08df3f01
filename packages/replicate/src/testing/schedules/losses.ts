/**
 * Checks the replicas that have started although they have lost data. Raft guarantees nothing once such a replica takes
 * part, and some losses leave no evidence. So the replica gets no calls, and meets only witnesses: the peers that know
 * more about it than it does. It must then end with an error.
 */
import { type Message, MessageType } from "@quorate/proto";
import { statusIn } from "../../peers/status.ts";
import type { Context } from "./context.ts";
import { hasOnRecord, isIntactSnapshot, type Promised, peersOn, snapshotIndexOf } from "./damage.ts";
import type { Ledger } from "./ledger.ts";
import type { Run, Site } from "./site.ts";

/** The replies of witnesses after which a replica must have ended. */
const MAX_REPLIES = 5;

type Acknowledgement = Pick<Message, "term" | "index">;

export class Losses {
  readonly #context: Context;
  readonly #sites: ReadonlyMap<number, Site>;
  readonly #ledger: Ledger;
  /** The last acknowledgement that a process has received from each member. */
  readonly #acknowledgements = new WeakMap<Run, Map<number, Acknowledgement>>();
  /** For a process with a loss: when each witness first heard from it, and how often witnesses have replied. */
  readonly #meetings = new WeakMap<Run, { readonly heardMs: Map<Run, number>; replies: number }>();

  constructor(context: Context, sites: ReadonlyMap<number, Site>, ledger: Ledger) {
    this.#ledger = ledger;
    this.#context = context;
    this.#sites = sites;
  }

  /** Checks that the replica's own files did not show the loss. */
  started(run: Run): void {
    const { id, files } = run;
    this.#context.note("start with a loss", id);
    this.#meetings.set(run, { heardMs: new Map(), replies: 0 });
    if (files.length > 0 && !files.some((path) => path.endsWith(".wal")))
      this.#context.fail("states", `replica ${id} starts as new, although its folder has other files than a log`);
    // With other voters, a newer snapshot may have come from the leader just before a crash.
    if (
      this.#wasAlone(id) &&
      files.some(
        (path) => snapshotIndexOf(path) > run.remains!.lastIndex && isIntactSnapshot(this.#sites.get(id)!.disk, path),
      )
    )
      this.#context.fail("states", `replica ${id} starts on a log that ends before its own snapshot`);
  }

  mayConnect(from: number, to: number): boolean {
    return this.#mayMeet(from, to) && this.#mayMeet(to, from);
  }

  delivered(from: number, message: Message, sentMs: number): void {
    const [sender, recipient] = [this.#sites.get(from)?.run, this.#sites.get(Number(message.to))?.run];
    if (sender === undefined || recipient === undefined) return;
    if (message.type === MessageType.MsgAppResp && !message.reject) {
      const known = this.#acknowledgements.get(recipient) ?? new Map<number, Acknowledgement>();
      this.#acknowledgements.set(recipient, known.set(from, message));
    }
    const heardMs = this.#meetings.get(sender)?.heardMs;
    if (heardMs?.has(recipient) === false && statusIn(message) && sentMs >= sender.startedMs)
      heardMs.set(recipient, this.#context.clock.nowMs);
    const meeting = this.#meetings.get(recipient);
    if (meeting === undefined || sentMs <= (meeting.heardMs.get(sender) ?? sentMs) || !statusIn(message)) return;
    // The only voter may have to commit the rest of its old log before it knows that it is one.
    const hasOldLog = this.#wasAlone(recipient.id) && recipient.files.length > 0;
    if (hasOldLog && recipient.replica?.status()?.role !== "leader") return;
    if (++meeting.replies > MAX_REPLIES && recipient.replica?.status() !== undefined)
      this.#context.fail("states", `replica ${recipient.id} keeps running, although replica ${from} knows of its loss`);
  }

  #wasAlone(id: number): boolean {
    const { members } = this.#ledger;
    return members.urls.size - members.learners.size === 1 && members.removed.size === 0 && id === 1;
  }

  /** Two replicas that do not know the same first members cannot tell that they belong to one cluster. */
  #hasAppliedMore(peer: Site, own: Site, { lastIndex }: Promised): boolean {
    const knowsFirstMembers = ({ disk }: Site): boolean => peersOn(disk).includes("firstMembers");
    return (peer.run?.replica?.status()?.applied ?? 0) > lastIndex && [peer, own].every(knowsFirstMembers);
  }

  #mayMeet(id: number, peer: number): boolean {
    const remains = this.#sites.get(id)?.run?.remains;
    if (remains === undefined) return true;
    const { run, disk } = this.#sites.get(peer) ?? {};
    if (run === undefined || disk === undefined || run.remains !== undefined) return false;
    if (this.#sites.get(id)?.run?.files.length === 0 && hasOnRecord(disk, id)) return true;
    if (this.#wasAlone(id) && this.#hasAppliedMore(this.#sites.get(peer)!, this.#sites.get(id)!, remains)) return true;
    const { term, index } = this.#acknowledgements.get(run)?.get(id) ?? { term: 0, index: 0 };
    return term > remains.term || (term === remains.term && index > remains.lastIndex);
  }
}
