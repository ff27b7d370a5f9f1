import { once } from "node:events";
import { get } from "node:http";
import { describe, expect, onTestFinished, test } from "vitest";
import { manifest, until } from "./harness/cluster";
import { cells, cluster, eventually, newGroup, open, panel, poolPort, shows, table } from "./world";

describe("what runs", () => {
  test("the image of a group and of each instance, also during a refresh and on a narrow screen", async () => {
    const configure = (tag: string) =>
      cluster.apply(manifest("Configuration", "tagged", { provider: "sim", image: `hub.test/team/store:${tag}` }));
    await configure("1.4");
    const [old = ""] = await newGroup("tagged", 1, { configuration: "tagged", rollout: { requireApproval: true } });
    const groups = await open("?q=tagged");
    await shows(table(groups, "Groups"), "tagged@1 store:1.4");

    await configure("1.5");
    await cluster.asctl("group", "refresh", "tagged");
    await shows(table(groups, "Groups"), "store:1.4 → 1.5");
    const page = await open("default/groups/tagged", groups.context());
    await shows(
      page.getByRole("main"),
      /Image hub\.test\/team\/store:1\.4 .*Image: hub\.test\/team\/store:1\.4 → 1\.5/,
    );
    await page.getByRole("link", { name: "Instances", exact: true }).click();
    await shows(table(page, "Instances"), /tagged@1 store:1\.4 .*tagged@2 store:1\.5/);
    await page.setViewportSize({ width: 400, height: 800 });
    await shows(table(page, "Instances"), "tagged@2 store:1.5 canary");
    await page.getByRole("link", { name: old }).click();
    await shows(panel(page), "Image hub.test/team/store:1.4");
  });

  test("host names, requests, errors and latency of a group, and the settings of its pool", async () => {
    // Processes outlive the nodes, so this one ends with the cluster's directory.
    const server = `
      require("http").createServer((request, response) => response.writeHead(request.url === "/fail" ? 500 : 200).end())
        .listen(process.env.PORT, process.env.AS_ADDRESS);
      setInterval(() => require("fs").existsSync("${cluster.directory}") || process.exit(), 1000);`;
    const command = [process.execPath, "-e", server];
    await cluster.apply(manifest("Configuration", "site", { provider: "local", command, ports: [8080] }));
    const hostnames = ["site.test", "www.site.test"];
    const balancers = [{ provider: "edge", pool: "web", hostnames, affinity: "INSTANCE" }];
    await newGroup("site", 1, { configuration: "site", balancers });
    onTestFinished(async () => void (await cluster.asctl("group", "delete", "site", "--force", "--yes")));
    const visit = async (path: string) => {
      const request = get({ host: cluster.nodes[0].host, port: poolPort, path, headers: { host: "site.test" } });
      const [response] = await once(request, "response");
      return response.resume().statusCode;
    };
    await until("the site serves", async () => (await visit("/")) === 200);

    const page = await open("?q=site");
    await eventually(async () => {
      for (const path of ["/", "/", "/", "/fail"]) await visit(path);
      const [[group, requests, errors, latency] = []] = await cells(
        table(page, "Groups"),
        ...["Group", "Requests/s", "Failed/s", "p99 latency"],
      );
      expect(group).toBe("site\nsite.test +1");
      expect(Number(errors)).toBeGreaterThan(0);
      expect(Number(requests)).toBeGreaterThan(2 * Number(errors));
      expect(latency).toMatch(/\d m?s$/);
    });
    // Clients give up only after seconds, so this takes the place of their samples.
    await page.route(/metric=unanswered/, (route) => route.fulfill({ json: { points: [{ value: 1e6, samples: 1 }] } }));
    await page.getByRole("link", { name: "site", exact: true }).click();
    await shows(page.locator(".traffic"), /\d,\d{3} failed\/s/);
    const definition = await open("default/groups/site/definition", page.context());
    await shows(definition.getByRole("main"), "edge/web, site.test, www.site.test, affinity instance");
  });
});
