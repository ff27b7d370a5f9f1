"""An application that cannot start without Redis: a site for gunicorn, and a task for RQ and Celery.

Usage, to enqueue the task: needy.py rq|celery KEY
"""
import os
import sys

import redis

URL = os.environ["RQ_REDIS_URL"]
database = redis.Redis.from_url(URL)
database.ping()


def report(key):
    """Needs 150 MB for a moment, and then sets a key."""
    database.set(key, len(b"x" * 150_000_000))


def app(request, start_response):
    try:
        database.ping()
    except redis.ConnectionError:
        os._exit(1)
    if request["PATH_INFO"] == "/report":
        report("report")
    is_known = request["PATH_INFO"] in ("/", "/up", "/report")
    start_response("200 OK" if is_known else "404 Not Found", [])
    return [os.environ["AS_INSTANCE"].encode() + b" bytes=0"]


if "celery" in " ".join(sys.argv):
    from celery import Celery

    celery = Celery(broker=URL)
    task = celery.task(name="report")(report)

if __name__ == "__main__":
    if sys.argv[1] == "celery":
        task.delay(sys.argv[2])
    else:
        from rq import Queue

        Queue(connection=database).enqueue("needy.report", sys.argv[2])
