# Runs a program whose RQ stops only during a task or between two pops. Anywhere else, RQ drops the task that it takes.
import sys
del sys.argv[0], sys.path[:sys.path[0] == ""]
import os, runpy
is_module = sys.argv[0] == "-m"
sys.path.insert(0, os.getcwd() if is_module else os.path.dirname(os.path.realpath(sys.argv[0])))
stopping = []
def stop_later(worker):
    if worker.get_state() == "busy":
        return stop(worker)
    worker._stop_requested = True
    stopping.append(worker)
def pop_briefly(cls, queues, timeout, *args, **options):
    if stopping:
        stop(stopping.pop())
    return pop(cls, queues, timeout and min(timeout, 2), *args, **options)
try:
    from rq import Queue, Worker
    stop, pop = Worker._shutdown, Queue.dequeue_any.__func__
    Worker._shutdown, Queue.dequeue_any = stop_later, classmethod(pop_briefly)
except (ImportError, AttributeError) as error:
    print("AS does not know this RQ, which can lose a task that it takes as it stops:", error, file=sys.stderr)
if is_module:
    del sys.argv[0]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)
else:
    runpy.run_path(sys.argv[0], run_name="__main__")
