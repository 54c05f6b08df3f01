/**
 * Implements `Store` on a prefix of an S3 bucket, using only requests that every compatible service supports. This
 * module is a separate bundle and shares no classes with its callers, so they must recognize its errors by `code`.
 */
import { createHash } from "node:crypto";
import type { Readable } from "node:stream";
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import type { BucketLocation } from "./location.ts";
import { ATTEMPTS, type BucketClient, openClient, SILENCE_MS } from "./node-bucket-client.ts";
import { ChunkReader } from "./node-chunk-reader.ts";
import { type Chunks, type OpenStore, REFUSED } from "./store.ts";

const MIN_PART_BYTES = 8 * 1024 * 1024;
/** S3 allows 10,000 parts in an upload. The margin is needed because the upload's size is only an estimate. */
const MAX_PARTS = 9_000;

type Connection = { readonly client: BucketClient; readonly closed: AbortController; readonly bucket: string };
type Send<T> = (client: S3Client, options: { readonly abortSignal: AbortSignal }) => Promise<T>;

export async function openBucket({ bucket, prefix, addressing }: BucketLocation): Promise<OpenStore> {
  return new BucketStore({ client: await openClient(addressing), closed: new AbortController(), bucket }, prefix);
}

class BucketStore implements OpenStore {
  readonly kind = "bucket";
  readonly location: string;
  readonly #connection: Connection;
  readonly #prefix: string;

  constructor(connection: Connection, prefix: string) {
    this.#connection = connection;
    this.#prefix = prefix;
    this.location = this.pathOf("").slice(0, -1);
  }

  pathOf(name: string): string {
    return `s3://${this.#connection.bucket}/${this.#prefix}${name}`;
  }

