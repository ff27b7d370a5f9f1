import os
import time
from contextlib import closing

import psycopg2

os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
VERSION = int(os.environ["VERSION"])


def sql(statement, *values):
    """Runs a statement without Django, which each task would have to load. Returns the number of rows."""
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection, connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.rowcount


def task(number):
    """Works until the test lets it finish."""
    sql("insert into tasks values (%s, %s, false)", number, os.environ["AS_INSTANCE"])
    while not sql("update tasks set done = true from gate where number = %s and number <= gate.last", number):
        time.sleep(0.5)
