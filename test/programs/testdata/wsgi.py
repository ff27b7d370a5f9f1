"""The application for gunicorn. doc.go says what each application does."""
import fcntl
import os
import socket
import threading
import time

WARM_AT = time.monotonic() + float(os.environ.get("COLD_SECONDS", "0"))
places = threading.Semaphore(int(os.environ.get("SHEDS_ABOVE", "1000")))
seats = [os.open(f"{os.environ['SEATS']}/{n}", os.O_CREAT) for n in range(2) if "SEATS" in os.environ]


def lacks_seat():
    """A seat is like a connection to a database: the process keeps it until it exits."""
    for seat in seats:
        try:
            fcntl.flock(seat, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            continue
        seats.clear()
    return bool(seats)


def query(text):
    address = (os.environ["DATABASE_HOST"], int(os.environ["DATABASE_PORT"]))
    with socket.create_connection(address) as database:
        database.sendall(f"{text}\n".encode())
        return os.environ["AS_INSTANCE"].encode() + b" " + database.makefile("rb").readline()


def app(request, start_response):
    if request["PATH_INFO"] == "/up":
        start_response("200 OK", [("Content-Type", "text/plain")])
        return [b"up\n"]
    status = os.environ.get("STATUS") or request["QUERY_STRING"].partition("status=")[2]
    if status or time.monotonic() < WARM_AT or lacks_seat() or not places.acquire(blocking=False):
        start_response(f"{status or 503} Broken", [])
        return []
    try:
        return serve(request, start_response)
    finally:
        places.release()


def serve(request, start_response):
    start_response("200 OK", [("Content-Type", "text/plain")])
    if request["PATH_INFO"] == "/events":
        return (query(request["QUERY_STRING"]) for _ in range(10))
    body = request["wsgi.input"].read()
    return [query(f"{request['QUERY_STRING']}&bytes={len(body)}")]
