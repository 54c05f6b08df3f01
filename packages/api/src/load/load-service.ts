/**
 * The Load service, which only Quorate has. It reports this member's load counters. If the request asks for the whole
 * cluster, the service also collects the counters of the other members.
 */
import {
  type LoadMember,
  LoadService as LoadMethods,
  type LoadRequest,
  type LoadResponse,
  type MemberLoad,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import { askEveryMember, forwardingObstacle } from "../cluster-reports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";
import type { WatchPump } from "../watch/pump.ts";
import { findLaggingWatchers } from "./lagging-watchers.ts";
import { LoadCounters } from "./load-counters.ts";

const DEFAULT_LIMIT = 20;
const MAX_LIMIT = 100;

/** A member's load, or an error that is worded to follow the member's name in a sentence. */
export type LoadResult = Pick<LoadMember, "load" | "error">;
/** Asks another member for its own load. That member checks the token again. */
export type AskLoad = (
  request: { readonly memberId: bigint; readonly limit: number; readonly token: string | undefined },
  done: (result: LoadResult) => void,
) => void;

type RuleFiles = () => Pick<MemberLoad, "limits" | "auditPolicy">;

export type LoadDeps = {
  /** This member's request counters. Without them every report is empty. */
  readonly load?: LoadCounters | undefined;
  /** Fetches another member's load. If it is undefined, a member reports only its own load. */
  readonly askLoad?: AskLoad | undefined;
  /** Reports the rules of this member, and how often each has matched. */
  readonly ruleFiles?: RuleFiles | undefined;
};

type LoadCall = Call<LoadRequest, LoadResponse>;

export class LoadService {
  readonly #server: EtcdServer;
  readonly #pump: WatchPump;
  readonly #counters: LoadCounters;
  readonly #askLoad: AskLoad | undefined;
  readonly #ruleFiles: RuleFiles;

  constructor(server: EtcdServer, pump: WatchPump, { load, askLoad, ruleFiles }: LoadDeps) {
    this.#server = server;
    this.#pump = pump;
    this.#counters = load ?? new LoadCounters(server);
    this.#askLoad = askLoad;
    this.#ruleFiles = ruleFiles ?? (() => ({ limits: undefined, auditPolicy: undefined }));
  }

  register(registry: MethodRegistry): void {
    registry.unary(LoadMethods.report, METHODS.load.report, (request, call) => this.#report(request, call));
  }

  #report(request: LoadRequest, call: LoadCall): void {
    const server = this.#server;
    askEveryMember<LoadMember>(
      server,
      ({ id, name, clientUrls }, done) =>
        this.#ask(id, request, call, (result) => done({ ID: id, name, clientURLs: [...clientUrls], ...result })),
      (members) => call.respond({ header: newHeader(server, server.machine.parts.store.currentRev), members }),
    );
  }

  #ask(memberId: bigint, request: LoadRequest, call: LoadCall, done: (result: LoadResult) => void): void {
    const limit = Math.min(request.limit || DEFAULT_LIMIT, MAX_LIMIT);
    const { token } = call.client.credentials;
    const obstacle = forwardingObstacle(this.#server, token);
    if (memberId === this.#server.memberId) this.#ownLoad(limit, (load) => done({ load, error: "" }));
    else if (!request.cluster || this.#askLoad === undefined) done({ load: undefined, error: "" });
    else if (obstacle !== undefined) done({ load: undefined, error: obstacle });
    else this.#askLoad({ memberId, limit, token }, done);
  }

  #ownLoad(limit: number, done: (load: MemberLoad) => void): void {
    const holders = this.#server.clientMemory?.largest(limit) ?? [];
    findLaggingWatchers(this.#pump.streams, { limit, timers: this.#server.timers }, (watchers) =>
      done({ ...this.#counters.report(limit), ...this.#ruleFiles(), watchers, holders }),
    );
  }
}
