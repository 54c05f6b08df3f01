import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { drawSeed } from "@quorate/testkit";
import { fromJson, toJson } from "../json.ts";
import { jsonCodec, Rejection, type State, simulate } from "../library.ts";

type Saved = { readonly next: number; readonly tickets: [number, number][] };

/** Issues numbered tickets. The command 0 returns the oldest one. */
class Tickets {
  readonly version = 1;
  next = 1;
  tickets: [number, number][] = [];

  apply(guest: number): unknown {
    if (guest > 0) return this.tickets.push([this.next, this.note(guest)]) && this.next++;
    if (this.tickets.shift() === undefined) throw new Rejection("there is no ticket");
    return "returned";
  }

  note(guest: number): number {
    return guest;
  }

  snapshot(): State | Promise<State> {
    return toJson({ next: this.next, tickets: this.tickets });
  }

  restore(bytes: Uint8Array): unknown {
    return Object.assign(this, fromJson(bytes));
  }
}

let clock = 0;
const MISTAKES: Record<string, readonly [typeof Tickets, RegExp]> = {
  "an apply that reads a clock": [
    class extends Tickets {
      override note = () => clock++;
    },
    /apply\(\) is not deterministic/,
  ],
  "a snapshot that lacks a field": [
    class extends Tickets {
      override snapshot = () => toJson({ tickets: this.tickets });
    },
    /a snapshot lacks a part of the state/,
  ],
  "a snapshot that shows later commands": [
    class extends Tickets {
      override *snapshot() {
        yield Uint8Array.of(32);
        yield super.snapshot() as Uint8Array;
      }
    },
    /does not restore to the state at the call/,
  ],
  "a snapshot that awaits before it reads the state": [
    class extends Tickets {
      override async snapshot() {
        await nextTurn();
        return super.snapshot();
      }
    },
    /does not restore to the state at the call/,
  ],
  "a restore that keeps old data": [
    class extends Tickets {
      override restore(bytes: Uint8Array) {
        const { next, tickets } = fromJson(bytes) as Saved;
        return Object.assign(this, { next, tickets: [...this.tickets, ...tickets] });
      }
    },
    /does not replace the whole state/,
  ],
  "a result with an instance of a class that later commands change": [
    class extends Tickets {
      override apply(guest: number) {
        super.apply(guest);
        return { all: this };
      }
    },
    /must return a copy.*changed the result of/,
  ],
  "an exception that would end every replica": [
    class extends Tickets {
      override note = (guest: number) => Number(1n / BigInt(guest - 2));
    },
    /other than a Rejection for the command 2 at index/,
  ],
};

