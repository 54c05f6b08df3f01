/**
 * What a member tells the leader about its quota while the NOSPACE alarm is raised. etcd and earlier releases answer
 * the endpoint with 404.
 */
import { decodeUtf8 } from "@quorate/base";
import type { PeerResponse } from "../ports.ts";
import { fieldsOf } from "../repair/json-fields.ts";

export const SPACE_PATH = "/quorate/space";
/** A database is "well below" its quota up to this share. During a NOSPACE alarm, a larger file is defragmented. */
export const WELL_BELOW_SHARE = 0.7;

/** The JSON body of a response from `SPACE_PATH`. */
export type SpaceReport = {
  /** The member's database takes at most `WELL_BELOW_SHARE` of the member's own quota. */
  readonly isWellBelowQuota: boolean;
  /** The value of the member's --auto-disarm-nospace. */
  readonly allowsDisarming: boolean;
  /**
   * An operator must have raised this member's alarm, because no request could have exceeded the quota at that time.
   */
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
