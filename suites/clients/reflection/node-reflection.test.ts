/** gRPC reflection of a member and of the proxy. protobufjs decodes the descriptors, and parses the .proto files. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { loadFileDescriptorSetFromBuffer, loadSync, type PackageDefinition } from "@grpc/proto-loader";
import { StatusCode } from "@quorate/base";
import { type LabClient, LabProxy, suiteCluster } from "@quorate/harness";
import * as proto from "@quorate/proto";

type Asked = proto.ServerReflectionRequest["messageRequest"];
type Described = { name: string; field?: Record<string, unknown>[]; enumType?: Described[]; value?: unknown[] };

const PROTOS = join(import.meta.dirname, "../../../packages/proto/proto");
const [V1, V1ALPHA] = [proto.REFLECTION_METHODS[0]!, proto.REFLECTION_METHODS[1]!];
const SERVICES = [
  ...["Auth", "Cluster", "KV", "Lease", "Maintenance", "Watch"].map((name) => `etcdserverpb.${name}`),
  "grpc.health.v1.Health",
  "grpc.reflection.v1.ServerReflection",
  "grpc.reflection.v1alpha.ServerReflection",
  "quoratepb.Dashboard",
  "quoratepb.Load",
  "quoratepb.Warnings",
  "v3electionpb.Election",
  "v3lockpb.Lock",
];

/** Sends the requests on one stream, which must end with OK. */
async function ask(client: LabClient, requests: readonly Asked[], method = V1) {
  const responses: proto.ServerReflectionResponse["messageResponse"][] = [];
  const status = await new Promise<{ code: number; message: string }>((onStatus) => {
    const onMessage = ({ messageResponse }: proto.ServerReflectionResponse): void =>
      void responses.push(messageResponse);
    const call = client.listen(method, { onMessage, onStatus });
    for (const messageRequest of requests) call.write({ host: "", messageRequest });
    call.end();
  });
  assert.deepEqual([status.code, status.message], [StatusCode.OK, ""]);
  return responses;
}

async function servicesOf(client: LabClient, method = V1): Promise<string[]> {
  const [response] = await ask(client, [{ kind: "listServices", value: "" }], method);
  assert.ok(response?.kind === "listServicesResponse");
  return response.value.service.map(({ name }) => name);
}

/** The name of the symbol's file, and what it and its imports declare. */
async function definitionOf(client: LabClient, symbol: string): Promise<[string, PackageDefinition]> {
  const [response] = await ask(client, [{ kind: "fileContainingSymbol", value: symbol }]);
  assert.ok(response?.kind === "fileDescriptorResponse");
  // A FileDescriptorSet has the same encoding.
  const set = Buffer.from(proto.encodeFileDescriptorResponse(response.value));
  return [/[\w-]+\.proto/.exec(set.toString("latin1"))![0], loadFileDescriptorSetFromBuffer(set, { keepCase: true })];
}

function summaryOf(definition: PackageDefinition): object {
  const typeOf = ({ name, field = [], enumType = [], value }: Described): object => ({
    name,
    fields: field.map((one) => [
      ...["name", "number", "label", "type", "oneofIndex"].map((key) => one[key]),
      String(one["typeName"])
        .replace(/.*\./, "")
        .replace(/Entry$/, ""),
    ]),
    enums: enumType.map(typeOf),
    value,
  });
  const rows = Object.entries(definition).map(([name, declared]) => {
    if ("format" in declared) return [name, typeOf(declared.type as Described)];
    const methods = Object.values(declared).map(
      ({ path, requestStream, responseStream, requestType, responseType }) => [
        ...[path, requestStream, responseStream],
        ...[requestType, responseType].map(({ type }) => (type as Described).name),
      ],
    );
    return [name, methods];
  });
  return Object.fromEntries(rows);
}

describe("suites/clients/reflection", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  let client: LabClient;
  before(async () => {
    client = (await cluster.leader()).client;
  });

  it("lists the services in both versions", async () => {
    assert.deepEqual(await servicesOf(client), SERVICES);
    assert.deepEqual(await servicesOf(client, V1ALPHA), SERVICES);
  });

  it("describes each service as its .proto files do", async () => {
    for (const service of SERVICES.filter((name) => !name.includes("v1alpha"))) {
      const [file, reflected] = await definitionOf(client, service);
      assert.ok(service in reflected);
      assert.deepEqual(
        summaryOf(reflected),
        summaryOf(loadSync(file, { includeDirs: [PROTOS], keepCase: true })),
        file,
      );
    }
    const [, alpha] = await definitionOf(client, "grpc.reflection.v1alpha.ServerReflection.ServerReflectionInfo");
    assert.ok(JSON.stringify(summaryOf(alpha)).includes(V1ALPHA.path));
  });

  it("responds to a request for something unknown with an error, and continues", async () => {
    const responses = await ask(client, [
      undefined,
      { kind: "fileByFilename", value: "raftpb.proto" },
      { kind: "fileContainingSymbol", value: "etcdserverpb.K" },
      { kind: "fileContainingSymbol", value: "etcdserverpb" },
      { kind: "fileContainingExtension", value: { containingType: "mvccpb.KeyValue", extensionNumber: -1 } },
      { kind: "allExtensionNumbersOfType", value: "" },
      { kind: "allExtensionNumbersOfType", value: "mvccpb.KeyValue" },
      { kind: "fileByFilename", value: "kv.proto" },
    ]);
    assert.deepEqual(
      responses.map((response) => (response?.kind === "errorResponse" ? response.value.errorCode : response?.kind)),
      [
        StatusCode.InvalidArgument,
        ...Array(5).fill(StatusCode.NotFound),
        "allExtensionNumbersResponse",
        "fileDescriptorResponse",
      ],
    );
  });

  it("lists on the proxy only what the proxy serves", async (t) => {
    const endpoints = `--endpoints=127.0.0.1:${cluster.members[0]!.place.clientPort}`;
    const proxy = await LabProxy.start([endpoints], join(cluster.root, "proxy.log"));
    const proxied = proxy.client();
    t.after(async () => {
      proxied.close();
      await proxy.stop();
    });
    const expected = SERVICES.filter((name) => !name.startsWith("quoratepb."));
    assert.deepEqual([await servicesOf(proxied), await servicesOf(proxied, V1ALPHA)], [expected, expected]);
  });

  it("needs no login", async () => {
    const { userAdd, userGrantRole, authEnable } = proto.AuthService;
    const options = { noPassword: true };
    await client.ok(userAdd, proto.newAuthUserAddRequest({ name: "root", options }));
    await client.ok(userGrantRole, { user: "root", role: "root" });
    await client.ok(authEnable, {});
    assert.deepEqual(await servicesOf(client), SERVICES);
  });
});
