"""A server with a thread for each connection, which closes an empty connection only after LINGER seconds."""
import http.server
import os
import time

from wsgi import query


class Handler(http.server.BaseHTTPRequestHandler):
    def handle(self):
        if self.rfile.peek(1):
            super().handle()
        else:
            time.sleep(float(os.environ["LINGER"]))

    def do_GET(self):
        path, _, text = self.path.partition("?")
        body = b"up\n" if path == "/up" else query(f"{text}&bytes=0")
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 1024


Server((os.environ["AS_ADDRESS"], int(os.environ["PORT"])), Handler).serve_forever()
