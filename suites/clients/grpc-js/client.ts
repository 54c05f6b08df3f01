/** Google's gRPC client for Node, with the .proto files of packages/proto and none of our codecs. */
import { join } from "node:path";
import type {
  Client,
  ClientDuplexStream,
  ClientReadableStream,
  Metadata,
  MethodDefinition,
  ServiceError,
} from "@grpc/grpc-js";
import * as newest from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

/** A message as plain fields: 64-bit numbers as strings, bytes as Buffers. */
export type Message = Readonly<Record<string, unknown>>;
export type Options = { readonly metadata?: Metadata; readonly deadlineMs?: number };
/** How a call ended. */
export type Ending = { readonly code: number; readonly details: string };

const PROTOS = join(import.meta.dirname, "../../../packages/proto/proto");
const MAX_BYTES = 2 ** 31 - 1;

type Method = MethodDefinition<object, object>;
/** The parts of the library that are used, in either version. */
export type Library = Pick<typeof newest, "Client" | "Metadata" | "credentials">;
export type Channels = { readonly library?: Library; readonly connections?: number };

export class GrpcJs {
  readonly #library: Library;
  /** Each has its own connection; they are used round-robin. */
  readonly #clients: readonly Client[];
  readonly #methods: ReadonlyMap<string, Method>;
  #turn = 0;

  constructor(endpoint: string, { library = newest, connections = 1 }: Channels = {}) {
    const channelOptions = {
      "grpc.max_receive_message_length": MAX_BYTES,
      "grpc.max_send_message_length": MAX_BYTES,
      "grpc.use_local_subchannel_pool": 1,
    };
    this.#library = library;
    this.#clients = Array.from(
      { length: connections },
      () => new library.Client(endpoint, library.credentials.createInsecure(), channelOptions),
    );
    this.#methods = loadMethods();
  }

  /**
   * One unary call.
   * @param name "KV/Range"
   */
  call(name: string, request: Message, options: Options = {}): Promise<Message> {
    const { path, requestSerialize, responseDeserialize } = this.#method(name);
    return new Promise((resolve, reject) => {
      const { metadata, callOptions } = this.#sendable(options);
      const done = (error: ServiceError | null, response?: object): void => {
        if (error === null) resolve((response ?? {}) as Message);
        else reject(error);
      };
      this.#next().makeUnaryRequest(path, requestSerialize, responseDeserialize, request, metadata, callOptions, done);
    });
  }

  /** The status of a unary call that should fail. */
  async fails(name: string, request: Message, options: Options = {}): Promise<Ending> {
    try {
      await this.call(name, request, options);
    } catch (error) {
      const { code, details } = error as ServiceError;
      return { code, details };
    }
    throw new Error(`${name} did not fail`);
  }

  bidi(name: string, options: Options = {}): ClientDuplexStream<object, Message> {
    const { path, requestSerialize, responseDeserialize } = this.#method(name);
    const { metadata, callOptions } = this.#sendable(options);
    return this.#next().makeBidiStreamRequest(
      path,
      requestSerialize,
      asMessage(responseDeserialize),
      metadata,
      callOptions,
    );
  }

  download(name: string, request: Message, options: Options = {}): ClientReadableStream<Message> {
    const { path, requestSerialize, responseDeserialize } = this.#method(name);
    const { metadata, callOptions } = this.#sendable(options);
    const decode = asMessage(responseDeserialize);
    return this.#next().makeServerStreamRequest(path, requestSerialize, decode, request, metadata, callOptions);
  }

  /** Calls a path that no .proto file defines. */
  unknown(path: string): Promise<Ending> {
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve) => {
      this.#next().makeUnaryRequest(path, same, same, Buffer.alloc(0), (error) =>
        resolve({ code: error?.code ?? 0, details: error?.details ?? "" }),
      );
    });
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  #next(): Client {
    return this.#clients[this.#turn++ % this.#clients.length]!;
  }

  #sendable({ metadata = new this.#library.Metadata(), deadlineMs }: Options): {
    metadata: Metadata;
    callOptions: { deadline?: number };
  } {
    return { metadata, callOptions: deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs } };
  }

  #method(name: string): Method {
    const method = this.#methods.get(name);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    return method;
  }
}

let loaded: ReadonlyMap<string, Method> | undefined;

function loadMethods(): ReadonlyMap<string, Method> {
  if (loaded !== undefined) return loaded;
  const services = ["auth", "cluster", "health", "kv", "lease", "maintenance", "watch"];
  const files = services.map((name) => `${name}.proto`);
  const definitions = loadSync(files, { includeDirs: [PROTOS], longs: String, defaults: true, keepCase: true });
  const methods = new Map<string, Method>();
  for (const [service, definition] of Object.entries(definitions)) {
    if ("format" in definition) continue;
    for (const [name, method] of Object.entries(definition))
      methods.set(`${service.split(".").at(-1)}/${name}`, method);
  }
  loaded = methods;
  return methods;
}

function asMessage(decode: (bytes: Buffer) => object): (bytes: Buffer) => Message {
  return (bytes) => decode(bytes) as Message;
}
