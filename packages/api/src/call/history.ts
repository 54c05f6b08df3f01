/** Answers a request's `HistoryQuery`. A request without one gets the same bytes as from etcd. */
import type { HistoryQuery } from "@quorate/proto";
import type { EtcdServer } from "../etcd-server.ts";

type Source = Pick<EtcdServer, "history">;

/** To a caller that knows an ID, "none" would look like a member that was rolled back, and hide a restore. */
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
