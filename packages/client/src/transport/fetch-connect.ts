/** `connect` for browsers and edge runtimes. */
import { checkOptions } from "../bytes.ts";
import { Client } from "../client.ts";
import { invalidArgument } from "../core/errors.ts";
import type { Dial } from "../core/ports.ts";
import { Tracing } from "../observe/tracing.ts";
import { FetchChannel } from "./fetch-channel.ts";
import { CLIENT_OPTIONS, type ClientOptions, coreOptionsOf } from "./options.ts";

/**
 * An endpoint may have a path, such as `https://example.com/etcd` for a reverse proxy. In a web page, an endpoint may
 * also be just a path, and the default endpoint is the page's origin.
 */
export type ConnectOptions = ClientOptions & {
  /** Replaces the global `fetch`, for example to add headers, cookies or certificates. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
};

/**
 * Resolves when an endpoint is ready and the user is logged in.
 * @example
 * import { connect } from "quorate/client/fetch";
 *
 * await using db = await connect({ endpoints: ["http://127.0.0.1:2379"] });
 * await db.put("greeting", "hello");
 * console.log((await db.get("greeting"))?.text()); // prints hello
 */
export async function connect(options: ConnectOptions = {}): Promise<Client> {
  return Client.connected(createClient(options), options);
}

/** Creates a client without waiting for a connection. Each call waits for a connection within its own timeout. */
export function createClient(options: ConnectOptions = {}): Client {
  checkOptions(options, CLIENT_OPTIONS, ["fetch"]);
  const pageOrigin = (globalThis as { readonly location?: { readonly origin: string } }).location?.origin;
  const core = coreOptionsOf(inPage(options, pageOrigin), pageOrigin?.startsWith("https:") === true);
  for (const url of core.endpoints) {
    if (url.startsWith("unix")) throw invalidArgument("fetch cannot connect to a unix socket");
    if (/[?#]/.test(url)) throw invalidArgument("an endpoint must not contain a query or a fragment");
  }
  const { fetch = (url, init) => globalThis.fetch(url, init), namespace } = options;
  if (typeof fetch !== "function") throw invalidArgument("the option fetch must be a function");
  const dial: Dial = (url, onClosed) => new FetchChannel({ url, fetch, pageOrigin, onClosed });
  return new Client({ core, dial, namespace, tracing: new Tracing(options.openTelemetry) });
}

/** Prefixes the page's origin to endpoints that are only a path. Does nothing in a page that was loaded from a file. */
function inPage(options: ConnectOptions, origin: string | undefined): ConnectOptions {
  if (origin === undefined || !origin.startsWith("http")) return options;
  const { endpoints = origin } = options;
  const texts = typeof endpoints === "string" ? endpoints.split(",") : endpoints;
  if (!Array.isArray(texts)) return options;
  return { ...options, endpoints: texts.map((text) => (/^\/(?!\/)/.test(text) ? origin + text : text)) };
}
