import hashlib
import os

from django.core.files.base import ContentFile
from django.http import HttpResponse
from django.urls import path
from redis import Redis
from rq import Queue

from notes.models import Note

queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"]))


def home(request):
    return HttpResponse(f"{os.environ['TITLE']}, version {os.environ['VERSION']}, notes: {Note.objects.count()}\n")


def notes(request):
    if request.method == "POST":
        note = Note.objects.create(file=ContentFile(request.body, "note.txt"))
        queue.enqueue("notes.tasks.count_words", note.pk)
        return HttpResponse("saved\n")
    return HttpResponse(f"{note.file.read().decode()} ({note.words} words)\n" for note in Note.objects.order_by("pk"))


def login(request):
    """Takes as much CPU as the check of a password."""
    hashlib.pbkdf2_hmac("sha256", b"password", b"salt", 200000)
    return HttpResponse()


urlpatterns = [path("", home), path("notes", notes), path("login", login), path("up", lambda request: HttpResponse())]
