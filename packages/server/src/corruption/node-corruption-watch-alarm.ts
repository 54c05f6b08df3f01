/** Tells the operator whose data is other data, and raises etcd's alarm CORRUPT for them: it closes the cluster to writes until it is disarmed. */
import { idToHex } from "@quorate/base";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import type { LogFields, StructuredLogger } from "@quorate/telemetry";
import type { MemberServer } from "../member/node-member-server.ts";
import { type MemberHashes, WHOLE_CLUSTER } from "./corruption-verdict.ts";

export type Corruption = {
  /** For whom the alarm is. */
  readonly corrupt: readonly bigint[];
  readonly revision: number;
  readonly hashes: MemberHashes;
  /** What a member is, where members are not all of one kind. */
  readonly kindOf?: (id: bigint) => string | undefined;
};

const REPLACE =
  "stop the corrupt member, remove it from the cluster, disarm the alarm, and add the member again with an empty data directory";
const CHOOSE =
  "no data is that of most members: find out which is right, remove the members with other data, disarm the alarm, and add them again with empty data directories";

/** Resolves when each alarm stands, or could not be raised: then the data is to be compared again. */
export async function raiseCorrupt(
  server: MemberServer,
  logger: StructuredLogger,
  found: Corruption,
): Promise<boolean> {
  const { auth, alarms } = server.machine.parts;
  const raised = alarms.list(AlarmType.CORRUPT).map(({ memberID }) => memberID);
  const corrupt = found.corrupt.filter((id) => !raised.includes(id));
  if (corrupt.length === 0) return true;
  logger.error("found hash mismatch", {
    revision: found.revision,
    hashes: describeHashes(server, found),
    corrupt: corrupt.includes(WHOLE_CLUSTER) ? "unknown" : corrupt.map(idToHex),
    "what-to-do": corrupt.includes(WHOLE_CLUSTER) ? CHOOSE : REPLACE,
  });
  const proposals = corrupt.map((memberID) => {
    const value = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT });
    return new Promise<boolean>((done) =>
      server.propose(auth.ofMembers, { kind: "alarm", value }, ({ kind }) => done(kind !== "failed")),
    );
  });
  return (await Promise.all(proposals)).every((isRaised) => isRaised);
}

/** Each member by its id, name and kind, with its hash. */
export function describeHashes(
  server: MemberServer,
  { hashes, kindOf }: Omit<Corruption, "corrupt" | "revision">,
): LogFields {
  const { members } = server.machine.parts.cluster;
  return Object.fromEntries(
    [...hashes].map(([id, hash]) => [
      [idToHex(id), members.get(id)?.name, kindOf?.(id)].filter(Boolean).join(" "),
      hash,
    ]),
  );
}
