// Calls each method of the JavaScript package.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { Milena } from "milena";
import { pay } from "./payments.mjs";

test("each method", async () => {
  await using milena = await Milena.start({ nodes: 3, properties: { "num.partitions": 2 }, registry: true, rest: true });
  assert.match(milena.registryUrl + milena.restUrl, /^http:.*http:/);
  await milena.createTopic("payments", { configs: { "retention.ms": -1 } });
  assert.deepEqual((await milena.partitions("payments")).map((it) => it.inSyncReplicas.length), [3, 3]);
  {
    await using rule = await milena.on("Produce", { nth: 1, times: 2 }).respondWith("NOT_ENOUGH_REPLICAS");
    await pay(milena.brokers);
    await rule.wait();
    assert.equal(await rule.hits(), 2);
  }
  const [record] = await milena.records("payments", { count: 1 });
  assert.deepEqual([record.key, record.value, record.headers, record.timestampMs > 0], [null, Buffer.from("paid"), [], true]);
  assert.equal(await milena.fenceProducers("payments"), 1);
  await (await milena.on("Fetch", { clientId: "other", always: true }).holdResponse()).remove();
  await milena.on("Metadata").loseRequest();
  for (const act of ["killNode", "startNode", "fillDisk", "freeDisk", "stopNode"]) await milena[act](2);
  await assert.rejects(milena.rebalance("a/b c"), /a\/b c/);
  await milena.reset();
  await assert.rejects(milena.records("payments"), /payments/);
});

test("the clock advances", async () => {
  await using milena = await Milena.start({ virtualClock: true });
  await assert.doesNotReject(milena.advance(5000));
});

test("a failed start says why", async (t) => {
  await assert.rejects(Milena.start({ properties: { "num.partition": 1 } }), /did you mean num.partitions/);
  t.after(() => delete process.env.MILENA_BINARY);
  process.env.MILENA_BINARY = "/no/such/file";
  await assert.rejects(Milena.start(), /\/no\/such\/file/);
});

test("the command is installed", () => {
  assert.match(execFileSync(`${import.meta.dirname}/node_modules/.bin/milena`, ["--version"], { encoding: "utf8" }), /^milena /);
});
