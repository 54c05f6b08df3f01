/** Collects a report that needs the root role from each member, on behalf of a caller. */
import type { ClusterMember } from "@quorate/machine";
import type { EtcdServer } from "./etcd-server.ts";

/**
 * Returns why a caller's request cannot be forwarded to other members, if it cannot. Only a token can be forwarded.
 * Another member could not trust a certificate's name, because anybody who reaches the peer port could send any name.
 */
export function forwardingObstacle({ machine }: EtcdServer, token: string | undefined): string | undefined {
  const usesCertificate = token === undefined && machine.parts.auth.isEnabled;
  return usesCertificate ? "a login by certificate cannot be passed on to it" : undefined;
}

/** Calls `ask` for all members at once, and then `done` with the results in the order of the members' names. */
export function askEveryMember<T>(
  { machine }: EtcdServer,
  ask: (member: ClusterMember, done: (result: T) => void) => void,
  done: (results: T[]) => void,
): void {
  const members = machine.parts.cluster.list().toSorted((a, b) => a.name.localeCompare(b.name, "en"));
  const results: T[] = [];
  let pending = members.length + 1;
  const settle = (): void => {
    if (--pending === 0) done(results);
  };
  members.forEach((member, i) => {
    ask(member, (result) => {
      results[i] = result;
      settle();
    });
  });
  settle();
}
