"""The same task for RQ and Celery. Usage: queues.py rq|celery NUMBER DELAY_SECONDS"""

import os
import sys
import time
from datetime import timedelta

from celery import Celery
from redis import Redis
from rq import Queue

url = os.environ["RQ_REDIS_URL"]
redis = Redis.from_url(url)
app = Celery(broker=url)
settings = {}
exec(os.environ.get("CELERY_SETTINGS", ""), {}, settings)
app.conf.update(settings)


def work(number):
    """Runs until the test opens the gate."""
    redis.rpush("started", number)
    while not redis.exists("gate"):
        time.sleep(0.2)
    redis.rpush("done", number)


task = app.task(name="work")(work)

if __name__ == "__main__":
    number, delay = int(sys.argv[2]), int(sys.argv[3])
    if sys.argv[1] == "celery":
        task.apply_async([number], countdown=delay or None, priority=number % 4 * 3)
    elif delay:
        Queue(connection=redis).enqueue_in(timedelta(seconds=delay), "queues.work", number, job_timeout=3600)
    else:
        Queue(connection=redis).enqueue("queues.work", number, job_timeout=3600)
