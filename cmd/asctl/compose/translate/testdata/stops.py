"""Usage: stops.py LIBRARY ROUNDS COMMAND...

Signals a worker in a stream of tasks, and prints how many were lost or would run twice. It is also the worker's program.
With FLUSH set, the database is emptied under the running worker. With PICKLE, Celery's tasks have an argument that JSON lacks.
BACKLOG tasks are sent before the signal, and each task takes TASK_SECONDS.
"""

import functools
import os
import random
import signal
import subprocess
import sys
import time

from redis import Redis

url = os.environ["AS_QUEUE_URL"]
redis = Redis.from_url(url)


def work(*_):
    time.sleep(float(os.getenv("TASK_SECONDS", "0.3")))  # so that one runs during the stop
    redis.incr("done")


if "celery" in sys.argv[0] + sys.argv[1]:
    from celery import Celery

    app = Celery(broker=url)
    app.conf.update(task_acks_late=True)
    send = app.task(name="work")(work).delay
    if os.getenv("PICKLE"):
        app.conf.update(accept_content=["json", "pickle"])
        send = functools.partial(app.send_task, "work", [{1}], serializer="pickle")
    key = "celery"
else:
    from rq import Queue

    def send():
        Queue(connection=redis).enqueue("stops.work")

    key = "rq:queue:default"


def stop_once(command):
    """Returns the number of tasks that are neither done nor in the queue."""
    redis.delete(key, "done")
    worker = subprocess.Popen(command, stdout=sys.stderr)
    send()
    sent = 1
    while not redis.get("done"):
        assert worker.poll() is None, "the worker has ended by itself"
        time.sleep(0.1)
    time.sleep(0.5 + random.random() / 4)
    if os.getenv("FLUSH"):
        redis.flushdb()
        sent = 0
    for _ in range(int(os.getenv("BACKLOG", "0"))):
        send()
        sent += 1
    worker.send_signal(signal.SIGSTOP)  # so that a task and the signal arrive together
    send()
    sent += 1
    worker.terminate()
    worker.send_signal(signal.SIGCONT)
    while worker.poll() is None:
        send()
        sent += 1
        time.sleep(0.1)
    print("exit status", worker.returncode, file=sys.stderr)
    return sent - int(redis.get("done")) - redis.llen(key)


if __name__ == "__main__":
    missing = [stop_once(sys.argv[3:]) for _ in range(int(sys.argv[2]))]
    print("lost", sum(n for n in missing if n > 0), "twice", -sum(n for n in missing if n < 0))
