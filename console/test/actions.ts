import type { Locator, Page, Route } from "playwright-core";
import { describe, expect, test } from "vitest";
import type { Group, Host, Instance } from "../src/api/types";
import { manifest, until } from "./harness/cluster";
import {
  button,
  cluster,
  headline,
  idOf,
  instancesOf,
  newGroup,
  newProfile,
  newToken,
  open,
  panel,
  serving,
  shows,
} from "./world";

let operator: Promise<string> | undefined;

async function operate(path: string): Promise<Page> {
  operator ??= newToken("operator@*");
  return open(path, await newProfile(await operator));
}

/** perform goes through the dialog of an action. It must show the command, which asctl must accept, and the preview. */
async function perform(
  within: Locator,
  label: string,
  command: string,
  preview: string | RegExp,
  input?: number | string,
) {
  const dialog = within.page().getByRole("dialog");
  await button(within, label).click();
  if (typeof input === "number") await dialog.getByRole("spinbutton").fill(String(input));
  if (typeof input === "string") await dialog.getByRole("checkbox", { name: input }).check();
  await shows(dialog, preview);
  const shown = await dialog.locator(".command code").innerText();
  expect(shown).toBe(`asctl ${command}`);
  await cluster.asctl(...shown.split(" ").slice(1), "--dry-run", "--yes");
  const sent = within.page().waitForRequest((request) => request.postData()?.includes("requestId") ?? false);
  await button(dialog, label).click();
  if (command.includes("--wait")) {
    await shows(dialog, "Succeeded");
    await button(dialog, "Close").click();
  }
  await dialog.waitFor({ state: "hidden" });
  // The node refuses the id unless asctl's request is the same.
  await cluster.asctl(
    ...shown.split(" ").slice(1),
    "--request-id",
    (await sent).postDataJSON().requestId,
    "--dry-run",
    "--yes",
  );
}