  child(name: string): BucketStore {
    return new BucketStore(this.#connection, `${this.#prefix}${name}/`);
  }

  async list(): Promise<Map<string, number>> {
    const found = new Map<string, number>();
    const add = (key = "", size = 0): void => void found.set(key.slice(this.#prefix.length).replace(/\/$/, ""), size);
    const request = { Bucket: this.#connection.bucket, Prefix: this.#prefix, Delimiter: "/" };
    for (let token: string | undefined; ;) {
      const command = new ListObjectsV2Command({ ...request, ContinuationToken: token });
      const page = await this.#send("list", "", (client, options) => client.send(command, options));
      for (const { Key, Size } of page.Contents ?? []) add(Key, Size);
      for (const { Prefix } of page.CommonPrefixes ?? []) add(Prefix);
      // A web server that is not S3 may also respond with 200, which must not be mistaken for an empty bucket.
      if (page.IsTruncated === undefined && page.Name === undefined)
        throw new Error(`cannot list ${this.location}: the response is not from S3`);
      if (page.IsTruncated !== true) return found;
      if (!page.NextContinuationToken || page.NextContinuationToken === token)
        throw new Error(`cannot list ${this.location}: the service does not continue the list`);
      token = page.NextContinuationToken;
    }
  }

  /**
   * Reads an object, and resumes after a broken connection. Resuming does not mix two versions, because only small
   * files are ever overwritten, and they arrive in one chunk.
   */
  async *read(name: string, from = 0): AsyncGenerator<Uint8Array, void> {
    for (let [position, failures] = [from, 0]; ;) {
      const command = new GetObjectCommand({
        ...this.#object(name),
        Range: position ? `bytes=${position}-` : undefined,
      });
      const response = await this.#send("read", name, (client, options) => client.send(command, options));
      const end = position + (response.ContentLength ?? Number.POSITIVE_INFINITY);
      try {
        for await (const chunk of chunksOf(response.Body as Readable)) {
          [position, failures] = [position + chunk.length, 0];
          yield chunk;
        }
        return;
      } catch (error) {
        if (position === end) return;
        if (++failures === ATTEMPTS) throw failure(`cannot read ${this.pathOf(name)}`, error);
      }
    }
  }

  async write(name: string, bytes: Uint8Array): Promise<void> {
    const command = new PutObjectCommand({ ...this.#object(name), ...bodyOf(bytes) });
    await this.#send("write", name, (client, options) => client.send(command, options));
  }

  async writeLarge(name: string, chunks: Chunks, bytes: number): Promise<void> {
    const reader = new ChunkReader(chunks);
    const partBytes = Math.max(MIN_PART_BYTES, Math.ceil(bytes / MAX_PARTS));
    try {
      const first = await reader.take(partBytes);
      if (first.length < partBytes) await this.write(name, first);
      else await this.#writeParts(name, first, () => reader.take(partBytes));
    } finally {
      await reader.close();
    }
  }

  async remove(name: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#object(name));
    await this.#send("remove", name, (client, options) => client.send(command, options)).catch((error: Error) => {
      if (!("code" in error && error.code === "ENOENT")) throw error;
    });
  }

  /** Aborts unfinished multipart uploads of snapshots. Their parts do not appear in listings, but are still billed. */
  async removeUnfinished(): Promise<void> {
    const command = new ListMultipartUploadsCommand({ Bucket: this.#connection.bucket, Prefix: this.#prefix });
    const { Uploads = [] } = await this.#send("list the uploads of", "", (client, options) =>
      client.send(command, options).catch((error: Error) => {
        // Some services, such as rclone, report an empty list as this error.
        if (error.name === "NoSuchUpload") return { Uploads: [] };
        throw error;
      }),
    );
    for (const { Key = "", UploadId } of Uploads) {
      const name = Key.slice(this.#prefix.length);
      if (Key.startsWith(this.#prefix) && /^snapshot-[^/]+$/.test(name)) await this.#abort(name, UploadId);
    }
  }

  close(): void {
    this.#connection.closed.abort();
    this.#connection.client.destroy();
  }

  async #writeParts(name: string, first: Uint8Array, next: () => Promise<Uint8Array>): Promise<void> {
    const create = new CreateMultipartUploadCommand(this.#object(name));
    const { UploadId } = await this.#send("write", name, (client, options) => client.send(create, options));
    const upload = { ...this.#object(name), UploadId };
    try {
      const Parts: CompletedPart[] = [];
      for (let part = first; part.length > 0; part = await next()) {
        const command = new UploadPartCommand({ ...upload, PartNumber: Parts.length + 1, ...bodyOf(part) });
        const { ETag } = await this.#send("write", name, (client, options) => client.send(command, options));
        Parts.push({ ETag, PartNumber: Parts.length + 1 });
      }
      const complete = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      await this.#send("write", name, (client, options) => client.send(complete, options));
    } catch (error) {
      // Ignore a failure to abort the upload, because `removeUnfinished` aborts it later.
      await this.#abort(name, UploadId).catch(() => {});
      throw error;
    }
  }

  async #abort(name: string, UploadId: string | undefined): Promise<void> {
    const command = new AbortMultipartUploadCommand({ ...this.#object(name), UploadId });
    await this.#send("abort an upload of", name, (client, options) => client.send(command, options));
  }

  #object(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#connection.bucket, Key: this.#prefix + name };
  }

  async #send<T>(action: string, name: string, send: Send<T>): Promise<T> {
    const { client, closed } = this.#connection;
    try {
      closed.signal.throwIfAborted();
      return await send(await client.current(), { abortSignal: closed.signal });
    } catch (error) {
      throw failure(`cannot ${action} ${name === "" ? this.location : this.pathOf(name)}`, error);
    }
  }
}

function bodyOf(Body: Uint8Array): { readonly Body: Uint8Array; readonly ContentMD5: string } {
  return { Body, ContentMD5: createHash("md5").update(Body).digest("base64") };
}

/** Yields a response's body, and fails if it stalls. The library's timeout applies only until the headers arrive. */
async function* chunksOf(body: Readable): AsyncGenerator<Uint8Array, void> {
  const watch = (): NodeJS.Timeout => setTimeout(() => body.destroy(new Error("the connection is silent")), SILENCE_MS);
  let timer = watch();
  try {
    for await (const chunk of body) {
      clearTimeout(timer);
      yield chunk as Uint8Array;
      timer = watch();
    }
  } finally {
    clearTimeout(timer);
  }
}

type LibraryError = Error & { readonly code?: string; readonly $metadata?: { readonly httpStatusCode?: number } };

function failure(what: string, cause: unknown): Error {
  const { name, message, code, $metadata } = cause as LibraryError;
  const status = $metadata?.httpStatusCode;
  const hasNoCredentials = name === "CredentialsProviderError";
  const isRefused = hasNoCredentials || name === "NoSuchBucket" || status === 401 || status === 403;
  const advice = hasNoCredentials ? "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE" : "";
  const detail = `${status === undefined ? "" : `${status} ${name}: `}${message || code}`.replaceAll(/\p{Cc}+/gu, " ");
  const error = new Error(`${what}: ${detail.slice(0, 400)}${advice}`, { cause });
  return Object.assign(error, { code: name === "NoSuchKey" ? "ENOENT" : isRefused ? REFUSED : "EIO" });
}