describe("replicate/simulate", () => {
  const seed = drawSeed();
  const options = { seed, codec: jsonCodec<number>(), command: (random: (n: number) => number) => random(3) };

  it(`passes a correct machine, and repeats the run however long its promises take (seed=${seed})`, async () => {
    const run = async (turns: number) => {
      const trace: number[] = [];
      let open = 0;
      class Slow extends Tickets {
        readonly number = open++;
        override async restore(bytes: Uint8Array) {
          for (let n = 0; n < turns; n++) await nextTurn();
          super.restore(bytes);
        }
      }
      const check = ({ number, next }: Slow) => void trace.push(number, next);
      const report = await simulate({
        ...options,
        commands: 200,
        machine: () => new Slow(),
        check,
        close: () => open--,
      });
      assert.equal(open, 0);
      return { report, trace };
    };
    const first = await run(0);
    assert.deepEqual(await run(7), first);
    const { applied, crashes, partitions, snapshots, restores } = first.report;
    assert.ok(Math.min(applied, crashes, partitions, snapshots, restores) > 0);
  });

  for (const [name, [Machine, message]] of Object.entries(MISTAKES))
    it(`finds ${name}`, async () => {
      const running = simulate({ ...options, commands: 2_000, machine: () => new Machine() });
      await assert.rejects(running, { code: "BadMachine", message });
    });

  it("passes a result that is a plain part of the state, because its caller gets a copy", async () => {
    class Open extends Tickets {
      override apply(guest: number) {
        super.apply(guest);
        return { all: this.tickets };
      }
    }
    await simulate({ ...options, commands: 20, machine: () => new Open() });
  });

  it("reads a large result again only after the next command", async () => {
    const reads: number[] = [];
    class Verbose extends Tickets {
      override apply() {
        const nth = reads.push(0) - 1;
        return { toJSON: () => ++reads[nth] && "x".repeat(20_000) };
      }
    }
    await simulate({ ...options, commands: 20, machine: () => new Verbose() });
    assert.equal(Math.max(...reads), 2);
  });

  describe("with an upgrade that renames a field of the snapshot", () => {
    class Renamed extends Tickets {
      override readonly version = 2;
      override snapshot = () => toJson({ number: this.next, tickets: this.tickets });
      override restore(bytes: Uint8Array) {
        const { next, number = next, tickets } = fromJson(bytes);
        Object.assign(this, { next: number, tickets });
      }
    }
    const upgrade = (changes: object) =>
      simulate({
        ...options,
        commands: 5,
        machine: () => Object.assign(new Renamed(), changes),
        upgradeFrom: { machine: () => new Tickets(), command: () => 1 },
      });

    it("finds that the old machine misreads it", async () => {
      await assert.rejects(upgrade({ snapshotVersion: 1 }), {
        code: "BadMachine",
        message: /old machine misreads.*snapshotVersion/,
      });
    });

    it("finds a new machine that misreads the old format", async () => {
      function restore(bytes: Uint8Array) {
        const { number = 1, tickets } = fromJson(bytes);
        Object.assign(this, { next: number, tickets });
      }
      await assert.rejects(upgrade({ restore }), /new machine gets another state/);
    });

    it("passes by default, or with the old number if the format stays the same", async () => {
      for (const changes of [{}, { snapshotVersion: 1, snapshot: Tickets.prototype.snapshot }])
        assert.ok((await upgrade(changes)).applied >= 36);
    });
  });

  it("reports a broken invariant with its seed, and refuses options that would test nothing", async () => {
    const [machine, shared] = [() => new Tickets(), new Tickets()];
    await assert.rejects(simulate({ ...options, machine, check: ({ next }) => assert.ok(next < 5, "sold out") }), {
      message: new RegExp(`^seed ${seed}: check.*sold out$`),
    });
    for (const wrong of [{ machine: () => shared }, { codec: undefined }, { seed: Number.NaN }, { commands: 0 }])
      await assert.rejects(simulate({ ...options, machine, ...wrong }), { code: "BadOption" });
  });

  it("counts a Buffer and a Uint8Array with the same bytes as the same result", async () => {
    const machine = () => {
      let state: Uint8Array = Buffer.of(1);
      const restore = (bytes: Uint8Array): void => {
        state = bytes;
      };
      const apply = (command: Uint8Array): Uint8Array => {
        const previous = state;
        state = Buffer.from(command);
        return previous;
      };
      return { apply, snapshot: () => state, restore };
    };
    assert.ok((await simulate({ seed: 1, commands: 40, machine, command: () => Uint8Array.of(1) })).restores > 0);
  });

  it("finds a restore that decodes each chunk by itself", async () => {
    const machine = () => {
      let name = "";
      return {
        apply: () => {
          name = "a name that ends in é";
        },
        snapshot: () => Buffer.from(name),
        async restoreStream(chunks: AsyncIterable<Uint8Array>) {
          name = "";
          for await (const chunk of chunks) name += Buffer.from(chunk).toString();
        },
      };
    };
    await assert.rejects(simulate({ seed: 1, machine, command: () => new Uint8Array(1) }), { code: "BadMachine" });
  });
});
