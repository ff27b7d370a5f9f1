"""A site that holds MIB of memory. /spike takes 600 MiB more for eight seconds, and /leak takes 40 MiB each second from then on."""

import os
import signal
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

held = [b"x" * (int(os.environ["MIB"]) << 20)]


def leak():
    while True:
        held.append(b"x" * (40 << 20))
        time.sleep(1)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/leak":
            threading.Thread(target=leak).start()
        if self.path == "/spike":
            held.append(b"x" * (600 << 20))
            time.sleep(8)
            held.pop()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"up")


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
