/** Recognizes the format of a value, and decodes it. Decoding never throws, and its work is bounded. */
import { EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { readCbor } from "./cbor.ts";
import { inflate } from "./inflate.ts";
import { readJson } from "./json.ts";
import { openFrame } from "./kubernetes-frame.ts";
import { objectTypeOf, readObject } from "./kubernetes-protobuf.ts";
import { bytesAt, guessProtobuf, splitFields } from "./protobuf.ts";
import { hideSecret, isSecretKey } from "./secrets.ts";
import {
  attempt,
  type Budget,
  ENOUGH_EVIDENCE,
  type Entry,
  type Guess,
  literal,
  map,
  plainTextOf,
  type Tree,
  text,
  textAt,
  textOrBytes,
  Undecodable,
} from "./tree.ts";

export type Decoded = {
  /**
   * Names the format, as in `Kubernetes Pod (v1), protobuf`. Parts of it come from the stored value, so it may contain
   * any character.
   */
  readonly label: string;
  readonly tree: Tree;
  /**
   * True if the tree has fields of a Kubernetes Secret that are hidden. The caller must then hide the value's raw bytes
   * too.
   */
  readonly hasSecrets: boolean;
  /** If the value's contents could not be decoded, a sentence that tells the user why. */
  readonly notice?: string;
};

const SIGNATURES = { kubernetes: "k8s\0", frame: "\0k8s", cbor: "\xd9\xd9\xf7", gzip: "\x1f\x8b\x08" } as const;
/**
 * The prefix of a value that Kubernetes encrypted. It captures the provider, its version, and the key or KMS plugin.
 */
const ENCRYPTED = /^k8s:enc:(\w+):(v\d+):([^:]*):/;
/**
 * Recognizes a Kubernetes Secret even if its JSON or CBOR cannot be parsed. In CBOR, a header byte precedes the string
 * "Secret". For a string of six bytes, that byte is the letter F or f.
 */
const NAMES_SECRET = /kind\W{0,9}[Ff]?Secret/;
const MAX_PREFIX_BYTES = 512;

/**
 * Decodes a stored value, and marks what must be hidden. Every place that shows a value follows this one rule. Returns
 * undefined for ordinary text, ordinary JSON, and bytes of an unknown format.
 *
 * The dashboard calls this function only if its own check, `mayDecode`, passes. That check must therefore accept every
 * value that this function can decode or hide.
 * @param key is the value's key. Under the key of a Secret, a value is hidden even if it is not recognized as one.
 */
export async function decodeValue(bytes: Uint8Array, key: string): Promise<Decoded | undefined> {
  if (bytes.length === 0) return undefined;
  const encrypted = decodeEncrypted(bytes);
  if (encrypted !== undefined) return encrypted;
  const decoded = await (startsWith(bytes, SIGNATURES.gzip) ? decodeGzip(bytes) : decodeContents(bytes));
  if (decoded?.hasSecrets === true || !isSecretKey(key)) return decoded;
  const notice = "This value is hidden, because its key is that of a Kubernetes Secret.";
  return hidden({ label: "Unknown format", tree: textOrBytes(bytes), ...decoded, notice });
}

async function decodeGzip(bytes: Uint8Array): Promise<Decoded> {
  const inflated = await inflate(bytes, "gzip");
  if (inflated instanceof Undecodable) return undecoded("gzip", bytes, inflated);
  const inner = decodeEncrypted(inflated) ?? (await decodeContents(inflated));
  if (inner !== undefined) return { ...inner, label: `${inner.label}, gzip` };
  const tree = textOrBytes(inflated);
  const json = tree.kind === "text" && /^\s*[{[]/.test(tree.text) && attempt((budget) => readJson(tree.text, budget));
  if (json === false || json instanceof Undecodable) return { label: "gzip", tree, hasSecrets: false };
  return { label: "JSON, gzip", tree: json, hasSecrets: false };
}

/** A frame always holds a Kubernetes object. If its kind cannot be read, it may be a Secret, so all of it is hidden. */
async function decodeContents(bytes: Uint8Array): Promise<Decoded | undefined> {
  if (!startsWith(bytes, SIGNATURES.frame)) return decodeUncompressed(bytes);
  const label = "Compressed by Kubernetes";
  const object = await openFrame(bytes);
  if (object instanceof Undecodable) return hidden(undecoded(label, bytes, object));
  const inner = decodeUncompressed(object);
  if (inner !== undefined && textAt(inner.tree, "kind")) return { ...inner, label: `${inner.label}, compressed` };
  return hidden({
    label,
    tree: textOrBytes(object),
    notice: "This value holds no Kubernetes object that can be read.",
  });
}

function decodeUncompressed(bytes: Uint8Array): Decoded | undefined {
  if (startsWith(bytes, SIGNATURES.kubernetes)) return decodeEnvelope(bytes);
  if (startsWith(bytes, SIGNATURES.cbor)) {
    const tree = attempt((budget) => readCbor(bytes, budget).tree);
    return tree instanceof Undecodable ? undecoded("CBOR", bytes, tree) : described(tree, "CBOR");
  }
  const plain = plainTextOf(bytes);
  if (plain !== undefined) return decodeJson(plain, bytes);
  return guessed("protobuf", bytes, guessProtobuf) ?? guessed("CBOR", bytes, readCbor);
}

function decodeEnvelope(bytes: Uint8Array): Decoded {
  const envelope = bytes.subarray(SIGNATURES.kubernetes.length);
  const type = objectTypeOf(envelope);
  if (type === undefined) return hidden(undecoded("Kubernetes protobuf", bytes, new Undecodable("it names no kind")));
  const head: Entry[] = [
    ["apiVersion", text(type.apiVersion)],
    ["kind", text(type.kind)],
  ];
  const fields = attempt((budget) => readObject(envelope, type, budget));
  if (!(fields instanceof Undecodable)) return described(map([...head, ...fields]), "protobuf");
  return { ...described(map([...head, ["bytes", { kind: "bytes", bytes }]]), "protobuf"), notice: noticeOf(fields) };
}

/** Decodes JSON only if it is a Kubernetes object. Returns undefined for any other text. */
function decodeJson(json: string, bytes: Uint8Array): Decoded | undefined {
  if (!/^\s*\{/.test(json) || !json.includes('"apiVersion"')) return undefined;
  const tree = attempt((budget) => readJson(json, budget));
  if (tree instanceof Undecodable) return NAMES_SECRET.test(json) ? undecoded("JSON", bytes, tree) : undefined;
  return textAt(tree, "apiVersion") && textAt(tree, "kind") ? described(tree, "JSON") : undefined;
}

function decodeEncrypted(bytes: Uint8Array): Decoded | undefined {
  const match = ENCRYPTED.exec(latin1FromBytes(bytes.subarray(0, MAX_PREFIX_BYTES)));
  if (match === null) return undefined;
  const [prefix, provider = "", version = "", rawName = ""] = match;
  const name = plainTextOf(bytes.subarray(prefix.length - rawName.length - 1, prefix.length - 1)) ?? rawName;
  const payload = bytes.subarray(prefix.length);
  const named = provider === "kms" ? "plugin" : "key";
  const keyId = provider === "kms" && version === "v2" ? kmsKeyId(payload) : undefined;
  const tree = map([
    ["provider", text(provider)],
    ["version", text(version)],
    [named, text(name)],
    ...(keyId ? [["keyID", text(keyId)] as const] : []),
    ["encryptedBytes", literal(payload.length)],
  ]);
  const notice = "kube-apiserver has encrypted this value, and its key is not in the store.";
  return { label: `Encrypted by Kubernetes: ${provider}, ${named} ${name}`, tree, hasSecrets: false, notice };
}

function kmsKeyId(payload: Uint8Array): string | undefined {
  const id = attempt((budget) => bytesAt(splitFields(payload, budget).fields, 2) ?? EMPTY_BYTES);
  return id instanceof Undecodable ? undefined : plainTextOf(id);
}

type Guesser = (bytes: Uint8Array, budget: Budget) => Guess | undefined;

function guessed(format: string, bytes: Uint8Array, guesser: Guesser): Decoded | undefined {
  const guess = attempt((budget) => guesser(bytes, budget));
  if (guess === undefined || guess instanceof Undecodable || guess.evidence < ENOUGH_EVIDENCE) return undefined;
  return described(guess.tree, format);
}

function described(tree: Tree, format: string): Decoded {
  const [apiVersion, kind] = [textAt(tree, "apiVersion"), textAt(tree, "kind")];
  if (apiVersion === undefined || !kind) return { label: format, tree, hasSecrets: false };
  const hasSecrets = kind === "Secret";
  return {
    label: `Kubernetes ${kind} (${apiVersion}), ${format}`,
    tree: hasSecrets ? hideSecret(tree) : tree,
    hasSecrets,
  };
}

function undecoded(label: string, bytes: Uint8Array, problem: Undecodable): Decoded {
  const decoded = { label, tree: textOrBytes(bytes), hasSecrets: false, notice: noticeOf(problem) };
  return NAMES_SECRET.test(latin1FromBytes(bytes)) ? hidden(decoded) : decoded;
}

/** Hides all of a value. */
function hidden(decoded: Omit<Decoded, "hasSecrets">): Decoded {
  const { tree } = decoded;
  return { ...decoded, tree: tree.kind === "secret" ? tree : { kind: "secret", path: "", tree }, hasSecrets: true };
}

function noticeOf({ message }: Undecodable): string {
  return `This value is not decoded, because ${message}.`;
}

function startsWith(bytes: Uint8Array, signature: string): boolean {
  return latin1FromBytes(bytes.subarray(0, signature.length)) === signature;
}