describe("each action works, and asctl accepts its command", () => {
  test("set desired, pause, resume, execute a rule", async () => {
    await newGroup("sized", 2);
    await cluster.apply(manifest("Rule", "sized/grow", { simple: { adjustment: 2 } }));
    const main = (await operate("default/groups/sized/definition")).getByRole("main");
    await perform(main, "Set desired", "group set-desired sized 1", /from 2 to 1\. Removes i-\w+: \w/, 1);
    await serving("sized", 1);
    await perform(main, "Pause", "group pause sized", "Nothing new starts");
    expect((await cluster.group("sized")).state).toBe("PAUSED");
    await perform(main, "Resume", "group resume sized", "take effect");
    expect((await cluster.group("sized")).state).toBe("ACTIVE");
    await perform(main, "Execute", "rule execute sized/grow", "from 1 to 3. Launches 2 instances");
    await serving("sized", 3);

    // The response is lost, while the person tries to leave.
    const page = main.page();
    const dialog = page.getByRole("dialog");
    await page.getByRole("link", { name: "Instances", exact: true }).click();
    await page.getByRole("link", { name: "Definition" }).click();
    await button(main, "Execute").click();
    await shows(dialog, "from 3 to 5");
    let held: Route | undefined;
    await page.route(/:execute/, (route) => {
      if (route.request().postDataJSON().validateOnly) return route.continue();
      held = route;
    });
    await button(dialog, "Execute").click();
    await shows(dialog, "The request is under way");
    for (let n = 0; n < 2; n++) await page.keyboard.press("Escape");
    await page.goBack();
    const route = await until("the request is sent", async () => held);
    await cluster.api("namespaces/default/groups/sized/rules/grow:execute", route.request().postDataJSON());
    await route.abort();
    await shows(dialog, "The change may have been made");
    await cluster.asctl(...(await dialog.locator(".command code").innerText()).split(" ").slice(1));
    expect((await cluster.group("sized")).desiredCapacity).toBe(5);
  });

  test("set desired offers an override where a rule would undo the size", async () => {
    await newGroup("sale", 2);
    await cluster.apply(
      manifest("Rule", "sale/always", { window: { cron: "* * * * *", duration: "1h", capacity: 2 } }),
    );
    const page = await operate("default/groups/sale");
    const main = page.getByRole("main");
    const dialog = page.getByRole("dialog");
    await button(main, "Set desired").click();
    await dialog.getByRole("spinbutton").fill("1");
    await button(dialog, "Keep it for a time").click();
    await dialog.getByRole("textbox").fill("repair");
    await shows(dialog, "asctl group override sale --max 1 --for 120m --reason 'repair'");
    await shows(dialog, "Desired capacity will be 1");
    await button(dialog, "Override").click();
    await shows(main, /overridden by .+ until .* \(repair\)/);
    await serving("sale", 1);
    await perform(main, "End override", "group override sale --clear", "Desired capacity will be 2");
    await perform(main, "Pause", "group pause sale --for 30m", "Nothing new starts", 30);
    await shows(main, /paused by .+ until/);
  });

  test("in another namespace; a refusal or a closed dialog changes nothing", async () => {
    const page = await operate("team/groups/api/instances");
    const dialog = page.getByRole("dialog");
    const desired = async () => (await cluster.api<Group>("namespaces/team/groups/api")).desiredCapacity;
    await button(page, "Set desired").click();
    await dialog.getByRole("spinbutton").fill("2.5");
    await shows(dialog, "2.5 is not a whole number");
    await dialog.getByRole("spinbutton").fill("40");
    await shows(dialog, "40 is above the maximum 4");
    expect(await button(dialog, "Set desired").isDisabled()).toBe(true);
    await dialog.getByRole("spinbutton").fill("4");
    await shows(dialog, "from 2 to 4");
    await button(dialog, "Close").click();
    expect(await desired()).toBe(2);
    await perform(page.getByRole("main"), "Set desired", "group set-desired api 3 -n team", "from 2 to 3", 3);
    expect(await desired()).toBe(3);
  });

  test("protect, standby, their reverses, and remove", async () => {
    const [id] = await newGroup("fleet", 2);
    const side = panel(await operate(`default/groups/fleet/instances?instance=${id}`));
    const instance = () => cluster.api<Instance>(`namespaces/default/groups/fleet/instances/${id}`);
    await perform(side, "Protect", `instance protect fleet/${id}`, "No scale-in chooses it");
    expect((await instance()).protected).toBe(true);
    await perform(side, "Unprotect", `instance unprotect fleet/${id}`, "may choose it again");
    expect((await instance()).protected).toBeFalsy();
    await perform(
      side,
      "Enter standby",
      `instance enter-standby fleet/${id} --decrement`,
      "from 2 to 1",
      "Lower desired",
    );
    await expect.poll(instance).toMatchObject({ state: "STANDBY" });
    await perform(side, "Exit standby", `instance exit-standby fleet/${id}`, "from 1 to 2");
    await serving("fleet", 2);
    await perform(side, "Remove", `instance remove fleet/${id} --decrement`, "from 2 to 1", "Lower desired");
    expect(await serving("fleet", 1)).not.toContain(id);
  });

  test("complete a hook", async () => {
    await newGroup("hooked", 0);
    await cluster.apply(
      manifest("LifecycleHook", "hooked/warm-up", { transition: "LAUNCHING", heartbeatTimeout: "1h" }),
    );
    await cluster.setDesired("hooked", 2);
    const complete = async (label: string, preview: string, except = "") => {
      const waits = (i: Instance) => i.state === "PENDING_WAIT" && idOf(i) !== except;
      const id = idOf(await until("an instance waits", async () => (await instancesOf("hooked")).find(waits)));
      const side = panel(await operate(`default/groups/hooked/instances?instance=${id}`));
      await shows(side, "State waiting to join");
      expect(await side.innerText()).not.toMatch(/pending.wait/i);
      await perform(
        side,
        label,
        `hook complete hooked --instance ${id} --hook warm-up --result ${label.toUpperCase()}`,
        preview,
      );
      return id;
    };
    const continued = await complete("Continue", "goes on");
    const abandoned = await complete("Abandon", "removed and replaced", continued);
    const instance = (id: string) => cluster.api<Instance>(`namespaces/default/groups/hooked/instances/${id}`);
    await expect.poll(() => instance(continued)).toMatchObject({ state: "IN_SERVICE" });
    await expect.poll(() => instance(abandoned)).toMatchObject({ state: "TERMINATED" });
  });

  test("cordon, drain and their reverses", async () => {
    // Protected instances block the drain, so it lasts until it is cancelled.
    const ids = (await instancesOf("web")).map(idOf);
    await cluster.api("namespaces/default/groups/web/instances:setProtection", { instances: ids, protected: true });
    const name = `rack/${(await instancesOf("web"))[0]?.host}`;
    const side = panel(await operate(`hosts?host=${name}`));
    const host = () => cluster.api<Host>(`hosts/${name}`);
    await perform(side, "Cordon", `host cordon ${name}`, "takes no new instances");
    expect((await host()).schedulable).toBeFalsy();
    const other = name === "rack/h1" ? "rack/h2" : "rack/h1";
    await cluster.asctl("host", "cordon", other);
    const warnings = /Warning: Instance web\/i-\w+ stays: .*protected.*Warning: group web may shrink/;
    await perform(side, "Drain", `host drain ${name}`, warnings);
    await cluster.asctl("host", "uncordon", other);
    await shows(headline(side.page()), /^1 of \d+ hosts takes no new instances/);
    await shows(side, /protected/);
    await perform(side, "Cancel drain", `host cancel-drain ${name}`, "stays cordoned");
    expect((await host()).drain).toBeUndefined();
    await perform(side, "Uncordon", `host uncordon ${name}`, "takes new instances again");
    expect((await host()).schedulable).toBe(true);
  });

  test("refresh, continue, roll back and cancel", async () => {
    const configure = (version: string) =>
      cluster.apply(manifest("Configuration", "shop", { provider: "sim", env: { V: version } }));
    await configure("1");
    await newGroup("shop", 2, { configuration: "shop", rollout: { requireApproval: true, bakeTime: "1h" } });
    await configure("2");
    const main = (await operate("default/groups/shop")).getByRole("main");
    const state = async () => (await cluster.group("shop")).refresh?.state;
    await perform(main, "Start refresh", "group refresh shop", "Replaces 2 instances by shop@2");
    await shows(main, /Refresh 1, from shop@1 to shop@2.*Canary,? now/);
    await perform(main, "Continue", "group continue-refresh shop", "wait ends");
    await shows(main, /Bake,? now.*2 of 2 instances replaced/);
    const [kept = ""] = (await instancesOf("shop"))
      .filter((i) => i.state === "IN_SERVICE" && i.configuration?.version === 2)
      .map(idOf);
    await cluster.asctl("instance", "protect", `shop/${kept}`);
    await main.page().setViewportSize({ width: 375, height: 300 });
    await button(main, "Roll back").click();
    const dialog = main.page().getByRole("dialog");
    await shows(dialog, `Warning: a rollback skips protected instances: instance ${kept}`);
    const { y = Number.NaN, height = 0 } = (await button(dialog, "Close").boundingBox()) ?? {};
    expect(y + height).toBeLessThan(300);
    await button(dialog, "Close").click();
    await main.page().setViewportSize({ width: 1440, height: 900 });
    await cluster.asctl("instance", "unprotect", `shop/${kept}`);
    await perform(main, "Roll back", "group rollback shop --wait", "by shop@1");
    expect(await state()).toBe("ROLLED_BACK");
    await perform(main, "Start refresh", "group refresh shop --all", "by shop@2", "Replace all");
    await perform(main, "Cancel refresh", "group cancel-refresh shop", "canaries leave");
    await expect.poll(state).toBe("CANCELLED");
  });
});

