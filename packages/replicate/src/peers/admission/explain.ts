/** Tells the operator why a replica has ended or ignores a peer, and what to do. decide.ts lists the reasons. */
import { bad } from "../../check-options.ts";
import { ReplicaError } from "../../errors.ts";
import type { End, Ignore, Peer, Self } from "./decide.ts";

const REPLACE_IT = "remove it from the cluster, and add it again under a new id";
const WITHOUT_QUORUM = "If the others have no quorum, continue from one of them with recoverReplica";
const ONE_CLUSTER = "if each was recovered, they are two clusters that both accept commands, so stop one of them";

export function errorFor(end: End, self: Self, peer: Peer): ReplicaError {
  const replica = `replica ${self.id}`;
  const lostData = (text: string): ReplicaError =>
    new ReplicaError("LostData", `${replica} ${text} back, or ${REPLACE_IT}. ${WITHOUT_QUORUM}`);
  const foreign = (advice: string): ReplicaError =>
    new ReplicaError("Foreign", `${otherRestore(self, peer)}; ${advice}`);
  switch (end.reason) {
    case "wiped":
      return lostData(`has lost its data: replica ${peer.id} knows it with another storage; put its storage`);
    case "old-copy":
      return lostData(`has lost data: ${end.missing}; put its newest data`);
    case "lost-commits": {
      const problem = `replica ${peer.id} has committed entry ${end.index}, which the log of this only voter lacks`;
      const advice = `put its newest data back, or continue from replica ${peer.id} with recoverReplica`;
      const toKeep = `To keep this copy instead, stop replica ${peer.id}, ${REPLACE_IT}`;
      return new ReplicaError("LostData", `${replica} has lost data: ${problem}; ${advice}. ${toKeep}`);
    }
    case "leader-lacks": {
      const problem = `${replica} has committed entry ${end.index}, which its leader ${peer.id} lacks`;
      const cause = "so a replica has lost data, for example to an old copy of its folder";
      const advice = `To keep the state of ${replica}, stop the others and continue from it with recoverReplica`;
      return new ReplicaError("LostData", `${problem}, ${cause}. ${advice}. To keep theirs instead, ${REPLACE_IT}`);
    }
    case "not-restored":
      return foreign(`restore ${replica} too, or start it with join: true`);
    case "outnumbered":
      return foreign(`restore ${replica} from the same backup as the others, into an empty storage`);
    case "must-join": {
      const advice = "if that is the right cluster, add it with addMember, and start it with join: true";
      return bad(`${replica} is not among the first members of replica ${peer.id}'s cluster; ${advice}`);
    }
    case "late-founder":
      return bad(`${otherLists(self, peer)}; list the same ones, or start it with join: true`);
    case "cannot-follow": {
      const problem = `began with other first members than the cluster that replica ${peer.id} leads`;
      return bad(`${replica} ${problem}; ${REPLACE_IT}, with join: true`);
    }
  }
}

export function logLineFor(reason: Exclude<Ignore["reason"], "wiped-peer">, self: Self, peer: Peer): string {
  switch (reason) {
    case "other-restore":
      return `${otherRestore(self, peer)}, so they ignore each other; ${ONE_CLUSTER}`;
    case "other-first-members": {
      const lists = `${self.lineage.own.firstMembers} and ${peer.status?.firstMembers}`;
      const advice = `stop the one whose list is wrong, ${REPLACE_IT}, with join: true`;
      return `replicas ${self.id} and ${peer.id} began with the first members ${lists}, so they ignore each other; ${advice}`;
    }
    case "founding-apart":
      return `${otherLists(self, peer)}; they cannot start a cluster together`;
    case "only-voter": {
      const advice = "stop the cluster whose data you do not want, and add its replicas under new ids, with join: true";
      return `replica ${self.id} is the only voter of its cluster, and ignores replica ${peer.id} of another one; ${advice}`;
    }
  }
}

function otherRestore(self: Self, peer: Peer): string {
  return `replicas ${self.id} and ${peer.id} were not restored from the same backup with the same members`;
}

function otherLists({ id, lineage }: Self, peer: Peer): string {
  const theirs = `replica ${peer.id} lists ${peer.status?.firstMembers}`;
  return `replica ${id} lists ${lineage.own.firstMembers} as the first members, and ${theirs}`;
}
