"""Connects as PGHOST, PGPORT, PGUSER and PGDATABASE say. Django's own applications bring their migrations."""
import os

SECRET_KEY = "unused"
INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth", "django.contrib.postgres", "notes"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
