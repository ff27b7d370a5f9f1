// A socket.io server with its defaults, and its page.
const fs = require("node:fs");
const http = require("node:http");
const { Server } = require("socket.io");

const env = process.env;
const page = fs.readFileSync(`${__dirname}/index.html`);

const server = http.createServer((_, response) => response.setHeader("Content-Type", "text/html").end(page));
new Server(server).on("connection", (socket) => {
  socket.on("who", (respond) => respond({ instance: env.AS_INSTANCE, version: env.VERSION }));
});
server.listen(env.PORT, env.AS_ADDRESS);
