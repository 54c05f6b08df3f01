/**
 * Validates one watch by stepping through its deliveries and its expected events together: each event must be the next
 * expected one. So each delivery is read once, and only a mismatch needs a search, to name the violation.
 */
import { latin1FromBytes } from "@quorate/base";
import type { Event } from "@quorate/proto";
import type { WatchDelivery, WatchRecord } from "../../history/history.ts";
import { isWithin } from "../../model/model-range.ts";
import { eventProblem, problem, type WatchProblem } from "./watch-events.ts";
import { type ExpectedEvent, isWanted, type WatchHistory, watchedRange } from "./watch-history.ts";

type Of<K extends WatchDelivery["kind"]> = Extract<WatchDelivery, { readonly kind: K }>;

export class WatchValidator {
  readonly #record: WatchRecord;
  readonly #history: WatchHistory;
  /** The indexes of the events that it should deliver. */
  readonly indexes: readonly number[];
  phase: "asked" | "open" | "ended" = "asked";
  /** How many of `indexes` it has delivered, or started after; undefined until its start is known. */
  next: number | undefined;
  /** The first revision that it has certainly not delivered. */
  #from: number | undefined;
  /** The revision of the last event. */
  #lastRevision = 0;
  /** The revision in the last header. */
  #header = 0;
  /** It must be cancelled, because its start revision was compacted before it was created. */
  #isTooLate = false;
  /** It was cancelled by a compaction. */
  isCompacted = false;

  constructor(record: WatchRecord, history: WatchHistory) {
    this.#record = record;
    this.#history = history;
    this.indexes = history.matching(record.request);
    const { startRevision } = record.request;
    if (startRevision > 0) this.#begin(startRevision);
  }

  /** Checks the deliveries, up to the first problem. */
  run(): WatchProblem | undefined {
    for (const [i, delivery] of this.#record.deliveries.entries()) {
      const wrong = this.#take(delivery, i);
      if (wrong !== undefined) return { ...wrong, at: delivery.at };
    }
    return undefined;
  }

