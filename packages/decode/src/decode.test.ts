import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { deflateRawSync, gzipSync } from "node:zlib";
import { concatBytes, crc32c, Prng } from "@quorate/base";
import { drawSeed, rerun, rounds } from "@quorate/testkit";
import { comparedTexts } from "./compare.ts";
import { decodeValue } from "./decode.ts";
import { jsonOfTree, textOfTree } from "./print.ts";
import { SECRET_TEXTS, KUBERNETES_VALUES as VALUES } from "./testing/index.ts";
import { map, text } from "./tree.ts";

const utf8 = (value: string): Uint8Array => new TextEncoder().encode(value);
const hex = (digits: string): Uint8Array => Uint8Array.fromHex(digits.replaceAll(" ", ""));
const JSON_SECRET = '{"kind":"Secret","apiVersion":"v1","stringData":{"password":"s3cr3t"},"other":"s3cr3t"}';
/** With the signature, and with strings as bytes, as Kubernetes writes it. */
const CBOR_SECRET = Buffer.from("\xd9\xd9\xf7\xa3Ddata\xa1Ap\xd6Fs3cr3tDkindFSecretJapiVersionBv1", "latin1");

/** Returns a frame with a correct checksum. */
function frameOf(algorithm: number, ...body: Uint8Array[]): Uint8Array {
  const head = utf8(`\0k8s${String.fromCharCode(algorithm)}`);
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32c(concatBytes([head, ...body])));
  return concatBytes([head, checksum, ...body]);
}

async function read(bytes: Uint8Array, showsSecrets = false) {
  const decoded = (await decodeValue(bytes, "key")) ?? assert.fail(`${bytes.subarray(0, 40).toHex()} is decoded`);
  return { ...decoded, text: textOfTree(decoded.tree, { showsSecrets }) };
}

