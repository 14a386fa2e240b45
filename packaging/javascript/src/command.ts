#!/usr/bin/env node
// The `milena` command. The binary replaces this process, so signals and exit codes need no forwarding.

import { accessSync, constants } from "node:fs";
import { findBinary, MISSING_BINARY } from "./binary.js";

const binary = findBinary();
try {
  accessSync(binary ?? "", constants.X_OK);
} catch {
  console.error(`error: cannot run ${binary ?? "milena"}; ${MISSING_BINARY}`);
  process.exit(1);
}
process.execve?.(binary ?? "", ["milena", ...process.argv.slice(2)], process.env);
