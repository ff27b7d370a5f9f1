import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import type { Instance } from "../src/api/types";
import { launch, profile } from "./harness/browser";
import { Cluster, manifest, until } from "./harness/cluster";
import { button, faults, watch } from "./harness/page";

export * from "./harness/page";

export let cluster: Cluster;
let browser: Browser;
const contexts: BrowserContext[] = [];

export const web = "namespaces/default/groups/web";
export const poolPort = 17500;

beforeAll(async () => {
  const host = (zone: string) => ({ zone, "cpu-millis": 4000, "memory-mib": 8192 });
  cluster = await Cluster.start({
    compute: {
      sim: { type: "sim", directory: "sim" },
      rack: { type: "sim", directory: "rack", hosts: { h1: host("a"), h2: host("a") } },
      broken: { type: "sim", directory: "broken", "failure-rate": 1 },
      local: { type: "process", directory: "instances", cgroups: "off" },
    },
    balancer: { edge: { type: "builtin", pools: { web: { listen: `NODE:${poolPort}`, mode: "http" } } } },
  });
  [browser] = await Promise.all([launch(cluster), populate()]);
});

/** populate makes the groups that tests only look at. A test that changes a group makes its own. */
async function populate(): Promise<void> {
  await cluster.asctl("namespace", "create", "team");
  const inTeam = (kind: string, name: string, spec: object) => ({ kind, metadata: { name, namespace: "team" }, spec });
  await cluster.apply(
    manifest("Configuration", "app", { provider: "sim" }),
    manifest("Configuration", "web", { provider: "rack", cpuMillis: 500, memoryMib: 512 }),
    manifest("Configuration", "bad", { provider: "broken" }),
    manifest("Group", "web", { minSize: 1, maxSize: 8, desiredCapacity: 3, configuration: "web" }),
    manifest("Group", "failing", { minSize: 1, maxSize: 2, configuration: "bad" }),
    manifest("Rule", "web/add-two", { simple: { adjustment: 2 } }),
    manifest("AlarmTask", "web/busy", {
      metric: { source: "push", name: "queue" },
      comparison: "GREATER_THAN",
      threshold: 90,
      rules: ["add-two"],
    }),
    manifest("ScheduledTask", "web/new-year", { cron: "0 7 1 1 *", capacity: { maxSize: 8 } }),
    manifest("LifecycleHook", "web/save-logs", { transition: "TERMINATING", heartbeatTimeout: "2m" }),
    inTeam("Configuration", "app", { provider: "sim" }),
    inTeam("Group", "api", { minSize: 0, maxSize: 4, desiredCapacity: 2, configuration: "app" }),
  );
  await serving("web", 3);
}

afterEach(async () => {
  await Promise.all(contexts.splice(0).map((context) => context.close()));
  expect(faults.splice(0)).toEqual([]);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** newProfile returns a profile that lasts for one test, unless it is `lasting`. */
export async function newProfile(token = cluster.admin, lasting = false): Promise<BrowserContext> {
  const context = await profile(browser, cluster, token);
  if (!lasting) contexts.push(context);
  await watch(context);
  return context;
}

/** open shows a path below /ui/ in a new tab. */
export async function open(path: string, context?: BrowserContext, node = cluster.nodes[0]): Promise<Page> {
  const page = await (context ?? (await newProfile())).newPage();
  await page.goto(`${node.url}/ui/${path}`);
  return page;
}

export async function newToken(grant: string, description = "test", ...flags: string[]): Promise<string> {
  const output = await cluster.asctl("token", "create", "--description", description, "--grant", grant, ...flags);
  const token = /as_\S{20,}/.exec(output)?.[0];
  if (!token) throw new Error(`no token in ${output}`);
  return token;
}

export async function signIn(page: Page, token: string): Promise<void> {
  await page.getByLabel("Token").fill(token);
  await button(page, "Sign in").click();
}

/** newGroup makes a group of the configuration "app", and returns the ids of its instances when they serve. */
export async function newGroup(id: string, size: number, more: object = {}): Promise<string[]> {
  await cluster.apply(
    manifest("Group", id, { minSize: 0, maxSize: 9, desiredCapacity: size, configuration: "app", ...more }),
  );
  return serving(id, size);
}

export async function instancesOf(group: string): Promise<Instance[]> {
  return (
    (await cluster.api<{ instances?: Instance[] }>(`namespaces/default/groups/${group}/instances`)).instances ?? []
  );
}

export function serving(group: string, size: number): Promise<string[]> {
  return until(`${size} instances of ${group} serve`, async () => {
    const all = await instancesOf(group);
    return all.length === size && all.every((i) => i.state === "IN_SERVICE") ? all.map(idOf) : undefined;
  });
}

export function idOf({ name = "" }: { name?: string }): string {
  return name.split("/").at(-1) ?? "";
}

/** requestsIn returns the paths that a page asks for when its clock, which must be installed, jumps by minutes. */
export async function requestsIn(page: Page, minutes: number): Promise<string[]> {
  const asked = await page.evaluateHandle(() => {
    const [paths, send] = [[] as string[], fetch];
    window.fetch = (path, options) => {
      paths.push(String(path));
      return send(path, options);
    };
    return paths;
  });
  for (let n = 0; n < minutes; n++) await page.clock.fastForward(60_000);
  return asked.jsonValue();
}
