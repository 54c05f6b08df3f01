/** How proxies are listed in the store: a key for each, with what etcd's package `naming` writes there. */
import { decodeUtf8, encodeUtf8 } from "@quorate/proto";

/** A proxy as others see it. */
export type ListedProxy = { readonly address: string; readonly name: string };

/** Of an entry that is there; what is gone has no key. */
const ADDED = 0;

export function listingKey(prefix: string, address: string): Uint8Array {
  return encodeUtf8(`${prefix}/${address}`);
}

export function encodeListing({ address, name }: ListedProxy): Uint8Array {
  return encodeUtf8(JSON.stringify({ Op: ADDED, Addr: address, Metadata: JSON.stringify({ name }) }));
}

/** Undefined for what is no entry. */
export function decodeListing(value: Uint8Array): ListedProxy | undefined {
  const entry = fieldsOf(decodeUtf8(value) ?? "");
  const { Addr: address, Metadata: metadata } = entry;
  if (typeof address !== "string" || typeof metadata !== "string") return undefined;
  const { name } = fieldsOf(metadata);
  return { address, name: typeof name === "string" ? name : "" };
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === "object" && parsed !== null ? { ...parsed } : {};
  } catch {
    return {};
  }
}
