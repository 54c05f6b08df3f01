/** What the other members say of themselves when they are asked: which version they are, and whether their disks have room. It keeps the last answers. */
import type { Cluster } from "@quorate/machine";
import { askVersion } from "../bootstrap/node-join.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";

/** How long another member may take to answer. */
const ANSWER_MS = 3_000;

type Answer = { readonly server: string; readonly isDiskLow: boolean } | undefined;

export type SurveyDeps = {
  readonly memberId: bigint;
  readonly version: string;
  readonly peerClient: PeerClient;
  readonly cluster: () => Cluster;
  readonly isDiskLow: () => boolean;
};

export class Survey {
  readonly #deps: SurveyDeps;
  #answers: ReadonlyMap<bigint, Answer> = new Map();
  /** At the last question: members that can be reached could not go on without one whose disk has little room. */
  isRoomShort = false;

  constructor(deps: SurveyDeps) {
    this.#deps = deps;
  }

  /** Asks all members. @returns their versions, undefined for who did not answer. */
  async ask(): Promise<(string | undefined)[]> {
    const { memberId, version: server, peerClient, cluster } = this.#deps;
    const members = cluster().list();
    const answers = await Promise.all(
      members.map(async ({ id, peerUrls }) =>
        id === memberId ? { server, isDiskLow: false } : askVersion(peerClient, peerUrls, ANSWER_MS),
      ),
    );
    this.#answers = new Map(members.map(({ id }, i) => [id, answers[i]]));
    this.isRoomShort = answers.some((answer) => answer?.isDiskLow) && !this.haveMostRoom;
    return answers.map((answer) => answer?.server);
  }

  /** As far as is known. */
  hasRoom(id: bigint): boolean {
    return id === this.#deps.memberId ? !this.#deps.isDiskLow() : this.#answers.get(id)?.isDiskLow === false;
  }

  /** More than half of the voters answered and have room. */
  get haveMostRoom(): boolean {
    const voters = this.#deps
      .cluster()
      .list()
      .filter(({ isLearner }) => !isLearner);
    return 2 * voters.filter(({ id }) => this.hasRoom(id)).length > voters.length;
  }
}
