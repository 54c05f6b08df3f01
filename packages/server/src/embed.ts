/** The entry of `import ... from "quorate"`: members and clusters inside a program. Start at embed/embedded.ts. */
export {
  type EmbeddedMember,
  EmbedError,
  type EmbedErrorCode,
  type MemberEnd,
  type StartOptions,
} from "./embed/embedded.ts";
export { type ClusterOptions, type EmbeddedCluster, startCluster } from "./embed/node-embedded-cluster.ts";
export { startMember } from "./embed/node-start-member.ts";
