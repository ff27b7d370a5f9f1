import type { Locator } from "playwright-core";
import { describe, expect, test } from "vitest";
import { violations } from "./harness/axe";
import { button, cluster, idOf, instancesOf, newGroup, newProfile, open, panel, shows } from "./world";

describe("axe finds nothing serious, light and dark", () => {
  const group = "default/groups/web";
  test.for(["", group, `${group}/definition`, "cluster", "events?group=web"])("/ui/%s", async (path) => {
    const page = await open(path);
    await page.getByRole("table").first().waitFor();
    expect(await violations(page)).toEqual([]);
  });

  test.for([`${group}/instances`, `${group}/activities`, "hosts"])("/ui/%s with a panel", async (path) => {
    const page = await open(path);
    await page.getByRole("cell").getByRole("link").first().click();
    await panel(page).waitFor();
    expect(await violations(page)).toEqual([]);
  });

  test("the dialog", async () => {
    const page = await open(`${group}/instances`);
    await button(page, "Set desired").click();
    await page.getByRole("spinbutton").fill("2");
    await shows(page.getByRole("dialog"), "Removes");
    expect(await violations(page)).toEqual([]);
  });

  test("the form to sign in", async () => {
    const page = await open("", await newProfile("wrong"));
    await page.getByRole("alert").waitFor();
    expect(await violations(page)).toEqual([]);
  });
});

const hasFocus = (element: Locator) => element.evaluate((e) => e === document.activeElement);

/** use presses Tab until the element has the focus, which must be visible, and then Enter. */
async function use(element: Locator): Promise<void> {
  const { keyboard } = element.page();
  await expect.poll(() => element.isEnabled()).toBe(true);
  for (let presses = 0; !(await hasFocus(element)); presses++) {
    if (presses === 100) throw new Error(`Tab does not reach ${element}`);
    await keyboard.press("Tab");
  }
  expect(await element.evaluate((e) => getComputedStyle(e).outlineStyle)).not.toBe("none");
  await keyboard.press("Enter");
}

test("the keyboard alone signs in, finds an instance, changes it and reaches every page", async () => {
  const [id = ""] = await newGroup("keys", 1);
  const page = await open("", await newProfile(""));
  const link = (name: string) => page.getByRole("link", { name, exact: true }).first();
  await expect.poll(() => hasFocus(page.getByLabel("Token"))).toBe(true);
  await page.keyboard.insertText(cluster.admin);
  await page.keyboard.press("Enter");
  await use(link("keys"));
  await use(link("Instances"));
  await use(link(id));
  await expect.poll(() => hasFocus(panel(page))).toBe(true);

  // Escape closes the dialog and not the panel, and the focus returns each time.
  const [protect, dialog] = [button(panel(page), "Protect"), page.getByRole("dialog")];
  await use(protect);
  await dialog.waitFor();
  await page.keyboard.press("Escape");
  await expect.poll(() => hasFocus(protect)).toBe(true);
  await use(protect);
  await use(button(dialog, "Protect"));
  await dialog.waitFor({ state: "hidden" });
  expect((await instancesOf("keys")).map((i) => [idOf(i), i.protected])).toEqual([[id, true]]);
  await page.keyboard.press("Escape");
  await expect.poll(() => hasFocus(link(id))).toBe(true);

  for (const name of [
    "Activities",
    "Requests",
    "Jobs",
    "Definition",
    "Projects",
    "Volumes",
    "Hosts",
    "Cluster",
    "Events",
  ]) {
    await use(link(name));
    await expect.poll(() => page.title()).toContain(name);
  }
});
