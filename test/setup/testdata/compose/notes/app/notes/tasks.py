import django

django.setup()


def count_words(key):
    """Needs the row that the web server has written, and its file."""
    from notes.models import Note

    note = Note.objects.get(pk=key)
    note.words = len(note.file.read().split())
    note.save()
