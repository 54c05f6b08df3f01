import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { hideExtraCas, withExtraCas } from "./node-extra-cas.ts";

describe("testkit/extra-cas", () => {
  it("hides the variable and gives it back, also if one run of the tests starts another", () => {
    const env: NodeJS.ProcessEnv = { NODE_EXTRA_CA_CERTS: "proxy.pem" };
    hideExtraCas(env);
    hideExtraCas(env);
    assert.equal(env["NODE_EXTRA_CA_CERTS"], undefined);
    assert.equal(withExtraCas(env)["NODE_EXTRA_CA_CERTS"], "proxy.pem");
  });
});
