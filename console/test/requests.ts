import { once } from "node:events";
import { get } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { manifest, type Node, until } from "./harness/cluster";
import { cells, cluster, newGroup, open, poolPort, shows, table } from "./world";

async function visit({ host }: Node, path: string): Promise<number> {
  const [response] = await once(get({ host, port: poolPort, path, headers: { host: "visited.test" } }), "response");
  return response.resume().statusCode;
}

test("recent requests come from all nodes, and their paths stay text", async () => {
  // Processes outlive the nodes, so this one ends with the cluster's directory.
  const server = `
    require("http").createServer((request, response) => response.writeHead(request.url === "/" ? 200 : 500).end())
      .listen(process.env.PORT, process.env.AS_ADDRESS);
    setInterval(() => require("fs").existsSync("${cluster.directory}") || process.exit(), 1000);`;
  const command = [process.execPath, "-e", server];
  await cluster.apply(manifest("Configuration", "visited", { provider: "local", command, ports: [8080] }));
  const balancers = [{ provider: "edge", pool: "web", hostnames: ["visited.test"], requestHeaders: true }];
  const [instance] = await newGroup("visited", 1, { configuration: "visited", balancers });
  onTestFinished(async () => void (await cluster.asctl("group", "delete", "visited", "--force", "--yes")));
  for (const node of cluster.nodes) await until("the site serves", async () => (await visit(node, "/")) === 200);

  const page = await open("default/groups/visited");
  await page.getByRole("link", { name: "Requests", exact: true }).click();
  const requests = table(page, "Requests");
  for (const node of cluster.nodes) await shows(requests, `on ${node.id}`);

  await visit(cluster.nodes[1], "/control\u009b"); // to which Node.js responds with 400
  await shows(requests, /visited\.test\/control(%C2)?%9B/);

  const markup = "/<img/id=injected><b>bold</b>";
  expect(await visit(cluster.nodes[2], `${markup}?token=secret`)).toBe(500);
  await page.getByRole("link", { name: "5xx" }).click();
  await shows(requests, `500 GET visited.test${markup} id `);
  await shows(requests, `${instance} version 1`);
  await expect.poll(async () => (await cells(requests, "Status")).flat()).not.toContain("200");
  expect(await page.locator("#injected").count()).toBe(0);
  await shows(page.getByRole("main"), "The nodes have all requests since");
});
