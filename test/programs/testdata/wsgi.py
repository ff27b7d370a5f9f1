"""The application for gunicorn. doc.go says what each application does."""
import os
import socket


def query(text):
    address = (os.environ["DATABASE_HOST"], int(os.environ["DATABASE_PORT"]))
    with socket.create_connection(address) as database:
        database.sendall(f"{text}\n".encode())
        return os.environ["AS_INSTANCE"].encode() + b" " + database.makefile("rb").readline()


def app(request, start_response):
    is_check = request["PATH_INFO"] == "/up"
    if "STATUS" in os.environ and not is_check:
        start_response(os.environ["STATUS"] + " Broken", [])
        return []
    start_response("200 OK", [("Content-Type", "text/plain")])
    if is_check:
        return [b"up\n"]
    if request["PATH_INFO"] == "/events":
        return (query(request["QUERY_STRING"]) for _ in range(10))
    body = request["wsgi.input"].read()
    return [query(f"{request['QUERY_STRING']}&bytes={len(body)}")]
