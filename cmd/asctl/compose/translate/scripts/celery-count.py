# Runs a program whose Celery counts its tasks in the main process, which also learns of a killed child.
is_trusted = False  # a task has ended without a failure
def end_task(request, has_failed):  # None is no outcome
    global is_trusted
    is_trusted = is_trusted or not has_failed
    if has_failed is not None and not hasattr(request, "as_counted"):  # a time limit can end a task twice
        request.as_counted = True
        count_task(has_failed)
def judge(error):
    from celery.exceptions import Ignore, Reject, Retry, Terminated
    if type(error).__name__ == "ExceptionWithTraceback":
        error = error.exc
    if isinstance(error, Retry):
        return None if error.exc is None else True
    if isinstance(error, Reject):
        return None if error.requeue else True
    return None if isinstance(error, (Ignore, Terminated)) else True
def count_requests(create):
    def create_counted(*args, **options):
        class Request(create(*args, **options)):
            def on_success(self, result, **options):
                if not result[0]:
                    end_task(self, False)
                return super().on_success(result, **options)
            def on_failure(self, info, *args, **options):
                end_task(self, judge(info.exception))
                return super().on_failure(info, *args, **options)
            def on_timeout(self, soft, timeout):
                if not soft:
                    end_task(self, True)
                return super().on_timeout(soft, timeout)
        return Request
    return create_counted
def count_discarded(discard):
    def discard_counted(*args, **options):
        count_task(True)
        return discard(*args, **options)
    return discard_counted
def pace(consumer, pop, reserved):
    slots = consumer.controller.max_concurrency or consumer.controller.concurrency
    due = 0
    def pop_in_turn(*args, **options):
        nonlocal due
        if not is_trusted and len(reserved) >= slots and time.monotonic() < due:  # what it prefetches would fail unpaced
            return
        if not may_take_task():
            return
        due = time.monotonic() + 2
        ended, failed, _ = read_counts()
        if ended == failed:
            consumer.timer.call_after(2, lambda: None)  # wakes the event loop for the next pop
        pop(*args, **options)
    return pop_in_turn
def load_counting():
    from celery.worker import request, state
    from celery.worker.consumer import Consumer
    create_handler = Consumer.create_task_handler
    def create_paced_handler(consumer, *args, **options):  # once for each connection
        with contextlib.suppress(AttributeError):
            channel = consumer.task_consumer.channel
            channel._brpop_start = pace(consumer, channel._brpop_start, state.reserved_requests)
        return create_handler(consumer, *args, **options)
    request.create_request_cls = count_requests(request.create_request_cls)
    for name in "on_unknown_task", "on_invalid_task", "on_unknown_message", "on_decode_error":
        setattr(Consumer, name, count_discarded(getattr(Consumer, name)))
    start_counts()
    Consumer.create_task_handler = create_paced_handler
class LateLoader:  # gevent and the program must come before Celery's modules
    awaited = "celery.worker.strategy"
    def find_spec(self, name, *_):
        if name == self.awaited:
            self.awaited = None
            try:
                load_counting()
            except Exception as error:
                print("AS cannot count the tasks of this Celery:", repr(error), file=sys.stderr)
sys.meta_path.insert(0, LateLoader())
run_program()
