import type { Page } from "playwright-core";
import { afterEach, describe, expect, test } from "vitest";
import { until } from "./harness/cluster";
import { button, cells, cluster, headline, isLive, newGroup, open, panel, shows, table } from "./world";

const banner = (page: Page) => page.getByRole("complementary", { name: "Connection" });
const instances = "default/groups/web/instances";

async function hasOldDataAndNoActions(page: Page): Promise<void> {
  await shows(banner(page), /The data is [\d.]+ s old, and actions are off/);
  expect(await cells(table(page, "Instances"), "State")).toEqual(Array(3).fill(["in service"]));
  expect(await button(page, "Set desired").isDisabled()).toBe(true);
}

async function recovers(page: Page): Promise<void> {
  await cluster.heal();
  await isLive(page);
  await banner(page).waitFor({ state: "hidden" });
  await expect.poll(() => button(page, "Set desired").isEnabled()).toBe(true);
}

describe("failures", () => {
  afterEach(() => cluster.heal());

  test("an error of the API shows its message, above the old data with its age unless the group is gone", async () => {
    await newGroup("doomed", 0);
    const page = await open("default/groups/doomed/instances");
    await shows(headline(page), "doomed has no instances");
    await page.route(/groups\/doomed$/, (route) => route.fulfill({ status: 500, json: { message: "it broke" } }));
    await cluster.asctl("group", "pause", "doomed");
    await shows(page.getByRole("alert"), /It broke \(last read (just now|[\d.]+ s ago)\)/);
    await shows(headline(page), "doomed has no instances");
    await page.unrouteAll();
    await cluster.asctl("group", "delete", "doomed", "--yes");
    await shows(headline(page), "The group was deleted");
    expect(await page.getByRole("main").getByRole("button").count()).toBe(0);
    await page.reload();
    await shows(headline(page), "The group cannot be shown");
    await shows(page.getByRole("alert"), /doomed/);
  });

  test("a killed leader is outlasted", async () => {
    await newGroup("survivor", 1);
    const [leader, follower] = await cluster.roles();
    const page = await open("default/groups/survivor/instances", undefined, follower);
    await shows(page.getByRole("status"), `live · ${leader.id} leads`);
    await leader.kill();
    const [next] = await cluster.roles();
    await shows(page.getByRole("status"), `live · ${next.id} leads`);
    await until("the new leader accepts a change", () => cluster.setDesired("survivor", 2).then(() => true));
    await shows(headline(page), "2 instances, all serving");
    await expect.poll(() => page.getByRole("alert").allInnerTexts()).toEqual([]);
  });

  test("a stopped node leaves the data with its age, and links to the other nodes", async () => {
    const [leader, own, other] = await cluster.roles();
    const page = await open(`${instances}?state=serving`, undefined, own);
    await table(page, "Instances").waitFor();
    await shows(page.getByRole("status"), /live.*leads/);
    await own.kill();
    await shows(banner(page), `The node at ${new URL(own.url).host} does not respond`);
    await hasOldDataAndNoActions(page);
    expect(await banner(page).getByRole("link").count()).toBe(2);
    for (const { id, url } of [leader, other]) {
      const href = await banner(page).getByRole("link", { name: id }).getAttribute("href");
      expect(href).toBe(`${url}/ui/${instances}?state=serving`);
    }
    await recovers(page);
  });

  test("without a majority the page has the node's data with its age, also when it is opened then", async () => {
    const [leader, own, other] = await cluster.roles();
    const page = await open(instances, undefined, own);
    await table(page, "Instances").waitFor();
    await Promise.all([leader.kill(), other.kill()]);
    await shows(banner(page), "The cluster has no leader");
    await hasOldDataAndNoActions(page);
    await page.reload();
    await shows(banner(page), "The cluster has no leader");
    await hasOldDataAndNoActions(page);
    await page.setViewportSize({ width: 400, height: 667 });
    await page.getByRole("cell").getByRole("link").first().click();
    await button(panel(page), "Close").click();
    await page.setViewportSize({ width: 1440, height: 900 });
    await recovers(page);
  });
});
