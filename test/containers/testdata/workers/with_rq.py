"""Usage: with_rq.py NAME:SECONDS:DELAY..."""

import sys
from datetime import timedelta

from rq import Queue, Retry
from work import redis, work

queue = Queue("mail", connection=redis, default_timeout=3600)
for argument in sys.argv[1:]:
    name, seconds, delay = argument.split(":")
    if delay == "0":
        queue.enqueue(work, name, int(seconds))
    else:
        queue.enqueue_in(timedelta(seconds=int(delay)), work, name, int(seconds), retry=Retry(1, 2))
