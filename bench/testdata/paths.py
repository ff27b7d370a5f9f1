"""A WSGI application with a fast and a slow path. Its work is sleep, so the machine's cores do not limit it."""

import os
import random
import time

SECONDS = {"/fast": 0.05, "/slow": 0.3}
COST = float(os.environ["COST"])


def dependency(query: str) -> float:
    """The query is SECONDS,UNTIL. A request that waits in the backlog until then finds the dependency fast again."""
    seconds, until = map(float, (query or "0,0").split(","))
    return seconds if time.time() < until else 0


def application(environ, start_response):
    work = SECONDS.get(environ["PATH_INFO"], 0) * COST * random.uniform(0.75, 1.25)
    time.sleep(work + dependency(environ["QUERY_STRING"]))
    start_response("200 OK", [("Content-Length", "0")])
    return []