describe("decode/decode", () => {
  it("names the kind, version and metadata of what kube-apiserver has stored", async () => {
    const pod = await read(VALUES.pod);
    assert.equal(pod.label, "Kubernetes Pod (v1), protobuf");
    assert.match(pod.text, /^apiVersion: v1\nkind: Pod\nmetadata:\n {2}name: web\n {2}namespace: default\n/);
    assert.match(pod.text, /\n {2}containers:\n {4}- name: nginx\n {6}image: nginx:1.27\n/);
    // A quantity has no schema here.
    assert.match(pod.text, /- 1: memory\n +2:\n +1: 64Mi\n/);
    assert.match((await read(VALUES.lease)).text, /acquireTime: 2026-01-02T03:04:05.000001Z\n/);
    assert.match((await read(VALUES.configMap)).text, /\n {2}Corefile: \|\n {4}\.:53 \{\n {8}errors\n {4}\}\n/);
  });

  it("reads a custom resource alike from JSON and CBOR", async () => {
    for (const [format, value] of [["JSON", VALUES.customJson] as const, ["CBOR", VALUES.customCbor] as const]) {
      const { label, tree } = await read(value);
      assert.equal(label, `Kubernetes Widget (example.com/v1), ${format}`);
      const { spec } = jsonOfTree(tree) as { spec: unknown };
      assert.deepEqual(spec, { teeth: 12, ratio: 1.5, colours: ["red", "<b>blue</b>"] });
    }
    assert.match((await read(utf8('{"apiVersion":"a","kind":"B","n":9007199254740993}'))).text, /n: 9007199254740993/);
  });

  it("labels encrypted values with their provider and key", async () => {
    assert.equal((await read(VALUES.encrypted)).label, "Encrypted by Kubernetes: aescbc, key key1");
    const kms = await read(concatBytes([utf8("k8s:enc:kms:v2:vault:"), hex("0a 02 fffe 12 02 6b37")]));
    assert.equal(kms.text, "provider: kms\nversion: v2\nplugin: vault\nkeyID: k7\nencryptedBytes: 8\n");
  });

  it("hides a Secret in every encoding, and when it is cut short", async () => {
    for (const value of [VALUES.secret, utf8(JSON_SECRET), CBOR_SECRET, gzipSync(VALUES.secret)]) {
      const { text, tree, hasSecrets } = await read(value);
      assert.ok(hasSecrets);
      assert.doesNotMatch(text + JSON.stringify(jsonOfTree(tree)), SECRET_TEXTS);
      assert.match((await read(value, true)).text, /s3cr3t/);
    }
    assert.match((await read(VALUES.secret)).text, /last-applied-configuration: \(hidden\)\n.*password: \(hidden\)/s);
    for (const value of [VALUES.secret, utf8(JSON_SECRET), CBOR_SECRET]) {
      const cut = await read(value.subarray(0, -3));
      assert.deepEqual(
        [cut.hasSecrets, SECRET_TEXTS.test(cut.text), /not decoded/.test(cut.notice!)],
        [true, false, true],
      );
    }
  });

  it("reads the frames in which Kubernetes compresses values", async () => {
    const pod = await read(VALUES.deflatedPod);
    assert.deepEqual(
      [pod.label, pod.text],
      ["Kubernetes Pod (v1), protobuf, compressed", (await read(VALUES.pod)).text],
    );
    for (const value of [VALUES.deflatedSecret, VALUES.storedSecret, gzipSync(VALUES.storedSecret)]) {
      assert.match((await read(value)).text, /password: \(hidden\)/);
      assert.match((await read(value, true)).text, SECRET_TEXTS);
    }
  });

  it("hides all of a frame or an envelope that may be a Secret", async () => {
    const secret = utf8("s3cr3t");
    const cases = [
      [VALUES.storedSecret.subarray(0, -1), /checksum/],
      [utf8("\0k8s"), /checksum/],
      [frameOf(2, secret), /algorithm 2/],
      [frameOf(0, secret), /no Kubernetes object/],
      [frameOf(0, hex("0a 06"), secret), /no Kubernetes object/],
      [frameOf(0, VALUES.storedSecret), /no Kubernetes object/],
      [frameOf(1), /damaged/],
      [frameOf(1, hex("06"), secret), /damaged/],
      [frameOf(1, hex("05"), deflateRawSync(secret)), /damaged/],
      [frameOf(1, hex("05"), deflateRawSync(new Uint8Array(9 << 20))), /inflates to more than/],
      [utf8("k8s\0s3cr3t"), /names no kind/],
    ] as const;
    for (const [value, notice] of cases) {
      const decoded = await read(value);
      assert.deepEqual([decoded.hasSecrets, decoded.text], [true, "(hidden)\n"]);
      assert.match(decoded.notice!, notice);
    }
  });

  it("hides whatever is under the key of a Secret, unless it is empty or encrypted", async () => {
    const textUnder = async (key: string, value: Uint8Array): Promise<string | undefined> => {
      const decoded = await decodeValue(value, key);
      return decoded && textOfTree(decoded.tree);
    };
    for (const key of ["/registry/secrets/default/db", "/kubernetes.io/secrets/default/db"]) {
      for (const value of [utf8("s3cr3t"), VALUES.secret.subarray(1), gzipSync("s3cr3t"), VALUES.pod])
        assert.equal(await textUnder(key, value), "(hidden)\n");
      assert.match((await textUnder(key, VALUES.secret))!, /name: db/);
      assert.match((await textUnder(key, VALUES.encrypted))!, /provider: aescbc/);
      assert.equal(await textUnder(key, utf8("")), undefined);
    }
    assert.equal(await textUnder("app/secrets/rotation", utf8("daily")), undefined);
  });

  it("says which hidden fields have changed, and hides what a Secret is compared with", async () => {
    const versionOf = async (bytes: Uint8Array) => ({ bytes, decoded: await decodeValue(bytes, "key") });
    const [before, after] = [await versionOf(VALUES.secret), await versionOf(VALUES.changedSecret)];
    const texts = comparedTexts(before, after, false);
    assert.match(texts[1], /password: \(hidden, changed\)\n {2}user: \(hidden\)\n/);
    assert.doesNotMatch(texts.join(), SECRET_TEXTS);
    assert.match(comparedTexts(before, after, true).join(), /password: s3cr3t-one.*password: s3cr3t-two/s);
    assert.equal(comparedTexts(before, await versionOf(utf8("s3cr3t")), false)[1], "(hidden)\n");
  });

  it("reads protobuf and CBOR without a schema or a signature", async () => {
    const message = await read(hex("0a 03 666f6f 10 ffffffffffffffffff01 1a 02 0801 1a 02 fffe 25 0000803f"));
    assert.deepEqual(
      [message.label, message.text],
      ["protobuf", "1: foo\n2: -1\n3:\n  - 1: 1\n  - 0xfffe\n4: 0x3f800000\n"],
    );
    const item = await read(hex("bf 6161 9f 3863 f93e00 f6 1bffffffffffffffff ff 6162 c1 01 6163 7f 6178 6179 ff ff"));
    assert.deepEqual(
      [item.label, item.text],
      ["CBOR", "a:\n  - -100\n  - 1.5\n  - null\n  - 18446744073709551615\nb:\n  tag 1: 1\nc: xy\n"],
    );
  });

  it("inflates gzip, up to a bound", async () => {
    assert.equal((await read(gzipSync("one\ntwo"))).text, "one\ntwo");
    assert.equal((await read(gzipSync('{"a":[1]}'))).text, "a:\n  - 1\n");
    assert.equal((await read(gzipSync(VALUES.pod))).label, "Kubernetes Pod (v1), protobuf, gzip");
    assert.match((await read(gzipSync(new Uint8Array(9 << 20)))).notice!, /inflates to more than/);
    assert.match((await read(gzipSync("some text").subarray(0, -6))).notice!, /damaged or cut short/);
  });

  it("gives up on too many levels or fields", async () => {
    assert.match((await read(hex(`d9d9f7${"81".repeat(100_000)}00`))).notice!, /more than 100 levels/);
    assert.match((await read(hex(`d9d9f79f${"00".repeat(200_001)}ff`))).notice!, /more than 200000 fields/);
    assert.match((await read(hex("d9d9f7 9b ffffffffffffffff"))).notice!, /cut short/);
    assert.equal(
      await decodeValue(utf8(`{"apiVersion":${"[".repeat(50_000)}${"]".repeat(50_000)}}`), "key"),
      undefined,
    );
    let nested = hex("0801");
    for (let i = 0; i < 60; i++) nested = concatBytes([Uint8Array.of(0x0a, nested.length), nested]);
    assert.equal((await read(nested)).text.match(/1:/g)?.length, 33);
  });

  it("takes no text for protobuf or CBOR", async () => {
    const sentence = "x".repeat(32);
    // The first three are valid protobuf.
    const texts = [`\n ${sentence}`, "hi(a0b8c", `" ${sentence}(\0`, "\x1b[31mred\x1b[0m", '{"a":1}', "k8s", "", "42"];
    for (const one of texts)
      for (const encoding of ["utf8", "utf16le"] as const)
        assert.equal(await decodeValue(Buffer.from(one, encoding), "key"), undefined, JSON.stringify(one));
  });

  it("takes at most one random value in 10,000 for protobuf or CBOR", async (t) => {
    const prng = new Prng(1);
    const count = rounds(20_000, 500_000);
    let mistaken = 0;
    for (let i = 0; i < count; i++) {
      const bytes = Uint8Array.from({ length: [2, 4, 8, 12, 16, 20, 32, 64][i % 8]! }, () => prng.below(256));
      if ((await decodeValue(bytes, "key")) !== undefined) mistaken++;
    }
    t.diagnostic(`${mistaken} of ${count}`);
    assert.ok(mistaken <= count / 10_000, `${mistaken} of ${count}`);
  });

  it("never throws on a damaged value", async () => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    for (const value of Object.values(VALUES))
      for (let round = 0; round < rounds(100, 3_000); round++) {
        const bytes = value.slice();
        for (let i = 0; i < 3; i++) bytes[prng.below(bytes.length)] = prng.below(256);
        const printed = decodeValue(bytes, "key").then((one) => one && [textOfTree(one.tree), jsonOfTree(one.tree)]);
        await assert.doesNotReject(printed, rerun("decode", seed));
      }
  });

  it("prints different texts differently, and no invisible character", () => {
    const texts = [
      "a",
      "a\n",
      "a\n\n",
      "a ",
      " a",
      "a\r\n",
      '"a"',
      "'a'",
      "",
      "1",
      "(hidden)",
      "\x1b[2J",
      "\x9b",
      "\u202e",
    ];
    const printed = texts.map((one) => textOfTree(map([[one, text(one)]])));
    assert.equal(new Set(texts.map((one) => textOfTree(map([["k", text(one)]])))).size, texts.length);
    assert.doesNotMatch(printed.join(""), /[^\n -~]/);
    assert.equal(printed[10], '(hidden): "(hidden)"\n');
  });
});
