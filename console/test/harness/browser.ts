import { existsSync } from "node:fs";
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

/** launch starts a headless Chromium that trusts the cluster's certificates. */
export function launch(cluster: { keys: string[] }): Promise<Browser> {
  return chromium.launch({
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
      `--ignore-certificate-errors-spki-list=${cluster.keys.join()}`,
    ],
  });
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
