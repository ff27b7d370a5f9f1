// These tests have a cluster of their own, which accepts an issuer's tokens and client certificates.
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { launch, launchAs, profile } from "./harness/browser";
import { Cluster, manifest } from "./harness/cluster";
import { startIssuer } from "./harness/issuer";
import { button, faults, isLive, shows, table, watch } from "./harness/page";
import { fits } from "./harness/pictures";

const issuer = await startIssuer();
let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  const grants = [{ group: "sre", role: "operator", namespace: "default" }];
  const oidc = [
    {
      issuer: issuer.url,
      audience: "as",
      "principal-claim": "email",
      "groups-claim": "groups",
      grants,
      "ca-file": "pki/ca.pem",
    },
  ];
  cluster = await Cluster.start(
    { compute: { sim: { type: "sim", directory: "sim" } } },
    { tls: { "client-certificates": "optional" }, auth: { enabled: true, oidc } },
  );
  await cluster.asctl("tls", "issue", "node", "sso", "--dir", "pki", "--host", "127.0.0.1");
  issuer.useCertificate(join(cluster.directory, "pki/sso"));
  const group = (id: string) => manifest("Group", id, { minSize: 0, maxSize: 1, configuration: "app" });
  await cluster.apply(manifest("Configuration", "app", { provider: "sim" }), group("web"), group("api"));
  browser = await launch(cluster);
});

afterEach(() => expect(faults.splice(0)).toEqual([]));

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
  issuer.stop();
});

/** signIn uses a follower, so that the caller's identity has to reach the leader. */
async function signIn(token: string): Promise<Page> {
  const context = await profile(browser, cluster, "");
  onTestFinished(() => context.close());
  await watch(context);
  const page = await context.newPage();
  await page.goto(`${(await cluster.roles())[1].url}/ui/default/groups/web`);
  await page.getByLabel("Token").fill(token);
  await button(page, "Sign in").click();
  return page;
}

/** pausesAs checks that the page names its caller, and that a change from it has that name in the group's events. */
async function pausesAs(page: Page, name: string): Promise<void> {
  await shows(page.getByRole("banner"), name);
  await isLive(page);
  await button(page, "Pause").click();
  await button(page.getByRole("dialog"), "Pause").click();
  await button(page, "Resume").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("navigation", { name: "Group" }).getByRole("link", { name: "Events" }).click();
  await shows(table(page, "Events").getByRole("row").filter({ hasText: "group paused" }), name);
}

test("a token of the issuer signs in, with the rights of its groups", async () => {
  const page = await signIn(issuer.token({ email: "sre@example.net", email_verified: true, groups: ["sre"] }));
  await pausesAs(page, "sre@example.net");
  await fits(page, "issuer");
  await page.getByRole("link", { name: "Hosts" }).click();
  await shows(page.getByRole("alert"), /does not have the permission/);
});

test.for<[string, object, RegExp]>([
  ["has expired", { exp: 1_700_000_000 }, /expired/],
  ["is for another audience", { aud: "other" }, /audience/],
  ["has no group with a grant", { groups: ["sales"] }, /permission|grant/],
])("the page says that a token of the issuer %s", async ([name, claims, why]) => {
  const page = await signIn(
    issuer.token({ email: "sre@example.net", email_verified: true, groups: ["sre"], ...claims }),
  );
  await shows(page.getByRole("alert"), why);
  await fits(page, name.replaceAll(" ", "-"));
});

test("a client certificate signs in without a token", async () => {
  await cluster.asctl("tls", "issue", "client", "laptop", "--dir", "pki", "--grant", "operator@default");
  const [, { url }] = await cluster.roles();
  const context = await launchAs(join(cluster.directory, "pki/laptop"), cluster.authority, url);
  onTestFinished(() => context.close());
  await watch(context);
  const page = await context.newPage();
  await page.goto(`${url}/ui/default/groups/api`);
  await pausesAs(page, "laptop");
  expect(await button(page, "Sign out").count()).toBe(0);
});

test("the browser of these tests refuses a node that another authority has certified", async () => {
  await cluster.asctl("tls", "init", "--dir", "other", "--cluster", "other");
  const stranger = await launch({ authority: join(cluster.directory, "other/ca.pem") });
  onTestFinished(() => stranger.close());
  await expect((await stranger.newPage()).goto(`${cluster.nodes[0].url}/ui/`)).rejects.toThrow(
    "ERR_CERT_AUTHORITY_INVALID",
  );
});
