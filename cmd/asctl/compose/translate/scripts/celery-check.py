from contextlib import suppress
from pathlib import Path
def read_queues(mailbox):
    try:
        queues = ask(mailbox, "active_queues", [4])
    except TimeoutError:  # the answer holds without them
        return None
    shared = [queue["name"] for queue in queues if queue["exchange"]["type"] != "fanout"]
    return [name for name in shared if name != node + ".dq2" and " " not in name]
def check_settings(stats):
    if stats["pool"].get("processes") == [stats["pid"]]:
        sys.exit("Celery's pool solo answers nothing during a task: start it with -P threads -c 1")
    options = stats.get("broker", {}).get("transport_options") or {}
    if set(options.get("priority_steps", [])) - {0, 3, 6, 9}:
        sys.exit("x-as.queue counts only Celery's default priority_steps: remove that setting")
def read_backlog(redis):
    lists = [(name, name + step) for name in sys.argv[2].split(",") for step in ("", "\x06\x163", "\x06\x166", "\x06\x169")]
    return sorted({name for name, key in lists if redis.llen(key)})
def has_stood_still(progress):  # since a check of at least 30 s ago. Each call with another progress starts anew.
    path = Path("/dev/shm/as-celery")
    now = int(time.monotonic())
    with suppress(OSError, ValueError):
        since, before = path.read_text().split(" ", 1)
        if before == repr(progress):
            return progress and now - int(since) >= 30
    with suppress(OSError):
        path.write_text("%d %r" % (now, progress))
def read_progress(stats):
    progress = [sum(stats["total"].values()), stats.get("prefetch_count")]  # a delayed task raises the second
    with suppress(OSError):
        progress += Path("/dev/shm/as-tasks").read_text().split()[:2]
    return progress
def check_idle(mailbox):
    with mailbox.connection.default_channel.conn_or_acquire() as redis:
        backlog = read_backlog(redis)
        held = redis.hlen("unacked")
    stats = ask(mailbox, "stats", [8])
    check_settings(stats)
    queues = read_queues(mailbox)
    may_be_full = 0 < stats.get("prefetch_count", 0) <= held  # as under a rate limit
    ignored = [name for name in backlog if not may_be_full or queues is not None and name not in queues]
    if has_stood_still(ignored and read_progress(stats)):
        sys.exit("the Celery worker is idle, and takes none of the tasks that wait in " + ", ".join(ignored))
    return queues
try:
    mailbox = connect()
    with mailbox.connection:
        is_busy = ask(mailbox, "active", [2, 18], safe=True)
        queues = read_queues(mailbox) if is_busy else check_idle(mailbox)
    print("as-queues:", *queues or [])
    print("busy" if is_busy else "idle")
except Exception as error:
    sys.exit(repr(error))
