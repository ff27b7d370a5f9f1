import os
from urllib.parse import urlparse

url = urlparse(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": url.hostname,
        "USER": url.username,
        "NAME": url.path[1:],
        "CONN_MAX_AGE": None,
    }
}
ALLOWED_HOSTS = ["*"]
INSTALLED_APPS = ["django.contrib.sessions", "shop"]
ROOT_URLCONF = "shop.wsgi"
SECRET_KEY = "test"
TIME_ZONE = "UTC"
