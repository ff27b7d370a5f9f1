// A socket.io server with its defaults, and its page. With PREFIX, its path is below that.
const fs = require("node:fs");
const http = require("node:http");
const { Server } = require("socket.io");

const env = process.env;
const path = `${env.PREFIX ?? ""}/socket.io`;
const page = fs.readFileSync(`${__dirname}/index.html`, "utf8").replaceAll("SOCKET_PATH", path);

const server = http.createServer((_, response) => response.setHeader("Content-Type", "text/html").end(page));
new Server(server, { path }).on("connection", (socket) => {
  socket.on("who", (respond) => respond({ instance: env.AS_INSTANCE, version: env.VERSION }));
});
server.listen(env.PORT, env.AS_ADDRESS);
