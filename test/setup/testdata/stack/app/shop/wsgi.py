import os
import socket

from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path
from redis import Redis
from rq import Queue

from shop import VERSION, task

redis = Redis.from_url(os.environ["RQ_REDIS_URL"])


def order(request):
    """Fails unless the migration of this version has run."""
    with connection.cursor() as cursor:
        cursor.execute(f"insert into orders (v{VERSION}) values (%s)", [redis.incr("orders")])
    return HttpResponse(f"v{VERSION}\n")


def enqueue(request, count):
    Queue(connection=redis).enqueue_many([Queue.prepare_data(task, [n + 1], timeout=600) for n in range(count)])
    return HttpResponse()


def upload(request):
    redis.sadd("receivers", socket.gethostname())
    return HttpResponse(f"{len(request.read())} bytes")


urlpatterns = [
    path("", order),
    path("up", lambda request: HttpResponse()),
    path("enqueue/<int:count>", enqueue),
    path("upload", upload),
]
application = get_wsgi_application()
