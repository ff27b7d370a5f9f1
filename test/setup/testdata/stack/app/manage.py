#!/usr/bin/env python3
import sys

from django.core.management import execute_from_command_line

import shop

# Django skips what it has migrated, so only this shows a second run.
shop.sql("insert into commands values (%s, %s)", sys.argv[1], shop.VERSION)
execute_from_command_line()
