/**
 * Recognizes a neighbouring cluster that a client has reached by mistake.
 *
 * In Kubernetes, a deleted pod's address can be reassigned to a pod of another cluster. A cached DNS entry then leads
 * to the wrong cluster. A member without data would join that cluster, and `member shrink` would remove that cluster's
 * members.
 *
 * Neither caller knows which cluster ID to expect. Comparing URLs does not work either, because an endpoint need not be
 * an advertised URL. But a pod's DNS name belongs to only one Service. So if the members' URLs and the endpoints name
 * different Services, the client has reached the wrong cluster.
 */
import { ClusterService, type MemberListResponse } from "@quorate/proto";
import type { JoinRuntime } from "./ports.ts";

/** Matches POD.SERVICE.NAMESPACE.svc, with or without a scheme and the cluster's domain. */
const POD_NAME = /^(?:\w+:\/\/)?[^./]+\.([^.]+\.[^.]+)\.svc(?:[.:]|$)/;

/** Returns an error message if `peerUrls` and `endpoints` name pods of different Kubernetes Services. */
export function describeNeighbour(endpoints: readonly string[], peerUrls: readonly string[]): string | undefined {
  const wanted = endpoints.flatMap((endpoint) => serviceOf(endpoint) ?? []);
  const found = peerUrls.map(serviceOf);
  if (wanted.length === 0 || found.length === 0) return undefined;
  if (found.some((service) => service === undefined || wanted.includes(service))) return undefined;
  return `the endpoints name pods of ${wanted[0]}, but lead to the cluster of ${found[0]}; DNS may have an old address`;
}

/**
 * Wraps `call` so that a member list from the cluster of another Kubernetes Service becomes an Unavailable error. That
 * is enough to protect the other cluster, because a join lists the members before every change.
 * @param redial Closes the connection, so that the names are resolved again.
 */
export function withoutNeighbours(
  call: JoinRuntime["call"],
  endpoints: readonly string[],
  redial: () => void,
): JoinRuntime["call"] {
  return (method, request, done) =>
    call(method, request, (result) => {
      if (result.error !== undefined || method.path !== ClusterService.memberList.path) return done(result);
      const peerUrls = (result.value as MemberListResponse).members.flatMap(({ peerURLs }) => peerURLs);
      const message = describeNeighbour(endpoints, peerUrls);
      if (message === undefined) return done(result);
      redial();
      done({ error: { reason: "Unavailable", message } });
    });
}

function serviceOf(url: string): string | undefined {
  return POD_NAME.exec(url.toLowerCase())?.[1];
}
