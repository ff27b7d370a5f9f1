// These tests need three nodes with a Docker host and a backup repository, which a Go test starts for them:
//
//   go test ./test/containers -run TestConsole
//
// With AS_PICTURES, a directory, they save each page at both widths.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import type { Backup, Group, Host, Instance } from "../../src/api/types";
import { last } from "../../src/format";
import { violations } from "../harness/axe";
import { launch, profile } from "../harness/browser";
import { until } from "../harness/cluster";
import { button, cells, eventually, faults, headline, shows, table, watch } from "../harness/page";
import { fits } from "../harness/pictures";

const { AS_BIN = "", AS_CACERT = "", AS_CONSOLE = "" } = process.env;
const markup = "<img src=x id=injected>";
const tokens = { editor: "", viewer: "" };
let browser: Browser;

// A restore starts several containers, which takes long beside other tests.
const workTimeout = 180_000;
vi.setConfig({ testTimeout: 2 * workTimeout });

async function asctl(words: string, ...more: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(join(AS_BIN, "asctl"), ["-n", "shop", ...words.split(" "), ...more]);
  return stdout.trim();
}

const get = async <T>(words: string): Promise<T> => JSON.parse(await asctl(`${words} -o json`));

async function serving(group: string): Promise<string[]> {
  const { instances = [] } = await get<{ instances?: Instance[] }>(`instance list ${group}`);
  return instances.filter((i) => i.state === "IN_SERVICE").map((i) => last(i.name));
}

function shell(group: string, script: string): Promise<string> {
  return asctl(`instance exec ${group} -- sh -c`, script);
}

function deploy(release: string): Promise<string> {
  process.env.RELEASE = release;
  return asctl("apply -f test/docker/compose.yaml --wait");
}

beforeAll(async () => {
  [browser] = await Promise.all([launch({ authority: AS_CACERT }), deploy("1")]);
  for (const role of ["editor", "viewer"] as const) {
    const output = await asctl(`token create --grant ${role}@shop --grant viewer@* --description`, markup);
    tokens[role] = /as_\S{20,}/.exec(output)?.[0] ?? "";
  }
});

afterEach(() => expect(faults.splice(0)).toEqual([]));
afterAll(() => browser?.close());

async function open(path: string, role: keyof typeof tokens = "editor"): Promise<Page> {
  const context = await profile(browser, { nodes: [{ url: AS_CONSOLE }] }, tokens[role]);
  onTestFinished(() => context.close());
  await watch(context);
  const page = await context.newPage();
  await page.goto(new URL(path, `${AS_CONSOLE}/ui/`).href);
  return page;
}

/** inspect checks that a page fits a phone and a laptop, and that markup has stayed text. */
async function inspect(page: Page, name: string): Promise<void> {
  await fits(page, name);
  expect(await page.locator("#injected").count()).toBe(0);
}

/** offersViewersNo checks that a viewer sees the text on the same page, and none of the buttons. */
async function offersViewersNo(buttons: RegExp, page: Page, text: RegExp): Promise<void> {
  await page.getByRole("button", { name: buttons }).first().waitFor();
  const viewer = await open(page.url(), "viewer");
  await shows(viewer.getByRole("main"), text);
  expect(await viewer.getByRole("button", { name: buttons }).count()).toBe(0);
  await viewer.close();
}

/** confirm returns what the dialog says when the work has ended. */
async function confirm(dialog: Locator, label: string): Promise<string> {
  await button(dialog, label).click();
  await dialog.getByText(/^(Succeeded|Failed)$/).waitFor({ timeout: workTimeout });
  return dialog.innerText();
}

const commandIn = async (dialog: Locator) => (await dialog.locator(".command code").innerText()).slice("asctl ".length);

test("a volume is backed up, and gets the backup that the dialog has shown", async () => {
  const backups = async () => (await get<{ backups?: Backup[] }>("volume backups")).backups ?? [];
  const page = await open("volumes");
  const dialog = page.getByRole("dialog");
  await shows(table(page, "Volumes"), /shop_data shop db engines\/h1 [\d.]+ \w*B dump none yet in \d+ \w+ none yet/);
  await page.getByRole("cell").getByRole("link", { name: "shop_data" }).click();

  await button(page, "Back up now").click();
  expect(await confirm(dialog, "Back up now")).toContain("Failed"); // the dump finds no rows
  await shows(dialog, markup);
  await inspect(page, "failure");
  await button(dialog, "Close").click();

  await shell("db", "echo first >/data/rows");
  await button(page, "Back up now").click();
  const backUp = await commandIn(dialog);
  expect(await confirm(dialog, "Back up now")).toContain("Succeeded");
  expect(await backups()).toHaveLength(1);
  await button(dialog, "Close").click();
  await offersViewersNo(/Back up|Restore/, page, /need the role editor@shop Backups .*B, dump/);

  await button(page, "Restore the newest").click();
  await shows(dialog, /gets the backup of .* replaces the data of shop_data on host h1/);
  await inspect(page, "restore");
  await shell("db", "echo the second >/data/rows");
  await asctl(backUp);
  expect(await confirm(dialog, "Restore the newest")).toContain("Succeeded");
  expect(await shell("db", "cat /data/rows")).toBe("first");
  await inspect(page, "restored");
  await button(dialog, "Close").click();

  await expect.poll(() => button(page, "Restore").count()).toBe(2);
  await inspect(page, "volume");
  await button(page, "Restore").last().click();
  await shows(dialog, ": 6 B, dump");
  const dryRun = await get(`${await commandIn(dialog)} --dry-run`);
  expect(dryRun).toMatchObject({ restores: [{ backup: { sizeBytes: "6" } }] });
  await button(dialog, "Close").click();
  expect(await violations(page)).toEqual([]);
  await button(page, "Close").click();
  await shows(
    page.getByRole("main"),
    "1 volume in use, 1 with a backup The last read of the backup repository has succeeded",
  );
  await asctl("volume try shop_data");
  await page.reload();
  await shows(table(page, "Volumes"), /dump .* in \d+ \w+ passed (just now|\d.* ago)/);
  await inspect(page, "volumes");
});

