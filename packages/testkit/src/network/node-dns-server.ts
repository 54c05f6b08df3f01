/**
 * A DNS server on loopback, so that tests never query a real one. It serves SRV and A records, and can ignore queries.
 */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import type { SrvRecord } from "@quorate/tls";

const HEADER_BYTES = 12;
/** Type and class after the queried name. */
const QUESTION_TAIL_BYTES = 4;
const TYPE_A = 1;
const TYPE_SRV = 33;
const CLASS_IN = 1;
/** Long, so that a test notices a cache. */
const TTL_SECONDS = 3_600;
/** The header flags of a response: QR, RD and RA. */
const ANSWERED = 0x8180;
const NO_SUCH_NAME = 3;
/** A compression pointer to the queried name. */
const SAME_NAME = 0xc00c;

export class DnsServer {
  /** The IPv4 address of each host. */
  readonly hosts: Map<string, string> = new Map();
  /** A test can replace this, to serve other addresses than those of `hosts`. */
  addressOf = (name: string): string | undefined => this.hosts.get(name);
  /** Queries for names with one of these first labels get no answer. */
  readonly silent: Set<string> = new Set();
  /** The names of all queries for A records, in order. */
  readonly asked: string[] = [];
  readonly #socket: Socket;
  readonly #records: ReadonlyMap<string, readonly SrvRecord[]>;

  private constructor(records: ReadonlyMap<string, readonly SrvRecord[]>) {
    this.#records = records;
    this.#socket = createSocket("udp4", (query, { port, address }) => {
      const answer = this.#answer(query);
      if (answer !== undefined) this.#socket.send(answer, port, address);
    });
  }

  /** Give a port or a host only in a network namespace of the test's own. */
  static async start(
    records: Readonly<Record<string, readonly SrvRecord[]>>,
    port = 0,
    host = "127.0.0.1",
  ): Promise<DnsServer> {
    const server = new DnsServer(new Map(Object.entries(records)));
    server.#socket.bind(port, host);
    await once(server.#socket, "listening");
    return server;
  }

  /** For a resolver. */
  get address(): string {
    const { address, port } = this.#socket.address();
    return `${address}:${port}`;
  }

  close(): void {
    this.#socket.close();
  }

  #answer(query: Buffer): Buffer | undefined {
    const { name, end } = readName(query, HEADER_BYTES);
    const type = query.readUInt16BE(end);
    if (type === TYPE_A) this.asked.push(name);
    if (this.silent.has(name.split(".")[0] ?? "")) return undefined;
    const question = query.subarray(HEADER_BYTES, end + QUESTION_TAIL_BYTES);
    const records = this.#dataOf(name, type).map((data) => recordBytes(type, data));
    const status = this.addressOf(name) !== undefined || this.#records.has(name) ? 0 : NO_SUCH_NAME;
    const header = uint16s(query.readUInt16BE(0), ANSWERED + status, 1, records.length, 0, 0);
    return Buffer.concat([header, question, ...records]);
  }

  #dataOf(name: string, type: number): Buffer[] {
    if (type === TYPE_SRV) return (this.#records.get(name) ?? []).map(srvBytes);
    const address = type === TYPE_A ? this.addressOf(name) : undefined;
    return address === undefined ? [] : [Buffer.from(address.split(".").map(Number))];
  }
}

function readName(bytes: Buffer, start: number): { readonly name: string; readonly end: number } {
  const labels: string[] = [];
  let at = start;
  for (let length = bytes[at]!; length > 0; length = bytes[at]!) {
    labels.push(bytes.toString("latin1", at + 1, at + 1 + length));
    at += 1 + length;
  }
  return { name: labels.join("."), end: at + 1 };
}

function recordBytes(type: number, data: Buffer): Buffer {
  return Buffer.concat([uint16s(SAME_NAME, type, CLASS_IN, 0, TTL_SECONDS, data.length), data]);
}

function srvBytes({ name, port, priority, weight }: SrvRecord): Buffer {
  const labels = name.split(".").map((label) => Buffer.from(`${String.fromCharCode(label.length)}${label}`, "latin1"));
  return Buffer.concat([uint16s(priority, weight, port), ...labels, Buffer.alloc(1)]);
}

function uint16s(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
