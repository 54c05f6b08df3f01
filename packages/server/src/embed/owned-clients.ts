/**
 * The clients that an embedded member or cluster has created and must close. In the published package this code imports
 * the client from `quorate/client`, so that users see the same classes. Use only what that entry point exports.
 */
import { type Client, type ConnectOptions, createClient } from "@quorate/client";
import { EmbedError } from "./embedded.ts";

export class OwnedClients {
  readonly #endpoints: readonly string[];
  readonly #isSelfSigned: boolean;
  #clients: Client[] = [];

  /** @param isSelfSigned the members generate their certificates, so there is no CA to verify them with. */
  constructor(endpoints: readonly string[], isSelfSigned: boolean) {
    this.#endpoints = endpoints;
    this.#isSelfSigned = isSelfSigned;
  }

  create(options: ConnectOptions): Client {
    if (typeof options !== "object" || options === null) throw new EmbedError("BadOption", "client takes an object");
    if (options.endpoints !== undefined)
      throw new EmbedError("BadOption", "client sets the endpoints itself; for others use connect of quorate/client");
    const tls = options.tls ?? (this.#isSelfSigned ? { insecureSkipVerify: true } : undefined);
    const client = createClient({ ...options, endpoints: this.#endpoints, sync: options.sync ?? false, tls });
    this.#clients = [...this.#clients.filter(({ isClosed }) => !isClosed), client];
    return client;
  }

  async close(options: { readonly force: boolean }): Promise<void> {
    await Promise.all(this.#clients.splice(0).map((client) => client.close(options)));
  }
}
