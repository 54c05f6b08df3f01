import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { withPlainFields } from "./fields.ts";

test("a program does the same with plain fields, where a derived class has the same names too", () => {
  const program = `
    const A = class { #n; #later; constructor(n) { this.#n = n; } #twice() { return 2 * this.#n; } a() { return this.#twice(); } };
    const B = class extends A { #n = 5; #twice() { return "this.#n"; } b() { return this.#twice() + this.#n; } };
    const b = new B(3);
    [b.a(), b.b(), ...Object.keys(b)].join();`;
  assert.equal(runInNewContext(program), "6,this.#n5");
  assert.equal(runInNewContext(withPlainFields(program)), "6,this.#n5,later$0,n$0,n$1");
});

test("a class stays as it is where it holds another, or asks whether an object has a field", () => {
  const program = "const A = class { #n; has(x) { return #n in x; } }; const B = class { #n; c = class { #n; }; };";
  assert.equal(withPlainFields(program), program);
});
