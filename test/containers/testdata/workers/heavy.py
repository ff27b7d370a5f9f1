"""An RQ task that holds memory. Usage: heavy.py NAME:SECONDS:MIB..."""

import sys

from work import redis, work


def hold(name, seconds, mib):
    held = b"x" * (mib << 20)
    work(name, seconds)
    return len(held)


if __name__ == "__main__":
    from rq import Queue

    queue = Queue("mail", connection=redis, default_timeout=3600)
    for argument in sys.argv[1:]:
        name, seconds, mib = argument.split(":")
        queue.enqueue("heavy.hold", name, int(seconds), int(mib))
