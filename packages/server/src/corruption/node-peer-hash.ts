/** Asks another member for the hash of its data at a revision. */
import type { PeerClient } from "../peers/node-peer-client.ts";
import { type PeerHash, parsePeerHash } from "./peer-hash.ts";

/** A host that does not take a connection by then is not there. */
const CONNECT_MS = 500;
/** Who took it has to read all its data: as long as etcd waits for any request. */
export const ANSWER_MS = 7_000;
const PATH = "/members/hashkv";

export type HashQuestion = {
  readonly client: PeerClient;
  /** In hex. */
  readonly clusterId: string;
  readonly revision: number;
  readonly answerMs: number;
};

/** What the first of a peer's URLs says that knows its hash, or why there is none. */
export async function askPeerHash(
  { client, clusterId, revision, answerMs }: HashQuestion,
  peerUrls: readonly string[],
): Promise<PeerHash> {
  const body = new TextEncoder().encode(JSON.stringify({ revision }));
  const headers = {
    "Content-Type": "application/json",
    // etcd asks with a body in a GET, whose length must be told.
    "Content-Length": String(body.length),
    "X-Etcd-Cluster-ID": clusterId,
  };
  let answer: PeerHash = { kind: "unknown", why: "no answer" };
  for (const url of peerUrls) {
    const ask = { method: "GET", url, path: PATH, headers, body, connectMs: CONNECT_MS, timeoutMs: answerMs } as const;
    const reply = await client.ask(ask);
    if (reply === undefined) continue;
    const { "x-etcd-cluster-id": theirs } = reply.headers;
    if (reply.status === 200 && theirs !== clusterId) continue;
    answer = parsePeerHash(reply.status, new TextDecoder().decode(reply.body));
    if (answer.kind !== "unknown") return answer;
  }
  return answer;
}
