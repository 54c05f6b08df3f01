/**
 * Extracts the lines of source that the playground's tour shows for each of its steps. A marker is a piece of a
 * line, so the sources need no annotations. A marker that is lost does not stop the build; it fails a test.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type Line = { readonly number: number; readonly text: string; readonly isFocus: boolean };
export type Excerpt = { readonly step: number | string; readonly file: string; readonly lines: readonly Line[] };

/**
 * `first` is in exactly one line of the file. `focus` is in the line that does the step, and `last` in a line from
 * there on; without `last` the excerpt ends with the focus.
 */
export type Markers = readonly [file: string, first: string, focus: string, last?: string];

const RAFT_NODE = "raftexample/src/raft-node.ts";
const NODE = "raft/src/node.ts";
const REPLICATION = "raft/src/replication.ts";
const STORE = "raftexample/src/kv-store.ts";
const PEER = "rafthttp/src/node-peer.ts";
const API = "raftexample/src/api.ts";
const READ_INDEX = "raft/src/read-index.ts";
const WRITE_STEPS = 28;

/** The markers are in the order of the walkthrough: steps 1 to 28, and then R1 to R5. */
const MARKERS: readonly Markers[] = [
  [API, "const route = parseTarget(", 'case "PUT":', "await put("],
  [STORE, "const waiter = {", "this.#proposeC.send(", "}"],
  [RAFT_NODE, "  serveChannels(): void", "proposeC.receive("],
  [RAFT_NODE, "// Step 4:", "node.propose(", "});"],
  [NODE, "  propose(data: Uint8Array", "proposalOf(", "}"],
  [NODE, "  #queueProposal(proposal: Proposal)", "this.#propc.push(", "}"],
  [NODE, "const message = batch.length", "this.#raw.step("],
  ["raft/src/step.ts", "function checkTerm(", "m.term === r.term", "}"],
  ["raft/src/step.ts", "function stepByRole(", "stepLeader(r, m)", "stepCandidate(r, m)"],
  ["raft/src/step-leader.ts", "function handlePropose(", "progress.has(r.id)"],
  ["raft/src/conf-change-admission.ts", "function admitConfChange(", "change === undefined"],
  [REPLICATION, "let index = r.log.lastIndex()", "r.log.append(", "MsgAppResp"],
  [REPLICATION, "/** Advances the commit index", "r.tracker.committed()", "}"],
  [REPLICATION, "const { committed } = r.log", "MessageType.MsgApp,", "}),"],
  ["raft/src/outbox.ts", "if (leavesAfterAppend(", "r.messages.push(", "}"],
  [NODE, "if (this.#advancePending ||", "this.#raw.ready()", "onReady(ready)"],
  [RAFT_NODE, "async #handleReady(", "= ready;", "#leaderChanged("],
  [RAFT_NODE, "// Step 18:", "wal.save(hardState", "log.save("],
  [RAFT_NODE, "// Step 19:", "this.#send("],
  [RAFT_NODE, "// Step 20:", "publishEntries(", "maybeSave("],
  [RAFT_NODE, "// Step 21:", "node.advance()"],
  [STORE, "  readCommits(commit: Commit)", "this.#set(put)", "}"],
  ["rafthttp/src/node-transport.ts", "  send(messages: readonly Message[])", "peer.send(m)", "}"],
  [PEER, "  send(m: Message): void", "[channel].send(m)", "if (taken)"],
  ["rafthttp/src/node-stream-writer.ts", "n < flushMessages", "this.#encoder.encode(", "this.#flush()"],
  ["rafthttp/src/node-stream-reader.ts", "const decoder = createDecoder()", "decoder.push(", "});"],
  [PEER, "  #recvLoop(): void", "this.#deps.process(m)"],
  [REPLICATION, "const lastNew = ", "MsgAppResp", "rejectAppend("],
  [API, 'if (consistent === "linearizable")', "service.lookup(", "status: 200"],
  [NODE, "  readIndex(requestCtx: Uint8Array)", "this.#raw.readIndex(", "}"],
  [READ_INDEX, "r.readOnly.add(", "bcastHeartbeat(r)"],
  [READ_INDEX, "function handleReadIndexAck(", "maybeAdvance(", "}"],
  ["replicate/src/loop/linearizable-reads.ts", "  #finishRound(): void", "this.#applied < round.index", "}"],
];

/** A statement that only reports to a trace. */
const TRACING = /^\s*(?:if \(.*trace\??\.active|const \{ trace \}|this\.#trace\(|trace[A-Z]\w+\()/;

/** @returns with the excerpts, a sentence for each step that has none. */
export function extractExcerpts(root: string): { excerpts: Excerpt[]; problems: string[] } {
  const excerpts: Excerpt[] = [];
  const problems: string[] = [];
  for (const [i, markers] of MARKERS.entries()) {
    const step = i < WRITE_STEPS ? i + 1 : `R${i + 1 - WRITE_STEPS}`;
    const [file] = markers;
    const path = join(root, "packages", file);
    const lines = existsSync(path) ? excerptOf(readFileSync(path, "utf8"), markers) : "no such file";
    if (typeof lines === "string") problems.push(`step ${step}, ${file}: ${lines}`);
    else excerpts.push({ step, file, lines });
  }
  return { excerpts, problems };
}

/** @returns the lines without their common indentation, or what is wrong with a marker. */
export function excerptOf(source: string, [, first, focus, last]: Markers): Line[] | string {
  const lines = withoutTracing(source.split(/\r?\n/).map((text, i) => ({ number: i + 1, text })));
  const count = lines.filter(({ text }) => text.includes(first)).length;
  if (count !== 1) return `the marker "${first}" is in ${count} lines`;
  const start = lines.findIndex(({ text }) => text.includes(first));
  const focused = lines.findIndex(({ text }, i) => i >= start && text.includes(focus));
  if (focused < 0) return `the marker "${focus}" is missing`;
  // A closing bracket counts only on a line of its own.
  const isLast = (text: string): boolean => (last?.startsWith("}") ? text.trim() === last : text.includes(last ?? ""));
  const end = lines.findIndex(({ text }, i) => i >= focused && isLast(text));
  if (end < 0) return `the marker "${last}" is missing`;
  const shown = lines.slice(start, end + 1).filter(({ text }) => text !== "");
  const indent = Math.min(...shown.map(({ text }) => indentOf(text)));
  return shown.map((line) => ({ ...line, text: line.text.slice(indent), isFocus: line === lines[focused] }));
}

function withoutTracing<T extends { readonly text: string }>(lines: readonly T[]): T[] {
  /** The indentation of the statement that is being skipped. */
  let skipped: number | undefined;
  return lines.filter(({ text }) => {
    if (skipped !== undefined && indentOf(text) > skipped) return false;
    const isItsEnd = indentOf(text) === skipped && text.trim() === "}";
    skipped = TRACING.test(text) ? indentOf(text) : undefined;
    return skipped === undefined && !isItsEnd;
  });
}

function indentOf(text: string): number {
  return text.length - text.trimStart().length;
}
