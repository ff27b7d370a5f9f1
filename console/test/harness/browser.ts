import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { type Browser, type BrowserContext, chromium } from "playwright-core";

function findChromium(): string {
  const directories = (process.env.PATH ?? "").split(delimiter);
  const onPath = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) =>
    directories.map((directory) => join(directory, name)),
  );
  const found = process.env.CHROMIUM || onPath.find(existsSync);
  if (!found) throw new Error("chromium is not on PATH: install it, or set CHROMIUM to its path");
  return found;
}

const storeIn = (home: string) => join(home, ".pki/nssdb");

/** homeTrusting returns a new home directory whose store of certificates has the authority, as a user would import it. */
function homeTrusting(authority: string): string {
  const home = mkdtempSync(join(tmpdir(), "as-browser-"));
  mkdirSync(storeIn(home), { recursive: true });
  execFileSync("certutil", ["-d", storeIn(home), "-N", "--empty-password"]);
  execFileSync("certutil", ["-d", storeIn(home), "-A", "-n", "AS", "-t", "C,,", "-i", authority]);
  return home;
}

const remove = (home: string) => rmSync(home, { recursive: true, force: true, maxRetries: 5 });

function optionsFor(home: string) {
  return {
    env: { ...process.env, HOME: home },
    executablePath: findChromium(),
    // Chromium does not start as root with its sandbox. Playwright's default is to turn it off for everyone.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--no-proxy-server",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  };
}

/** launch starts a headless Chromium that trusts the authority in a file. */
export async function launch({ authority }: { authority: string }): Promise<Browser> {
  const home = homeTrusting(authority);
  return (await chromium.launch(optionsFor(home))).on("disconnected", () => remove(home));
}

/** launchAs also imports the client certificate NAME.pem with NAME-key.pem, and presents it to the origin unasked. */
export async function launchAs(name: string, authority: string, origin: string): Promise<BrowserContext> {
  const home = homeTrusting(authority);
  const bundle = join(home, "client.p12");
  const files = ["-in", `${name}.pem`, "-inkey", `${name}-key.pem`, "-out", bundle];
  execFileSync("openssl", ["pkcs12", "-export", "-passout", "pass:", ...files]);
  execFileSync("pk12util", ["-d", storeIn(home), "-i", bundle, "-W", ""]);
  const exceptions = { auto_select_certificate: { [`${origin},*`]: { setting: { filters: [{}] } } } };
  mkdirSync(join(home, "profile/Default"), { recursive: true });
  writeFileSync(
    join(home, "profile/Default/Preferences"),
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
  const context = await chromium.launchPersistentContext(join(home, "profile"), optionsFor(home));
  return context.on("close", () => remove(home));
}

/** profile returns a browser profile with an empty cache that remembers the token, if there is one, for every node. */
export function profile(
  browser: Browser,
  cluster: { nodes: { url: string }[] },
  token: string,
): Promise<BrowserContext> {
  const localStorage = [{ name: "as-token", value: token }];
  const origins = token ? cluster.nodes.map((node) => ({ origin: node.url, localStorage })) : [];
  return browser.newContext({ viewport: { width: 1440, height: 900 }, storageState: { cookies: [], origins } });
}
