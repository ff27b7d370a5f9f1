"""A Django site with the settings of a production: it insists on HTTPS and on its host names, and needs PostgreSQL."""

import os
import threading
import time

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path

time.sleep(int(os.environ.get("BOOT_SECONDS", "0")))

settings.configure(
    SECRET_KEY="only for tests",
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=[".shop.test"],
    SECURE_SSL_REDIRECT=True,
    SECURE_PROXY_SSL_HEADER=("HTTP_X_FORWARDED_PROTO", "https"),
    MIDDLEWARE=["django.middleware.security.SecurityMiddleware", "django.middleware.common.CommonMiddleware"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": "127.0.0.1",
            "PORT": os.environ["DB_PORT"],
            "NAME": os.environ.get("DB_NAME", "postgres"),
            "USER": "postgres",
        }
    },
)


def up(request):
    with connection.cursor() as cursor:
        cursor.execute("SELECT %s", [os.environ["VERSION"]])
        return HttpResponse(cursor.fetchone()[0])


def index(request):
    if "HANG" in os.environ:
        threading.Event().wait()
    return up(request)


urlpatterns = [path("", index), path("up", up)]
application = get_wsgi_application()
