// This test needs a node with a Docker host and LXD as its cloud, which a Go test starts for it:
//
//   go test ./test/containers -run TestConsoleShowsAHost
import { execFile } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import type { Instance } from "../../src/api/types";
import { last } from "../../src/format";
import { launch, profile } from "../harness/browser";
import { until } from "../harness/cluster";
import { cells, faults, headline, panel, row, shows, table, watch } from "../harness/page";
import { fits } from "../harness/pictures";

const { AS_BIN = "", AS_CACERT = "", AS_CONSOLE = "", LXD_SOCKET } = process.env;
const slow = 300_000;

async function asctl(words: string): Promise<string> {
  return (await promisify(execFile)(join(AS_BIN, "asctl"), words.split(" "))).stdout;
}

function serving(group: string): Promise<Instance> {
  const find = async () => {
    const { instances = [] }: { instances?: Instance[] } = JSON.parse(await asctl(`instance list ${group} -o json`));
    return instances.find((i) => i.state === "IN_SERVICE");
  };
  return until(`${group} serves`, find, slow);
}

/** freeze halts a machine's processes, so that its engine no longer responds. */
async function freeze(machine = ""): Promise<void> {
  const call = request({ socketPath: LXD_SOCKET, method: "PUT", path: `/1.0/instances/${machine}/state` });
  const [response] = await once(call.end(JSON.stringify({ action: "freeze" })), "response");
  expect(response.resume().statusCode).toBe(202);
}

test("a host is measured, another is rented for an instance, and that one is lost", { timeout: 2 * slow }, async () => {
  const browser = await launch({ authority: AS_CACERT });
  onTestFinished(() => browser.close());
  const token = /as_\S{20,}/.exec(await asctl("token create --grant admin@* --description test"))?.[0] ?? "";
  const context = await profile(browser, { nodes: [{ url: AS_CONSOLE }] }, token);
  await watch(context);
  const page = await context.newPage();
  await page.goto(`${AS_CONSOLE}/ui/hosts`);
  const gibibytes = expect.stringMatching(/^[\d.]+ of [\d.]+ GiB$/);
  await expect
    .poll(() => cells(table(page, "In use"), "Host", "CPU", "Memory", "Disk"))
    .toEqual([["engines/h1", expect.stringMatching(/^\d+ %$/), gibibytes, gibibytes]]);
  await fits(page, "measured");

  await asctl("apply -f test/docker/hosts.yaml");
  await asctl("host cordon engines/h1");
  await asctl("group set-desired work 1");
  await shows(page.getByRole("main"), "Group hosts has 0 of at most 1 host, 1 on the way");
  const machine = await serving("hosts");
  const worker = last((await serving("work")).name);
  const host = `engines/${last(machine.name)}`;
  await shows(row(page, host), /ready rented/);
  await row(page, host).getByRole("link").click();
  await page.mouse.move(0, 0);
  await shows(panel(page), /Kind rented Cause .*work/);
  await shows(table(page, "Instances"), `${worker} work in service`);
  await fits(page, "rented");

  await asctl("group pause hosts"); // or it would replace the host before the page shows it
  await freeze(machine.machineId);
  await expect.poll(() => headline(page).innerText(), { timeout: slow }).toMatch("1 of 2 hosts does not respond");
  await shows(panel(page), /State unreachable.* Silent since/);
  await fits(page, "unreachable");
  await expect.poll(() => panel(page).innerText(), { timeout: slow }).toMatch(/State\s+lost/);
  await shows(page.getByRole("main"), `${host} is lost`);
  await expect.poll(() => table(page, "Instances").getByText("in service", { exact: true }).count()).toBe(0);
  await expect.poll(() => cells(table(page, "In use"), "Host")).toEqual([["engines/h1"]]);
  expect(await page.getByRole("main").innerText()).not.toContain("`");
  await fits(page, "lost");
  expect(faults).toEqual([]);
});
