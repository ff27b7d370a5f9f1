// Drives a headless Chromium for chromium_test.go. Each line of the input is a command in JSON, and gets one line of
// output. All host names lead to loopback, and any certificate is accepted.
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const timeout = 60_000;

const browser = await chromium.launch({
  executablePath: process.argv[2],
  chromiumSandbox: process.getuid() !== 0, // as root, Chromium does not start with its sandbox
  args: [
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * 127.0.0.1",
  ],
});

const tabs = new Map();

// watch collects the requests of a page that fail, or that get a document in place of a file.
function watch(page) {
  const lost = [];
  const note = (request, reason) => lost.push(`${new URL(request.url()).pathname}: ${reason}`);
  page.on("requestfailed", (request) => note(request, request.failure().errorText));
  page.on("response", (response) => {
    const request = response.request();
    const isFile = ["script", "stylesheet", "image", "font"].includes(request.resourceType());
    const isHTML = response.headers()["content-type"]?.startsWith("text/html");
    if (response.status() >= 400) note(request, response.status());
    else if (isFile && isHTML) note(request, "text/html");
  });
  return lost;
}

const commands = {
  // A tab shares cookies and cache with the tab "beside". Without one, it is that of a new visitor.
  async open({ tab, beside, url }) {
    const profile = tabs.get(beside)?.page.context() ?? (await browser.newContext({ ignoreHTTPSErrors: true }));
    const page = await profile.newPage();
    tabs.set(tab, { page, lost: watch(page) });
    await page.goto(url, { timeout });
  },
  evaluate({ tab, script }) {
    const late = new Promise((_, reject) => setTimeout(reject, timeout, new Error("no result in time")).unref());
    return Promise.race([tabs.get(tab).page.evaluate(script), late]);
  },
  lost: ({ tab }) => tabs.get(tab).lost.splice(0),
  clearCookies: ({ tab }) => tabs.get(tab).page.context().clearCookies(),
  async close({ tab }) {
    const { page } = tabs.get(tab);
    tabs.delete(tab);
    await (page.context().pages().length > 1 ? page : page.context()).close();
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: await commands[command.do](command) }));
  } catch (error) {
    console.log(JSON.stringify({ error: error.message }));
  }
}
await browser.close();