  #take(delivery: WatchDelivery, at: number): WatchProblem | undefined {
    if (this.phase === "ended") return problem("after the end", `a delivery (${delivery.kind}) came after its end`);
    switch (delivery.kind) {
      case "created":
        return this.#created(delivery);
      case "events":
        return this.#orderProblem(delivery) ?? this.#events(delivery, at);
      case "progress":
        return this.#orderProblem(delivery) ?? this.#progress(delivery);
      case "canceled":
        return this.#canceled(delivery);
      case "lost":
        this.phase = "ended";
        return undefined;
    }
  }

  #begin(revision: number): void {
    this.#from = revision;
    this.next = this.#history.countBelow(this.indexes, revision);
  }

  #nextEvent(): ExpectedEvent | undefined {
    return this.#history.events[this.indexes[this.next ?? -1] ?? -1];
  }

  #created(delivery: Of<"created">): WatchProblem | undefined {
    if (this.phase !== "asked") return problem("created", "it was created twice");
    this.phase = "open";
    const { revision } = delivery;
    const { startRevision } = this.#record.request;
    if (startRevision === 0) this.#begin(revision + 1);
    else this.#isTooLate = startRevision < this.#history.compactedAt(revision);
    return this.#headerProblem(delivery);
  }

  /** In every response except a cancellation, the header revision must be committed, and must not decrease. */
  #headerProblem({ revision, at }: Of<"created" | "events" | "progress">): WatchProblem | undefined {
    const before = this.#header;
    if (revision < before) return problem("header", `the header's revision went from ${before} back to ${revision}`);
    this.#header = revision;
    const committed = this.#history.committedRevision(at);
    if (revision <= committed) return undefined;
    return problem("not durable", `revision ${revision} was delivered while ${committed} was the last one committed`);
  }

  #orderProblem(delivery: Of<"events" | "progress">): WatchProblem | undefined {
    const { kind } = delivery;
    if (this.phase !== "open") return problem("created", `${kind} came before the watch was created`);
    if (!this.#isTooLate) return this.#headerProblem(delivery);
    const start = this.#record.request.startRevision;
    return problem(
      "gap",
      `${kind} came, though revision ${start} was compacted before it was created: it must be cancelled`,
    );
  }

  #events(delivery: Of<"events">, at: number): WatchProblem | undefined {
    const { events, revision } = delivery;
    for (const event of events) {
      const own = event.kv?.modRevision ?? 0;
      if (own > revision) return problem("header", `an event of revision ${own} came under a header of ${revision}`);
      const wrong = this.#event(event, delivery, at);
      if (wrong !== undefined) return wrong;
    }
    const last = this.#lastRevision;
    if (this.#nextEvent()?.revision !== last) return undefined;
    return problem("atomic", `the changes of revision ${last} came in more than one response`);
  }

  #event(event: Event, { at: moment }: Of<"events">, at: number): WatchProblem | undefined {
    const { kv } = event;
    if (kv === undefined) return problem("content", "an event came without a key");
    const expected = this.#nextEvent();
    const { modRevision: revision } = kv;
    if (expected?.revision !== revision || expected.key !== latin1FromBytes(kv.key))
      return this.#misplaced({ key: latin1FromBytes(kv.key), revision, type: event.type }, at);
    const compacted = this.#history.compactedBefore(moment);
    const wrong = eventProblem(event, expected, { compacted, wantsPrev: this.#record.request.prevKv });
    if (wrong !== undefined) return wrong;
    this.next!++;
    this.#lastRevision = revision;
    this.#from = revision + 1;
    if (expected.committed.order < moment.order) return undefined;
    return problem("not durable", `revision ${revision} was delivered before it was committed`);
  }

  /** Explains an event that is not the next expected one. */
  #misplaced({ key, revision, type }: Pick<ExpectedEvent, "key" | "revision" | "type">, at: number): WatchProblem {
    const { request } = this.#record;
    const name = `${JSON.stringify(key)} at revision ${revision}`;
    if (!isWithin(watchedRange(request), key)) return problem("filter", `${name} is not in the range that it watches`);
    if (!isWanted(request, { type })) return problem("filter", `${name} is of a kind that it filters out`);
    const index = this.#history.indexOf(key, revision);
    if (index === undefined) return problem("invented", `nothing happened to ${name}`);
    if (revision < request.startRevision)
      return problem("below start", `${name} came, and it begins at ${request.startRevision}`);
    const next = this.#nextEvent();
    if (next === undefined || index < this.indexes[this.next!]!) return this.#old(name, revision);
    return this.#comesLater(next, at)
      ? problem("ordered", `${name} came before revision ${next.revision}`)
      : problem("reliable", `${name} came next, and revision ${next.revision} never did`);
  }

  /** The watch has no gaps so far, so an earlier event has already been delivered, or is from before its start. */
  #old(name: string, revision: number): WatchProblem {
    const last = this.#lastRevision;
    if (last === 0) return problem("below start", `${name} came, and it begins after that`);
    return revision === last
      ? problem("unique", `${name} came twice`)
      : problem("ordered", `${name} came after revision ${last}`);
  }

  /** Whether an event is in the delivery `at` or a later one. The search runs once, because validation then stops. */
  #comesLater({ key, revision }: ExpectedEvent, at: number): boolean {
    const later = this.#record.deliveries.slice(at).flatMap((one) => (one.kind === "events" ? one.events : []));
    return later.some(({ kv }) => kv?.modRevision === revision && latin1FromBytes(kv.key) === key);
  }

  #progress({ revision }: Of<"progress">): WatchProblem | undefined {
    const { startRevision } = this.#record.request;
    if (revision < startRevision)
      return problem("bookmarkable", `progress to ${revision} of a watch that begins at ${startRevision}`);
    const missing = this.#nextEvent()?.revision;
    if (missing !== undefined && missing <= revision)
      return problem("bookmarkable", `progress to ${revision} came before revision ${missing}`);
    this.#from = Math.max(this.#from ?? 0, revision + 1);
    return undefined;
  }

  #canceled({ compactRevision, at }: Of<"canceled">): WatchProblem | undefined {
    this.phase = "ended";
    if (compactRevision === 0) return undefined;
    this.isCompacted = true;
    if (!this.#history.wasCompactedTo(compactRevision, at))
      return problem("gap", `it was cancelled by a compaction to ${compactRevision} that never happened`);
    if (this.#from === undefined || this.#from < compactRevision) return undefined;
    return problem(
      "gap",
      `it was cancelled by the compaction to ${compactRevision}, and needed nothing below ${this.#from}`,
    );
  }
}
