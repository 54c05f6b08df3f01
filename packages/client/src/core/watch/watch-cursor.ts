/**
 * Tracks how far a watch has come, so that each event is delivered once and in order. After a resumption two streams
 * can carry the same events, and a revision can arrive in several fragments.
 */
import type { Event, WatchResponse } from "@quorate/proto";
import type { WatchStream } from "./watch-stream.ts";

/** Something new for the listener: all events up to and including `revision`, and the responses that carried them. */
export type Advance = {
  readonly responses: readonly WatchResponse[];
  readonly events: readonly Event[];
  readonly revision: number;
};

export class WatchCursor {
  #nextRevision: number;

  constructor(startRevision: number) {
    this.#nextRevision = startRevision;
  }

  /** The first revision that has not been delivered. It is 0 until a watch from the current revision is created. */
  get nextRevision(): number {
    return this.#nextRevision;
  }

  created(memberRevision: number): void {
    if (this.#nextRevision === 0) this.#nextRevision = memberRevision + 1;
  }

  /** Buffers fragments until the last has arrived, so that the events of one revision are always delivered together. */
  receiveEvents(stream: WatchStream, response: WatchResponse): Advance | undefined {
    stream.progressRevision = 0;
    stream.fragments.push(response);
    if (response.fragment) return undefined;
    stream.reachedRevision = response.events.at(-1)?.kv?.modRevision ?? stream.reachedRevision;
    const isNew = ({ kv }: Event): boolean => (kv?.modRevision ?? 0) >= this.#nextRevision;
    const parts = stream.fragments.splice(0).map((part) => ({ ...part, events: part.events.filter(isNew) }));
    const responses = parts.filter((part) => part.events.length > 0);
    const events = responses.flatMap((part) => part.events);
    const revision = events.at(-1)?.kv?.modRevision;
    return revision === undefined ? undefined : this.#advance({ responses, events, revision });
  }

  /**
   * etcd before 3.5.13 may send a progress response ahead of the events that it covers. So unless it comes from
   * Quorate, a progress response is trusted only once a second one has followed, with no events in between.
   */
  receiveProgress(stream: WatchStream, revision: number): Advance | undefined {
    const confirmed = stream.isQuorate ? revision : stream.progressRevision;
    stream.progressRevision = revision;
    stream.reachedRevision = Math.max(stream.reachedRevision, confirmed);
    if (confirmed < this.#nextRevision) return undefined;
    return this.#advance({ responses: [], events: [], revision: confirmed });
  }

  #advance(advance: Advance): Advance {
    this.#nextRevision = advance.revision + 1;
    return advance;
  }
}
