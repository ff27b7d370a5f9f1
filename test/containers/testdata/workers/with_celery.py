"""The application. As a program: with_celery.py NAME:SECONDS:DELAY..."""

import sys

from celery import Celery
from work import work

app = Celery()
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1)
task = app.task(name="work", autoretry_for=[RuntimeError], default_retry_delay=2)(work)

if __name__ == "__main__":
    for argument in sys.argv[1:]:
        name, seconds, delay = argument.split(":")
        task.apply_async([name, int(seconds)], queue="mail", countdown=int(delay) or None, priority=int(delay))
