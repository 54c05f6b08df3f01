/**
 * Reads log entries that hold a request to etcd's old v2 store. etcd before 3.6 uses such entries to publish member
 * attributes and to set the cluster version. Only those two requests have an effect here, and all other v2 requests are
 * ignored.
 */
import { decodeUtf8, idFromHex } from "@quorate/base";
import { type Attributes, decodeV2Request } from "@quorate/proto";
import { decodeContext } from "./membership/member.ts";

export type V2Change =
  | { readonly kind: "attributes"; readonly id: bigint; readonly attributes: Attributes; readonly requestId: bigint }
  | { readonly kind: "version"; readonly version: string; readonly requestId: bigint }
  | { readonly kind: "none"; readonly requestId: bigint };

const FIELD_ID = 0x08;
const FIELD_METHOD = 0x12;
const METHODS: readonly string[] = ["PUT", "POST", "DELETE", "QGET", "SYNC"];

/**
 * Returns true if an entry's data is a v2 request, which has a method name in field 2. A v3 request never has that
 * field.
 */
export function isV2Request(data: Uint8Array): boolean {
  let at = 0;
  if (data[0] === FIELD_ID) {
    at = 1;
    while (at < data.length && data[at]! >= 0x80) at++;
    at++;
  }
  if (data[at] !== FIELD_METHOD) return false;
  const length = data[at + 1] ?? 0;
  return METHODS.includes(String.fromCharCode(...data.subarray(at + 2, at + 2 + Math.min(length, 8))));
}

export function readV2Change(data: Uint8Array): V2Change {
  const { ID: requestId, method, path, val } = decodeV2Request(data);
  if (method !== "PUT" || val === undefined) return { kind: "none", requestId };
  if (path === "/0/version") return { kind: "version", version: decodeUtf8(val) ?? "", requestId };
  const id = idFromHex(/^\/0\/members\/([0-9a-f]{1,16})\/attributes$/.exec(path)?.[1] ?? "");
  // The attributes are a subset of a member's JSON, so the same parser reads them.
  const member = id === undefined ? undefined : decodeContext(val)?.member;
  if (id === undefined || member === undefined) return { kind: "none", requestId };
  const attributes = { name: member.name, clientUrls: [...member.clientUrls] };
  return { kind: "attributes", id, attributes, requestId };
}
