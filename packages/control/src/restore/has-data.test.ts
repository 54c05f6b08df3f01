import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { formatHasData, whyNotEmpty } from "./has-data.ts";

const BEGUN = { history: "0000000b", firstRevision: undefined, lastRevision: 1 };
const SAVED = { history: "0000000a", firstRevision: 1, lastRevision: 1 };

describe("control/restore/has-data", () => {
  const refusal = (histories, takeOver?: string) => whyNotEmpty(200, formatHasData(histories, takeOver));

  it("allows an empty cluster until a snapshot or a change has been saved", () => {
    assert.deepEqual([refusal([]), refusal([BEGUN])], [undefined, undefined]);
    assert.match(refusal([SAVED]), /--take-over 0000000a/);
    assert.match(refusal([{ ...BEGUN, lastRevision: 2 }]), /holds data/);
    assert.match(refusal([BEGUN, SAVED]), /--take-over 0000000b/);
  });

  it("gives up the data only for a --take-over that names the newest series", () => {
    assert.equal(refusal([SAVED], SAVED.history), undefined);
    assert.match(refusal([BEGUN, SAVED], SAVED.history), /holds data/);
  });

  it("takes no other response for a permission", () => {
    for (const body of ["", "ok", "{}", "null", '{"mayStartEmpty":"true"}'])
      assert.match(whyNotEmpty(200, body), /200/);
    assert.match(whyNotEmpty(404, formatHasData([], undefined)), /404/);
  });
});
