// Failure rules.

import { checked, WAIT_MS } from "./options.js";
import type { Process } from "./process.js";

/** Which requests of an API a rule applies to: by default, the next one from any client. */
export interface Selection {
  clientId?: string;
  /** The first request from now that it applies to, counted from 1. */
  nth?: number;
  times?: number;
  always?: boolean;
}

/** An active failure rule. `await using` removes it. */
export class Rule implements AsyncDisposable {
  readonly #process: Process;
  readonly #path: string;

  constructor(process: Process, id: number) {
    this.#process = process;
    this.#path = `/rules/${id}`;
  }

  /** The number of requests that the rule has applied to. */
  async hits(): Promise<number> {
    return (await this.#process.call<{ hits: number }>("GET", this.#path)).hits;
  }

  /** Resolves when the rule has applied to a request, and rejects after `timeoutMs` (4000). */
  async wait(options: { timeoutMs?: number } = {}): Promise<void> {
    const { timeoutMs = WAIT_MS } = checked("wait", options, ["timeoutMs"]);
    await this.#process.call("POST", `${this.#path}/wait?timeout_ms=${timeoutMs}`);
  }

  /** Ends the rule, and releases the responses that it holds. */
  async remove(): Promise<void> {
    await this.#process.call("DELETE", this.#path);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.remove();
  }
}

/** The requests that `Milena.on` has selected. Each method activates a rule for them. */
export class Requests {
  readonly #process: Process;
  readonly #selection: object;

  constructor(process: Process, api: string, { clientId, ...counts }: Selection) {
    this.#process = process;
    this.#selection = { api, client_id: clientId, ...counts };
  }

  /** The request has no effect, and the client loses its connection. */
  loseRequest(): Promise<Rule> {
    return this.#activate("lose_request");
  }

  /** The request takes effect, and the client loses its connection. */
  loseResponse(): Promise<Rule> {
    return this.#activate("lose_response");
  }

  /** The request takes effect, and its response waits for `Rule.remove`. */
  holdResponse(): Promise<Rule> {
    return this.#activate("hold_response");
  }

  /** The request has no effect, and fails with a Kafka error such as NOT_ENOUGH_REPLICAS. */
  respondWith(error: string): Promise<Rule> {
    return this.#activate("respond_with", error);
  }

  async #activate(action: string, error?: string): Promise<Rule> {
    const { id } = await this.#process.call<{ id: number }>("POST", "/rules", { ...this.#selection, action, error });
    return new Rule(this.#process, id);
  }
}
