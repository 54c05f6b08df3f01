/** The sites and the network of one cluster. A restore or a recovery begins a new fleet. */
import type { Message } from "@quorate/proto";
import type { Replica } from "../../replica.ts";
import { url } from "../cluster.ts";
import type { Context } from "./context.ts";
import { hasOnRecord } from "./damage.ts";
import type { Command, Position } from "./journal.ts";
import { Ledger } from "./ledger.ts";
import { Losses } from "./losses.ts";
import { Network } from "./network.ts";
import { type Run, Site } from "./site.ts";

/** A process whose program can make calls. */
export type Serving = Run & { readonly replica: Replica<Position, Command> };

export function membersOf(ids: Iterable<number>): Record<number, string> {
  return Object.fromEntries(Array.from(ids, (id) => [id, url(id)]));
}

export class Fleet {
  readonly context: Context;
  readonly name: string;
  readonly founders: readonly number[];
  readonly ledger: Ledger;
  readonly network: Network;
  readonly sites: Map<number, Site> = new Map();
  /** When each replica sent the newest message that has reached another. */
  readonly respondedMs: Map<number, number> = new Map();
  /** The URLs of the replicas that have moved. */
  readonly moved: Record<number, string> = {};
  /** The moves that some replicas have not been told about yet. */
  untoldMoves = 0;
  onSent: (from: number, message: Message) => void = () => {};
  readonly #losses: Losses;

  constructor(context: Context, name: string, voters: number) {
    this.context = context;
    this.name = name;
    this.founders = Array.from({ length: voters }, (_, i) => i + 1);
    this.ledger = new Ledger(context);
    this.#losses = new Losses(context, this.sites, this.ledger);
    this.network = new Network(context, {
      mayConnect: (from, to) => this.#losses.mayConnect(from, to),
      onSent: (from, message) => this.onSent(from, message),
      onDelivered: (from, message, sentMs) => {
        this.respondedMs.set(from, Math.max(sentMs, this.respondedMs.get(from) ?? 0));
        this.#losses.delivered(from, message, sentMs);
      },
    });
    for (const id of this.founders) this.add(id);
  }

  add(id: number): Site {
    const { context, ledger, network, founders } = this;
    const join = !founders.includes(id);
    const site = new Site(id, {
      context,
      ledger,
      network,
      strangers: () =>
        [...this.sites.values()].filter((other) => !hasOnRecord(other.disk, id)).map((other) => other.id),
      moved: () => this.moved,
      sites: () => this.sites.values(),
      placeOf: () => ({ cluster: this.name, join, members: membersOf(join ? this.sites.keys() : founders) }),
      onLoss: (run) => this.#losses.started(run),
    });
    this.sites.set(id, site);
    return site;
  }

  /** Restarts a replica at a new address. The others are told sooner or later, also before it has stopped. */
  move(site: Site): void {
    const { clock, plan } = this.context;
    if (site.run !== undefined && site.run.replica === undefined) site.crash();
    site.stop();
    this.moved[site.id] = `http://10.0.1.${site.id}:${7001 + (clock.nowMs % 50_000)}`;
    for (const other of this.sites.values()) {
      this.untoldMoves++;
      clock.at(clock.nowMs + this.context.delay(plan.faultMs), () => {
        this.untoldMoves--;
        other.updateUrls();
      });
    }
  }

  get serving(): Serving[] {
    return [...this.sites.values()]
      .map(({ run }) => run)
      .filter((run): run is Serving => run?.replica !== undefined && run.remains === undefined && !run.isMisconfigured);
  }

  /** The serving processes that belong to the cluster. */
  get members(): Serving[] {
    return this.serving.filter(({ id }) => this.ledger.members.urls.has(BigInt(id)));
  }

  /** The process whose leader task is running. If there are several, it is the one with the highest term. */
  get leading(): Serving | undefined {
    return this.serving
      .filter(({ task }) => task?.signal.aborted === false)
      .sort((a, b) => b.task!.term - a.task!.term)[0];
  }

  describe(): string {
    const lines = [...this.sites.values()].map(
      ({ id, service, run }) => `${id} (${service}): ${JSON.stringify(run?.replica?.status())}`,
    );
    return [`the voters are ${this.ledger.voters}`, ...lines].join("\n");
  }
}
