"""Usage: checks.py STORY LIBRARY

Runs a worker and its check, which the environment has as scripts, and prints each answer. It is also the worker's program.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from datetime import timedelta
from pathlib import Path

from redis import Redis

URL = "redis://localhost/1"  # AS_QUEUE_URL spells it in another way
redis = Redis.from_url(URL)
RUBY_WRAPPER = ["busybox", "sh", "-c", os.environ["RUBY_LAUNCHER"], "sh", os.environ["SIDEKIQ_COUNTING"]]


def work():
    redis.rpush("started", 1)
    redis.blpop("end", 4) or work()


def rest():
    pass


if "celery" in sys.argv[0] + sys.argv[-1]:
    from celery import Celery

    app = Celery(broker=URL)
    app.conf.update(task_default_queue="mail", worker_direct=True)
    app.task(name="work")(work)
    app.task(name="limited", rate_limit="1/h")(rest)


def start(*options, url=URL, verb="worker", is_wrapped=True):
    wrapper = ["busybox", "sh", "-c", os.environ["LAUNCHER"], "sh", os.getenv(library.upper() + "_STOP")]
    command = {
        "rq": wrapper * is_wrapped + ["rq", verb, "-u", url, "mail", "exports"],
        "celery": wrapper * is_wrapped + ["celery", "-A", "checks", "-b", url, verb, "-c", "1", "--without-mingle"],
        "sidekiq": RUBY_WRAPPER * is_wrapped + ["sidekiq", "-r", "./checks.rb", "-q", "mail", "-q", "exports"],
    }[library]
    return subprocess.Popen(command + list(options), stdout=sys.stderr, env={**os.environ, "REDIS_URL": url})


def send():
    if library == "rq":
        from rq import Queue

        Queue("mail", connection=redis).enqueue("checks.work")
    elif library == "celery":
        app.send_task("work")
    else:
        redis.lpush("queue:mail", '{"class": "Work", "args": [], "jid": "1", "queue": "mail"}')
    assert redis.blpop("started", 60), "the task has not started"


def check(**variables):
    """Returns the exit code and the last line."""
    command = subprocess.run(
        ["busybox", "sh", "-c", 'eval "exec $CHECK"'],
        env={**os.environ, "CHECK": os.environ[library.upper() + "_CHECK"], **variables},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )
    print("the check says", command.returncode, command.stdout, file=sys.stderr)
    return command.returncode, command.stdout.strip().rpartition("\n")[2]


def report(event, awaited=None, **variables):
    deadline = time.time() + 40
    code, line = check(**variables)
    while awaited not in (None, code) and time.time() < deadline:
        time.sleep(0.3)
        code, line = check(**variables)
    print(f"{event}: {code} {line if code < 2 else ''}".strip())


def await_pop():
    while not redis.info()["blocked_clients"]:
        time.sleep(0.1)


def start_redis():
    server = subprocess.Popen(["redis-server", "--save", ""], stdout=subprocess.DEVNULL)
    while subprocess.run(["redis-cli", "ping"], capture_output=True).stdout != b"PONG\n":
        time.sleep(0.1)
    return server


def restart_redis():
    server.kill()
    server.wait()
    start_redis()


def youngest(worker):
    """Returns the process that runs the worker's tasks."""
    pid = worker.pid
    while children := Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        pid = int(children[-1])
    return pid


def let_time_pass():
    """Moves the records' heartbeats 130 s into the past."""
    for record in [path for pattern in ("as-rq/*", "as-sidekiq.*", "as-celery") for path in Path("/dev/shm").glob(pattern)]:
        beat, rest = record.read_text().split(" ", 1)
        record.write_text(f"{int(beat) - 130} {rest}")


def life():
    worker = start()
    report("idle", 1)
    await_pop()  # before its first one, RQ exits if Redis fails
    pid = youngest(worker)
    os.kill(pid, signal.SIGSTOP)
    time.sleep(0.5)
    report("stopped")
    os.kill(pid, signal.SIGCONT)
    restart_redis()
    report("empty Redis", 1 if library == "celery" else None)  # Celery answers when it has connected again
    send()
    report("task", 0)
    let_time_pass()
    report("long task")


def silence():
    start()
    report("idle", 1)
    server.kill()
    server.wait()
    time.sleep(0.5)
    report("short outage")
    let_time_pass()
    report("long outage")


def elsewhere():
    socket.sethostname("shared")
    os.environ["AS_SHARED_HOSTNAME"] = "1"
    os.environ["AS_QUEUE_URL"] = "redis://127.0.0.1/2"
    if library == "sidekiq":  # an older instance with the same host name and process id
        redis_of_rule = Redis(db=2)
        for pid in range(500):
            redis_of_rule.sadd("processes", f"shared:{pid}:old")
            info = f'{{"started_at": {time.time() - 30}, "queues": []}}'
            redis_of_rule.hset(f"shared:{pid}:old", mapping={"info": info, "beat": time.time()})
    start()
    await_pop()
    send()
    time.sleep(1)
    report("another database")


