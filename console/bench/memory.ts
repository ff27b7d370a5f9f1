import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, CDPSession } from "playwright-core";
import { profile } from "../test/harness/browser.ts";
import { type Cluster, manifest } from "../test/harness/cluster.ts";
import { report } from "./report.ts";

const groups = ["web", "api", "worker"];
const pages = { groups: "", overview: "default/groups/web?range=15m", events: "events" };

async function usage(session: CDPSession) {
  // The second collection frees what the first has finalized.
  await session.send("HeapProfiler.collectGarbage");
  await session.send("HeapProfiler.collectGarbage");
  const { usedSize } = await session.send("Runtime.getHeapUsage");
  const { nodes } = await session.send("Memory.getDOMCounters");
  return { megabytes: usedSize / 1e6, nodes };
}

/** memory keeps three pages open while a group changes every 1.5 s, and reports how each has grown. */
export async function memory(cluster: Cluster, browser: Browser, minutes: number): Promise<void> {
  await cluster.apply(
    manifest("Configuration", "app", { provider: "sim" }),
    ...groups.map((id) => manifest("Group", id, { minSize: 1, maxSize: 8, configuration: "app" })),
    manifest("Rule", "web/add", { simple: { adjustment: 1 } }),
    manifest("AlarmTask", "web/busy", {
      metric: { source: "push", name: "queue" },
      comparison: "GREATER_THAN",
      threshold: 100,
      rules: ["add"],
    }),
  );
  const tabs = [];
  for (const [name, path] of Object.entries(pages)) {
    const context = await profile(browser, cluster, cluster.admin);
    context.setDefaultTimeout(120_000);
    const page = await context.newPage();
    await page.goto(`${cluster.nodes[0].url}/ui/${path}`);
    await page.getByRole("table").waitFor();
    if (name === "overview") await page.locator("canvas").first().waitFor();
    const session = await context.newCDPSession(page);
    const tab = { name, page, session, first: await usage(session), responses: 0 };
    page.on("response", () => tab.responses++);
    tabs.push(tab);
  }

  const start = Date.now();
  let [changes, refused, samples] = [0, 0, 0];
  for (let n = 0; Date.now() < start + minutes * 60_000; n++) {
    try {
      await cluster.setDesired(groups[n % groups.length] ?? "", 2 + (Math.floor(n / groups.length) % 4));
      changes++;
      const sample = { metric: "queue", value: 50 + 40 * Math.sin(n / 50) };
      await cluster.api("namespaces/default/groups/web/metrics:put", { samples: [sample] });
    } catch (error) {
      if (refused++ < 10) console.error(String(error));
    }
    if (Date.now() >= start + samples * 300_000) {
      for (const { name, session } of tabs) {
        const { megabytes, nodes } = await usage(session);
        console.error(`minute ${samples * 5}, ${name}: ${megabytes.toFixed(1)} MB, ${nodes} DOM nodes`);
      }
      samples++;
    }
    await sleep(1_500);
  }

  console.log(`${changes} changes in ${minutes} minutes; ${refused} requests failed`);
  for (const { name, page, session, first, responses } of tabs) {
    const { megabytes, nodes } = await usage(session);
    const detail = `from ${first.megabytes.toFixed(1)} MB; DOM nodes ${first.nodes} to ${nodes}; ${responses} responses`;
    report(`growth of the heap, ${name}`, megabytes - first.megabytes, "MB", 20, detail);
    // A page that has stopped would not grow either.
    await page.getByRole("status").getByText("live").waitFor();
    await page.context().close();
  }
}
