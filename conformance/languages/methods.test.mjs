// Calls each method of the JavaScript package.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { Milena, MilenaError } from "milena";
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
  const start = await milena.nowMs();
  await milena.advance(5000);
  assert.equal((await milena.nowMs()) - start, 5000);
});

test("wrong options are rejected by name", async () => {
  await using milena = await Milena.start();
  const rule = await milena.on("Produce").loseRequest();
  for (const [act, message] of [
    [() => Milena.start({ node: 3 }), /start has no option node; its options are nodes,/],
    [() => Milena.start({ virtual_clock: true }), /no option virtual_clock/],
    [() => Milena.start(3), /start takes an object with nodes, .* but got 3/],
    [() => Milena.start({ properties: new Map() }), /properties takes an object/],
    [() => milena.createTopic("a", { numPartitions: 3 }), /no option numPartitions/],
    [() => milena.createTopic("a", 3), /createTopic takes an object/],
    [() => milena.records("a", 2), /records takes an object/],
    [() => milena.records("a", { count: 1, timeout: 100 }), /no option timeout;/],
    [async () => milena.on("Produce", 2), /on takes an object/],
    [() => rule.wait(100), /wait takes an object/],
  ]) {
    await assert.rejects(act, { name: "TypeError", message });
  }
});

test("a failed start says why", async (t) => {
  await assert.rejects(Milena.start({ properties: { "num.partition": 1 } }), /did you mean num.partitions/);
  t.after(() => delete process.env.MILENA_BINARY);
  process.env.MILENA_BINARY = "/no/such/file";
  await assert.rejects(Milena.start(), /\/no\/such\/file/);
  process.env.MILENA_BINARY = "echo";
  await assert.rejects(Milena.start(), /echo printed "start/);
  process.env.MILENA_BINARY = "true";
  await assert.rejects(Milena.start(), (error) => error instanceof MilenaError && error.message.startsWith("true did not start"));
});

test("the command is installed", () => {
  assert.match(execFileSync(`${import.meta.dirname}/node_modules/.bin/milena`, ["--version"], { encoding: "utf8" }), /^milena /);
});
