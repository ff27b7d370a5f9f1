"""Usage: counts.py STORY LIBRARY ARGUMENTS...

Gives tasks to a worker, and prints the totals that its check reports. It is also the worker's program.
"""

import json
import os
import shlex
import signal
import subprocess
import sys
import time

from checks import RUBY_WRAPPER, URL, await_pop, redis, start_redis


def work(kind):
    redis.incr("started")
    if kind == "slow":  # long enough for the worker to prefetch
        time.sleep(0.5)
    if kind in ("error", "slow"):
        import missing  # noqa: F401
    if kind == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    if kind == "hang":
        time.sleep(60)


def work_in_celery(task, kind):
    from celery.exceptions import Ignore

    if kind == "ignore":
        raise Ignore()
    if kind == "postpone":
        raise task.retry(countdown=600)
    if kind == "retry":
        raise task.retry(countdown=600, exc=ValueError())
    work(kind)


if any("celery" in word for word in sys.argv[:3]):
    from celery import Celery

    app = Celery(broker=URL)
    app.conf.update(task_default_queue="mail", worker_lost_wait=1)
    app.task(name="counted", bind=True)(work_in_celery)


def start(*options):
    wrapper = ["busybox", "sh", "-c", os.environ["LAUNCHER"], "sh", os.getenv(library.upper() + "_STOP")]
    verb = ["worker-pool", "-n", "4"] if "worker-pool" in options else ["worker"]
    command = {
        "rq": wrapper + ["rq", *verb, "-u", URL, "mail"],
        "celery": wrapper + ["celery", "-A", "counts", "worker", "--without-mingle", *options],
        "sidekiq": RUBY_WRAPPER + ["sidekiq", "-r", "./counts.rb", "-q", "mail"],
    }[library]
    subprocess.Popen(command, stdout=sys.stderr, env={**os.environ, "REDIS_URL": URL})


def send(kind):
    is_known = kind != "unknown"
    if library == "rq":
        from rq import Queue, Retry

        name = "counts.work" if is_known else "missing.work"
        if kind == "retry":
            Queue("mail", connection=redis).enqueue(name, "error", retry=Retry(max=1, interval=600))
        else:
            Queue("mail", connection=redis).enqueue(name, kind)
    elif library == "celery":
        app.send_task("counted" if is_known else "missing", [kind], time_limit=1 if kind == "hang" else None)
    else:
        job = {"class": "Work" if is_known else "Missing", "args": [kind], "jid": "1", "queue": "mail", "retry": kind == "retry"}
        redis.lpush("queue:mail", json.dumps(job))


def waiting():
    return redis.llen({"rq": "rq:queue:mail", "celery": "mail", "sidekiq": "queue:mail"}[library])


def ask():
    """Returns the ended and the failed tasks of the first check that answers, or None if it has no totals."""
    while True:
        check = subprocess.run(shlex.split(os.environ[library.upper() + "_CHECK"]), stdout=subprocess.PIPE, text=True)
        print("the check says", check.returncode, check.stdout, file=sys.stderr)
        if check.returncode < 2:
            break
        time.sleep(0.5)
    *totals, queues = check.stdout.splitlines()
    assert queues.startswith("as-queues:")
    if not totals:
        return None
    (line,) = totals
    label, ended, failed = line.split(" ")
    assert label == "as-tasks:"
    return int(ended), int(failed)


def ended():
    """Costs less than a check."""
    with open("/dev/shm/as-tasks") as counts:
        return int(counts.read().split()[0])


def wait_until(condition, seconds=30):
    deadline = time.time() + seconds
    while not condition() and time.time() < deadline:
        time.sleep(0.1)
    return bool(condition())


def outcomes(*options):
    start(*options)
    await_pop()
    print("nothing:", *ask())
    steps = ["success", "error", "retry", "unknown"] + {
        "rq": ["kill"],
        "celery": ["ignore, success", "postpone, success"] + ([] if options else ["kill", "hang"]),
        "sidekiq": ["skip, success", "shutdown, success"],
    }[library]
    for step in steps:
        before = ended()
        for kind in step.split(", "):
            send(kind)
            time.sleep(0.5)
        wait_until(lambda: ended() > before)
        print(step + ":", *ask())
        redis.delete("retry")  # Sidekiq's


def uncounted():
    os.mkdir("/dev/shm/as-tasks.lock")  # which then cannot be opened
    start()
    send("success")
    assert wait_until(lambda: redis.get("started"), 60)
    print("the task has run; counts:", ask())


def backlog(kind, *options):
    for _ in range(200):
        send(kind)
    start(*options)
    assert wait_until(lambda: waiting() < 200, 60)
    time.sleep(60)
    failures = ended()
    print(f"measured: {failures} failed in a minute, and {waiting()} wait", file=sys.stderr)
    print("at most a quarter has failed in a minute:", failures <= 50 and waiting() >= 150)
    print("it still takes tasks:", wait_until(lambda: ended() > failures))
    totals = ask()
    print("the check agrees:", totals[0] == totals[1] > failures)
    redis.delete("rq:queue:mail", "mail", "queue:mail")
    for _ in range(40):
        send("success")
    print("a success ends the pace:", wait_until(lambda: waiting() == 0, 40))


if __name__ == "__main__":
    story, library, *arguments = sys.argv[1:]
    start_redis()
    globals()[story](*arguments)
