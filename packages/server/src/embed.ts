/** The entry of `import ... from "quorate"`: members and clusters inside a program. Start at embed/embedded.ts. */
export {
  type EmbeddedClientOptions,
  type EmbeddedMember,
  EmbedError,
  type EmbedErrorCode,
  type MemberEnd,
  type MemberGroup,
  type MemberRef,
  type StartOptions,
} from "./embed/embedded.ts";
export { type ClusterOptions, type EmbeddedCluster, startCluster } from "./embed/node-embedded-cluster.ts";
export { startMember } from "./embed/node-start-member.ts";
