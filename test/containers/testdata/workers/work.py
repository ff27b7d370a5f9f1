"""The task of the Python workers. It notes each start and each end in Redis."""

import os

from redis import Redis

url = os.environ.get("RQ_REDIS_URL") or os.environ["CELERY_BROKER_URL"]
redis = Redis.from_url(url)


def work(name, seconds):
    print("starting", name, flush=True)
    if name == "retried" and redis.incr("attempts") == 1:
        raise RuntimeError("the first attempt fails")
    redis.rpush("started", name)
    redis.blpop("end-" + name, seconds)  # the test may end it early
    redis.rpush("done", name)
