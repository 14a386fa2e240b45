// The process of `milena start --control`, and requests to its control API.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { json } from "node:stream/consumers";
import { findBinary, MISSING_BINARY } from "./binary.js";

const START_MS = 60_000;
const STOP_MS = 10_000;
const LOG_BYTES_MAX = 64 << 10;

/** The cluster rejected a request, did not start, or has crashed. */
export class MilenaError extends Error {
  override name = "MilenaError";
}

interface Addresses {
  bootstrap_servers: string;
  control: string;
  token: string;
  registry?: string;
  rest?: string;
}

function addressesIn(line: string): Addresses | undefined {
  try {
    const printed = JSON.parse(line);
    return printed.control ? printed : undefined;
  } catch {
    return undefined;
  }
}

export class Process {
  addresses!: Addresses;
  readonly #child: ChildProcessByStdio<null, Readable, null>;
  readonly #exit: Promise<string>;
  /** A file, because a full pipe would block the nodes while this process is busy. The text replaces it at the end. */
  #log: number | string;

  private constructor(binary: string, options: string[]) {
    const path = join(tmpdir(), `milena-log-${crypto.randomUUID()}`);
    this.#log = openSync(path, "wx+", 0o600);
    unlinkSync(path);
    const words = ["start", "--ephemeral", "--control", "--end-with-parent", ...options];
    // In its own process group, the cluster does not receive Ctrl-C, and still serves the test's cleanup.
    this.#child = spawn(binary, words, { detached: true, stdio: ["ignore", "pipe", this.#log] }) as ChildProcessByStdio<null, Readable, null>;
    this.#exit = once(this.#child, "exit").then(
      ([code, signal]) => (signal ? `killed by ${signal}` : `exit code ${code}`),
      (error: Error) => `${error.message}; ${MISSING_BINARY}`,
    );
  }

  static async start(options: string[]): Promise<Process> {
    const binary = findBinary();
    if (!binary) throw new MilenaError(`cannot find the milena binary; ${MISSING_BINARY}`);
    const started = new Process(binary, options);
    const lines = createInterface({ input: started.#child.stdout, signal: AbortSignal.timeout(START_MS) });
    let problem = "did not start";
    for await (const line of lines) {
      const addresses = addressesIn(line);
      if (!addresses) {
        problem = `printed "${line}" instead of its addresses`;
        break;
      }
      started.addresses = addresses;
      // A cluster that nobody stops must not keep this process alive.
      started.#child.stdout.destroy();
      started.#child.unref();
      return started;
    }
    started.#child.stdout.destroy();
    const failure = await started.#failure(`${binary} ${problem}`);
    await started.#end();
    throw failure;
  }

  get log(): string {
    if (typeof this.#log === "string") return this.#log;
    const size = fstatSync(this.#log).size;
    const end = Buffer.alloc(Math.min(size, LOG_BYTES_MAX));
    return end.toString("utf8", 0, readSync(this.#log, end, { position: size - end.length }));
  }

  async call<Result>(method: string, path: string, body?: object): Promise<Result> {
    if (typeof this.#log === "string") throw new MilenaError("the cluster is stopped");
    const headers = { authorization: `Bearer ${this.addresses.token}`, "content-type": "application/json" };
    let response: IncomingMessage, content: unknown;
    try {
      const sent = request(`${this.addresses.control}/v1${path}`, { method, headers, agent: false });
      [response] = await once(sent.end(body && JSON.stringify(body)), "response");
      content = await json(response);
    } catch (error) {
      throw await this.#failure(`milena does not respond (${error})`);
    }
    if (response.statusCode !== 200) throw new MilenaError((content as { error: string }).error);
    return content as Result;
  }

  async stop(): Promise<void> {
    if (typeof this.#log === "string") return;
    if (!(await this.#end())) {
      throw new MilenaError(`milena did not stop within ${STOP_MS / 1000} seconds, and was killed. Its log:\n${this.log}`);
    }
    if (this.#child.exitCode !== 0) throw await this.#failure("milena has crashed");
  }

  /** Resolves to false if the process had to be killed. */
  async #end(): Promise<boolean> {
    this.#child.ref();
    this.#child.kill();
    const hasEnded = (await this.#exitWithin(STOP_MS)) !== undefined;
    if (!hasEnded) this.#child.kill("SIGKILL");
    await this.#exit;
    const file = this.#log;
    this.#log = this.log;
    if (typeof file === "number") closeSync(file);
    return hasEnded;
  }

  /** The timeout of a signal also runs while a test fakes timers. */
  #exitWithin(ms: number): Promise<string | undefined> {
    return Promise.race([this.#exit, once(AbortSignal.timeout(ms), "abort").then(() => undefined)]);
  }

  async #failure(reason: string): Promise<MilenaError> {
    // A process closes its sockets a moment before it has ended.
    this.#child.ref();
    const exit = await this.#exitWithin(1000);
    this.#child.unref();
    return new MilenaError(`${reason}${exit ? `, ${exit}` : ""}. Its log:\n${this.log}`);
  }
}
