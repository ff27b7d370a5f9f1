"""A WSGI application for one sync worker, which holds it for 200 ms and uses a set part of that time on the CPU."""

import fcntl
import os
import threading
import time

import psycopg2

SERVICE_SECONDS = 0.2
LAUNCH_SECONDS = 30
QUERY_SECONDS = 1 / 15
CPU_SECONDS = float(os.environ["CPU_SECONDS"])

charged = 0.0  # the CPU time of the worker that earlier requests account for
thread = threading.local()


def process_age() -> float:
    with open("/proc/self/stat") as stat:
        start_ticks = int(stat.read().rpartition(")")[2].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - start_ticks / os.sysconf("SC_CLK_TCK")


def use_cpu():
    """What gunicorn has used since the last request counts too, so that a saturated worker uses exactly its share."""
    global charged
    charged = max(charged + CPU_SECONDS, time.process_time())
    while time.process_time() < charged:
        pass


def dependency(query: str) -> float:
    """The query is SECONDS,UNTIL. A request that waits in a queue until then finds the dependency fast again."""
    seconds, until = map(float, (query or "0,0").split(","))
    return seconds if time.time() < until else 0


def query_database():
    """All instances share a database that runs one query at a time."""
    with open(os.environ["DATABASE"], "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        time.sleep(QUERY_SECONDS)


def query_postgres():
    """Each thread keeps its connection, as Django's do with CONN_MAX_AGE. gunicorn answers 500 if it gets none."""
    if not hasattr(thread, "connection"):
        thread.connection = psycopg2.connect(os.environ["POSTGRES"])
    thread.connection.cursor().execute("SELECT pg_sleep(0.8)")


def application(environ, start_response):
    is_check = environ["PATH_INFO"] == "/up"
    if os.environ["POSTGRES"] and not is_check:
        query_postgres()
    elif not is_check:
        end = time.monotonic() + SERVICE_SECONDS + dependency(environ["QUERY_STRING"])
        use_cpu()
        if environ["PATH_INFO"] == "/database":
            query_database()
        time.sleep(max(end - time.monotonic(), 0))
    start_response("200 OK", [("Content-Length", "0")])
    return []


# With --preload, gunicorn listens only after this.
time.sleep(max(LAUNCH_SECONDS - process_age(), 0))
