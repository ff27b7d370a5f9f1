"""The task of the RQ worker, and as a program its producer. Both report to the test, which Redis cannot make forget."""

import itertools
import os
import time
from urllib.request import urlopen

from redis import Redis, RedisError
from rq import Queue


def report(path, name):
    urlopen(os.environ["REPORTS"] + path, name.encode()).close()


if __name__ == "__main__":
    queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"], socket_timeout=2))
    for number in itertools.count():
        name = f"{os.getenv('AS_INSTANCE')}-{number}"
        time.sleep(0.3)
        try:
            queue.enqueue("tasks.report", "/ran", name)
        except RedisError:
            continue  # the program knows that this task may be lost
        report("/queued", name)
