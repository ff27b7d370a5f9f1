"""Usage: outage.py COMMAND...

Signals a busy RQ worker while its Redis restarts, and prints what became of the task. It is also the worker's program.
"""

import os
import subprocess
import sys
import tempfile
import time

from redis import Redis
from rq import Queue

url = os.environ["AS_QUEUE_URL"]
redis = Redis.from_url(url)


def work():
    redis.incr("started")
    time.sleep(12)
    Redis.from_url(url).incr("done")


def start_redis(directory):
    server = subprocess.Popen(["redis-server", "--dir", directory], stdout=subprocess.DEVNULL)
    while subprocess.run(["redis-cli", "ping"], capture_output=True).stdout != b"PONG\n":
        time.sleep(0.1)
    return server


def stop_in_outage(command, directory):
    server = start_redis(directory)
    Queue(connection=redis).enqueue("outage.work")
    worker = subprocess.Popen(command, stdout=sys.stderr)
    while not redis.get("started"):
        assert worker.poll() is None, "the worker has ended by itself"
        time.sleep(0.1)
    redis.shutdown(save=True)
    server.wait()
    worker.terminate()
    time.sleep(3)
    server = start_redis(directory)
    worker.wait()
    print("started", int(redis.get("started")), "done", int(redis.get("done") or 0))
    redis.shutdown(nosave=True)
    server.wait()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        stop_in_outage(sys.argv[1:], directory)
