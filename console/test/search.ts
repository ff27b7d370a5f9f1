import { describe, expect, onTestFinished, test } from "vitest";
import type { Instance } from "../src/api/types";
import { manifest } from "./harness/cluster";
import { fits } from "./harness/pictures";
import {
  cells,
  cluster,
  eventually,
  idOf,
  instancesOf,
  newGroup,
  newProfile,
  newToken,
  open,
  panel,
  shows,
  table,
} from "./world";

const empty = { minSize: 0, maxSize: 1, configuration: "app" };

/** inNamespace creates a namespace with documents for one test. */
async function inNamespace(namespace: string, ...documents: [kind: string, name: string, spec: object][]) {
  await cluster.asctl("namespace", "create", namespace);
  await cluster.apply(...documents.map(([kind, name, spec]) => ({ kind, metadata: { name, namespace }, spec })));
  onTestFinished(async () => {
    await cluster.asctl("delete", "-f", "manifest.yaml", "--yes", "--force", "--wait");
    await cluster.asctl("namespace", "delete", namespace, "--yes");
  });
}

describe("the server searches", () => {
  test("the events of exactly one group, behind 500 others, and page by page", async () => {
    const [id = ""] = await newGroup("mart", 1);
    await cluster.apply(manifest("Group", "mart-admin", empty));
    await inNamespace("staging", ["Configuration", "app", { provider: "sim" }], ["Group", "mart", empty]);
    const change = (n: number) => cluster.api(`namespaces/default/groups/mart-admin:${n % 2 ? "resume" : "pause"}`, {});
    for (let n = 0; n < 510; n++) await change(n);

    const page = await open("default/groups/mart");
    await page.getByRole("navigation", { name: "Group" }).getByRole("link", { name: "Events" }).click();
    await page.mouse.move(0, 0);
    const groups = async () => [...new Set((await cells(table(page, "Events"), "Group")).flat())].sort();
    await expect.poll(groups).toEqual(["mart"]);
    expect(await cells(table(page, "Events"), "Group")).toHaveLength((await cluster.events("mart")).length - 1);
    await fits(page, "events");
    await page.setViewportSize({ width: 400, height: 900 });
    await shows(
      table(page, "Events"),
      new RegExp(`mart instance state ${id} In service.*mart activity started activity \\d+`),
    );
    await page.setViewportSize({ width: 1280, height: 900 });

    const filter = page.getByRole("searchbox");
    await filter.fill("staging/mart");
    await expect.poll(groups).toEqual(["staging/mart"]);
    await filter.fill("Mart ");
    await expect.poll(groups).toEqual(["mart", "staging/mart"]);
    for (const nothing of ["mar", "a/b/c", "ü?&"]) {
      await filter.fill(nothing);
      await shows(page.getByRole("main"), "No event matches");
      await filter.fill("mart-admin");
      await expect.poll(groups).toEqual(["mart-admin"]);
    }

    await page.getByLabel("Type").selectOption("GROUP_PAUSED");
    const types = async () => (await cells(table(page, "Events"), "Type")).flat();
    await expect.poll(types).toEqual(Array(100).fill("group paused"));
    for (const _ of [2, 3]) {
      const answered = page.waitForResponse(/beforeIndex/);
      await page.getByRole("link", { name: "Older events" }).click();
      await answered;
      await page.reload();
    }
    await expect.poll(types).toEqual(Array(55).fill("group paused"));
    expect(await page.getByRole("link", { name: "Older events" }).count()).toBe(0);
    await page.getByRole("link", { name: "Newest events" }).click();
    await expect.poll(types).toHaveLength(100);
  });

  test("an instance by its id, also one that has ended, but not for a caller of another namespace", async () => {
    const [id = ""] = await newGroup("sought", 1);
    const page = await open("");
    await page.getByRole("searchbox").fill(` ${id}`);
    await shows(table(page, "Instances"), `${id} sought in service`);
    await fits(page, "found-instance");
    await cluster.setDesired("sought", 0);
    await shows(table(page, "Instances"), `${id} sought terminated`);
    await page.getByRole("link", { name: id }).click();
    await shows(panel(page), id);

    const other = await open(`?q=${id}`, await newProfile(await newToken("viewer@team")));
    await shows(other.getByRole("main"), "No instance matches");
  });

  test("a namespace by its name, with its groups", async () => {
    const page = await open("?q=team");
    await expect.poll(() => cells(table(page, "Groups"), "Group")).toEqual([["team/api"]]);
    await fits(page, "found-namespace");
    await page.getByRole("searchbox").fill("tea");
    await page.getByRole("link", { name: "team", exact: true }).click();
    await expect.poll(() => page.getByLabel("Namespace", { exact: true }).inputValue()).toBe("team");
  });

  test("the instances of a host", async () => {
    const page = await open("hosts?host=rack/h1");
    await eventually(async () => {
      const { instances } = await cluster.api<{ instances: Instance[] }>(
        "namespaces/-/groups/-/instances?pageSize=1000",
      );
      const own = instances.filter((i) => i.provider === "rack" && i.host === "h1").map(idOf);
      expect(own).not.toEqual([]);
      expect(await table(page, "Instances").getByRole("link").allInnerTexts()).toEqual(own);
    });
    await fits(page, "host");
    const id = idOf((await instancesOf("web")).find((i) => i.host === "h1") ?? {});
    await page.getByRole("link", { name: id }).click();
    await page.waitForURL(`**/default/groups/web/instances?instance=${id}`);
  });

  test("findings beyond the first hundred", async () => {
    const ids = Array.from({ length: 105 }, (_, n) => `g${n}`);
    await inNamespace(
      "many",
      ["Configuration", "app", { provider: "sim" }],
      ...ids.map((id): [string, string, object] => ["Group", id, empty]),
    );
    await Promise.all(ids.map((id) => cluster.api(`namespaces/many/groups/${id}:pause`, {})));
    // The cluster has findings of its own.
    const { totalSize } = await cluster.api<{ totalSize: number }>("namespaces/many/findings");

    const page = await open("?namespace=many");
    const subjects = page.getByRole("list", { name: "Findings" }).locator(".subject > :first-child");
    await page.getByRole("link", { name: `Show ${totalSize - 3} more` }).click();
    await expect.poll(() => subjects.count()).toBe(100);
    const first = await subjects.allInnerTexts();
    await page.getByRole("navigation", { name: "Pages of findings" }).getByRole("link", { name: "Next page" }).click();
    await expect.poll(() => subjects.count()).toBe(totalSize - 100);
    expect(await page.evaluate(() => scrollY)).toBe(0);
    const ofGroups = [...first, ...(await subjects.allInnerTexts())].filter((subject) => subject.startsWith("many/"));
    expect(ofGroups.sort()).toEqual(ids.map((id) => `many/${id}`).sort());
    await fits(page, "findings");
    await page.getByRole("link", { name: "Show fewer findings" }).click();
    await expect.poll(() => subjects.allInnerTexts()).toEqual(first.slice(0, 3));
  });
});
