// Jest loads the package with its own `require`, which cannot load ES modules.
const { Milena } = require("milena");

test("a cluster runs under Jest, also with fake timers", async () => {
  jest.useFakeTimers();
  const milena = await Milena.start({ properties: { "num.partitions": 2 } });
  await milena.createTopic("payments");
  expect(await milena.partitions("payments")).toHaveLength(2);
  await milena.stop();
}, 60_000);
