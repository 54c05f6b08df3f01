/** The pure parts of a peer's state: which URL to try, since when it is active, and which channel a message takes. */
import { type Message, MessageType } from "@quorate/proto";

/** Round robin over a peer's URLs; the one that works is kept. etcd's urlPicker. */
export class UrlPicker {
  #urls: readonly string[];
  #picked = 0;

  /** @param urls at least one. */
  constructor(urls: readonly string[]) {
    this.#urls = urls;
  }

  update(urls: readonly string[]): void {
    this.#urls = urls;
    this.#picked = 0;
  }

  get urls(): readonly string[] {
    return this.#urls;
  }

  pick(): string {
    return this.#urls[this.#picked] ?? "";
  }

  /** `url` failed: the next pick is another, unless another caller has advanced already. */
  unreachable(url: string): void {
    if (url === this.pick()) this.#picked = (this.#picked + 1) % this.#urls.length;
  }
}

/** Detects that all URLs of a peer refuse connections, which means that its process has exited. */
export class Refusals {
  readonly #refused = new Set<string>();
  #isTold = false;

  /** `url` refused a connection. Returns true the first time that all URLs have. */
  add(url: string, urls: readonly string[]): boolean {
    this.#refused.add(url);
    if (this.#isTold || !urls.every((one) => this.#refused.has(one))) return false;
    this.#isTold = true;
    return true;
  }

  /** Called when the peer responds. */
  clear(): void {
    this.#refused.clear();
    this.#isTold = false;
  }
}

/** Whether the last contact with a peer succeeded. etcd's peerStatus. */
export class PeerStatus {
  #since: number | undefined;
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns true if the state changed. */
  activate(): boolean {
    const hasChanged = this.#since === undefined;
    this.#since ??= this.#now();
    return hasChanged;
  }

  /** Returns true if the state changed. */
  deactivate(): boolean {
    const hasChanged = this.#since !== undefined;
    this.#since = undefined;
    return hasChanged;
  }

  /** Milliseconds (of the injected clock) at which it became active; undefined while it is not. */
  get activeSince(): number | undefined {
    return this.#since;
  }
}

/** The ways to a peer. */
export type Channel = "msgapp" | "message" | "pipeline";

/** Appends have a stream of their own, snapshots never go on a stream, and the pipeline takes what has none. */
export function pickChannel(m: Message, isWorking: { readonly msgapp: boolean; readonly message: boolean }): Channel {
  if (m.type === MessageType.MsgSnap) return "pipeline";
  if (m.type === MessageType.MsgApp && isWorking.msgapp) return "msgapp";
  return isWorking.message ? "message" : "pipeline";
}
