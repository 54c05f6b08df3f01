/**
 * The rate limits and quotas of a process, and their checks. The rules cycle through tight, loose and lifted, and stay
 * lifted once the cluster heals. One unenforced quota counts the whole store throughout.
 */
import { type CallRecord, type EtcdServer, type LimitRule, Limits, newRate } from "@quorate/api";
import { type KeyRange, OPEN_END } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { LimitSettings } from "../plan/plan.ts";

export type LimitsWorld = {
  readonly isHealing: () => boolean;
  /** Ends the run with a violation. */
  readonly broken: (rule: string, sentence: string) => void;
};

/** Independent of the method table, because that is under test. */
const NEVER_LIMITED: ReadonlySet<string> = new Set([
  "KV.DeleteRange",
  "KV.Compact",
  "Lease.LeaseKeepAlive",
  "Lease.LeaseRevoke",
  "Lock.Unlock",
  "Election.Resign",
  "Maintenance.Status",
]);
/** Lifted rules have released their calls by then. */
const RELEASE_MS = 50;
const ALL_KEYS: KeyRange = { from: "", to: OPEN_END, single: false };
/** The keys of the canary and of the healing phase begin with "zz". */
const WORKLOAD_KEYS: KeyRange = { from: "", to: "zz", single: false };
const LATER_KEYS: KeyRange = { from: "k/b", to: "zz", single: false };
const ANY_CALL = { users: [], networks: [], prefixes: [], only: undefined };
const NO_LIMIT = { isEnforced: true, ...ANY_CALL, rate: undefined, quota: undefined };
const WHOLE_STORE_QUOTA: LimitRule = {
  ...NO_LIMIT,
  name: "all",
  isEnforced: false,
  quota: { range: ALL_KEYS, maxKeys: 1, maxBytes: 1 },
};

export class ProcessLimits extends Limits {
  readonly #server: EtcdServer;
  readonly #world: LimitsWorld;
  readonly #delayed = new Set<CallRecord>();

  constructor(server: EtcdServer, settings: LimitSettings, world: LimitsWorld) {
    super(server);
    this.#server = server;
    this.#world = world;
    const cycle = [rulesOf(settings, 1, WORKLOAD_KEYS), rulesOf(settings, 2, LATER_KEYS), []];
    let reloads = 0;
    const reload = (): void => this.#load(world.isHealing() ? [] : cycle[reloads++ % cycle.length]!);
    server.timers.nextTurn(reload);
    server.timers.every(settings.reloadMs, reload);
  }

  override admit(stage: Parameters<Limits["admit"]>[0], account: CallRecord): ReturnType<Limits["admit"]> {
    if (stage === "specific" || stage === "quota") this.#checkPermitted(account);
    const admission = super.admit(stage, account);
    if (admission.kind !== "now" && NEVER_LIMITED.has(account.method))
      this.#world.broken("limits exempt", `${account.method} was ${admission.kind} by a limit.`);
    if (admission.kind !== "delayed") return admission;
    this.#delayed.add(account);
    const cancel = (): void => {
      this.#delayed.delete(account);
      admission.cancel();
    };
    const observed = { ...admission, cancel };
    admission.onResume = (refusal) => {
      this.#delayed.delete(account);
      observed.onResume?.(refusal);
    };
    return observed;
  }

  override stop(): void {
    super.stop();
    this.#checkReleased("the member stopped");
  }

  /**
   * Describes a usage that differs from a recount.
   * @param hasAlteredRows a fault has changed the sizes of values.
   */
  findMiscount(hasAlteredRows: boolean): string | undefined {
    const { index, rows } = this.#server.machine.parts.store;
    for (const { rule, usage } of this.stats()) {
      if (rule.quota === undefined || usage?.isComplete !== true) continue;
      let [keys, bytes] = [0, 0];
      index.scan(rule.quota.range.from, rule.quota.range.to, (key, { version, modMain, modSub }) => {
        if (version === 0) return true;
        keys++;
        if (!hasAlteredRows) bytes += key.length + decodeKeyValue(rows.get(modMain, modSub)).value.length;
        return true;
      });
      if (keys !== usage.keys || (bytes !== usage.bytes && !hasAlteredRows))
        return `counts ${usage.keys} keys of ${usage.bytes} bytes for rule ${rule.name}, and has ${keys} of ${bytes}`;
    }
    return undefined;
  }

  /** The rules for a prefix must see only the callers who may use its keys. */
  #checkPermitted({ method, user, action: { op, isExempt } }: CallRecord): void {
    const { auth } = this.#server.machine.parts;
    if (!auth.isEnabled || isExempt || op === undefined || op.op === "txn") return;
    const access = auth.accessOf(user);
    const spans = op.op === "put" && op.range.single ? access?.writes : access?.reads;
    if (access?.isRoot !== true && spans?.covers(op.range) !== true)
      this.#world.broken("limits charge a stranger", `${method} of "${user}" was charged without a permission.`);
  }

  #load(rules: readonly LimitRule[]): void {
    this.setRules([WHOLE_STORE_QUOTA, ...rules]);
    if (rules.length > 0) return;
    const waiting = [...this.#delayed];
    if (waiting.length === 0) return;
    this.#server.timers.after(RELEASE_MS, () => this.#checkReleased("its limit was lifted", waiting));
  }

  #checkReleased(after: string, accounts: readonly CallRecord[] = [...this.#delayed]): void {
    const left = accounts.find((account) => this.#delayed.has(account));
    if (left !== undefined) this.#world.broken("limits left behind", `${left.method} still waits after ${after}.`);
  }
}

function rulesOf(settings: LimitSettings, factor: number, range: KeyRange): LimitRule[] {
  const { callsPerSecond, bytesPerSecond, maxQueuedCalls, maxKeys, maxBytes, sparesCanary } = settings;
  const calls = newRate({ callsPerSecond: factor * callsPerSecond, maxQueuedCalls, per: "user" });
  const shared = newRate({ callsPerSecond: 2 * factor * callsPerSecond });
  return [
    ...(sparesCanary ? [] : [{ ...NO_LIMIT, name: "shared", rate: shared }]),
    { ...NO_LIMIT, name: "calls", prefixes: sparesCanary ? [WORKLOAD_KEYS] : [], rate: calls },
    { ...NO_LIMIT, name: "bytes", prefixes: [range], rate: newRate({ bytesPerSecond: factor * bytesPerSecond }) },
    { ...NO_LIMIT, name: "quota", quota: { range, maxKeys, maxBytes } },
  ];
}
