/** Recognizes the requests that the proxy must not decode, because that would block it for too long. */
import { isLongTxn, KVService } from "@quorate/proto";

/**
 * The proxy does not know the members' `--max-txn-ops`, so it assumes the default.
 * @throws ProtoError.
 */
export function isLongRequest(path: string, request: Uint8Array): boolean {
  return path === KVService.txn.path && isLongTxn(request);
}
