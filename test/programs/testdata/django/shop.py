"""A Django project in one file. WhiteNoise serves its static files, whose names have a hash."""
import sys
from pathlib import Path

from django.conf import settings
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.urls import re_path
from django.views.generic import TemplateView

here = Path(__file__).resolve().parent
storage = "django.contrib.staticfiles.storage.ManifestStaticFilesStorage"
settings.configure(
    SECRET_KEY="unused",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.staticfiles"],
    MIDDLEWARE=["whitenoise.middleware.WhiteNoiseMiddleware"],
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "DIRS": [here / "templates"]}],
    STATIC_URL="/assets/",
    STATIC_ROOT=here / "dist",
    STATICFILES_DIRS=[here / "static"],
    STATICFILES_STORAGE=storage,
)
urlpatterns = [re_path(r"^(?:up|pages/\d+)$", TemplateView.as_view(template_name="index.html"))]

if __name__ == "__main__":
    execute_from_command_line(sys.argv)
else:
    application = get_wsgi_application()
