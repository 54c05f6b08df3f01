/**
 * Answers a request's `HistoryQuery`, Quorate's extension for detecting restores. A request without the query gets
 * exactly the response that etcd would send.
 */
import type { HistoryQuery } from "@quorate/proto";
import type { EtcdServer } from "../etcd-server.ts";

type Source = Pick<EtcdServer, "history">;

/**
 * Returns true if the query must be refused because this member is still waiting for its history ID. Clients detect a
 * restore by a change of that ID. If a client knows an ID and the response has none, the client assumes that the member
 * was downgraded. The client would then miss a restore.
 */
export function mustAwaitHistory({ history }: Source, query: HistoryQuery | undefined): boolean {
  return query !== undefined && query.knownId !== 0n && history?.isPending === true;
}

export function historyIdFor({ history }: Source, query: HistoryQuery | undefined): bigint {
  return query === undefined ? 0n : (history?.id ?? 0n);
}

/** Returns the fields by which a client notices a restore. */
export function historyFieldsFor(
  server: Source,
  query: HistoryQuery | undefined,
): { readonly historyId: bigint; readonly isHistoryContinued: boolean } {
  const historyId = historyIdFor(server, query);
  return { historyId, isHistoryContinued: historyId !== 0n && server.history?.isContinued === true };
}
