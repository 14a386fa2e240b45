// A Kafka-compatible cluster for tests, which starts in milliseconds and fails on command.

import { checked, WAIT_MS } from "./options.js";
import { Process } from "./process.js";
import { Requests, type Selection } from "./rules.js";

export { MilenaError } from "./process.js";
export type { Requests, Rule, Selection } from "./rules.js";

export type Properties = Readonly<Record<string, string | number | boolean>>;

export interface Options {
  /** Node ids start at 1, and node 1 is the controller. */
  nodes?: number;
  /** Broker properties, such as `num.partitions`. */
  properties?: Properties;
  registry?: boolean;
  rest?: boolean;
  /** Stops the clock of a single node until `advance`. */
  virtualClock?: boolean;
}

export interface TopicOptions {
  partitions?: number;
  replicationFactor?: number;
  configs?: Properties;
}

export interface Partition {
  partition: number;
  leader: number | null;
  replicas: number[];
  inSyncReplicas: number[];
}

export interface KafkaRecord<Bytes = Buffer> {
  partition: number;
  offset: number;
  timestampMs: number;
  key: Bytes | null;
  value: Bytes | null;
  headers: { key: string; value: Bytes | null }[];
}

/** A cluster in memory, on free ports. It runs until `stop`, the end of an `await using` block, or the end of this process. */
export class Milena implements AsyncDisposable {
  /** The addresses of the nodes, separated by commas. */
  readonly bootstrapServers: string;
  readonly brokers: string[];
  readonly registryUrl: string | undefined;
  readonly restUrl: string | undefined;
  readonly #process: Process;

  private constructor(process: Process) {
    this.#process = process;
    ({ bootstrap_servers: this.bootstrapServers, registry: this.registryUrl, rest: this.restUrl } = process.addresses);
    this.brokers = this.bootstrapServers.split(",");
  }

  static async start(options: Options = {}): Promise<Milena> {
    checked("start", options, ["nodes", "properties", "registry", "rest", "virtualClock"]);
    const { nodes = 1, properties = {}, registry, rest, virtualClock } = options;
    const overrides = Object.entries(checked("properties", properties)).map(([key, value]) => `--override=${key}=${value}`);
    const flags = [registry && "--registry", rest && "--rest", virtualClock && "--virtual-clock"];
    return new Milena(await Process.start([`--nodes=${nodes}`, ...overrides, ...flags.filter((flag) => typeof flag === "string")]));
  }

  /** The last 64 KiB of the nodes' log. */
  get log(): string {
    return this.#process.log;
  }

  /** Selects requests of a Kafka API, such as Produce. */
  on(api: string, selection: Selection = {}): Requests {
    return new Requests(this.#process, api, checked("on", selection, ["clientId", "nth", "times", "always"]));
  }

  async createTopic(name: string, options: TopicOptions = {}): Promise<void> {
    const { partitions, replicationFactor, configs = {} } = checked("createTopic", options, ["partitions", "replicationFactor", "configs"]);
    const texts = Object.fromEntries(Object.entries(checked("configs", configs)).map(([key, value]) => [key, String(value)]));
    await this.#process.call("POST", "/topics", { name, partitions, replication_factor: replicationFactor, configs: texts });
  }

  async partitions(topic: string): Promise<Partition[]> {
    type Sent = Omit<Partition, "inSyncReplicas"> & { in_sync_replicas: number[] };
    const { partitions } = await this.#process.call<{ partitions: Sent[] }>("GET", `/topics/${encodeURIComponent(topic)}`);
    return partitions.map(({ in_sync_replicas, ...others }) => ({ ...others, inSyncReplicas: in_sync_replicas }));
  }

  /** All committed records, by partition and offset. It waits for at least `count` of them, and rejects after `timeoutMs` (4000). */
  async records(topic: string, options: { count?: number; timeoutMs?: number } = {}): Promise<KafkaRecord[]> {
    const { count = 0, timeoutMs = WAIT_MS } = checked("records", options, ["count", "timeoutMs"]);
    type Sent = Omit<KafkaRecord<string>, "timestampMs"> & { timestamp_ms: number };
    const path = `/topics/${encodeURIComponent(topic)}/records?count=${count}&timeout_ms=${timeoutMs}`;
    return (await this.#process.call<Sent[]>("GET", path)).map(({ timestamp_ms, key, value, headers, ...place }) => ({
      ...place,
      timestampMs: timestamp_ms,
      key: bytes(key),
      value: bytes(value),
      headers: headers.map((header) => ({ key: header.key, value: bytes(header.value) })),
    }));
  }

  /** Shuts a node down cleanly. */
  async stopNode(node: number): Promise<void> {
    await this.#process.call("POST", `/nodes/${node}/stop`);
  }

  /** Ends a node as kill -9 does. */
  async killNode(node: number): Promise<void> {
    await this.#process.call("POST", `/nodes/${node}/kill`);
  }

  /** Starts a stopped or killed node with its data and its port. */
  async startNode(node: number): Promise<void> {
    await this.#process.call("POST", `/nodes/${node}/start`);
  }

  async fillDisk(node = 1): Promise<void> {
    await this.#process.call("PUT", `/nodes/${node}/disk`, { bytes_left: 0 });
  }

  async freeDisk(node = 1): Promise<void> {
    await this.#process.call("PUT", `/nodes/${node}/disk`);
  }

  /** Makes the members of a consumer group revoke their partitions, and receive them again. */
  async rebalance(group: string): Promise<void> {
    await this.#process.call("POST", `/groups/${encodeURIComponent(group)}/rebalance`);
  }

  /** Fences the idempotent producers that have written to a topic, and returns their number. */
  async fenceProducers(topic: string): Promise<number> {
    return (await this.#process.call<{ fenced: number }>("POST", `/topics/${encodeURIComponent(topic)}/fence-producers`)).fenced;
  }

  /** The cluster's time, in milliseconds since 1970. With a virtual clock, use it as the timestamp of new records. */
  async nowMs(): Promise<number> {
    return (await this.#process.call<{ now_ms: number }>("GET", "/cluster")).now_ms;
  }

  /** Advances the virtual clock, and runs everything that is due in that time. */
  async advance(ms: number): Promise<void> {
    await this.#process.call("POST", "/clock/advance", { ms });
  }

  /** Replaces the cluster with an empty one at the same addresses. */
  async reset(): Promise<void> {
    await this.#process.call("POST", "/reset");
  }

  /** Ends the cluster. It rejects if the process has crashed. */
  stop(): Promise<void> {
    return this.#process.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function bytes(base64: string | null): Buffer | null {
  return base64 === null ? null : Buffer.from(base64, "base64");
}
