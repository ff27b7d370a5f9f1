"""A WSGI application with a fast and a slow path. Its work is sleep, so the machine's cores do not limit it."""

import os
import random
import time

SECONDS = {"/fast": 0.05, "/slow": 0.3}
COST = float(os.environ["COST"])


def application(environ, start_response):
    work = SECONDS.get(environ["PATH_INFO"], 0) * COST * random.uniform(0.75, 1.25)
    dependency = float(environ["QUERY_STRING"] or 0)
    time.sleep(work + dependency)
    start_response("200 OK", [("Content-Length", "0")])
    return []
