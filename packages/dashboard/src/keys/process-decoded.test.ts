import assert from "node:assert/strict";
import { it } from "node:test";
import { gzipSync } from "node:zlib";
import { SECRET_TEXTS, KUBERNETES_VALUES as VALUES } from "@quorate/decode/testing";
import { describeInBrowser } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/keys/process-decoded", { size: 1 }, (lab) => {
  it("loads the decoders for the first value that needs them, and shows each format", async (t) => {
    const formats = [
      [VALUES.pod, "Kubernetes Pod (v1), protobuf", "image: nginx:1.27"],
      [VALUES.deflatedPod, "Kubernetes Pod (v1), protobuf, compressed", "image: nginx:1.27"],
      [VALUES.customJson, "Kubernetes Widget (example.com/v1), JSON", "<b>blue</b>"],
      [VALUES.customCbor, "Kubernetes Widget (example.com/v1), CBOR", "teeth: 12"],
      [VALUES.encrypted, "Encrypted by Kubernetes: aescbc, key key1", "provider: aescbc"],
      ["\n\x05hello\x10\x2a", "protobuf", "2: 42"],
      [gzipSync('{"zipped":true}'), "JSON, gzip", "zipped: true"],
      [gzipSync(new Uint8Array(9 << 20)), "gzip", "1f8b08"],
    ] as const;
    await lab.db.put("plain", "only text");
    for (const [i, [value]] of formats.entries()) await lab.db.put(`format/${i}`, value);
    const page = await lab.open(t, "#/keys?key=plain");
    const value = page.getByRole("region", { name: "Value" });
    await value.getByText("only text").waitFor();
    const hasDecoders = (): Promise<boolean> =>
      page.evaluate(async () => {
        const scripts = performance.getEntriesByType("resource").filter(({ name }) => name.endsWith(".js"));
        const texts = await Promise.all(scripts.map(async ({ name }) => (await fetch(name)).text()));
        return texts.some((text) => text.includes("holderIdentity"));
      });
    assert.equal(await hasDecoders(), false);
    for (const [i, [, label, part]] of formats.entries()) {
      await page.evaluate((hash) => location.assign(hash), `#/keys?key=format/${i}`);
      await page.getByText(label, { exact: true }).waitFor();
      assert.ok((await value.textContent())!.includes(part), label);
    }
    await page.getByText("it inflates to more than").waitFor();
    assert.equal(await hasDecoders(), true);
  });

  it("hides a Secret until a click: as a value, in its history, and before a deletion", async (t) => {
    await lab.db.put("secret", VALUES.secret);
    const page = await lab.open(t, "#/keys?key=secret");
    const button = (name: string) => page.getByRole("button", { name, exact: true });
    const isHiddenWith = async (text: string): Promise<void> => {
      await page.getByText(text).first().waitFor();
      assert.doesNotMatch(await page.content(), SECRET_TEXTS);
    };
    await isHiddenWith("password: (hidden)");
    assert.equal(await button("Hex").count(), 0);
    await button("Show the secret").click();
    await page.getByText("password: s3cr3t-one").waitFor();
    await button("Hex").click();
    // The click was not for the next version.
    await lab.db.put("secret", VALUES.changedSecret);
    await isHiddenWith("password: (hidden)");

    await button("Delete").click();
    await page.getByRole("dialog").getByText("password: (hidden)").waitFor();
    assert.doesNotMatch(await page.content(), SECRET_TEXTS);
    await page.keyboard.press("Escape");

    await page.getByRole("link", { name: "Versions" }).click();
    await isHiddenWith("password: (hidden, changed)");
    assert.equal(await button("Compare as stored").count(), 0);
    await lab.check(page, "secret-history");
    await button("Show the secret").click();
    await page.getByText("password: s3cr3t-two").waitFor();
    assert.match((await page.getByRole("region", { name: "Changes" }).textContent())!, /- +password: s3cr3t-one/);
    await page.getByRole("button", { name: "Version 1" }).click();
    await isHiddenWith("password: (hidden)");
  });

  it("hides a Secret in a frame, and whatever else is under the key of a Secret", async (t) => {
    const key = "/registry/secrets/default/db";
    await lab.db.put("framed", VALUES.storedSecret);
    await lab.db.put(key, "s3cr3t-one");
    await lab.db.put(key, "s3cr3t-two");
    const page = await lab.open(t, `#/keys?key=${key}`);
    const isHiddenIn = async (region: string, text: string): Promise<void> => {
      await page.getByRole("region", { name: region }).getByText(text).first().waitFor();
      assert.doesNotMatch(await page.content(), SECRET_TEXTS);
    };
    await isHiddenIn("Value", "(hidden)");
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await isHiddenIn("The change", "(hidden)");
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "Versions" }).click();
    await isHiddenIn("Changes", "(hidden, changed)");
    await page.evaluate((hash) => location.assign(hash), "#/keys?key=framed");
    await isHiddenIn("Value", "password: (hidden)");
  });

  it("hides a Secret in the view of locks", async (t) => {
    const secret = '{"data":{"password":"s3cr3t"},"apiVersion":"v1","kind":"Secret"}';
    for (const value of ["the holder", secret, VALUES.storedSecret]) {
      const { lease } = await lab.db.leases.grant(600);
      await lab.db.put(`vault/${lease.toString(16)}`, value, { lease });
    }
    const page = await lab.open(t, "#/keys/locks?name=vault");
    await page.getByText("the holder").waitFor();
    assert.doesNotMatch(await page.content(), SECRET_TEXTS);
    await page.getByText("(hidden)").nth(1).waitFor();
    assert.doesNotMatch(await page.content(), SECRET_TEXTS);
  });

  it("does not compare Secrets as stored when they look equal", async (t) => {
    const secret = '{"apiVersion":"v1","kind":"Secret","stringData":{"password":"s3cr3t"}}';
    await lab.db.put("spaced", secret);
    await lab.db.put("spaced", `${secret}\n`);
    const page = await lab.open(t, "#/keys?key=spaced&tab=history");
    await page.getByText("differ only in what is hidden, or in their encoding").waitFor();
    assert.doesNotMatch(await page.content(), SECRET_TEXTS);
  });
});
