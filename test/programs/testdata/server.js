// The application for Node. A path with /echo/ gets its own URL.
const { once } = require("node:events");
const http = require("node:http");
const net = require("node:net");

const env = process.env;

function compute() {
  const start = process.cpuUsage();
  for (let used = 0; used < env.CPU_MS * 1000; ) {
    const { user, system } = process.cpuUsage(start);
    used = user + system;
  }
}

async function query(text) {
  const database = net.connect(env.DATABASE_PORT, env.DATABASE_HOST);
  database.write(`${text}\n`);
  const [row] = await once(database, "data");
  database.destroy();
  return `${env.AS_INSTANCE} ${row}`;
}

async function respond(request, response) {
  const [path, text = ""] = request.url.split("?");
  if (path === "/up") return response.end("up\n");
  if (path.includes("/echo/")) return response.end(request.url);
  if (env.STATUS) return response.writeHead(Number(env.STATUS)).end();
  if (path === "/events") {
    for (let i = 0; i < 10; i++) response.write(await query(text));
    return response.end();
  }
  let size = 0;
  for await (const chunk of request) size += chunk.length;
  compute();
  response.end(await query(`${text}&bytes=${size}`));
}

http
  .createServer((request, response) => respond(request, response).catch(() => response.destroy()))
  .listen(env.PORT, env.AS_ADDRESS);
