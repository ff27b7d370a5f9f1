// Measures the console in Chromium against three nodes. See `make bench-console`.
import { parseArgs } from "node:util";
import type { Browser } from "playwright-core";
import { launch } from "../test/harness/browser.ts";
import { Cluster } from "../test/harness/cluster.ts";
import { memory } from "./memory.ts";
import { search } from "./search.ts";
import { speed } from "./speed.ts";

const { values } = parseArgs({ options: { only: { type: "string" }, minutes: { type: "string", default: "60" } } });
const minutes = Number(values.minutes);
const parts: Record<string, (cluster: Cluster, browser: Browser) => Promise<void>> = {
  speed,
  search,
  memory: (cluster, browser) => memory(cluster, browser, minutes),
};
const chosen = Object.entries(parts).filter(([name]) => !values.only || name === values.only);
if (chosen.length === 0 || !(minutes > 0)) {
  console.error("usage: [--only speed|search|memory] [--minutes N], where N is how long the pages of memory stay open");
  process.exit(2);
}

// The handlers of "exit" end the nodes and the browser.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(1));

for (const [, measure] of chosen) {
  const cluster = await Cluster.start({ compute: { sim: { type: "sim", directory: "sim" } } });
  try {
    const browser = await launch(cluster);
    await measure(cluster, browser).finally(() => browser.close());
  } finally {
    await cluster.stop();
  }
}