test("a service is rolled back", async () => {
  const [page] = await Promise.all([open("projects"), deploy("2")]);
  await shows(table(page, "Projects"), /shop shop db, web, worker (blind rule: worker )?shop.example.com/);
  await inspect(page, "projects");
  await page.getByRole("link", { name: "shop", exact: true }).click();
  await shows(table(page, "Services"), /web healthy 1 of 1 shop.example.com in pool edge\/web web@2 app successful/);
  await inspect(page, "project");
  await table(page, "Services").getByRole("link", { name: "web", exact: true }).click();
  await offersViewersNo(
    /Roll back/,
    page,
    /need the role operator@shop .*web@2 current .*web@1 before the last deploy/,
  );
  await inspect(page, "service");

  const dialog = page.getByRole("dialog");
  await button(page, "Roll back").click();
  await shows(dialog, /web@2 are replaced by web@1.*asctl group rollback web --wait -n shop/);
  expect(await confirm(dialog, "Roll back")).toContain("Succeeded");
  expect((await get<Group>("group get web")).refresh?.state).toBe("ROLLED_BACK");
  expect(await shell("web", "echo $RELEASE")).toBe("1");
  await button(dialog, "Close").click();
  await shows(table(page, "Versions"), /web@2 rolled back .*web@1 current/);
  await shows(page.getByRole("complementary"), markup); // in the name of who has asked
  await inspect(page, "rolled-back");
  expect(await violations(page)).toEqual([]);
});

test("a worker's group shows its backlog, who is busy, and the output of a hook", async () => {
  const [busy] = await serving("worker");
  await shell("worker", "echo >/tmp/busy");
  await asctl("metric put worker waiting=17");
  const page = await open("shop/groups/worker/instances");
  await page.getByRole("link", { name: "Work", exact: true }).click();
  await offersViewersNo(/Check who/, page, /needs the role editor@shop/);
  await eventually(async () => {
    await asctl("metric put worker waiting=17");
    expect(await headline(page).innerText()).toBe("worker has 2 instances in service for a backlog of 17");
  });
  await button(page, "Check who is busy").click();
  const answers = (await serving("worker")).map((id) => [id, expect.stringMatching(id === busy ? /^busy/ : /^idle/)]);
  await expect.poll(() => cells(table(page, "Who is busy"), "Instance", "Last answer")).toEqual(answers);
  expect(await violations(page)).toEqual([]);
  await page.getByRole("img", { name: "desired 2, in service 2, backlog 17" }).waitFor();
  await inspect(page, "work");
  await table(page, "Last jobs of hooks").getByRole("link").first().click();
  await shows(page.getByRole("complementary"), markup);
  await inspect(page, "output");
});

test("the hosts show what is in use", async () => {
  const page = await open("hosts", "viewer");
  await shows(table(page, "In use"), /engines\/h1 \d+ %/);
  const measure = async () => (await get<{ hosts: Host[] }>("host list --usage")).hosts[0]?.usage;
  const [[memory = "", disk = ""] = []] = await cells(table(page, "In use"), "Memory", "Disk");
  const mibIn = (text: string) => text.split(" of ").map((n) => Number.parseFloat(n.replaceAll(",", "")) * 1024);
  const { memoryTotalMib = 0, diskUsedMib = 0 } = await until("asctl has a measurement", measure);
  expect((mibIn(memory)[1] ?? 0) / memoryTotalMib).toBeCloseTo(1, 1);
  expect((mibIn(disk)[0] ?? 0) / diskUsedMib).toBeCloseTo(1, 1);
  await inspect(page, "hosts");
});

test("a service without a limit shows the memory that it needs, and its host counts that", async () => {
  const page = await open("shop/groups/worker/definition", "viewer");
  await shows(page.getByRole("main"), /Memory need \d+ MiB for each instance, as measured/);
  await inspect(page, "need");
  const host = await open("hosts?host=engines/h1", "viewer");
  await shows(host.getByRole("complementary"), /Memory needed \d+(\.\d\d?)? of .* Of that, without a limit \d+ MiB/);
  await inspect(host, "host");
});

test("a rollback that takes a volume away warns first", async () => {
  process.env.DATA = "other";
  await deploy("1");
  const page = await open("shop/projects/shop?service=db");
  await button(page, "Roll back").click();
  await shows(page.getByRole("dialog"), /Warning: .*no longer mounts volume shop_other/);
});
