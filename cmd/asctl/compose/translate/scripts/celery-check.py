def read_queues(mailbox):
    try:
        queues = ask(mailbox, "active_queues", [4])
    except TimeoutError:  # the answer holds without them
        return []
    shared = [queue["name"] for queue in queues if queue["exchange"]["type"] != "fanout"]
    return [name for name in shared if name != node + ".dq2" and " " not in name]
def check_settings(stats):
    if stats["pool"].get("processes") == [stats["pid"]]:
        sys.exit("Celery's pool solo answers nothing during a task: start it with -P threads -c 1")
    options = stats.get("broker", {}).get("transport_options") or {}
    if set(options.get("priority_steps", [])) - {0, 3, 6, 9}:
        sys.exit("x-as.queue counts only Celery's default priority_steps: remove that setting")
try:
    mailbox = connect()
    with mailbox.connection:
        is_busy = ask(mailbox, "active", [2, 18], safe=True)
        if not is_busy:
            check_settings(ask(mailbox, "stats", [8]))
        print("as-queues:", *read_queues(mailbox))
    print("busy" if is_busy else "idle")
except Exception as error:
    sys.exit(repr(error))
