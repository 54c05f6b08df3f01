import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Endpoint, EndpointList, formatEndpoint } from "./endpoint-list.ts";

const NONE: ReadonlySet<Endpoint> = new Set<Endpoint>();

function endpoint(port: number, priority = 0, weight = 0): Endpoint {
  return { host: "h", port, priority, weight };
}

function ports(list: EndpointList, count: number): (number | undefined)[] {
  return Array.from({ length: count }, () => list.next(NONE)?.port);
}

describe("proxy/gateway/endpoint-list", () => {
  const [a, b, c] = [endpoint(1), endpoint(2), endpoint(3)];

  it("picks round-robin, and skips an inactive endpoint until it recovers", () => {
    const list = new EndpointList([a, b, c], () => 0);
    assert.deepEqual(ports(list, 4), [1, 2, 3, 1]);
    list.deactivate(b);
    assert.deepEqual(new Set(ports(list, 4)), new Set([1, 3]));
    list.activate(b);
    assert.deepEqual(new Set(ports(list, 3)), new Set([1, 2, 3]));
  });

  it("tries each endpoint once per connection, inactive ones last and in order of failure", () => {
    const list = new EndpointList([a, b, c], () => 0);
    list.deactivate(c);
    list.deactivate(a);
    const tried = new Set<Endpoint>();
    const order: number[] = [];
    for (let next = list.next(tried); next !== undefined; next = list.next(tried)) {
      tried.add(next);
      order.push(next.port);
    }
    assert.deepEqual(order, [2, 3, 1]);
  });

  it("uses the best available priority, by weight", () => {
    const draws = [0, 0.5, 0.74, 0.76, 0.99];
    let at = 0;
    const list = new EndpointList([endpoint(1, 2), endpoint(2, 1, 75), endpoint(3, 1, 25)], () => draws[at++]!);
    assert.deepEqual(ports(list, draws.length), [2, 2, 2, 3, 3]);
    const fallback = new EndpointList([a, endpoint(9, 5)], () => 0);
    fallback.deactivate(a);
    assert.deepEqual(ports(fallback, 1), [9]);
  });

  it("gives a small share to endpoints without a weight", () => {
    const draws = [0.5, 0.5, 0.001];
    let at = 0;
    const list = new EndpointList([endpoint(1, 0, 10), endpoint(2)], () => draws[at++]!);
    assert.deepEqual(ports(list, 2), [1, 2]);
  });

  it("prints addresses as URLs have them", () => {
    assert.equal(formatEndpoint({ host: "::1", port: 2379 }), "[::1]:2379");
    assert.equal(formatEndpoint({ host: "m1", port: 2379 }), "m1:2379");
  });
});