def capsules():
    """Sidekiq 9 names its queues only in the capsules of its heartbeat."""
    start()
    report("idle", 1)
    key = redis.srandmember("processes")
    info = json.loads(redis.hget(key, "info"))
    info.pop("queues", None)
    info["capsules"] = {"default": {"weights": {"mail": 0}}, "slow": {"weights": {"exports": 2, "mail": 1}}}
    redis.execute_command("ACL", "SETUSER", "editor", "on", "nopass", "~*", "+@all")
    editor = Redis.from_url(URL, username="editor", password="any")
    editor.execute_command("ACL", "SETUSER", "default", "-hset", "-hmset")  # or the next heartbeat would undo this
    editor.hset(key, "info", json.dumps(info))
    let_time_pass()
    report("only capsules")


def unwrapped():
    start(is_wrapped=False)
    report("idle", 1)
    send()
    report("task", 0 if library == "sidekiq" else None)  # whose title changes with a heartbeat
    assert not Path("/dev/shm/as-tasks").exists()


def deaf():
    start()
    report("idle", 1)
    app.control.cancel_consumer("mail", reply=True, limit=1, timeout=20)
    time.sleep(2)  # for its last pop
    app.send_task("work")
    report("a task waits")
    report("again")
    let_time_pass()
    report("later")
    app.control.add_consumer("mail")
    assert redis.blpop("started", 60), "the task has not started"
    report("it consumes again")


def limited():
    """A rate limit keeps a sound worker idle beside a backlog."""
    for _ in range(10):
        app.send_task("limited")
    start()
    while redis.llen("mail") > 5:
        time.sleep(0.1)
    report("tasks wait", 1)
    let_time_pass()
    report("later")


def pool():
    worker = start("-n", "1", verb="worker-pool")
    report("idle", 1)
    redis.execute_command("ACL", "SETUSER", "default", "-hset")  # the child ends at its heartbeat, and each new one at its start
    time.sleep(6)
    assert worker.poll() is None, "the pool has ended"
    report("crashing children")


def scheduler():
    from rq import Queue

    older = start("--with-scheduler")
    await_pop()
    start("--with-scheduler")
    while redis.scard("rq:workers") < 2 or redis.info()["blocked_clients"] < 2:
        time.sleep(0.1)
    older.terminate()
    older.wait()
    report("idle")
    Queue("mail", connection=redis).enqueue_in(timedelta(seconds=1), "checks.work")
    print("the delayed task has started:", bool(redis.blpop("started", 30)))


def schedulers():
    from rq import Queue

    for _ in range(2):
        start("--with-scheduler")
    lock = "rq:scheduler-lock:mail"
    while redis.scard("rq:workers") < 2 or not redis.exists(lock):
        time.sleep(0.1)
    redis.delete(lock)  # as another service's scheduler does when it stops
    while not redis.exists(lock):
        time.sleep(0.1)
    send()
    send()
    queue = Queue("mail", connection=redis)
    with redis.pipeline() as batch:
        for _ in range(5000):
            queue.enqueue_in(timedelta(days=1), "checks.work", pipeline=batch)
        batch.execute()
    # They become due only now: RQ schedules an id outside the batch, and drops one whose job is not stored yet.
    redis.zunionstore("rq:scheduled:mail", {"rq:scheduled:mail": 0})
    while redis.zcard("rq:scheduled:mail"):
        time.sleep(0.1)
    time.sleep(5)
    print("queued:", queue.count)


def certificate():
    with tempfile.TemporaryDirectory() as directory:
        key = directory + "/key"
        crt = directory + "/crt"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
                        "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", crt], check=True)
        redis.execute_command("CONFIG", "SET", "tls-cert-file", crt, "tls-key-file", key, "tls-auth-clients", "no", "tls-port", 6380)
        redis.execute_command("ACL", "SETUSER", "shop", "on", ">a/b", "~*", "&*", "+@all")
        os.environ["AS_QUEUE_URL"] = "rediss://shop:a%2Fb@localhost:6380/1"
        start()
        await_pop()
        redis.config_resetstat()
        report("unknown certificate", AS_QUEUE_TLS="ssl_cert_reqs=required")
        print("has the password:", "cmdstat_auth" in redis.info("commandstats") or "cmdstat_hello" in redis.info("commandstats"))
        report("known certificate", 1, AS_QUEUE_TLS="ssl_cert_reqs=required&ssl_ca_certs=" + crt, SSL_CERT_FILE=crt)


if __name__ == "__main__":
    story, library = sys.argv[1:]
    server = start_redis()
    globals()[story]()
