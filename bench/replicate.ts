/**
 * The host of replicated state machines: commands through three replicas in one process, with storage and transport in memory, so that the figure
 * shows what the host adds to the library (raft/*), and neither disk nor network.
 */
import { memoryNetwork, memoryStorage, startReplica } from "@quorate/replicate";
import { figure, percentile, type Result } from "./measure.ts";

const IDS = [1, 2, 3];
const ROUNDS = 7;
const COMMANDS = 20_000;
/** The number of commands in flight. */
const CLIENTS = 256;
const COMMAND = new Uint8Array(64);

export async function benchReplicate(): Promise<Result[]> {
  const { transport } = memoryNetwork();
  const members = Object.fromEntries(IDS.map((id) => [id, `http://127.0.0.1:${7000 + id}`]));
  const start = (id: number): ReturnType<typeof startReplica<number>> => {
    let count = 0;
    const machine = { apply: () => ++count, snapshot: () => new Uint8Array(8), restore: () => undefined };
    return startReplica({ id, members, machine, storage: memoryStorage(), transport });
  };
  const replicas = await Promise.all(IDS.map(start));
  const [first] = replicas;
  // The first command waits for a leader, so it is not measured.
  await first?.propose(COMMAND);
  await first?.transferLeadership(1);
  const client = async (): Promise<void> => {
    for (let n = 0; n < COMMANDS / CLIENTS; n++) await first?.propose(COMMAND);
  };
  const seconds: number[] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    const startedAt = performance.now();
    await Promise.all(Array.from({ length: CLIENTS }, client));
    if (round > 0) seconds.push((performance.now() - startedAt) / 1000);
  }
  await Promise.all(replicas.map((replica) => replica.stop()));
  return [figure("replicate/propose-three-replicas", (percentile(seconds, 0.5) / COMMANDS) * 1e6, "us")];
}