describe("a dialog stays with the refresh for which it was opened", () => {
  async function openFor(id: string, label: string, preview: string, page: Page) {
    const deploy = (version: string) =>
      cluster.apply(manifest("Configuration", id, { provider: "sim", env: { V: version } }));
    await deploy("1");
    await newGroup(id, 1, { configuration: id, rollout: { onChange: "REFRESH", requireApproval: true } });
    await deploy("2");
    await page.goto(new URL(`default/groups/${id}`, page.url()).href);
    await button(page, label).click();
    await shows(page.getByRole("dialog"), preview);
    await deploy("3");
    await until("refresh 2 runs", async () => (await cluster.group(id)).refresh?.id === 2);
    return page.getByRole("dialog");
  }

  test("a rollback says that a newer deploy has begun", async () => {
    const dialog = await openFor("overtaken", "Roll back", "Takes refresh 1 back", await operate(""));
    await shows(dialog, "Refresh 2 to overtaken@3 has begun");
    expect(await button(dialog, "Roll back").isDisabled()).toBe(true);
  });

  test("a click cancels no refresh that the page has not heard of", async () => {
    const page = await operate("");
    await page.route(/events:watch/, () => {});
    const dialog = await openFor("unheard", "Cancel refresh", "canaries leave", page);
    await button(dialog, "Cancel refresh").dispatchEvent("click");
    await shows(dialog, "Refresh 2 to unheard@3 has begun");
    expect((await cluster.group("unheard")).refresh?.state).toBe("CANARY");
  });
});
