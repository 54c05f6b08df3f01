/**
 * A snapshot by POST /raft/snapshot: the message, then the bytes of the backend that belongs to it. etcd's
 * snapshotSender.
 *
 *   | length u64 | raftpb.Message (MsgSnap) | backend bytes ... to the end of the body |
 *
 * Another format than etcd's goes to /raft/snapshot/<format>, if a GET of that path answers 204. A program that does
 * not know the format does not know the path either, so it refuses the POST even if it has replaced the peer since the
 * GET.
 */
import type { Message } from "@quorate/proto";
import { type Identity, requestHeaders } from "./headers.ts";
import { appendMessage } from "./message-codec.ts";
import { checkPostAnswer, type Dialer, exchange } from "./node-request.ts";
import type { PeerStats } from "./options.ts";
import { OutputBuffer } from "./output-buffer.ts";
import type { UrlPicker } from "./peer-state.ts";

export const SNAPSHOT_PATH = "/raft/snapshot";

/** A receiver saves and applies before it responds. etcd waits without a limit; we wait this long. */
const ANSWER_WITHIN_MS = 5 * 60_000;
const OFFER_WITHIN_MS = 10_000;

/** A backend that can be sent in a format of its own. */
type SnapshotOffer = {
  /** Undefined offers only etcd's. */
  readonly format: string | undefined;
  /** The bytes in that format if the peer accepts it, otherwise in etcd's. */
  readonly open: (isAccepted: boolean) => Promise<AsyncIterable<Uint8Array>>;
  /** Called once when the attempt is over, also if it was never opened. */
  readonly close: () => void;
};

export type SnapshotBackend = AsyncIterable<Uint8Array> | SnapshotOffer;

export function closeBackend(backend: SnapshotBackend): void {
  if ("format" in backend) backend.close();
}

export type SnapshotSenderDeps = {
  readonly identity: Identity;
  readonly picker: UrlPicker;
  readonly dialer: Dialer;
  readonly stats: PeerStats;
};

/** Sends one snapshot; resolves once the peer has accepted it. @throws RafthttpError. */
export async function sendSnapshot(deps: SnapshotSenderDeps, m: Message, backend: SnapshotBackend): Promise<void> {
  const { identity, picker, dialer, stats } = deps;
  const url = picker.pick();
  const headers = { ...requestHeaders(identity), "Content-Type": "application/octet-stream" };
  try {
    const { path, chunks } = await negotiate(deps, url, backend);
    const request = {
      method: "POST" as const,
      url,
      path,
      headers,
      body: counted(bodyOf(m, chunks), stats),
      deadlineMs: ANSWER_WITHIN_MS,
    };
    checkPostAnswer(await exchange(dialer, request), url);
  } catch (error) {
    stats.failures++;
    stats.sendFailures++;
    picker.unreachable(url);
    throw error;
  } finally {
    closeBackend(backend);
  }
}

async function negotiate(
  { identity, dialer }: SnapshotSenderDeps,
  url: string,
  backend: SnapshotBackend,
): Promise<{ readonly path: string; readonly chunks: AsyncIterable<Uint8Array> }> {
  if (!("format" in backend)) return { path: SNAPSHOT_PATH, chunks: backend };
  if (backend.format === undefined) return { path: SNAPSHOT_PATH, chunks: await backend.open(false) };
  const path = `${SNAPSHOT_PATH}/${backend.format}`;
  const headers = requestHeaders(identity);
  const { status } = await exchange(dialer, { method: "GET", url, path, headers, deadlineMs: OFFER_WITHIN_MS });
  const isAccepted = status === 204;
  return { path: isAccepted ? path : SNAPSHOT_PATH, chunks: await backend.open(isAccepted) };
}

async function* bodyOf(m: Message, backend: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const out = new OutputBuffer();
  appendMessage(out, m);
  yield out.take();
  yield* backend;
}

async function* counted(chunks: AsyncIterable<Uint8Array>, stats: PeerStats): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    stats.sentBytes += chunk.length;
    yield chunk;
  }
}

/** The backend of a snapshot whose data is all in the message. */
export async function* noBackend(): AsyncGenerator<Uint8Array> {}
