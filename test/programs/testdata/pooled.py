"""An application for gunicorn that opens 30 connections to PostgreSQL at its start, and uses them in turn."""
import itertools
import os

import psycopg2

pool = itertools.cycle([psycopg2.connect(host="db", user="postgres") for _ in range(30)])


def app(request, start_response):
    if request["PATH_INFO"] != "/up":
        with next(pool) as connection, connection.cursor() as cursor:
            cursor.execute("SELECT pg_sleep(0.2)")
    start_response("200 OK", [])
    return [os.environ["AS_INSTANCE"].encode() + b" bytes=0"]
