import type { Locator } from "playwright-core";
import { describe, expect, test } from "vitest";
import {
  button,
  cells,
  cluster,
  isLive,
  newProfile,
  newToken,
  open,
  panel,
  requestsIn,
  shows,
  signIn,
  table,
} from "./world";

describe("access", () => {
  test("a token is kept for the tab, or remembered, and never in a cookie", async () => {
    const context = await newProfile("");
    const page = await open("hosts", context);
    const kept = () =>
      page.evaluate(() =>
        [sessionStorage, localStorage].map((s) => Object.values(s).filter((v) => /^as_/.test(v)).length),
      );
    await signIn(page, cluster.admin);
    await table(page, "Hosts").waitFor();
    expect(await kept()).toEqual([1, 0]);
    await button(page, "Sign out").click();
    await page.getByLabel("Remember").check();
    expect(await kept()).toEqual([0, 0]);
    await signIn(page, cluster.admin);
    await table(await open("hosts", context), "Hosts").waitFor();
    expect(await kept()).toEqual([0, 1]);
    expect(await context.cookies()).toEqual([]);
  });

  test("signing out ends all tabs, also one that is away meanwhile", async () => {
    const context = await newProfile("");
    const [first, second, away] = [
      await open("hosts", context),
      await open("hosts", context),
      await open("hosts", context),
    ];
    for (const page of [first, second, away]) {
      await signIn(page, cluster.admin);
      await table(page, "Hosts").waitFor();
    }
    await away.goto("about:blank");
    await button(first, "Sign out").click();
    await second.getByLabel("Token").waitFor();
    expect(await second.evaluate(() => sessionStorage.length)).toBe(0);
    await away.goBack();
    await away.getByLabel("Token").waitFor();
  });

  test("a wrong token is sent once: a 401 stops all requests", async () => {
    const context = await newProfile("");
    await context.clock.install();
    const page = await open("", context);
    const sent: string[] = [];
    page.on("request", (request) => request.headers().authorization && sent.push(new URL(request.url()).pathname));
    await signIn(page, "as_wrong");
    await shows(page.getByRole("alert"), /token/i);
    expect(await requestsIn(page, 3)).toEqual([]);
    expect(sent).toEqual(["/v1/caller"]);
  });

  test("a viewer gets no button for an action, but the missing role", async () => {
    const context = await newProfile(await newToken("viewer@*"));
    const refused = async (where: Locator, role: string, ...labels: string[]) => {
      await shows(where, `need the role ${role}`);
      for (const label of labels) expect(await button(where, label).count(), label).toBe(0);
    };
    const page = await open("default/groups/web/instances", context);
    await page.getByRole("cell").getByRole("link").first().click();
    await refused(page.getByRole("main"), "operator@default", "Set desired", "Pause", "Start refresh");
    await refused(panel(page), "operator@default", "Remove", "Protect", "Enter standby");
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "Definition" }).click();
    await refused(table(page, "Rules"), "executor@default", "Execute");
    await refused(panel(await open("hosts?host=rack/h1", context)), "operator@*", "Cordon", "Drain");
  });

  test("a grant for one namespace shows that one, and the API's refusal for the rest", async () => {
    const page = await open("", await newProfile(await newToken("operator@team")));
    await expect.poll(() => cells(table(page, "Groups"), "Group")).toEqual([["team/api"]]);
    await isLive(page);
    await page.getByRole("link", { name: "team/api" }).click();
    expect(await button(page, "Pause").isEnabled()).toBe(true);
    await page.getByRole("link", { name: "Hosts" }).click();
    await shows(page.getByRole("alert"), /ListHosts|may not|permission/i);
  });
});
