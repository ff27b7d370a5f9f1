import os, socket, sys
from kombu import Connection, pidbox
host = socket.gethostname()
name, _, domain = host.partition(".")
node = sys.argv[1].replace("%h", host).replace("%n", name).replace("%d", domain)
with Connection(os.environ["AS_QUEUE_URL"], transport_options={"max_retries": 1}) as broker:
    mailbox = pidbox.Mailbox("celery", type="fanout", accept=["json"])(broker)
    replies = mailbox.call([node], "active", {"safe": True}, timeout=20)
if not replies:
    sys.exit("the Celery node " + node + " does not answer: it starts or stops, or x-as.queue is wrong")
print("idle" if replies == [{node: []}] else "busy")
