import os
from urllib.parse import urlparse

url = urlparse(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": url.hostname,
        "USER": url.username,
        "PASSWORD": url.password,
        "NAME": url.path[1:],
        "CONN_MAX_AGE": 60,
    }
}
ALLOWED_HOSTS = ["*"]
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
INSTALLED_APPS = ["notes"]
MEDIA_ROOT = "/app/uploads"
ROOT_URLCONF = "notes.urls"
SECRET_KEY = "test"
TIME_ZONE = "UTC"
USE_I18N = False
LOGGING = {
    "version": 1,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "loggers": {"django": {"handlers": ["console"]}},
    "disable_existing_loggers": False,
}
