/** The table of what differs between the versions of etcd that a member can claim. */
import { parseVersion } from "./version.ts";

/** What follows the version that this member claims. */
export type MemberBehavior = {
  /** JSON errors also carry `error`, and errors of JSON streams `grpc_code` and `http_code`. */
  readonly hasGatewayV1Errors: boolean;
};

/** @param claimed such as "3.5.30". Parses it: look it up once, not for each request. */
export function memberBehavior(claimed: string): MemberBehavior {
  return { hasGatewayV1Errors: (parseVersion(claimed)?.minor ?? 0) < 6 };
}
