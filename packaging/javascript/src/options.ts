// Checks of options, for callers without a type checker.

import { inspect } from "node:util";

/** Shorter than the 5 seconds that Jest and Vitest give a test, so that the test fails with the cause. */
export const WAIT_MS = 4000;

/** Throws unless the options are a plain object. With `known`, it may have only those keys. */
export function checked<Options extends object>(what: string, options: Options, known?: (keyof Options & string)[]): Options {
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`${what} takes an object${known ? ` with ${known.join(", ")}` : ""}, but got ${inspect(options)}`);
  }
  const unknown = known && Object.keys(options).find((key) => !known.some((name) => name === key));
  if (unknown !== undefined) throw new TypeError(`${what} has no option ${unknown}; its options are ${known?.join(", ")}`);
  return options;
}
