# The instance's ended and failed tasks, and the millisecond at which a failing worker may take the next.
counts = "/dev/shm/as-tasks"
def read_counts():
    with contextlib.suppress(OSError), open(counts) as file:
        return [int(word) for word in file.read().split()]
    return [0, 0, 0]
def update_counts(change):  # returns False if the change declines
    with contextlib.suppress(OSError), open(counts + ".lock", "a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            numbers = change(*read_counts())
            if not numbers:
                return False
            with open(counts + ".new", "w") as file:
                print(*numbers, file=file)
            os.rename(counts + ".new", counts)
        finally:
            fcntl.flock(lock, fcntl.LOCK_UN)  # a fork may share it
    return True
def start_counts():
    update_counts(lambda *numbers: numbers)
def count_task(has_failed):
    update_counts(lambda ended, failed, turn: (ended + 1, failed + has_failed, turn))
def take_turn(ended, failed, turn):
    now = int(time.monotonic() * 1000)
    return now >= turn and (ended, failed, now + 2000)
def may_take_task():
    ended, failed, _ = read_counts()
    return failed < 5 or ended > failed or update_counts(take_turn)
