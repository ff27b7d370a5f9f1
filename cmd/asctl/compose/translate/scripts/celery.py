import os, socket, sys, time
from kombu import Connection, pidbox
host = socket.gethostname()
name, _, domain = host.partition(".")
node = sys.argv[1].replace("%h", host).replace("%n", name).replace("%d", domain)
def ask(command, waits=(2, 4, 10, 14, 30), **arguments):
    for seconds in waits:  # a node that starts misses the first ones
        for reply in mailbox.call([node], command, arguments, timeout=seconds):
            return reply[node]
    sys.exit("the Celery node " + node + " does not answer: it starts or stops, or x-as.queue is wrong")
def stop():
    # After a signal, Celery never reads the answer to its last pop, which stays open for a second.
    for queues in iter(lambda: ask("active_queues"), []):
        for queue in queues:
            ask("cancel_consumer", queue=queue["name"])
    time.sleep(2)
    ask("ping")
    mailbox.cast([node], "shutdown")
with Connection(os.environ["AS_QUEUE_URL"], transport_options={"max_retries": 1}) as broker:
    mailbox = pidbox.Mailbox("celery", type="fanout", accept=["json"])(broker)
    if sys.argv[2:]:
        stop()
    else:
        print("idle" if ask("active", [20], safe=True) == [] else "busy")
