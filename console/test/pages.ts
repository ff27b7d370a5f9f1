import { describe, expect, test } from "vitest";
import type { Activity, Cluster, Explanation, Finding, Group, Host, Volume } from "../src/api/types";
import {
  cells,
  cluster,
  eventually,
  headline,
  idOf,
  instancesOf,
  newGroup,
  open,
  panel,
  row,
  shows,
  table,
  web,
} from "./world";

const words = (constant = "") => constant.toLowerCase().replaceAll("_", " ");

describe("each page equals the API", () => {
  test("groups and findings, filtered and ordered by the URL", async () => {
    const page = await open("");
    const shown = () => cells(table(page, "Groups"), "Group", "Serving of desired", "Version");
    const listed = async (query = "", namespace = "-") => {
      const { groups } = await cluster.api<{ groups: Group[] }>(`namespaces/${namespace}/groups?${query}`);
      return groups.map(({ name = "", counts, desiredCapacity, launchConfiguration: c }) => [
        name.replace(/^namespaces\/(default\/)?|groups\//g, ""),
        `${counts?.inService ?? 0} of ${desiredCapacity ?? 0}`,
        `${c?.name}@${c?.version}`,
      ]);
    };
    await eventually(async () => expect(await shown()).toEqual(await listed()));
    await eventually(async () => {
      const { findings } = await cluster.api<{ findings: Finding[] }>("namespaces/-/findings");
      const finding = findings.find((f) => f.group?.endsWith("/failing"));
      expect(await page.getByRole("list", { name: "Findings" }).innerText()).toContain(finding?.problem ?? "a finding");
    });
    await shows(headline(page), "1 group needs you");

    await page.getByRole("link", { name: "Serving of desired" }).click();
    await page.mouse.move(0, 0);
    await eventually(async () => expect(await shown()).toEqual(await listed("orderBy=desired_capacity")));
    await page.getByLabel("Namespace", { exact: true }).selectOption("team");
    await eventually(async () => expect(await shown()).toEqual(await listed("", "team")));
    await page.getByLabel("Namespace", { exact: true }).selectOption("");
    await page.getByLabel("Find a group").fill("we");
    await page.reload();
    await expect.poll(shown).toEqual([["web", "3 of 3", "web@1"]]);
    await page.getByLabel("Find a group").fill('"no such*');
    await page.getByRole("link", { name: "Clear the filter" }).click();
    await row(page, "failing").waitFor();
  });

  test("a group's overview", async () => {
    const page = await open("default/groups/web");
    await page.getByText("Details", { exact: true }).click();
    await eventually(async () => {
      const { summary, overview, statements = [] } = await cluster.api<Explanation>(`${web}:explain`);
      expect(words(await headline(page).innerText())).toBe(words(summary));
      expect(await page.locator(".sentences li").allInnerTexts()).toEqual(overview);
      const text = await page.getByRole("main").innerText();
      expect(statements).not.toEqual([]);
      // Statements tell ages, which differ between two reads. The page rewrites times and constants.
      const ageless = (s = "") =>
        words(s)
          .replaceAll("`", "")
          .replace(/\d[\d.hms]*/g, "N");
      const betweenTimes = statements.flatMap((s) => s.text?.split(/\d{4}-\S+Z/) ?? []);
      for (const part of betweenTimes) expect(ageless(text)).toContain(ageless(part));
    });
    await page.getByRole("img", { name: "3 serving, desired 3, max 8" }).waitFor();
    await shows(page.getByRole("main"), "No samples of queue in these 15 minutes");
    await cluster.api(`${web}/metrics:put`, { samples: [{ metric: "queue", value: 7 }] });
    const sampled = () => cluster.api<{ points?: unknown[] }>(`${web}/metrics:query?metric=queue`);
    await expect.poll(async () => (await sampled()).points?.length).toBeGreaterThan(0);
    await page.getByRole("link", { name: "1 h", exact: true }).click();
    await page.getByRole("img", { name: "Present values: queue 7" }).waitFor();
    expect(await page.getByText("No samples of queue in this hour").count()).toBe(0);
  });

  test("on a phone, the plots take most of the width, and their labels stand above them", async () => {
    const page = await open("default/groups/web");
    await page.getByRole("img", { name: "Present values: desired 3, in service 3" }).waitFor();
    await page.setViewportSize({ width: 400, height: 800 });
    await shows(page.locator(".legend:visible"), /3 desired ?3 in service .*busy 90/);
    const widths = () => page.locator(".u-over, .ticks").evaluateAll((all) => all.map((e) => e.clientWidth));
    await expect.poll(async () => new Set(await widths()).size).toBe(1);
    expect((await widths())[0]).toBeGreaterThan(280);
  });

  test("instances, and the panel of one", async () => {
    const page = await open("default/groups/web/instances");
    const instances = await instancesOf("web");
    await expect
      .poll(() => cells(table(page, "Instances"), "Instance", "State", "Zone and host"))
      .toEqual(instances.map((i) => [idOf(i), words(i.state), `${i.zone}, ${i.host}`]));
    const [first = {}] = instances;
    await page.getByRole("link", { name: idOf(first) }).click();
    await shows(panel(page), first.machineId ?? "a machine");
    const timeline = panel(page).locator(".waterfall");
    for (const { step } of first.timeline ?? []) if (step) await shows(timeline, words(step));
    await shows(timeline, /^Requested .*Pending .*In service/);
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "Unhealthy" }).click();
    await shows(page.getByRole("main"), "No instance matches");
  });

  test("a list of more than 100 rows has pages", async () => {
    await newGroup("many", 0, { maxSize: 110 });
    await cluster.setDesired("many", 103);
    await expect.poll(async () => (await cluster.group("many")).counts?.inService).toBe(103);
    const page = await open("default/groups/many/instances");
    const ids = async () => (await cells(table(page, "Instances"), "Instance")).flat();
    const first = await ids();
    expect(first).toHaveLength(100);
    await page.getByRole("link", { name: "Next page" }).click();
    await page.mouse.move(0, 0);
    const { instances } = await cluster.api<{ instances: object[] }>(
      "namespaces/default/groups/many/instances?pageSize=200",
    );
    await expect.poll(async () => [...first, ...(await ids())]).toEqual(instances.map(idOf));
  });

  test("activities, and the panel of one with its victims", async () => {
    await newGroup("shrunk", 2);
    await cluster.setDesired("shrunk", 1);
    const page = await open("default/groups/shrunk/activities");
    const listed = async () =>
      (await cluster.api<{ activities: Activity[] }>("namespaces/default/groups/shrunk/activities")).activities;
    await eventually(async () =>
      expect(await cells(table(page, "Activities"), "Activity", "Status")).toEqual(
        (await listed()).map((a) => [
          expect.stringMatching(new RegExp(`^${words(a.kind)} · activity ${idOf(a)}$`, "i")),
          words(a.status),
        ]),
      ),
    );
    expect(await cells(table(page, "Activities"), "Capacity")).toContainEqual(["2 to 1"]);
    const victim = (await listed()).find((a) => a.kind === "SCALE_IN")?.victims?.[0];
    await table(page, "Activities").getByRole("link", { name: "scale in" }).click();
    await shows(panel(page), `${idOf({ name: victim?.instance })} ${victim?.why}`);

    // The running period's maximum is 2, and the browser's clock is wrong.
    await page.clock.setSystemTime(Date.now() + 120_000);
    await page.goto(page.url().replace(/\/activities.*/, "?range=6h"));
    await page.getByRole("img", { name: "Present values: desired 1, in service 1" }).waitFor();
    await shows(page.getByRole("main"), "Lines show the maximum of each 5 min");
    await shows(table(page, "Activities"), /2 to 1 (just now|[\d.]+ s ago)/);
  });

  test("a group's definition", async () => {
    const page = await open("default/groups/web/definition");
    await shows(page.getByRole("main"), /min 1, desired 3, max 8.*rack.*0\.5 cores.*512 MiB/);
    const described = (name: string, title: string) => cells(table(page, name), title, "What it does");
    expect(await described("Rules", "Rule")).toEqual([["add-two", "adds 2"]]);
    expect(await described("Alarms", "Alarm")).toEqual([["busy", expect.stringMatching(/^queue > 90 .*add-two$/)]]);
    expect(await described("Schedules", "Schedule")).toEqual([["new-year", "0 7 1 1 * UTC: max 8"]]);
    expect(await described("Hooks", "Hook")).toEqual([
      ["save-logs", expect.stringContaining("terminating instances for 2 min")],
    ]);
  });

  test("a group's volumes have the age of their last backup", async () => {
    await newGroup("db", 0, { maxSize: 1, exclusive: true });
    const page = await open("default/groups/db/definition");
    await shows(page.getByRole("main"), "Volumes Backups The group has none.");
    // Simulated hosts have no volumes, so these take the place of the response.
    const own = { host: "h1", groups: ["namespaces/default/groups/db"] };
    const volumes: Volume[] = [
      { ...own, id: "rows", backupMethod: "dump", backupTime: new Date(Date.now() - 5 * 3_600_000).toISOString() },
      { ...own, id: "rows", host: "h2", mark: "REPLACED" },
      { ...own, id: "uploads", backupMethod: "files" },
      { ...own, id: "cache", backupMethod: "none" },
      { id: "other", groups: ["namespaces/default/groups/web"] },
    ];
    await page.route(/\/volumes\?/, (route) => route.fulfill({ json: { volumes } }));
    await page.reload();
    expect(await cells(table(page, "Volumes"), "Volume", "Backup method", "Last backup")).toEqual([
      ["rows", "dump", "5 h ago"],
      ["uploads", "files (live copy)", "none yet"],
      ["cache", "none", "not backed up"],
    ]);
    await cluster.asctl("group", "delete", "db", "--yes", "--wait");
  });

  test("hosts", async () => {
    const page = await open("hosts");
    await eventually(async () => {
      const { hosts } = await cluster.api<{ hosts: Host[] }>("hosts");
      expect(await cells(table(page, "Hosts"), "Host", "State", "Instances", "CPU")).toEqual(
        hosts.map(({ name = "", state, allocated: a, allocatable: room }) => [
          name.replace("hosts/", ""),
          words(state),
          `${a?.instances ?? 0}`, // the only limit here is the number of loopback addresses
          `${(a?.cpuMillis ?? 0) / 1000}${room?.cpuMillis ? ` of ${room.cpuMillis / 1000}` : ""} cores`,
        ]),
      );
    });
    await shows(headline(page), "All 3 hosts are ready");
  });

  test("volumes without a repository, and no projects", async () => {
    const page = await open("volumes");
    await shows(page.getByRole("main"), "No volume is in use The cluster has no backup repository");
    await page.getByRole("link", { name: "Projects" }).click();
    await shows(headline(page), "No Compose projects yet");
  });

  test("volumes have their next backup and their last trial", async () => {
    const page = await open("volumes?namespace=default");
    // Simulated hosts have no volumes, so these take the place of the responses.
    const inHours = (n: number) => new Date(Date.now() + n * 3_600_000).toISOString();
    const saved = { groups: [web], backupMethod: "dump" };
    const volumes: Volume[] = [
      { ...saved, id: "rows", nextBackupTime: inHours(19) },
      { ...saved, id: "posts", nextBackupTime: inHours(-1) },
      { ...saved, id: "new", nextBackupTime: inHours(3) },
      { ...saved, id: "cache", backupMethod: "none" },
    ];
    const trials = [
      { volume: "rows", time: inHours(-4) },
      { volume: "posts", time: inHours(-5), failure: "no rows" },
    ];
    await page.route(/\/volumes\?.*pageSize/, (route) => route.fulfill({ json: { volumes } }));
    await page.route(/\/backupStatus/, (route) => route.fulfill({ json: { hasRepository: true, trials } }));
    await page.reload();
    await expect
      .poll(() => cells(table(page, "Volumes"), "Volume", "Next backup", "Last trial"))
      .toEqual([
        ["rows", "in 19 h", "passed 4 h ago"],
        ["posts", "due", "failed 5 h ago"],
        ["new", "in 3 h", "none yet"],
        ["cache", "", ""],
      ]);
    await page.setViewportSize({ width: 400, height: 800 });
    await shows(table(page, "Volumes"), "next backup in 19 h last trial: passed 4 h ago");
  });

  test("the cluster", async () => {
    const page = await open("cluster");
    await eventually(async () => {
      const { nodes = [], leader } = await cluster.api<Cluster>("cluster");
      expect(await cells(table(page, "Nodes"), "Node", "Health", "Role", "HTTP address")).toEqual(
        nodes.map((n) => [n.id, words(n.health), words(n.role), n.httpAddress]),
      );
      expect(await headline(page).innerText()).toBe(`${leader} leads, and the cluster can afford to lose 1 node`);
    });
  });

  test("events, filtered by group and type", async () => {
    const ids = await newGroup("noisy", 2);
    const page = await open("events?group=noisy");
    await eventually(async () => {
      const events = await cluster.events("noisy");
      expect(events.length).toBeGreaterThan(ids.length);
      expect(await cells(table(page, "Events"), "Group", "Type")).toEqual(
        events.reverse().map((e) => [e.group, words(e.type)]),
      );
    });
    await page.getByLabel("Type").selectOption("INSTANCE_STATE");
    await eventually(async () => {
      const rows = await cells(table(page, "Events"), "Type", "About");
      expect(new Set(rows.map((r) => r.join()))).toEqual(new Set(ids.map((id) => `instance state,${id}`)));
    });
  });
});
