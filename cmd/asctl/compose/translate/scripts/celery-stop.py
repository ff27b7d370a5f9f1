# Starts the worker in a session of its own, which no signal reaches, and becomes its remote control.
import os, signal, subprocess, sys
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
os.environ.pop("REMAP_SIGTERM", None)
worker = subprocess.Popen(os.environ["AS_PYTHON"].split() + ["-c", counting] + sys.argv[1:], start_new_session=True)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM, signal.SIGCHLD])
if stopping:
    os.kill(os.getpid(), signal.SIGTERM)
os.execv(sys.executable, [sys.executable, "-c", control, node, str(worker.pid), "as-watch"])
