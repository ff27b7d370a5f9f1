import type { Browser, Page } from "playwright-core";
import type { Events, Group, Instance } from "../src/api/types.ts";
import { type Cluster, manifest, until } from "../test/harness/cluster.ts";
import { reportMedian } from "./report.ts";
import { content, shown, visitor } from "./stopwatch.ts";

const ids = Array.from({ length: 500 }, (_, n) => `g-${String(n).padStart(3, "0")}`);
const quiet = ids.slice(0, 9);
const busy = ids.slice(quiet.length);

function settle(cluster: Cluster): Promise<boolean> {
  const isSettled = async () => {
    const { groups } = await cluster.api<{ groups: Group[] }>("namespaces/default/groups?pageSize=1000");
    return groups.every((g) => (g.counts?.inService ?? 0) === g.desiredCapacity);
  };
  return until("the groups have their sizes", isSettled, 900_000);
}

/** fill creates 500 groups, and resizes all but the quiet ones until the log has dropped the events of those. */
async function fill(cluster: Cluster): Promise<void> {
  const group = (id: string) =>
    manifest("Group", id, { minSize: 0, maxSize: 20, desiredCapacity: 1, configuration: "app" });
  await cluster.apply(manifest("Configuration", "app", { provider: "sim" }), ...ids.map(group));
  await settle(cluster);
  const newest = async () => Number((await cluster.api<Events>("events:query?limit=1")).events?.[0]?.index);
  const goal = (await newest()) + 100_000;
  for (let round = 0; (await newest()) < goal; round++) {
    for (const id of busy) await cluster.setDesired(id, round % 2 === 0 ? 10 : 5);
    await settle(cluster);
  }
  const { totalSize } = await cluster.api<{ totalSize: number }>("namespaces/-/groups/-/instances?pageSize=1");
  console.log(`${ids.length} groups, ${totalSize} instances, ${await newest()} events so far`);
}

/** search measures how soon a group's events and an instance are found. A quiet group costs a read of the whole log. */
export async function search(cluster: Cluster, browser: Browser): Promise<void> {
  await fill(cluster);
  const visit = visitor(cluster, browser);
  const pasted = async (page: Page, text: string, found: string) => {
    const start = Date.now();
    return (await shown(page, () => page.getByRole("searchbox").fill(text), "tbody tr", found)) - start;
  };
  await reportMedian("navigation to a quiet group's events", 1_000, 9, (n) =>
    visit(`events?group=${quiet[n]}`, content),
  );
  await visit("events?group=g-499", (page) =>
    reportMedian("pasted name to a quiet group's events", 1_000, 9, (n) =>
      pasted(page, `default/${quiet[n]}`, `${quiet[n]}`),
    ),
  );
  await visit("", (page) =>
    reportMedian("pasted id to its instance", 1_000, 9, async (n) => {
      const { instances } = await cluster.api<{ instances: Instance[] }>(
        `namespaces/default/groups/${busy[50 * n]}/instances`,
      );
      const id = instances[0]?.name?.split("/").at(-1) ?? "no instance";
      return pasted(page, id, id);
    }),
  );
}
