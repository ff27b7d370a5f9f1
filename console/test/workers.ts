import { describe, expect, onTestFinished, test } from "vitest";
import type { Finding } from "../src/api/types";
import { manifest } from "./harness/cluster";
import { button, cluster, newGroup, newProfile, newToken, open, shows, table } from "./world";

describe("workers", () => {
  test("the definition has the settings of work, and the sources that the group reads", async () => {
    await newGroup("runner", 0, { busyCheck: { metric: "busy" }, singleUse: true, maxLaunchesPerHour: 20 });
    await cluster.apply(
      manifest("MetricSource", "jobs", { httpJson: { url: "http://forge/jobs?key=hidden", jq: ".total" } }),
      manifest("MetricSource", "unread", { redis: { url: "redis://redis" } }),
      manifest("Rule", "runner/jobs", { enabled: false, load: { metric: { source: "jobs" }, perInstance: 1 } }),
    );
    const page = await open("default/groups/runner/definition");
    await shows(page.getByRole("main"), /Busy check metric busy, for at most 60 min Single use .* at most 20 an hour/);
    await shows(table(page, "Metric sources"), /jobs JSON http:\/\/forge\/jobs \.total ?$/);
  });

  test("the jobs of a hook are shown although they run in another group", async () => {
    await cluster.apply(manifest("Configuration", "tools", { provider: "local", command: ["true"] }));
    await newGroup("tools", 0, { configuration: "tools" });
    await newGroup("enrolled", 0);
    const job = { command: ["sh", "-c", "echo enrolls $AS_HOOK_INSTANCE"] };
    await cluster.apply(
      manifest("LifecycleHook", "enrolled/enroll", { transition: "LAUNCHING", jobGroup: "tools", job }),
    );
    await cluster.setDesired("enrolled", 1);
    const page = await open("default/groups/enrolled/work");
    await table(page, "Last jobs of hooks in group tools").getByRole("link").click();
    await shows(page.getByRole("complementary"), /enrolls i-\w+/);
  });

  test("the output of a job reads as on a terminal", async () => {
    await cluster.apply(manifest("Configuration", "fetcher", { provider: "local", command: ["true"] }));
    await newGroup("fetcher", 0, { configuration: "fetcher" });
    const output = String.raw`\033[?25l10%%\r50%%\r\033[2K\033[32m100%%\033[0m\r\ndone\r\n`;
    await cluster.asctl("job", "run", "fetcher", "--", "printf", output);
    const page = await open("default/groups/fetcher/jobs");
    await table(page, "Jobs").getByRole("link").click();
    await expect.poll(() => page.locator(".log").textContent()).toBe("100%\ndone\n");
  });

  test("a rule that only observes says so beside its backlog, and its formula has a chart of each input", async () => {
    await newGroup("observed", 0);
    const inputs = { jobs: { name: "jobs" }, size: { group: "web", source: "group", name: "desired" } };
    const load = { metric: { formula: "jobs / size", inputs }, perInstance: 1 };
    await cluster.apply(manifest("Rule", "observed/queue", { mode: "OBSERVE", load }));
    const page = await open("default/groups/observed/work");
    await shows(page.getByRole("main"), "Rule queue only observes, and changes no size:");
    await page.getByRole("link", { name: "Overview" }).click();
    await shows(page.getByRole("main"), "Formula: jobs / size");
    await page.getByLabel("Metric").selectOption("input size of rule queue");
    await page.getByRole("img", { name: "Present values: size 3" }).waitFor();
  });

  test("a queue that stands and a blind rule show wherever the group's health does", async () => {
    const metadata = { name: "stuck", labels: { "compose-project": "mail" } };
    await cluster.apply({ kind: "Group", metadata, spec: { minSize: 1, maxSize: 1, configuration: "app" } });
    onTestFinished(async () => void (await cluster.asctl("group", "delete", "stuck", "--force", "--yes")));
    // A queue has to stand for five minutes, so these take the place of the response, once the node has taken the filter.
    const group = "namespaces/default/groups/stuck";
    const findings: Finding[] = [
      { group, kind: "QUEUE_STALLED", severity: "NOTICE", problem: "The load has not fallen." },
      { group, kind: "RULE_WITHOUT_DATA", severity: "WARNING", problem: "Rule jobs is blind." },
    ];
    const context = await newProfile();
    await context.route(/\/findings\?/, async (route) => {
      await cluster.api(route.request().url().split("/v1/")[1] ?? "");
      await route.fulfill({ json: { findings } });
    });
    for (const [path, text] of Object.entries({
      "?q=stuck": /1 group needs you.*queue stands, blind rule/,
      projects: "queue stands: stuck, blind rule: stuck",
      "default/projects/mail": "queue stands The load has not fallen",
      "default/groups/stuck": "queue stands, blind rule",
      "default/groups/stuck/work": /The load has not fallen.*Rule jobs is blind/,
    })) {
      const page = await open(path, context);
      await shows(page.getByRole("main"), text);
      await page.close();
    }
    await context.unrouteAll({ behavior: "ignoreErrors" });
  });

  test("a scale-out is not red, and one that a pause holds back is", async () => {
    const metadata = { name: "grown", labels: { "compose-project": "growing" } };
    await cluster.apply({ kind: "Group", metadata, spec: { minSize: 0, maxSize: 3, configuration: "app" } });
    await cluster.apply(manifest("LifecycleHook", "grown/hold", { transition: "LAUNCHING", heartbeatTimeout: "1h" }));
    await cluster.setDesired("grown", 3);
    const page = await open("default/projects/growing");
    await shows(table(page, "Services").locator(".joining"), "starting");
    expect(await table(page, "Services").locator(".failing").count()).toBe(0);
    await cluster.asctl("group", "pause", "grown");
    await shows(table(page, "Services").locator(".failing"), "failed");
    await cluster.asctl("group", "delete", "grown", "--force", "--skip-hooks", "--yes", "--wait");
  });

  test("an editor asks who is busy, and a removed worker is finishing", async () => {
    // Processes outlive the nodes, so this one ends with the cluster's directory.
    const worker = `
      process.on("SIGTERM", () => {});
      require("http").createServer((_, response) => response.end("1")).listen(process.env.PORT, process.env.AS_ADDRESS);
      setInterval(() => require("fs").existsSync("${cluster.directory}") || process.exit(), 1000);`;
    const command = [process.execPath, "-e", worker];
    await cluster.apply(
      manifest("Configuration", "worker", { provider: "local", command, ports: [8080], stopTimeout: "1s" }),
    );
    const [id = ""] = await newGroup("worker", 1, {
      configuration: "worker",
      busyCheck: { http: "/busy" },
      healthCheck: { probe: { http: "/" } },
    });
    onTestFinished(
      async () => void (await cluster.asctl("group", "delete", "worker", "--force", "--skip-hooks", "--yes")),
    );
    const path = "default/groups/worker/instances";
    const viewer = await open(path, await newProfile(await newToken("viewer@default")));
    await shows(viewer.getByRole("main"), "needs the role editor@default");
    expect(await button(viewer, "Check who is busy").count()).toBe(0);

    const page = await open(path);
    await button(page, "Check who is busy").click();
    await shows(table(page, "Instances"), /busy (just now|\d+ s ago)/);
    await cluster.asctl("instance", "remove", `worker/${id}`, "--yes");
    await shows(table(page, "Instances"), /finishing until \w+ \d+, (\d+, )?\d\d:\d\d:\d\d/);
  });
});
