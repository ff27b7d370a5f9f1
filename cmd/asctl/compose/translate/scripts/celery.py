# Talks to the node NODE. The check has the arguments NODE QUEUES. With NODE PID as-watch,
# it waits for that child, and stops it on SIGTERM.
import sys
del sys.path[:sys.path[0] == ""]
import os, signal, socket, threading, time
host = socket.gethostname()
name, _, domain = host.partition(".")
node = sys.argv[1].replace("%h", host).replace("%n", name).replace("%d", domain)
def connect():
    from kombu import Connection, pidbox
    limits = {"max_retries": 1, "socket_timeout": 30, "socket_connect_timeout": 10}
    url = os.environ["AS_QUEUE_URL"] + "?" + os.getenv("AS_QUEUE_TLS", "")
    broker = Connection(url.rstrip("?"), transport_options=limits)
    return pidbox.Mailbox("celery", type="fanout", accept=["json"])(broker)
def ask(mailbox, command, waits=(2, 4, 10, 30), **arguments):
    for seconds in waits:  # a node that starts misses the first ones
        for reply in mailbox.call([node], command, arguments, timeout=seconds):
            return reply[node]
    raise TimeoutError("the Celery node " + node + " does not answer: it starts or stops, or x-as.queue.url is not its broker")
def drain(mailbox):
    # After a signal, Celery never reads the answer to its last pop, which stays open for a second.
    for queues in iter(lambda: ask(mailbox, "active_queues"), []):
        for queue in queues:
            ask(mailbox, "cancel_consumer", queue=queue["name"])
    time.sleep(2)
    is_prefork = "writes" in ask(mailbox, "stats")["pool"]
    quiet = 0
    started = None
    while not is_prefork and quiet < 2:  # the other pools acknowledge nothing during a shutdown
        time.sleep(3)
        before = started
        started = ask(mailbox, "stats")["total"]  # "reserved" ends the remote control if JSON cannot hold a task's arguments
        has_tasks = before not in (None, started) or ask(mailbox, "active", safe=True)
        quiet = 0 if has_tasks else quiet + 1
    mailbox.cast([node], "shutdown")
def stop(pid):
    absences = 0
    while absences < 30:
        absences += 1
        try:
            mailbox = connect()
            with mailbox.connection as broker:
                is_listed = any(node + ".celery.pidbox" in row for row in broker.default_channel.get_table("celery.pidbox"))
                if is_listed or mailbox.call([node], "ping", {}, timeout=2):  # a flush or an eviction empties the list
                    absences = 0
                    return drain(mailbox)
        except Exception as error:
            print("AS tries again to stop Celery:", error, file=sys.stderr)
            time.sleep(2)
    os.kill(pid, signal.SIGTERM)  # it is not connected to this Redis, so it has no pop open there
def watch(pid):
    is_stopping = sys.argv[3] == "as-stop"
    if is_stopping:
        threading.Thread(target=stop, args=[pid], daemon=True).start()
    while True:
        ended, status = os.waitpid(pid, 0 if is_stopping else os.WNOHANG)
        if ended:
            os._exit(os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status))
        if signal.sigwait([signal.SIGTERM, signal.SIGCHLD]) == signal.SIGTERM:
            words = open("/proc/self/cmdline").read().split("\0")
            os.execv(sys.executable, words[:-2] + ["as-stop"])  # which the check sees
if sys.argv[3:]:
    watch(int(sys.argv[2]))
