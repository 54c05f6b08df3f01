/**
 * The parts of a peer's state that need no I/O: which URL to try, whether the peer is active, and which channel carries
 * a message.
 */
import { type Message, MessageType } from "@quorate/proto";

/** Picks one of a peer's URLs, and moves on to the next URL only after a failure. etcd's urlPicker. */
export class UrlPicker {
  #urls: readonly string[];
  #picked = 0;

  /**
   * @param urls The peer's URLs. The list must not be empty.
   */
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

  /** Reports that `url` failed. The picker moves on to the next URL, unless it has already moved away from `url`. */
  unreachable(url: string): void {
    if (url === this.pick()) this.#picked = (this.#picked + 1) % this.#urls.length;
  }
}

/** Detects that all URLs of a peer refuse connections, which means that its process has exited. */
export class Refusals {
  readonly #refused = new Set<string>();
  #isReported = false;

  /** Records that `url` refused a connection. Returns true only once, when all of `urls` have refused. */
  add(url: string, urls: readonly string[]): boolean {
    this.#refused.add(url);
    if (this.#isReported || !urls.every((one) => this.#refused.has(one))) return false;
    this.#isReported = true;
    return true;
  }

  /** Called when the peer responds. */
  clear(): void {
    this.#refused.clear();
    this.#isReported = false;
  }
}

/** Whether the last contact with a peer succeeded. etcd's peerStatus. */
export class PeerStatus {
  #since: number | undefined;
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Marks the peer as active. Returns true if it was inactive before. */
  activate(): boolean {
    const hasChanged = this.#since === undefined;
    this.#since ??= this.#now();
    return hasChanged;
  }

  /** Marks the peer as inactive. Returns true if it was active before. */
  deactivate(): boolean {
    const hasChanged = this.#since !== undefined;
    this.#since = undefined;
    return hasChanged;
  }

  /** When the peer became active, in milliseconds of the injected clock. It is undefined while the peer is inactive. */
  get activeSince(): number | undefined {
    return this.#since;
  }
}

/** The channels that can carry a message to a peer: the two streams, and single POST requests (the pipeline). */
export type Channel = "msgapp" | "message" | "pipeline";

/**
 * Chooses the channel for a message. A snapshot always uses the pipeline (one POST per message). An append or a
 * forwarded proposal uses the msgapp stream if that is connected. Everything else uses the message stream, or the
 * pipeline while that stream is down.
 *
 * etcd forwards proposals on the message stream. On a thin link, a large proposal then delays the follower's responses
 * to heartbeats until the leader steps down. The msgapp stream from a follower to its leader is otherwise idle. Small
 * proposals use it too, so that they do not overtake large ones.
 */
export function pickChannel(m: Message, isWorking: { readonly msgapp: boolean; readonly message: boolean }): Channel {
  if (m.type === MessageType.MsgSnap) return "pipeline";
  const mayBeLarge = m.type === MessageType.MsgApp || m.type === MessageType.MsgProp;
  if (mayBeLarge && isWorking.msgapp) return "msgapp";
  return isWorking.message ? "message" : "pipeline";
}
