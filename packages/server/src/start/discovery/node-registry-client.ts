/** Reads and writes one cluster's keys in a discovery service. */
import { decodeUtf8 } from "@quorate/base";
import type { ClientError, ClientErrorCode, RpcMethod } from "@quorate/client";
import {
  CompareResult,
  CompareTarget,
  encodeUtf8,
  KVService,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newRequestOp,
  newTxnRequest,
  newWatchCreateRequest,
  type RangeResponse,
  type TxnRequest,
} from "@quorate/proto";
import type { DiscoveryService } from "./discovery.ts";
import { openRemoteClient } from "./node-remote-client.ts";
import { type RegistryClient, RetryableError } from "./register.ts";
import { memberRange, type Registration, type Registry, refusal, sizeKey } from "./registry.ts";

/** Errors that a retry would not change. */
const FINAL: readonly ClientErrorCode[] = [
  "InvalidArgument",
  "RequestTooLarge",
  "NotFound",
  "AuthFailed",
  "Unauthenticated",
  "PermissionDenied",
  "FailedPrecondition",
  "Unimplemented",
];

/** @throws StartError `BadTls` if a file cannot be used. */
export async function openRegistry(
  service: DiscoveryService,
): Promise<RegistryClient & { readonly close: () => void }> {
  const core = await openRemoteClient(service);
  const members = memberRange(service.token);
  const call = <Req, Res>(method: RpcMethod<Req, Res>, request: Req): Promise<Res> =>
    new Promise((resolve, reject) => {
      const operation = core.call(method, request, { isIdempotent: true });
      operation((result) => {
        if (result.error === undefined) return resolve(result.value);
        const { reason, message } = result.error;
        reject(FINAL.includes(reason) ? refusal(message) : new RetryableError(message));
      });
    });
  return {
    read: async () => {
      const size = await call(KVService.range, newRangeRequest({ key: encodeUtf8(sizeKey(service.token)) }));
      return registryOf(size, await call(KVService.range, newRangeRequest(members)));
    },
    register: async (own) => void (await call(KVService.txn, putIfAbsent(own))),
    changedAfter: (revision) =>
      new Promise((resolve, reject) => {
        const fail = ({ message }: ClientError): void => {
          watch.close();
          reject(new RetryableError(message));
        };
        const watch = core.watch(newWatchCreateRequest({ ...members, startRevision: revision + 1 }), {
          onEvents: (events) => {
            if (events.length === 0) return;
            watch.close();
            resolve();
          },
          onInterrupted: fail,
          onError: fail,
        });
      }),
    close: () => core.pool.close(),
  };
}

function putIfAbsent({ key: keyText, text }: Registration): TxnRequest {
  const key = encodeUtf8(keyText);
  const isFree = newCompare({
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    targetUnion: { kind: "createRevision", value: 0 },
  });
  const put = newRequestOp({ request: { kind: "requestPut", value: newPutRequest({ key, value: encodeUtf8(text) }) } });
  return newTxnRequest({ compare: [isFree], success: [put] });
}

function registryOf(size: RangeResponse, members: RangeResponse): Registry & { readonly revision: number } {
  const [first] = size.kvs;
  return {
    size: first === undefined ? undefined : textIn(first.value),
    members: members.kvs.map(({ key, value, createRevision }) => ({
      key: textIn(key),
      text: textIn(value),
      createRevision,
    })),
    revision: members.header?.revision ?? 0,
  };
}

/** Decodes a key or value, and trims whitespace such as a newline from a shell. Invalid UTF-8 becomes "". */
function textIn(bytes: Uint8Array): string {
  return decodeUtf8(bytes)?.trim() ?? "";
}
