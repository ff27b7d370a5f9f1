# Runs a program whose RQ stops only during a task or between two pops. Anywhere else, RQ drops the task that it takes.
stopping = []
workers = {}  # by process id, since a task's fork inherits them
records = "/dev/shm/as-rq/"
with contextlib.suppress(OSError):
    os.makedirs(records, exist_ok=True)
    os.chmod(records, 0o1777)
due = {}
def is_due(chore):
    if time.monotonic() < due.get(chore, 0):
        return False
    due[chore] = time.monotonic() + 10
    return True
def address(redis):
    settings = redis.connection_pool.connection_kwargs
    return settings.get("host"), int(settings.get("port") or 6379), int(settings.get("db") or 0)
def compare_redis(worker):
    try:
        url = os.environ["AS_QUEUE_URL"] + "?" + os.getenv("AS_QUEUE_TLS", "")
        counted = Redis.from_url(url, socket_timeout=2, socket_connect_timeout=2)
        is_same = address(counted) == address(worker.connection) or counted.hmget(worker.key, "last_heartbeat")[0]
        return "same" if is_same else "absent"
    except Exception as error:
        return type(error).__name__
def record_heartbeats(worker):
    send = worker.heartbeat
    redis = None
    def heartbeat(*args, **options):
        nonlocal redis
        send(*args, **options)
        if os.getpid() not in workers:
            return
        if redis != "same" and is_due("compare"):
            redis = compare_redis(worker)
        names = [name for name in worker.queue_names() if " " not in name]
        with contextlib.suppress(OSError):
            path = records + str(os.getpid())
            with open("/proc/uptime") as uptime, open(path + ".new", "w", encoding="utf-8") as record:
                print(uptime.read().split(".")[0], redis, *names, file=record)
            os.rename(path + ".new", path)
    worker.heartbeat = heartbeat
def count_tasks(worker):
    succeed, fail = worker.handle_job_success, worker.handle_job_failure
    def handle_success(*args, **options):
        succeed(*args, **options)
        count_task(False)
    def handle_failure(job, *args, **options):  # also after the kill of a work horse
        if getattr(worker, "_stopped_job_id", None) != job.id:
            count_task(True)
        fail(job, *args, **options)
    worker.handle_job_success, worker.handle_job_failure = handle_success, handle_failure
    start_counts()
def take_over(scheduler):  # RQ tries that only every ten minutes
    if scheduler and not (scheduler._process and scheduler._process.is_alive()):
        scheduler._acquired_locks = set()
        scheduler.acquire_locks(auto_start=True)
def take_turns(enqueue):  # a scheduler does not notice the loss of its lock, and two at once queue a task twice
    def enqueue_alone(scheduler):
        end = time.monotonic() + 55
        if not scheduler.connection.set("rq:as-scheduling", 1, nx=True, ex=60):
            return
        try:
            enqueue(scheduler)
        finally:
            if time.monotonic() < end:
                scheduler.connection.delete("rq:as-scheduling")
    return enqueue_alone
def stop_later(worker):
    if worker.get_state() == "busy":
        return stop(worker)
    worker._stop_requested = True
    stopping.append(worker)
def pop_briefly(cls, queues, timeout, *args, **options):
    if stopping:
        stop(stopping.pop())
    if timeout and os.getpid() in workers and is_due("schedule"):
        take_over(workers[os.getpid()].scheduler)
    if os.getpid() in workers and not may_take_task():
        time.sleep(0.25)
        raise DequeueTimeout(timeout, queues)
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
    workers[os.getpid()] = worker
    with contextlib.suppress(AttributeError):
        count_tasks(worker)
    record_heartbeats(worker)
    return register(worker)
try:
    from redis import Redis, RedisError
    from rq import Queue, Worker, scheduler
    from rq.exceptions import DequeueTimeout
    scheduler.DEFAULT_SCHEDULER_FALLBACK_PERIOD = 10  # for the queues that another worker's scheduler had
    scheduler.RQScheduler.enqueue_scheduled_jobs = take_turns(scheduler.RQScheduler.enqueue_scheduled_jobs)
    for name in "set_shutdown_requested_date", "set_current_job_working_time", "maintain_heartbeats":
        if hasattr(Worker, name):
            setattr(Worker, name, despite_outage(getattr(Worker, name)))
    stop, pop, register = Worker._shutdown, Queue.dequeue_any.__func__, Worker.register_birth
    Worker._shutdown, Queue.dequeue_any = stop_later, classmethod(pop_briefly)
    next(base for base in Worker.__mro__ if "register_birth" in vars(base)).register_birth = register_if_known
except AttributeError as error:
    refuse("this version of RQ (%s)" % error)
run_program()
