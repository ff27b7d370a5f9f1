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
def despite_outage(report):
    def attempt(worker, *args, **options):
        try:
            return report(worker, *args, **options)
        except RedisError as error:  # RQ would exit, and the container would take the task along
            print("AS keeps RQ running for its task:", error, file=sys.stderr)
    return attempt
def refuse(what):
    sys.exit("AS cannot stop %s without a loss: use RQ's own classes, or set x-as.queue.stop to own, and a busyCheck" % what)
def register_if_known(worker):
    methods = "execute_job", "fork_work_horse", "request_stop", "_shutdown", "_install_signal_handlers"
    is_changed = any(getattr(type(worker), name, None) != getattr(Worker, name, None) for name in methods)
    if is_changed or worker.queue_class.dequeue_any.__func__ is not pop_briefly:
        refuse(type(worker).__name__)
    return register(worker)
try:
    from redis import RedisError
    from rq import Queue, Worker
    for name in "set_shutdown_requested_date", "set_current_job_working_time", "maintain_heartbeats":
        if hasattr(Worker, name):
            setattr(Worker, name, despite_outage(getattr(Worker, name)))
    stop, pop, register = Worker._shutdown, Queue.dequeue_any.__func__, Worker.register_birth
    Worker._shutdown, Queue.dequeue_any = stop_later, classmethod(pop_briefly)
    next(base for base in Worker.__mro__ if "register_birth" in vars(base)).register_birth = register_if_known
except AttributeError as error:
    refuse("this version of RQ (%s)" % error)
if is_module:
    del sys.argv[0]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)
else:
    runpy.run_path(sys.argv[0], run_name="__main__")
