"""A Django API below /api. It responds with its VERSION and its process, and with STATUS if that is set."""
import os

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse, JsonResponse
from django.urls import path

settings.configure(
    SECRET_KEY="unused",
    ALLOWED_HOSTS=["shop.localhost"],  # CommonMiddleware applies it to health checks, too
    ROOT_URLCONF=__name__,
    MIDDLEWARE=["django.middleware.common.CommonMiddleware"],
)


def items(request):
    result = {"version": os.environ["VERSION"], "process": os.getpid()}
    return JsonResponse(result, status=int(os.environ.get("STATUS", 200)))


urlpatterns = [path("up", lambda request: HttpResponse()), path("api/items", items), path("api/orders/", items)]
application = get_wsgi_application()
