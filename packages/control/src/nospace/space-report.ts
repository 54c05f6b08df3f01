/**
 * What a member tells the leader about its quota while the NOSPACE alarm is raised. etcd and earlier releases answer
 * the endpoint with 404.
 */
import { decodeUtf8 } from "@quorate/proto";
import type { PeerResponse } from "../ports.ts";
import { fieldsOf } from "../repair/json-fields.ts";

export const SPACE_PATH = "/quorate/space";
/** Up to this share of its quota a database is well below it. Under the alarm, a larger file is defragmented. */
export const WELL_BELOW_SHARE = 0.7;

/** Sent as JSON. */
export type SpaceReport = {
  /** By the member's own quota. */
  readonly isWellBelowQuota: boolean;
  /** Its --auto-disarm-nospace. */
  readonly allowsDisarming: boolean;
  /** The alarm that names it appeared while no request could have exceeded its quota. */
  readonly isRaisedByHand: boolean;
};

export type SpaceReply = SpaceReport | "unsupported" | "silent";

export function parseSpaceReply(response: PeerResponse | undefined): SpaceReply {
  if (response?.status === 404) return "unsupported";
  if (response?.status !== 200) return "silent";
  const fields = fieldsOf(decodeUtf8(response.body));
  if (typeof fields["isWellBelowQuota"] !== "boolean") return "silent";
  return {
    isWellBelowQuota: fields["isWellBelowQuota"],
    allowsDisarming: fields["allowsDisarming"] === true,
    isRaisedByHand: fields["isRaisedByHand"] === true,
  };
}
